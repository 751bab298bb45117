"""The shipped liquidator follows borrowers who come after its publication, on Aave v3: scenarios/crash/README.md."""

import argparse
import math
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from scenarios.abi import calldata, read, topic
from scenarios.chain import ETHER, Block, address
from scenarios.crash import loans
from scenarios.crash.keeper import Keeper
from scenarios.crash.market import CRASH_PRICE, Aave, Market
from scenarios.crash.miner import Miner
from scenarios.crash.network import CrashNetwork
from scenarios.crash.owners import AAVE_POOL, DEBT_TOKEN, own_chain
from scenarios.jobs.__main__ import positive, say
from scenarios.jobs.contracts import artifacts
from scenarios.jobs.job import CONTRACT, DOLLAR, EXAMPLES, USDC, Job, Size
from scenarios.jobs.operations import operations
from scenarios.jobs.paced_chain import PRESETS
from scenarios.jobs.report import explanation
from scenarios.jobs.stop_loss import WETH
from scenarios.processes import ROOT, Failure

(ETHEREUM,) = (preset for preset in PRESETS if preset.name == "ethereum")
# A value in the example's manifest.
COLLATERAL_TOKEN = "0x4d5F47FA6A74757f35C14fD3a6Ef8E3C9BC514E8"
LIQUIDATION_EVENT = "LiquidationCall(address,address,address,uint256,uint256,address,bool)"
MIN_DEBT = 5000 * DOLLAR
# Enough for further liquidations, so that a wrong one would show.
SPARE_FUNDS = 100_000 * DOLLAR
# A phase fails after this many blocks without an operation: more than two retries.
PATIENCE_BLOCKS = 12
# A second liquidation would follow within this many.
QUIET_BLOCKS = 3
ROW = "{:<12}{:>12}{:>13}{:>12}{:>9}{:>10}"


