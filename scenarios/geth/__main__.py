"""Runs the test network on geth until Ctrl-C, and prints its description as a line of JSON: scenarios/README.md.

Other flags, such as --operators and --publish, are passed to `ditto-devnet --no-nodes`.
"""

import argparse
import contextlib
import time
from pathlib import Path

from scenarios.geth.chain import FIRST_BASE_FEE, Geth
from scenarios.geth.devnet import raise_gas_terms
from scenarios.geth.fees import base_fee_argument
from scenarios.network import Network
from scenarios.processes import ROOT


def start(network: Network, arguments: argparse.Namespace, devnet_flags: list[str]) -> None:
    geth = Geth(network)
    if arguments.fork_in == 0:
        geth.schedule_fork(int(time.time()))
        network.wait_for("the fork", geth.has_forked)
    founding = network.start_devnet(*devnet_flags, chain=geth)
    if arguments.fork_in is not None:
        raise_gas_terms(network, founding)
    geth.reach_base_fee(arguments.base_fee)
    if arguments.fork_in:
        geth.schedule_fork(int(time.time()) + arguments.fork_in)
    if arguments.no_nodes:
        return
    for name in network.nodes:
        network.start_node(name)
    for name, node in network.nodes.items():
        network.wait_for(name, node.is_ready)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m scenarios.geth", description=__doc__, allow_abbrev=False)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--base-fee", type=base_fee_argument, default=FIRST_BASE_FEE, metavar="GWEI", help="(default: 1)")
    parser.add_argument("--fork-in", type=int, metavar="SECONDS", help="Glamsterdam this long after the setup; 0 for before it")
    parser.add_argument("--no-nodes", action="store_true", help="start neither the aggregator nor the operators")
    arguments, devnet_flags = parser.parse_known_args()
    if (arguments.fork_in or 0) < 0:
        parser.error("--fork-in must not be negative")
    with Network.temporary("geth", arguments.bin) as network, contextlib.suppress(KeyboardInterrupt):
        start(network, arguments, devnet_flags)
        print((network.directory / "devnet.json").read_text(), end="", flush=True)
        while True:
            network.pause(1)


if __name__ == "__main__":
    main()
