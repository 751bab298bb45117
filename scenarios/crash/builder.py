"""Makes the blocks, in which the network bids against other traffic."""

import contextlib
import time
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from scenarios.chain import ETHER, GWEI, Block
from scenarios.crash.bot import Bot
from scenarios.crash.market import FIRST_PRICE, Uniswap
from scenarios.crash.network import CrashNetwork
from scenarios.geth.fees import BURNER
from scenarios.jobs.contracts import Sender
from scenarios.jobs.paced_chain import GAS_LIMIT
from scenarios.processes import Failure

CROWD_TIP = 2 * GWEI
# What the crowd leaves to lower tips, and to the market's own transactions.
FREE_GAS = 4_000_000
CROWD_FUNDS = 10**9 * ETHER
# Gas limits, a little above the use.
FEED_GAS = 60_000
ARBITRAGE_GAS = 300_000
BOT_GAS = 800_000


class Place(IntEnum):
    """anvil orders a block by the fee limits, and ignores tips. These limits put a transaction before the network's."""

    FIRST = 100_001 * GWEI
    SECOND = 100_000 * GWEI


@dataclass(frozen=True)
class Conditions:
    dollars: int
    base_fee: int
    is_crowded: bool = True


class Builder:
    def __init__(self, network: CrashNetwork, uniswap: Uniswap, bot: Bot) -> None:
        self.network = network
        self.chain = network.chain
        self.uniswap = uniswap
        self.bot = bot
        self.crowd = Sender(self.chain, "crowd")
        self.chain.fund(self.crowd.address, CROWD_FUNDS)
        self.chain.ask("anvil_setCode", BURNER, "0xfe")
        self.calm = Conditions(FIRST_PRICE, network.preset.usual_base_fee, is_crowded=False)
        # The feed's latest price.
        self.dollars: int | None = None
        self.head = self.chain.block()
        self.bot_transactions: list[str] = []

    def reach_present(self) -> None:
        self.chain.stop_mining()
        for timestamp in self.network.past_block_times():
            self.build(self.calm, timestamp)

    def next_block(self, conditions: Conditions) -> Block:
        """Waits for the next block's time, and makes it."""
        due = self.network.next_block_time()
        self.network.pause(due - time.time())
        self.build(conditions, int(due))
        return self.head

    def build(self, conditions: Conditions, timestamp: int) -> None:
        self.chain.ask("anvil_setNextBlockBaseFeePerGas", hex(conditions.base_fee))
        bot_gas = self.send_bot_sales()
        self.send_prices(conditions, has_bot_sales=bot_gas > 0)
        # The lowest possible fee limit puts it last.
        arbitrage = self.send_arbitrage(self.uniswap, conditions.dollars, conditions.base_fee)
        private = self.admit_bundles()
        if conditions.is_crowded:
            gas = GAS_LIMIT - FREE_GAS - bot_gas - self.outbidding_gas(conditions.base_fee)
            self.send(self.crowd, BURNER, b"", max(FREE_GAS, gas), Place.SECOND)
        self.chain.ask("evm_mine", timestamp)
        self.head = Block(self.head.number + 1, timestamp)
        for sent in private:
            self.chain.ask("anvil_dropTransaction", sent)
        receipt = self.chain.ask("eth_getTransactionReceipt", arbitrage)
        if not receipt or receipt["status"] != "0x1":
            raise Failure(f"the arbitrageur did not restore the pool in block {self.head.number}")

    def send_bot_sales(self) -> int:
        """Returns their gas limit."""
        call = self.bot.next_call(self.dollars) if self.dollars else None
        if not call:
            return 0
        self.bot_transactions.append(self.send(self.bot.trader, self.bot.uniswap.router, call, BOT_GAS, Place.FIRST))
        return BOT_GAS

    def send_prices(self, conditions: Conditions, has_bot_sales: bool) -> None:
        """Updates the feed and the bot's pool."""
        market = self.uniswap.market
        has_moved = conditions.dollars != self.dollars
        if has_moved:
            self.send(market.maker, market.feed, market.report(conditions.dollars), FEED_GAS, Place.FIRST)
        if has_moved or has_bot_sales:
            self.send_arbitrage(self.bot.uniswap, conditions.dollars, Place.SECOND)
        self.dollars = conditions.dollars

    def send_arbitrage(self, uniswap: Uniswap, dollars: int, fee_limit: int) -> str:
        return self.send(uniswap.arbitrageur, uniswap.router, uniswap.arbitrage(dollars), ARBITRAGE_GAS, fee_limit)

    def send(self, sender: Sender, to: str, data: bytes, gas: int, fee_limit: int) -> str:
        fees = {"maxFeePerGas": hex(fee_limit), "maxPriorityFeePerGas": hex(min(CROWD_TIP, fee_limit))}
        return self.chain.send({"from": sender.address, "to": to, "data": f"0x{data.hex()}", "gas": hex(gas), **fees})

    def admit_bundles(self) -> list[str]:
        """Adds the next block's private transactions to the pool, and returns their hashes."""
        hashes = []
        for signed in self.network.bundles.take(self.head.number + 1):
            # The pool refuses used nonces, and fee limits below the base fee.
            with contextlib.suppress(Failure):
                hashes.append(self.chain.ask("eth_sendRawTransaction", signed))
        return hashes

    def outbidding_gas(self, base_fee: int) -> int:
        """The gas that the crowd loses to submitters. As in geth, a low tip also holds up its sender's later transactions."""
        gas = 0
        for sender, by_nonce in self.chain.ask("txpool_content")["pending"].items():
            if sender.lower() not in self.network.submitters:
                continue
            for nonce in sorted(by_nonce, key=int):
                if tip_of(by_nonce[nonce], base_fee) < CROWD_TIP:
                    break
                gas += int(by_nonce[nonce]["gas"], 16)
        return gas


def tip_of(transaction: Any, base_fee: int) -> int:
    return min(int(transaction["maxPriorityFeePerGas"], 16), int(transaction["maxFeePerGas"], 16) - base_fee)
