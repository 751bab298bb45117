"""Sells shipped stop-losses on Uniswap v3 at 700 gwei, with the default settings of geth and of the nodes.

See scenarios/crash/README.md.
"""

import argparse
from pathlib import Path

from scenarios.chain import ETHER, GWEI
from scenarios.crash.crash import PEAK_FEE
from scenarios.crash.market import CRASH_PRICE, POOL_DEPTH, Market, Uniswap
from scenarios.crash.owners import StopLosses
from scenarios.crash.runs import Runs
from scenarios.jobs.__main__ import say
from scenarios.jobs.geth_network import GethNetwork
from scenarios.jobs.job import PATIENCE_SLOTS, QUIET_SLOTS
from scenarios.jobs.network import SLOT_SECONDS
from scenarios.jobs.report import explanation
from scenarios.processes import ROOT, Failure, wait_for


class DefaultNetwork(GethNetwork):
    def allow_fees(self, manifest: Path) -> None:
        """The example's own limit must suffice."""

    def launch(self, name: str) -> None:
        self.start_node(name)


def run(network: DefaultNetwork) -> None:
    network.found()
    market = Market(network.chain)
    uniswap = Uniswap(market)
    # The pool takes them all, so nobody has to restore its price.
    job = StopLosses(network, uniswap, POOL_DEPTH)
    job.prepare()
    uniswap.arbitrageur.transact(uniswap.router, uniswap.arbitrage(CRASH_PRICE))
    say("the stop-losses are published")
    network.chain.reach_base_fee(PEAK_FEE)
    network.start_nodes()
    fall = int(market.maker.transact(market.feed, market.report(CRASH_PRICE))["blockNumber"], 16)
    say(f"the price fell at {network.chain.fee_of(fall) // GWEI} gwei")
    try:
        wait_for("the sales", lambda: not job.unserved_account(), PATIENCE_SLOTS * SLOT_SECONDS, network.pause)
        network.pause(QUIET_SLOTS * SLOT_SECONDS)
        job.run()
    except Failure as error:
        job.failure = str(error)
        raise Failure(explanation(network, job)) from error
    runs = Runs.read(network, market, fall)
    transactions = {one.transaction for one in runs.executed}
    gain = network.submitter_balance() - network.submitter_funds
    print(
        f"\n{len(runs.executed)} sales in {len(transactions)} transactions, the last in block +{runs.executed[-1].block - fall}"
    )
    print(f"They executed in {network.chain.check_conditions(one.block for one in runs.executed)}")
    print(f"Reverts: {len(runs.reverted)}. The aggregator's gain: {gain / ETHER:.4f} ether")
    if runs.reverted or gain <= 0:
        raise Failure("nothing may revert, and the aggregator must gain")


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scenarios.crash.on_geth", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    with DefaultNetwork.temporary("crash", parser.parse_args().bin, base_fee=PEAK_FEE, fork_offset=None) as network:
        run(network)


if __name__ == "__main__":
    main()
