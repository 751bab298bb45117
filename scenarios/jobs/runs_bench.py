"""Measures an operator's processor time for declared steps and for swaps on Uniswap, beside a keeper bot.

See docs/design/performance.md.
"""

import argparse
import json
import time
from abc import abstractmethod
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from scenarios.abi import calldata, read
from scenarios.chain import CHAIN_ID
from scenarios.crash.market import FIRST_PRICE, POOL_FEE, Market, Uniswap
from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import AUTHORS_AT_ONCE, DOLLAR, ETHER_FEED, USDC, Job, Owner, Size, publish_each
from scenarios.jobs.network import JobNetwork
from scenarios.jobs.stop_loss import ROUTER, WETH
from scenarios.processes import ROOT, node_program, processor_seconds

# The measured rounds follow one that fills the caches, for both sides.
ROUNDS = 6
# Small, so that all swaps together stay within the slippage.
AMOUNT = DOLLAR // 10
SLIPPAGE_BPS = 50
TRANSFER_GAS = 100_000
DCA_TRIGGER = 'cron = "17 9 * * MON"'


class RoomyNetwork(JobNetwork):
    # One block has room for a round.
    devnet_flags = ("--block-gas", "400000000")


class Measured(Job):
    """One event makes a workflow of each account due."""

    owners: list[Owner]

    def __init__(self, network: JobNetwork, accounts: int) -> None:
        super().__init__(network, Size(is_small=False, scale=1))
        self.items = accounts
        self.shop = self.sender.deploy("Shop")
        self.bot_key = self.new_key("bot")
        self.bot = network.key(self.bot_key)

    @abstractmethod
    def project(self, index: int) -> Path:
        """Writes the workflow of an account."""

    @abstractmethod
    def paid(self) -> int:
        """What all runs have paid so far."""

    @abstractmethod
    def plan(self) -> dict[str, object]:
        """The job's part of the bot's plan."""

    def trigger(self) -> str:
        event = 'event.signature = "Order(uint256 indexed id, address seller, uint256 amount)"'
        return f'{event}\nevent.contractAddress = "{self.shop}"\nevent.chainId = {CHAIN_ID}'

    def prepare(self) -> None:
        publish_each(lambda index: self.publish_project(self.owners[index], self.project(index)), self.items)

    def run(self) -> None:
        expected = self.paid() + self.items * AMOUNT
        self.sender.send(self.shop, "order(address,uint256,uint256)", self.shop, 1, 0)
        self.network.wait_for("operator-0", lambda: self.paid() == expected)

    def operator_ms(self) -> float:
        operator = self.network.processes["operator-0"].pid
        self.run()
        before = processor_seconds(operator)
        began = time.monotonic()
        for _ in range(ROUNDS):
            self.run()
        print(f"{self.name}: {ROUNDS} rounds of {self.items} runs took {time.monotonic() - began:.0f} s", flush=True)
        return 1000 * (processor_seconds(operator) - before) / (ROUNDS * self.items)

    def bot_ms(self) -> float:
        size = {"job": self.name, "jobs": self.items, "slots": ROUNDS, "amount": AMOUNT}
        file = self.directory / "bot.json"
        file.write_text(json.dumps({"url": self.network.chain.url, "keyFile": str(self.bot_key), **size, **self.plan()}))
        return float(self.network.run(node_program(), ROOT / "benches/runs/examples.mjs", file))


class Steps(Measured):
    name = "steps"

    def prepare(self) -> None:
        self.token = Token(self.sender)
        self.recipients = addresses("recipients", self.items)
        self.token.mint([self.bot, *(owner.account for owner in self.owners)], 10**6 * DOLLAR)
        super().prepare()

    def project(self, index: int) -> Path:
        account = self.owners[index].account
        project = self.directory / account
        project.mkdir()
        (project / "workflow.toml").write_text(f"""
            name = "steps"
            account = "{account}"
            target_chain = {CHAIN_ID}
            [[triggers]]
            {self.trigger()}
            [[steps]]
            target = "{self.token.address}"
            abi = "transfer(address,uint256)"
            args = ["{self.recipients[index]}", "{AMOUNT}"]
            [policy]
            max_fee_per_gas = "100 gwei"
            max_fees_per_day = "unlimited"
            [[policy.allow]]
            target = "{self.token.address}"
            call = "transfer(address to, uint256 amount)"
            budget = {{ amount = "amount", per_run = "{AMOUNT}", per_day = "{100 * AMOUNT}" }}
        """)
        return project

    def paid(self) -> int:
        return sum(self.token.balances(self.recipients).values())

    def plan(self) -> dict[str, object]:
        return {"token": self.token.address, "recipients": self.recipients}


