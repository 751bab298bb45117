"""Real operators certify what too little ether covers, and the rest once it is funded."""

import json
import re
import sys
from pathlib import Path
from typing import Any

from scenarios import abi
from scenarios.chain import ETHER
from scenarios.network import Network
from scenarios.processes import ROOT, Failure

# The debt grows for this many epochs before any ether arrives.
UNFUNDED_EPOCHS = 4
EPOCH_SECONDS = 4


def main(binaries: Path) -> None:
    with Network.temporary("arrears", binaries) as network:
        stake = network.start_devnet("--operators", 3, "--publish", "--workflows", 2, "--stake").stake
        if not stake or not (rewards := stake.rewards):
            raise Failure("the devnet pays nobody")
        chain = network.chain
        config = network.nodes["operator-0"].config

        def earnings() -> Any:
            return json.loads(network.run("ditto-operator", "rewards", "--config", config, "--json"))

        def free() -> int:
            return int(abi.read(chain, rewards, "free() returns uint256"))

        def lacking() -> int:
            amounts = re.findall(r"lacking_wei=(\d+)", network.log("operator-0"))
            return int(amounts[-1]) if amounts else 0

        chain.fund(rewards, 0)
        for name in network.nodes:
            network.start_node(name)
        network.wait_for("the warning about missing ether", lacking)
        network.pause(UNFUNDED_EPOCHS * EPOCH_SECONDS)
        funding = lacking() // 2
        chain.fund(rewards, funding)
        network.wait_for("a root with a part of the earnings", lambda: free() < funding)
        owed = earnings()
        print(f"of {funding} wei, the root up to block {owed['last_block']} left {free()} unused")

        controller = stake.controllers["operator-0"]
        before = chain.balance(controller)
        chain.fund(rewards, chain.balance(rewards) + ETHER)
        head = chain.block().number
        network.wait_for("the arrears", lambda: earnings()["last_block"] >= head)
        network.run("ditto-operator", "rewards", "--config", config, "claim", "--send", "--yes", "--accept-loss")
        paid = chain.balance(controller) - before
        if paid != int(earnings()["claimed_wei"]) or paid <= int(owed["earned_wei"]):
            raise Failure(f"the operator received {paid} wei, and its earnings are {earnings()}")
        print(f"after the funding, the operator received {paid} wei; {owed['earned_wei']} were certified before")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else ROOT / "target/debug")
