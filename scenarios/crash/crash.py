"""The course of the crash."""

import math
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime

from scenarios.chain import GWEI, Block
from scenarios.crash.bot import Bot
from scenarios.crash.builder import Builder, Conditions
from scenarios.crash.market import CRASH_PRICE, FIRST_PRICE, Market, Uniswap
from scenarios.crash.network import CrashNetwork
from scenarios.crash.owners import LAST_PRICE, Purchases, Rescues, StaggeredStopLosses, TrailingStops
from scenarios.jobs.operations import operations
from scenarios.processes import Failure

# The base fee rises as in Ethereum's full blocks, but stays within what the purchases allow.
FIRST_FEE = 10 * GWEI
FEE_GROWTH_PER_SECOND = 1.125 ** (1 / 12)
HIGH_FEE = 60 * GWEI
# Ethereum's peak in August 2024.
PEAK_FEE = 700 * GWEI
# One seller in this many has a trailing stop.
TRAILING_PARTS = 10
LATE_SELLERS = 4
# For the nodes' start, and for the first slots, in which a new journal signs nothing.
START_SECONDS = 30
START_SLOTS = 3
# Nodes judge the chain's room by this many blocks or slots.
CROWDED_SLOTS = 3
# A phase is abandoned after this time without a new account's operation: five of Ethereum's blocks.
PATIENCE_SECONDS = 60
# A second sale would follow within this time.
QUIET_SECONDS = 14


@dataclass(frozen=True)
class Sizes:
    sellers: int
    rescues: int
    purchases: int


@dataclass(frozen=True)
class Course:
    """The last block before the purchases were due, and those in which the price fell."""

    start: Block
    first_fall: Block
    second_fall: Block


class Crash:
    def __init__(self, network: CrashNetwork, sizes: Sizes) -> None:
        self.network = network
        self.market = Market(network.chain)
        self.uniswap = Uniswap(self.market)
        self.bot = Bot(self.market, sizes.sellers)
        trailing = math.ceil(sizes.sellers / TRAILING_PARTS)
        self.stop_losses = StaggeredStopLosses(network, self.uniswap, sizes.sellers - trailing, LATE_SELLERS)
        self.trailing_stops = TrailingStops(network, self.uniswap, trailing)
        self.rescues = Rescues(network, self.uniswap, sizes.rescues)
        self.purchases = Purchases(network, self.uniswap, sizes.purchases)
        self.jobs = (self.stop_losses, self.trailing_stops, self.rescues, self.purchases)

    def sellers(self) -> set[str]:
        """Those of the first fall."""
        return {*self.stop_losses.workflows, *self.trailing_stops.workflows} - self.stop_losses.late_accounts()

    def publish(self) -> datetime:
        """Returns the purchases' due time."""
        began = time.time()
        for job in self.jobs:
            job.prepare()
        seconds_each = (time.time() - began) / sum(job.items for job in self.jobs)
        ready = time.time() + seconds_each * self.purchases.items + START_SECONDS + START_SLOTS * self.network.slots.seconds
        due = datetime.fromtimestamp(math.ceil(ready / 60) * 60, UTC)
        self.purchases.publish(due)
        return due

    def play(self, due: datetime) -> Course:
        self.builder = Builder(self.network, self.uniswap, self.bot)
        self.builder.reach_present()
        self.network.record_start()
        for name in self.network.nodes:
            self.network.launch(name)
        start = self.warm_up(due.timestamp())

        def rising(dollars: int) -> Conditions:
            fee = FIRST_FEE * FEE_GROWTH_PER_SECOND ** (self.builder.head.timestamp - start.timestamp)
            return Conditions(dollars, min(HIGH_FEE, int(fee)))

        first_fall = self.builder.next_block(rising(CRASH_PRICE))
        accounts = {*self.sellers(), *self.rescues.workflows, *self.purchases.workflows}
        self.wait_for_operations(accounts, start, lambda: rising(CRASH_PRICE))
        peak = Conditions(LAST_PRICE, PEAK_FEE)
        second_fall = self.builder.next_block(peak)
        self.wait_for_operations(self.stop_losses.late_accounts(), second_fall, lambda: peak)
        self.build_until(time.time() + QUIET_SECONDS, peak)
        return Course(start, first_fall, second_fall)

    def warm_up(self, due: float) -> Block:
        """Ends when the purchases are due, so that their first batches are under way as the price falls."""
        self.build_until(due - CROWDED_SLOTS * self.network.slots.seconds, self.builder.calm)
        self.build_until(due, Conditions(FIRST_PRICE, FIRST_FEE))
        if self.trailing_stops.workflows.keys() - {one.account for one in operations(self.network)}:
            raise Failure("the trailing stops did not save their highs before the crash")
        return self.builder.head

    def build_until(self, end: float, conditions: Conditions) -> None:
        while self.network.next_block_time() < end:
            self.builder.next_block(conditions)

    def wait_for_operations(self, accounts: set[str], after: Block, conditions: Callable[[], Conditions]) -> None:
        """Makes blocks until each account has paid for an operation, or no further one does."""
        waiting = accounts
        progress = time.time()
        while waiting and time.time() - progress < PATIENCE_SECONDS:
            self.builder.next_block(conditions())
            # A search after each of Base's blocks would slow them.
            self.build_until(time.time() + 1, conditions())
            if served := waiting & {one.account for one in operations(self.network) if one.block > after.number}:
                waiting = waiting - served
                progress = time.time()
