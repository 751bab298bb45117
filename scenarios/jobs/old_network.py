"""The jobs' network on a chain that is months old in block numbers too, with a busy token, behind a provider's limits."""

import argparse
import signal
import threading
import time
from dataclasses import dataclass, field

from scenarios.abi import calldata
from scenarios.chain import GWEI
from scenarios.jobs.contracts import Sender, Token, addresses
from scenarios.jobs.network import AGE_DAYS, DAY, OTHER_CHAIN_ID, JobNetwork
from scenarios.jobs.operations import operations, submission
from scenarios.processes import Failure
from scenarios.proxy import Proxy

# 10,000 blocks in a search, and 500 calls a second.
PAID_PLAN = "infura-team"
# As in Base's preset.
BLOCK_MS = 200
POLL_MS = 250
# The other chain's seven days of notice must end before the jobs publish.
LEAST_AGE_DAYS = AGE_DAYS + 8
# A shorter time passes in real blocks, a second apart: more than those whose hashes nodes and contracts check.
REAL_SECONDS = 300
# As in the skipped blocks.
TRANSFERS_PER_BLOCK = 50
# Leaves the command 100 s beyond the ten slots that nodes need, and still ends during a run.
TIP_NOTICE_SLOTS = 60
# The example's own, which it offers in every run.
STOP_LOSS_TIP = 40 * GWEI


def age_in_days(text: str) -> int:
    if int(text) < LEAST_AGE_DAYS:
        raise argparse.ArgumentTypeError(f"must be at least {LEAST_AGE_DAYS}")
    return int(text)


@dataclass
class OldNetwork(JobNetwork):
    devnet_flags = ("--past-block-ms", str(BLOCK_MS))

    provider: str = PAID_PLAN
    busy_token: Token = field(init=False)
    # The target chain's, by user. Each has its own rate budget.
    endpoints: dict[str, Proxy] = field(default_factory=dict, init=False)
    lower_tip_from: int = field(init=False)

    def found(self) -> None:
        super().found()
        # Unlike a devnet, a public network gives notice, so its nodes need the earlier announcements.
        self.govern("OBLS.setSettleSeconds", DAY)
        # Many authors run at once, and each would have a budget of their own.
        self.endpoints["authors"] = Proxy(self, "proxy-authors", self.chain, provider={"preset": self.provider, "rate": 0})
        self.file.write_text(self.file.read_text().replace(self.chain.url, self.endpoints["authors"].url))

    def announce_other_chain(self) -> None:
        # Time first passes for that announcement.
        self.busy_token = Token(Sender(self.chain, "busy token"))
        super().announce_other_chain()

    def pass_time(self, until: int) -> None:
        if until - self.chain.block().timestamp > REAL_SECONDS:
            self.chain.skip_to(until, self.busy_token.address)
        else:
            self.chain.mine_every(0)
            for timestamp in range(self.chain.block().timestamp + 1, until):
                self.chain.ask("evm_mine", timestamp)
        self.chain.mine_every(1)

    def reach_present(self) -> None:
        self.pass_time(int(time.time()) - REAL_SECONDS)
        super().reach_present()
        threading.Thread(target=self.keep_token_busy, daemon=True).start()

    def keep_token_busy(self) -> None:
        strangers = Sender(self.chain, "strangers")
        transfers = calldata("mint(address[],uint256)", addresses("strangers", TRANSFERS_PER_BLOCK), 1)
        try:
            while not self.stopping.is_set():
                strangers.transact(self.busy_token.address, transfers)
        except OSError:
            # The chain may end during the last transaction.
            if not self.stopping.is_set():
                raise

    def start_proxies(self) -> None:
        if self.latency_ms:
            self.proxies[OTHER_CHAIN_ID] = Proxy(self, "proxy-other-chain", self.other_chain, round_trip_ms=self.latency_ms)
        for name in self.nodes:
            self.endpoints[name] = Proxy(self, f"proxy-{name}", self.chain)
            self.use_provider(name, self.provider)

    def use_provider(self, name: str, preset: str) -> None:
        self.endpoints[name].set_faults(round_trip_ms=self.latency_ms, provider={"preset": preset})

    def contract_flags(self, name: str) -> list[str]:
        """With these, a program reads the announcements before it does anything else."""
        return ["--node-url", self.endpoints[name].url, "--contract-addr", self.contract("attestation_center")]

    def launch(self, name: str) -> None:
        overrides = self.overrides() | {f"chains.{self.chain_id}.poll_ms": POLL_MS}
        self.start_node(name, *self.contract_flags(name), overrides=overrides)

    def restart_nodes(self) -> None:
        """Stops all nodes as a service manager does, and starts them with their state. The jobs' patience starts again."""
        for name in self.nodes:
            self.stop(name, signal.SIGTERM)
            self.last_payment = time.monotonic()
        self.launch_all()
        self.last_payment = time.monotonic()

    def founding_tip(self) -> int:
        return int(self.settings()["network"]["priority_fee_wei"])

    def announce_lower_tip(self) -> None:
        """One wei shows in every operation, and leaves the prices as they are."""
        self.lower_tip_from = self.announce(f"priority_fee_wei = {self.founding_tip() - 1}", TIP_NOTICE_SLOTS)

    def check_tips(self) -> int:
        """Fails unless every operation paid its slot's tip or its own. Returns the number of batches with the lower one."""
        lowered = 0
        for operation in {one.transaction: one for one in operations(self)}.values():
            call = submission(self, operation)
            is_lower = call["proposal"]["slot"] >= self.lower_tip_from
            announced = self.founding_tip() - is_lower
            tips = {int.from_bytes(one["gasFees"][:16]) for one in call["batch"]["approved"]}
            if tips == {STOP_LOSS_TIP}:
                continue
            if tips != {announced}:
                raise Failure(f"{operation.transaction} paid tips of {tips} wei, but {announced} was in force")
            lowered += is_lower
        return lowered