class Liquidator(Job):
    name = "liquidator"
    network: CrashNetwork

    def __init__(self, network: CrashNetwork, borrowers: int) -> None:
        super().__init__(network, Size(is_small=False, scale=1))
        self.chain = network.chain
        self.loans = loans.plan(borrowers)
        self.due = [loan for loan in self.loans if loan.is_liquidated]
        self.miner = Miner(network)
        self.market = Market(self.chain)
        self.aave = Aave(self.market)
        self.keeper = Keeper(self.market, self.miner, self.due)

    def prepare(self) -> None:
        market = self.market
        contract = artifacts(EXAMPLES / self.name / "Borrowers.sol")["Borrowers"]
        self.borrowers = market.maker.create(contract, self.aave.debt_token, MIN_DEBT)
        places = own_chain(self.network) | {AAVE_POOL: self.aave.pool, USDC: market.usdc, CONTRACT: self.borrowers}
        tracker = self.new_owner("tracker")
        self.publish_project(tracker, self.copy_example(tracker, places, "tracker.toml"))
        liquidator = self.new_owner("liquidator")
        funds = sum(loan.terms.covered for loan in self.due) + SPARE_FUNDS
        market.maker.send(market.usdc, "transfer(address,uint256)", liquidator.account, funds)
        places |= {WETH: market.weth, DEBT_TOKEN: self.aave.debt_token, COLLATERAL_TOKEN: self.aave.collateral_token}
        self.publish_project(liquidator, self.copy_example(liquidator, places))
        self.tracker, self.liquidator = tracker.account, liquidator.account
        # The account whose work the scenario waits for.
        self.awaited = self.tracker
        for loan in self.loans:
            self.chain.fund(loan.borrower)
            market.maker.transact(self.aave.pool, loan.supply(self.aave))

    def run(self) -> None:
        pool = self.aave.pool
        maker = self.market.maker.address
        start = self.chain.block()
        self.miner.include([(loan.borrower, pool, loan.borrow(self.aave)) for loan in self.loans])
        self.expect_listed({loan.borrower for loan in self.loans}, "after the loans were opened")
        say(f"{len(self.loans)} borrowers are listed, for {self.gas_since(start, self.tracker) // len(self.loans):,} gas each")

        start = self.chain.block()
        repaid = [loan for loan in self.loans if loan.is_repaid]
        self.miner.include([(maker, pool, loan.repay(self.aave)) for loan in repaid])
        self.expect_listed({loan.borrower for loan in self.loans if not loan.is_repaid}, "after the repayments")
        say(f"{len(repaid)} have repaid and are removed, for {self.gas_since(start, self.tracker) // len(repaid):,} gas each")

        self.miner.include([(maker, self.market.feed, self.market.report(CRASH_PRICE))])
        fall = self.chain.block()
        say(f"the price fell in block {fall.number}")
        self.awaited = self.liquidator
        self.build_until(lambda: len(self.liquidations(self.aave)) >= len(self.due))
        for _ in range(QUIET_BLOCKS):
            self.miner.next_block()
        self.report(fall)
        self.judge()
        remaining = {loan.borrower for loan in self.loans if not loan.is_repaid and loan.terms.covered < loan.terms.debt}
        self.expect_listed(remaining, "after the liquidations")

    def build_until(self, is_done: Callable[[], bool]) -> None:
        """Also ends if the awaited account's operations have stopped."""
        start = self.chain.block().number
        while not is_done():
            progress = max([start, *(one.block for one in operations(self.network) if one.account == self.awaited)])
            # The operators have the machine for the first half of the slot.
            self.network.pause(self.network.next_block_time() - ETHEREUM.block_seconds / 2 - time.time())
            self.keeper.act()
            if self.miner.next_block().number > progress + PATIENCE_BLOCKS:
                return

    def listed(self) -> list[str]:
        return sorted(read(self.chain, self.borrowers, "page(uint256,uint256) returns address[]", 0, len(self.loans) + 1))

    def expect_listed(self, expected: set[str], when: str) -> None:
        self.awaited = self.tracker
        self.build_until(lambda: self.listed() == sorted(expected))
        if (listed := self.listed()) != sorted(expected):
            missing = len(expected - set(listed))
            raise Failure(f"{when}, the contract lists {len(listed)} borrowers, and lacks {missing} of {len(expected)}")

    def liquidations(self, aave: Aave) -> list[tuple[str, int]]:
        """Each one's borrower and block."""
        search = {"address": aave.pool, "topics": [topic(LIQUIDATION_EVENT)], "fromBlock": hex(self.network.last_past_block)}
        logs = self.chain.ask("eth_getLogs", search)
        return [(address(int(log["topics"][3], 16)), int(log["blockNumber"], 16)) for log in logs]

    def gas_since(self, block: Block, account: str) -> int:
        return sum(one.gas for one in operations(self.network) if one.account == account and one.block > block.number)

    def report(self, fall: Block) -> None:
        keeper_gas = sum(int(self.chain.receipt(sent)["gasUsed"], 16) for sent in self.keeper.transactions)
        print("", ROW.format("", "liquidated", "first block", "last block", "seconds", "gas each"), sep="\n")
        print(self.row("the bot", self.keeper.aave, keeper_gas, fall))
        print(self.row("the network", self.aave, self.gas_since(fall, self.liquidator), fall), end="\n\n", flush=True)

    def row(self, name: str, aave: Aave, gas: int, fall: Block) -> str:
        blocks = [block for _, block in self.liquidations(aave)]
        count = f"{len(blocks)} of {len(self.due)}"
        if not blocks:
            return ROW.format(name, count, *"----")
        seconds = self.chain.block(hex(blocks[-1])).timestamp - fall.timestamp
        delays = (f"+{blocks[0] - fall.number}", f"+{blocks[-1] - fall.number}", seconds)
        return ROW.format(name, count, *delays, f"{gas // len(blocks):,}")

    def balances(self, token: str) -> Sequence[int]:
        """Those of the borrowers."""
        calls = [{"to": token, "data": f"0x{calldata('balanceOf(address)', loan.borrower).hex()}"} for loan in self.loans]
        return [int(answer, 16) for answer in self.chain.ask_each("eth_call", [(call, "latest") for call in calls])]

    def judge(self) -> None:
        positions = zip(self.loans, self.balances(self.aave.collateral_token), self.balances(self.aave.debt_token), strict=True)
        if wrong := [(loan, weth, usdc) for loan, weth, usdc in positions if not loan.is_settled(weth, usdc)]:
            loan, weth, usdc = wrong[0]
            raise Failure(f"{len(wrong)} loans are wrong. {loan} has {weth / ETHER} WETH, and owes {usdc / DOLLAR} USDC")
        if sorted(borrower for borrower, _ in self.liquidations(self.aave)) != sorted(loan.borrower for loan in self.due):
            raise Failure("a loan was liquidated more than once")
        weth, usdc = (self.market.balance(token, self.liquidator) for token in (self.market.weth, self.market.usdc))
        has_collateral = math.isclose(weth, sum(loan.terms.seized for loan in self.due), rel_tol=loans.TOLERANCE)
        if not has_collateral or not math.isclose(usdc, SPARE_FUNDS, rel_tol=loans.TOLERANCE):
            raise Failure(f"the liquidator has {weth / ETHER} WETH and {usdc / DOLLAR} USDC, which do not fit its liquidations")

    def unserved_account(self) -> str:
        return self.awaited


def run(network: CrashNetwork, borrowers: int) -> None:
    network.found()
    job = Liquidator(network, borrowers)
    job.prepare()
    say("the tracker and the liquidator are published, and nobody has borrowed yet")
    job.miner.reach_present()
    network.record_start()
    for name in network.nodes:
        network.launch(name)
    try:
        job.run()
    except Failure as error:
        job.failure = str(error)
        raise Failure(explanation(network, job)) from error
    say("every loan that the account can afford was liquidated once")


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m scenarios.crash.liquidator", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    for name, count in {"operators": 1, "borrowers": 1000}.items():
        parser.add_argument(f"--{name}", type=positive, default=count, metavar="N", help=f"number of {name} (default: {count})")
    arguments = parser.parse_args()
    if not loans.FEWEST <= arguments.borrowers <= loans.MOST:
        parser.error(f"--borrowers must be from {loans.FEWEST} to {loans.MOST}")
    shape = {"preset": ETHEREUM, "operators": arguments.operators, "sends_bundles": False}
    with CrashNetwork.temporary("liquidator", arguments.bin, **shape) as network:
        run(network, arguments.borrowers)


if __name__ == "__main__":
    main()
