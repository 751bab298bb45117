"""Counts the consecutive round trips from a block's announcement to its batch's submission: docs/design/performance.md."""

import contextlib
import shutil
import time
from pathlib import Path

from scenarios.abi import calldata
from scenarios.chain import CHAIN_ID, Slots
from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import Job, compare
from scenarios.jobs.network import SLOT_SECONDS
from scenarios.jobs.single_job import run_single_job
from scenarios.processes import ROOT, Failure, children

CAUSES = ("event", "condition", "script")
SCRIPT = ROOT / "testing/devnet/src/reaction/sweep.ts"
MOST_ROUND_TRIPS = 4
# Between the counts. The nodes ask for more in advance once they have measured that their endpoint is remote.
LATENCY_MS = 250
SLOTS_BETWEEN_RUNS = 5
# After this, no state of the first runs is prefetched, and the module treats the next runs as rare ones.
RESTING_SLOTS = 64
# The nodes are idle after so many samples without a running thread. That outlasts their own pauses, of up to 48 ms.
IDLE_SAMPLES = 8
SAMPLE_SECONDS = 0.01
PATIENCE_SECONDS = 10


def is_running(pid: int) -> bool:
    """Whether one of a process's threads computes, or waits for a processor or the disk."""
    for file in Path(f"/proc/{pid}/task").glob("*/stat"):
        with contextlib.suppress(OSError):
            if file.read_text().rpartition(") ")[2][0] in "RD":
                return True
    return False


class RoundTrips(Job):
    """Each workflow passes on the one token that its account receives."""

    name = "round-trips"

    def prepare(self) -> None:
        self.token = Token(self.sender, decimals=0)
        self.payees = dict(zip(CAUSES, addresses(self.name, len(CAUSES)), strict=True))
        self.accounts = {cause: self.publish_cause(cause) for cause in CAUSES}
        genesis = self.network.settings()["network"]["genesis_seconds"]
        self.slots = Slots(genesis, SLOT_SECONDS)

    def publish_cause(self, cause: str) -> str:
        owner = self.new_owner(cause)
        token = self.token.address
        triggers = {
            "event": f"""event.chainId = {CHAIN_ID}
event.contractAddress = "{token}"
event.signature = "Transfer(address indexed from, address indexed to, uint256 value)"
event.filter.to = "{owner.account}\"""",
            "condition": f"""onchain.chainId = {CHAIN_ID}
onchain.target = "{token}"
onchain.abi = "balanceOf(address) returns (uint256)"
onchain.args = ["{owner.account}"]
onchain.onchainCondition = {{ condition = "GREATER_THAN", value = 0 }}""",
            "script": "every = 1",
        }
        project = self.directory / cause
        project.mkdir()
        shutil.copy(SCRIPT, project / "workflow.ts")
        (project / "workflow.toml").write_text(f"""name = "{cause}"
account = "{owner.account}"
target_chain = {CHAIN_ID}
args = {{ chainId = {CHAIN_ID}, token = "{token}", to = "{self.payees[cause]}", keeps = "0" }}

[[triggers]]
{triggers[cause]}

[policy]
max_fee_per_gas = "100 gwei"
max_fees_per_day = "unlimited"

[[policy.allow]]
target = "{token}"
call = "transfer(address to, uint256 amount)"
budget.per_day = "unlimited"
""")
        self.publish_project(owner, project)
        return owner.account

    def run(self) -> None:
        # From now on, only this job makes blocks.
        self.network.chain.mine_every(0)
        for cause in CAUSES:
            self.trigger(cause)
            self.mine_slots(SLOTS_BETWEEN_RUNS)
        self.mine_slots(RESTING_SLOTS)
        counts = {cause: self.count(cause) for cause in CAUSES}
        for cause, count in counts.items():
            print(f"{cause}: {count} round trips")
        expected = dict.fromkeys(self.payees.values(), 2) | dict.fromkeys(self.accounts.values(), 0)
        compare(self.token.balances(list(expected)), expected, "after two runs each")
        if max(counts.values()) > MOST_ROUND_TRIPS:
            raise Failure(f"a workflow that has run before may take {MOST_ROUND_TRIPS} round trips")

    def wait_for_slot(self) -> int:
        """Returns the next slot's first second, when it has begun. A block with that timestamp is the slot's pin."""
        start = self.slots.start(self.slots.now() + 1)
        self.network.pause(max(0, start - time.time()))
        return int(start)

    def mine_slots(self, count: int) -> None:
        for _ in range(count):
            self.network.chain.ask("evm_mine", self.wait_for_slot())

    def trigger(self, cause: str) -> None:
        """Puts the change into the next block."""
        mint = calldata("mint(address[],uint256)", [self.accounts[cause]], 1)
        transaction = {"from": self.sender.address, "to": self.token.address, "data": f"0x{mint.hex()}"}
        self.network.chain.ask("eth_sendTransaction", transaction)

    def count(self, cause: str) -> int:
        """Lets requests through in rounds, up to the submission. A request that needs an answer misses its round."""
        self.trigger(cause)
        started = [process.pid for process in self.network.processes.values()]
        pids = started + [child for pid in started for child in children(pid)]
        proxy = self.network.proxies[CHAIN_ID]
        second = self.wait_for_slot()
        # Announcements and answers now pass at once.
        proxy.set_faults(hold=True)
        self.network.chain.ask("evm_mine", second)
        rounds = 0
        methods: list[str] = []
        while "eth_sendRawTransaction" not in methods:
            self.wait_until_idle(pids, second + PATIENCE_SECONDS)
            methods = proxy.release()
            rounds += bool(methods)
        proxy.set_faults(round_trip_ms=LATENCY_MS)
        self.mine_slots(SLOTS_BETWEEN_RUNS)
        return rounds

    def wait_until_idle(self, pids: list[int], deadline: float) -> None:
        samples = 0
        while samples < IDLE_SAMPLES:
            if time.time() > deadline:
                raise Failure(f"no batch was submitted in {PATIENCE_SECONDS} s")
            self.network.pause(SAMPLE_SECONDS)
            samples = 0 if any(map(is_running, pids)) else samples + 1


if __name__ == "__main__":
    run_single_job(__doc__, RoundTrips, LATENCY_MS)