class Swaps(Measured):
    """The example `dca`, with a smaller amount and no daily limit on fees."""

    name = "dca"

    def prepare(self) -> None:
        chain = self.network.chain
        self.market = Market(chain)
        self.router = Uniswap(self.market).router
        factory = read(chain, self.router, "factory() returns address")
        pool = "getPool(address,address,uint24) returns address"
        self.pool: str = read(chain, factory, pool, self.market.usdc, self.market.weth, POOL_FEE)
        transfer = {"from": self.market.maker.address, "to": self.market.usdc, "gas": hex(TRANSFER_GAS)}
        holders = [self.bot, *(owner.account for owner in self.owners)]
        calls = [calldata("transfer(address,uint256)", holder, 10**4 * DOLLAR) for holder in holders]
        sent = [chain.send({**transfer, "data": f"0x{call.hex()}"}) for call in calls]
        chain.receipt(sent[-1])
        super().prepare()

    def project(self, index: int) -> Path:
        venue = {WETH: self.market.weth, USDC: self.market.usdc, ETHER_FEED: self.market.feed, ROUTER: self.router}
        amounts = {'amount = "100000000"': f'amount = "{AMOUNT}"', '.min = "10000000000000000"': '.min = "1"'}
        fees = {'max_fees_per_day = "1 ether"': 'max_fees_per_day = "unlimited"'}
        return self.copy_example(self.owners[index], {**venue, **amounts, **fees, DCA_TRIGGER: self.trigger()})

    def operator_ms(self) -> float:
        # The script refuses the price of the day on which it was published.
        self.market.maker.transact(self.market.feed, self.market.report(FIRST_PRICE))
        return super().operator_ms()

    def paid(self) -> int:
        return self.market.balance(self.market.usdc, self.pool)

    def plan(self) -> dict[str, object]:
        contracts = {"router": self.router, "feed": self.market.feed, "usdc": self.market.usdc, "weth": self.market.weth}
        return {**contracts, "fee": POOL_FEE, "slippageBps": SLIPPAGE_BPS}


def measure(network: JobNetwork, accounts: int) -> list[dict[str, object]]:
    """In the format of scripts/bench.sh."""
    network.found()
    jobs = [Steps(network, accounts), Swaps(network, accounts)]
    with ThreadPoolExecutor(AUTHORS_AT_ONCE) as pool:
        owners = list(pool.map(jobs[0].new_owner, (f"owner-{index}" for index in range(accounts))))
    for job in jobs:
        job.owners = owners
        job.prepare()
    network.start_nodes()
    operator = [job.operator_ms() for job in jobs]
    for name in network.nodes:
        network.stop(name)
    network.chain.mine_every(0)
    rows = []
    for job, value in zip(jobs, operator, strict=True):
        bot = job.bot_ms()
        print(f"{job.name}: the operator took {value:.2f} ms a run, and the keeper bot {bot:.2f}")
        beside = {"peer": "viem keeper bot", "peer_value": round(bot, 2), "ratio": value / bot}
        note = "one operator with its sandbox, without the chain's node; lower is better"
        rows.append({"name": f"operator_time_per_run_{job.name}", "value": round(value, 2), "unit": "ms", "note": note, **beside})
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scenarios.jobs.runs_bench", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--accounts", type=int, default=500, metavar="N", help="default: 500")
    parser.add_argument("--report", type=Path, metavar="FILE", help="write the results as JSON")
    arguments = parser.parse_args()
    with RoomyNetwork.temporary("runs", arguments.bin) as network:
        rows = measure(network, arguments.accounts)
    if arguments.report:
        arguments.report.write_text(json.dumps(rows, indent=2))


if __name__ == "__main__":
    main()
