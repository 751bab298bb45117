"""Follows each kind of fault from a misbehaving process to its stake on L1."""

import json
import re
import signal
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scenarios import abi
from scenarios.chain import ETHER
from scenarios.network import Founding, Network, Stake
from scenarios.processes import ROOT, Failure
from scenarios.sockets import get

PENALTY_BPS = 50
# The devnet's loss for double signing.
SLASH_BPS = 1_000
# The penalties begin 18 days after governance has set them.
AGE_DAYS = 20
PUBLISHED = "published"
STRANGER_KEY = "stranger.key"


@dataclass
class Run:
    network: Network
    founding: Founding
    stake: Stake

    def stake_of(self, name: str) -> int:
        function = "getOperatorsShares(address[],address[]) returns uint256[][]"
        contracts = self.stake.contracts
        shares = abi.read(
            self.stake.l1, contracts["delegation"], function, [self.stake.controllers[name]], [contracts["strategy"]]
        )
        return int(shares[0][0])

    def convictions(self) -> int:
        return int(abi.read(self.network.chain, self.stake.challenge_manager, "convictionCount() returns uint64"))

    def misbehave(self, name: str, *flags: str) -> None:
        self.network.stop(name, signal.SIGTERM)
        self.network.start(name, "ditto-byzantine", "run", "--config", self.network.nodes[name].config, *flags)

    def restart(self, name: str, overrides: dict[str, object] | None = None) -> None:
        self.network.stop(name, signal.SIGTERM)
        self.network.start_node(name, overrides=overrides)
        self.network.wait_for(name, self.network.nodes[name].is_ready)

    def as_stranger(self, *arguments: object) -> list[object]:
        """A command of somebody who knows only the network's address and its endpoints."""
        source = ("--node-url", self.network.chain.url, "--contract-addr", self.founding.contracts["attestation_center"])
        return ["challenge", *arguments, *source, "--set", f"stake.rpc={self.stake.l1.url}"]

    def published_proof(self, fault: str, name: str) -> Path:
        """Waits until the aggregator exports a proof that a stranger finds convicting."""

        def find() -> Any:
            self.network.run(
                "ditto-aggregator", "evidence", "--config", self.network.nodes["aggregator"].config, "--export", PUBLISHED
            )
            records = json.loads(self.network.run("ditto-operator", *self.as_stranger(PUBLISHED, "--json")))["records"]
            wanted = {"fault": fault, "operator": self.stake.controllers[name].lower(), "state": "convicts"}
            return next((record for record in records if wanted.items() <= record.items()), None)

        return Path(self.network.wait_for(f"a proof of {fault}", find)["path"])

    def submit(self, proof: Path) -> None:
        if "accepts this proof" not in self.network.run("ditto-operator", *self.as_stranger(proof)):
            raise Failure(f"{proof} cannot be checked without a key")
        self.network.run(
            "ditto-operator", *self.as_stranger(proof, "--send", "--yes", "--set", f"keys.signer.file={STRANGER_KEY}")
        )

    def expect_loss(self, name: str, bps: int) -> None:
        self.network.wait_for(f"the slashing of {name}", lambda: self.stake_of(name) < ETHER)
        if (left := self.stake_of(name)) != ETHER - ETHER * bps // 10_000:
            raise Failure(f"{name} has {left} wei after a loss of {bps} bps")
        print(f"{name} lost {bps / 100}% of its stake on L1")


def follow_dissent(run: Run) -> None:
    run.misbehave("operator-3", "--dissent", "1")
    proof = run.published_proof("dissent", "operator-3")
    run.restart("operator-3")
    metrics = get(f"{run.network.nodes['aggregator'].url()}/metrics")
    if not re.search(r'^ditto_aggregator_disputes_total\{outcome="proven"\} [1-9]', metrics, re.MULTILINE):
        raise Failure("the aggregator has counted no dispute")
    if run.convictions():
        raise Failure("a node sent the proof of an optional penalty by itself")
    run.submit(proof)
    run.expect_loss("operator-3", PENALTY_BPS)


def follow_rejection(run: Run) -> None:
    run.misbehave("operator-2", "--fault", "wrong-proposal")
    proof = run.published_proof("rejected", "operator-2")
    run.restart("operator-2")
    run.submit(proof)
    run.expect_loss("operator-2", PENALTY_BPS)


def follow_double_approval(run: Run) -> None:
    run.misbehave("operator-1", "--fault", "double-approval")
    proof = run.published_proof("votes", "operator-1")
    if "accepts this proof" not in run.network.run("ditto-operator", *run.as_stranger(proof, "--l1")):
        raise Failure("L1 does not accept the published proof")
    run.network.wait_for("the aggregator's budget", lambda: "daily_budget_wei" in run.network.log("aggregator"))
    if run.stake_of("operator-1") != ETHER:
        raise Failure("a proof was sent beyond the budget")
    run.restart("aggregator", {"challenges.automatic": True})
    run.expect_loss("operator-1", SLASH_BPS)


def main(binaries: Path) -> None:
    with Network.temporary("faults", binaries) as network:
        flags = ("--stake", "--penalty-bps", PENALTY_BPS, "--age-days", AGE_DAYS)
        founding = network.start_devnet("--operators", 4, "--publish", "--workflows", 4, *flags)
        if not founding.stake:
            raise Failure("the devnet has no stake")
        run = Run(network, founding, founding.stake)
        network.key(STRANGER_KEY)
        network.start_node("aggregator", overrides={"challenges.automatic": True, "challenges.daily_budget_wei": 1})
        for name in network.names_of("operator"):
            network.start_node(name)
        network.wait_for("the nodes", lambda: all(node.is_ready() for node in network.nodes.values()))
        follow_dissent(run)
        follow_rejection(run)
        follow_double_approval(run)
        if run.stake_of("operator-0") != ETHER:
            raise Failure("the honest operator lost stake")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else ROOT / "target/debug")
