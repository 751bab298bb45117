"""Compares a quorum of real operators with the slowest one that it needs, under steady events: docs/design/performance.md."""

import argparse
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from scenarios.chain import CHAIN_ID
from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import AUTHORS_AT_ONCE, Job, Size, publish_each
from scenarios.jobs.network import NOTICE_SLOTS, SLOT_SECONDS, JobNetwork
from scenarios.jobs.operations import operations
from scenarios.processes import ROOT
from scenarios.proxy import Proxy

LATENCY_MS = 100
# As on public chains with such slots.
VALIDITY_SLOTS = 7
# More than a limited operator executes in a slot, so that its latency does not decide the rate.
WORKFLOWS = 400
FUNDS = 10**6
NEEDED = "operator-0"
SETTLING_SLOTS = 10
MEASURED_SLOTS = 30


@dataclass(frozen=True)
class Limits:
    """Those of the needed operator, where 0 is none."""

    # Each run in progress waits for the endpoint, so this limits its speed on any machine.
    runs: int = 0
    requests_per_second: int = 0


CASES = (Limits(runs=4), Limits(requests_per_second=25), Limits(runs=4, requests_per_second=25))


class LimitedNetwork(JobNetwork):
    """The first operator has limits, and an endpoint of its own. In a quorum, the last one is down."""

    own_endpoint: Proxy
    limits = CASES[0]

    def found(self) -> None:
        super().found()
        slot = self.announce(f"validity_slots = {VALIDITY_SLOTS}", NOTICE_SLOTS)
        self.pass_time(int(self.founding.slots.start(slot)))

    def start_proxies(self) -> None:
        super().start_proxies()
        self.own_endpoint = Proxy(self, "own-endpoint", self.chain, round_trip_ms=LATENCY_MS)

    def launch(self, name: str) -> None:
        own: dict[str, object] = {f"chains.{CHAIN_ID}.rpc": [self.own_endpoint.url]}
        if self.limits.runs:
            own["stages.simulate.workers"] = self.limits.runs
        self.start_node(name, overrides=self.overrides() | (own if name == NEEDED else {}))

    def limit(self, limits: Limits) -> None:
        """Restarts the needed operator. Its start has no rate limit."""
        self.limits = limits
        self.stop(NEEDED, signal.SIGTERM)
        self.own_endpoint.set_faults(round_trip_ms=LATENCY_MS)
        self.launch(NEEDED)
        self.wait_for(NEEDED, self.nodes[NEEDED].is_ready)
        self.own_endpoint.set_faults(round_trip_ms=LATENCY_MS, provider={"rate": limits.requests_per_second})

    def launch_all(self) -> None:
        super().launch_all()
        if self.operators > 1:
            self.stop(f"operator-{self.operators - 1}")


class SteadyEvents(Job):
    """In every slot, one event makes all workflows due."""

    name = "steady-events"

    def prepare(self) -> None:
        self.events = 0
        self.shop = self.sender.deploy("Shop")
        self.token = Token(self.sender)
        self.recipients = addresses("recipients", WORKFLOWS)
        with ThreadPoolExecutor(AUTHORS_AT_ONCE) as pool:
            self.owners = list(pool.map(self.new_owner, (f"owner-{index}" for index in range(WORKFLOWS))))
        self.token.mint([owner.account for owner in self.owners], FUNDS)
        publish_each(lambda index: self.publish_project(self.owners[index], self.project(index)), WORKFLOWS)

    def project(self, index: int) -> Path:
        account = self.owners[index].account
        project = self.directory / account
        project.mkdir()
        shutil.copy(Path(__file__).with_suffix(".ts"), project / "workflow.ts")
        (project / "workflow.toml").write_text(f"""
            name = "steady-events"
            account = "{account}"
            target_chain = {CHAIN_ID}
            drain_events = true
            args = {{ token = "{self.token.address}", recipient = "{self.recipients[index]}" }}
            [[triggers]]
            event.signature = "Order(uint256 indexed id, address seller, uint256 amount)"
            event.contractAddress = "{self.shop}"
            [policy]
            max_fee_per_gas = "100 gwei"
            max_fees_per_day = "unlimited"
            [[policy.allow]]
            target = "$args.token"
            call = "transfer(address to, uint256 amount)"
            budget = {{ amount = "amount", per_run = "{FUNDS}", per_day = "{FUNDS}" }}
        """)
        return project

    def emit_for(self, slots: int) -> None:
        began = time.monotonic()
        for slot in range(1, slots + 1):
            self.sender.send(self.shop, "order(address,uint256,uint256)", self.shop, 1, 0)
            self.events += 1
            self.network.pause(max(0, began + slot * SLOT_SECONDS - time.monotonic()))

    def runs_per_slot(self) -> float:
        self.emit_for(SETTLING_SLOTS)
        first = self.network.chain.block()
        self.emit_for(MEASURED_SLOTS)
        last = self.network.chain.block()
        runs = sum(first.number < operation.block <= last.number for operation in operations(self.network))
        return runs * SLOT_SECONDS / (last.timestamp - first.timestamp)

    def run(self) -> None:
        """Waits until every event is paid once."""
        expected = dict.fromkeys(self.recipients, self.events)
        self.expect(self.token, expected, "after the last event")
        self.expect_no_change(self.token, expected)


def measure(binaries: Path, operators: int) -> list[float]:
    """The runs in a slot, in each of the `CASES`."""
    shape = {"operators": operators, "latency_ms": LATENCY_MS, "calls_at_node": True}
    with LimitedNetwork.temporary("steady-events", binaries, **shape) as network:
        network.found()
        job = SteadyEvents(network, Size(is_small=False, scale=1))
        job.prepare()
        network.start_nodes()
        figures = []
        for limits in CASES:
            network.limit(limits)
            figures.append(job.runs_per_slot())
        network.limit(Limits())
        job.run()
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scenarios.jobs.steady_events", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    binaries = parser.parse_args().bin
    for limits, alone, quorum in zip(CASES, measure(binaries, 1), measure(binaries, 4), strict=True):
        print(f"{limits}: the quorum executes {quorum:.1f} runs a slot, and its needed operator alone {alone:.1f}")


if __name__ == "__main__":
    main()
