"""Counts the requests of an idle operator and aggregator, with 300 event workflows: docs/operator/endpoints.md.

Arbitrum's preset needs the most, because its node runs all calls, and its blooms rule out no search.
"""

import argparse
import json
import time
from dataclasses import dataclass, field
from pathlib import Path

from scenarios.jobs.contracts import Token, addresses, artifacts
from scenarios.jobs.job import Job, Size
from scenarios.jobs.rollup import Rollup
from scenarios.jobs.watchers import Watchers
from scenarios.processes import ROOT, Failure
from scenarios.proxy import Proxy
from scenarios.sockets import get

MOST_PER_SLOT = {"operator": 5, "aggregator": 2}
LATENCY_MS = 50
TOKENS = 6
# Includes every periodic read but that of governance's pending changes.
COUNTED_SLOTS = 60
# For the last run's confirmation.
RESTING_SLOTS = 30


@dataclass
class CountedRollup(Rollup):
    endpoints: dict[str, Proxy] = field(default_factory=dict, init=False)

    def start_proxies(self) -> None:
        for name in self.nodes:
            self.endpoints[name] = Proxy(self, f"proxy-{name}", self.chain, round_trip_ms=self.latency_ms)

    def launch(self, name: str) -> None:
        flags = self.operator_flags if name == "operator" else ()
        chain = f"chains.{self.chain_id}"
        # Nitro runs all calls. Nodes would recognise anvil, and probe its rules at every pin.
        self.start_node(name, *flags, overrides={f"{chain}.rpc": [self.endpoints[name].url], f"{chain}.evm.calls": "node"})


class Idle(Job):
    name = "idle"
    network: CountedRollup

    def prepare(self) -> None:
        self.watchers = Watchers(self)
        self.payees: dict[Token, list[str]] = {}
        for _ in range(TOKENS):
            token = Token(self.sender)
            self.payees[token] = addresses(token.address, self.size.of(50, small=3))
            self.watchers.publish_for_each(self.payees[token], token)

    def run(self) -> None:
        self.network.start_nodes()
        self.network.wait_for("sleeping workflows", self.are_asleep)
        self.wake_one()
        slot_seconds = json.loads(get(f"{self.network.nodes['operator'].url()}/status"))["slot_seconds"]
        self.network.pause(RESTING_SLOTS * slot_seconds)
        before = {name: endpoint.methods() for name, endpoint in self.network.endpoints.items()}
        began = time.monotonic()
        self.network.pause(COUNTED_SLOTS * slot_seconds)
        for name, endpoint in self.network.endpoints.items():
            methods = endpoint.methods() - before[name]
            per_slot = methods.total() * slot_seconds / (time.monotonic() - began)
            print(f"the {name} makes {per_slot:.2f} requests a slot: {dict(methods.most_common())}", flush=True)
            if per_slot > MOST_PER_SLOT[name]:
                raise Failure(f"an idle {name} may make {MOST_PER_SLOT[name]} requests a slot")
        self.wake_one()

    def are_asleep(self) -> bool:
        workflows = json.loads(get(f"{self.network.nodes['operator'].url()}/status")).get("workflows") or {}
        return workflows.get("asleep") == sum(len(payees) for payees in self.payees.values())

    def wake_one(self) -> None:
        """Shows that the nodes still do their work."""
        token, payees = self.payees.popitem()
        token.mint(payees[:1], 1)
        self.network.wait_for("the run of an event", lambda: all(self.watchers.token.balances(payees[:1]).values()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--small", action="store_true", help="18 idle workflows")
    arguments = parser.parse_args()
    with CountedRollup.temporary(Idle.name, arguments.bin, latency_ms=LATENCY_MS) as network:
        artifacts()
        network.found()
        job = Idle(network, Size(arguments.small, scale=1))
        job.prepare()
        job.run()


if __name__ == "__main__":
    main()
