"""What the network and the bot achieved, and what the network must achieve."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from scenarios.chain import ETHER, GWEI, Block
from scenarios.crash.crash import PEAK_FEE, Course, Crash
from scenarios.crash.runs import Runs
from scenarios.jobs.job import DOLLAR
from scenarios.jobs.operations import Operation, submission

MOST_BLOCKS_BEHIND_BOT = 2
ROW = "{:<22}{:>10}{:>9}{:>13}{:>12}{:>9}{:>10}"


class Results:
    def __init__(self, crash: Crash, course: Course) -> None:
        self.crash = crash
        self.course = course
        self.network = crash.network
        self.runs = Runs.read(self.network, crash.market, course.start.number)
        self.sales = self.runs.of(crash.sellers()).executed
        self.rescues = self.runs.of(crash.rescues.workflows).executed
        self.purchases = self.runs.of(crash.purchases.workflows).executed
        # `receipt` fails if one has reverted.
        self.bot_receipts = [self.network.chain.receipt(sent) for sent in crash.builder.bot_transactions]
        self.bot_blocks = [int(receipt["blockNumber"], 16) for receipt in self.bot_receipts]
        self.gain = self.network.submitter_balance() - self.network.submitter_funds

    def lines(self) -> Iterator[str]:
        crash = self.crash
        bot = crash.bot
        fall = self.course.first_fall
        bot_gas = sum(int(receipt["gasUsed"], 16) for receipt in self.bot_receipts) // bot.sold()
        yield ROW.format("", "executed", "reverts", "first block", "last block", "seconds", "gas each")
        yield ROW.format(
            "the bot's sales", f"{bot.sold()} of {bot.sales}", 0, *self.delays(self.bot_blocks, fall), f"{bot_gas:,}"
        )
        yield self.row("sales", crash.sellers(), fall)
        yield self.row("rescues", crash.rescues.workflows, fall)
        yield self.row("purchases", crash.purchases.workflows, fall)
        yield self.row(f"sales at {PEAK_FEE // GWEI} gwei", crash.stop_losses.late_accounts(), self.course.second_fall)
        yield ""
        for name, executed in {"Sales": self.sales, "Purchases": self.purchases}.items():
            counts = Counter(one.block - fall.number for one in executed)
            yield f"{name} by block: {', '.join(f'{count} at +{block}' for block, count in counts.items())}"
        proceeds = sum(crash.market.balance(crash.market.usdc, account) for account in crash.sellers())
        price = proceeds // max(1, len(self.sales))
        yield f"The average sale brought {price // DOLLAR:,} USDC, and the bot's {bot.proceeds() // bot.sold() // DOLLAR:,}"
        yield f"The submitters' gain: {self.gain / ETHER:.4f} ether"

    def row(self, name: str, accounts: Collection[str], fall: Block) -> str:
        runs = self.runs.of(accounts)
        delays = self.delays([one.block for one in runs.executed], fall)
        gas = sum(one.gas for one in runs.executed) // max(1, len(runs.executed))
        return ROW.format(name, f"{len(runs.executed)} of {len(accounts)}", len(runs.reverted), *delays, f"{gas:,}")

    def delays(self, blocks: Sequence[int], fall: Block) -> list[str]:
        if not blocks:
            return ["-"] * 3
        seconds = self.network.chain.block(hex(blocks[-1])).timestamp - fall.timestamp
        return [f"+{blocks[0] - fall.number}", f"+{blocks[-1] - fall.number}", str(seconds)]

    def problems(self) -> Iterator[str]:
        """Those that the accounts' balances do not show."""
        # Nobody else trades before the network in a block, so it has caused every revert.
        if reverted := self.runs.reverted:
            blocks = sorted({one.block for one in reverted})
            yield f"{len(reverted)} reverts in the blocks {blocks} cost {sum(one.wei for one in reverted) / ETHER:.4f} ether"
        if self.gain <= 0:
            yield "the submitters did not gain"
        if overtaken := sum(map(self.is_overtaken, self.rescues)):
            yield f"{overtaken} rescues executed behind a purchase of the same or a later slot"
        # Where a slot has several blocks, the delay in blocks measures this machine.
        if self.network.preset.block_seconds >= self.network.slots.seconds:
            yield from self.late_runs()

    def late_runs(self) -> Iterator[str]:
        next_block = self.course.first_fall.number + 1
        if late := sum(one.block > self.bot_blocks[-1] + MOST_BLOCKS_BEHIND_BOT for one in self.sales):
            yield f"{late} sales came more than {MOST_BLOCKS_BEHIND_BOT} blocks after the bot's last"
        if late := sum(one.block > next_block for one in self.rescues):
            yield f"{late} rescues missed the block after the fall"
        if not {one.block for one in self.purchases} & {one.block for one in self.sales}:
            yield "no purchase shared a block with the sales"

    def is_overtaken(self, rescue: Operation) -> bool:
        earlier = self.runs.executed[: self.runs.executed.index(rescue)]
        return any(self.slot_of(one) >= self.slot_of(rescue) for one in earlier if one in self.purchases)

    def slot_of(self, operation: Operation) -> int:
        return int(submission(self.network, operation)["proposal"]["slot"])
