"""Times a burst of stop-losses, beside a keeper bot on the same endpoint and the chain's limit: docs/design/performance.md."""

import argparse
import json
import math
from pathlib import Path

from scenarios.abi import calldata, topic
from scenarios.chain import CHAIN_ID, ETHER
from scenarios.jobs.burst import Figures
from scenarios.jobs.contracts import addresses, chunks
from scenarios.jobs.job import DOLLAR, FEED_DOLLAR, Size
from scenarios.jobs.network import JobNetwork
from scenarios.jobs.stop_loss import CRASH_PRICE, HOLDING, StopLoss
from scenarios.processes import ROOT, node_program

LATENCY_MS = 100
# As in the example.
STOP_PRICE = 2500
# The runs that a small server has in progress. Each waits for the endpoint, so this limits its speed on any machine.
SMALL_SERVER_RUNS = 32


class UnequalNetwork(JobNetwork):
    """Its last operator is down, so a quorum of four needs the first one. That one has a small server."""

    def launch(self, name: str) -> None:
        if name != "operator-0":
            super().launch(name)
            return
        overrides = {**self.overrides(), "stages.simulate.workers": SMALL_SERVER_RUNS}
        self.start_node(name, *self.operator_flags, overrides=overrides)

    def launch_all(self) -> None:
        super().launch_all()
        self.stop(f"operator-{self.operators - 1}")


def bot_seconds(job: StopLoss) -> int:
    """From a second fall of the price to the bot's last sale. Its holders have allowed a contract to sell for them."""
    network = job.network
    holders = addresses("the bot's holders", job.items)
    stop = STOP_PRICE * FEED_DOLLAR
    job.sender.send(job.feed, "set(int256)", 3000 * FEED_DOLLAR)
    keeper = job.sender.deploy("Keeper", job.router, job.feed, job.weth.address, job.usdc.address, stop)
    job.weth.mint(holders, HOLDING)
    for chunk in chunks(holders):
        job.sender.send(job.weth.address, "approveFor(address[],address,uint256)", chunk, keeper, ETHER)
    plan = job.directory / "bot.json"
    contracts = {"feed": job.feed, "token": job.weth.address, "keeper": keeper}
    access = {"url": network.proxies[CHAIN_ID].url, "keyFile": str(job.new_key("bot"))}
    plan.write_text(json.dumps({**contracts, **access, "stop": stop, "holders": holders}))
    network.start_with_answer("bot", node_program(), ROOT / "benches/runs/stop-losses.mjs", plan)
    crash = job.sender.transact(job.feed, calldata("set(int256)", CRASH_PRICE * FEED_DOLLAR))
    job.expect(job.usdc, dict.fromkeys(holders, CRASH_PRICE * DOLLAR), "after the bot's sales")
    search = {"address": job.usdc.address, "topics": [topic("Transfer(address,address,uint256)")]}
    last = network.chain.ask("eth_getLogs", search | {"fromBlock": crash["blockNumber"]})[-1]
    return network.chain.block(last["blockNumber"]).timestamp - network.chain.block(crash["blockNumber"]).timestamp


def rows(name: str, figures: Figures, bot: int) -> list[dict[str, object]]:
    """In the format of scripts/bench.sh. The chain has a block in each second."""
    note = "from the block with the price to the one with the last sale; lower is better"
    common = {"value": figures.seconds, "unit": "s", "note": note}
    peers = [
        (name, "viem keeper bot", bot),
        (f"{name}_over_limit", "the chain's limit", math.ceil(figures.full_blocks)),
        (f"{name}_over_processors", "the processors' limit", round(figures.busy_seconds, 1)),
    ]
    return [{**common, "name": row, "peer": peer, "peer_value": of, "ratio": figures.seconds / of} for row, peer, of in peers]


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scenarios.jobs.burst_bench", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--small", action="store_true", help="40 stop-losses instead of 1,000")
    parser.add_argument("--operators", type=int, default=1, choices=range(1, 9), metavar="N", help="default: 1")
    parser.add_argument("--unequal", action="store_true", help="one operator is down, and another has a small server")
    parser.add_argument("--calls-at-node", action="store_true", help="the chain's node runs all calls, as on Arbitrum")
    parser.add_argument("--report", type=Path, metavar="FILE", help="write the results as JSON")
    arguments = parser.parse_args()
    if arguments.unequal and arguments.operators < 4:
        parser.error("--unequal needs at least four operators")
    kind = UnequalNetwork if arguments.unequal else JobNetwork
    shape = {"operators": arguments.operators, "latency_ms": LATENCY_MS, "calls_at_node": arguments.calls_at_node}
    with kind.temporary("burst", arguments.bin, **shape) as network:
        network.found()
        job = StopLoss(network, Size(arguments.small, scale=1))
        job.prepare()
        network.start_nodes()
        job.run()
        # The bot gets the processors to itself, too.
        for name in network.nodes.keys() & network.processes.keys():
            network.stop(name)
        bot = bot_seconds(job)
    print(f"The keeper bot took {bot} s")
    if arguments.report:
        name = f"burst_{arguments.operators}_operators"
        name += "_unequal" if arguments.unequal else ""
        name += "_calls_at_node" if arguments.calls_at_node else ""
        arguments.report.write_text(json.dumps(rows(name, job.figures, bot), indent=2))


if __name__ == "__main__":
    main()
