"""The owners of each example: what they publish, and what they must have in the end."""

import math
from abc import abstractmethod
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from scenarios.chain import CHAIN_ID, ETHER
from scenarios.crash.market import CRASH_PRICE, FIRST_PRICE, SLIPPAGE, Aave, Uniswap
from scenarios.jobs.job import CONTRACT, DOLLAR, ETHER_FEED, FEED_DOLLAR, USDC, Job, Owner, Size, monthly, publish_each
from scenarios.jobs.network import JobNetwork
from scenarios.jobs.stop_loss import HOLDING, ROUTER, WETH
from scenarios.processes import Failure

# Values in the examples' manifests.
AAVE_POOL = "0x87870Bca3F3fD6335C3F4ce8392D69350B4fA4E2"
AAVE_ORACLE = "0x54586bE62E3c3580375aE3723C145253060Ca0C2"
DEBT_TOKEN = "0x72E95b8931767C79bA4EeE721354d6E99a61D004"
STOP_PRICE = 2500
TARGET_HEALTH = 1.5
PURCHASE = 100 * DOLLAR
PURCHASE_SLIPPAGE = 0.005
PURCHASE_SCHEDULE = "17 9 * * MON"

# The price of the second fall. The rescued loans stay healthy.
LAST_PRICE = 2200
# Enough for several purchases or rescues, so that a second one would show.
SAVINGS = 20_000 * DOLLAR
# For the interest since a rescue.
HEALTH_TOLERANCE = 0.001
AUTHORS_AT_ONCE = 6


def own_chain(network: JobNetwork) -> dict[str, str]:
    """The replacement that moves a copied example from the devnet's chain to this network's."""
    return {f"= {CHAIN_ID}\n": f"= {int(network.chain.ask('eth_chainId'), 16)}\n"}


class Owners(Job):
    """Accounts with the same example. The market triggers them, so `run` only judges."""

    def __init__(self, network: JobNetwork, uniswap: Uniswap, count: int) -> None:
        super().__init__(network, Size(is_small=False, scale=1))
        self.market = uniswap.market
        self.items = count
        self.venue = {WETH: self.market.weth, USDC: self.market.usdc, ETHER_FEED: self.market.feed, ROUTER: uniswap.router}
        self.owners: list[Owner] = []

    @abstractmethod
    def is_served(self, account: str) -> bool:
        """Whether the balances show exactly one run."""

    def create_accounts(self, token: str, amount: int) -> None:
        with ThreadPoolExecutor(AUTHORS_AT_ONCE) as pool:
            self.owners = list(pool.map(self.new_owner, (f"owner-{index}" for index in range(self.items))))
        for owner in self.owners:
            self.market.maker.send(token, "transfer(address,uint256)", owner.account, amount)

    def publish_for(self, owners: Sequence[Owner], replacements: Mapping[str, str]) -> None:
        projects = [self.copy_example(owner, {**own_chain(self.network), **replacements}) for owner in owners]
        publish_each(lambda index: self.publish_project(owners[index], projects[index]), len(owners), AUTHORS_AT_ONCE)

    def unserved_account(self) -> str | None:
        return next((account for account in self.workflows if not self.is_served(account)), None)

    def run(self) -> None:
        if account := self.unserved_account():
            weth = self.market.balance(self.market.weth, account) / ETHER
            usdc = self.market.balance(self.market.usdc, account) / DOLLAR
            raise Failure(f"{account} has {weth} WETH and {usdc} USDC, which is not the result of one run")


class Sellers(Owners):
    def prepare(self) -> None:
        self.create_accounts(self.market.weth, HOLDING)
        self.publish_for(self.owners, self.venue)

    def price_for(self, account: str) -> int:
        return CRASH_PRICE

    def is_served(self, account: str) -> bool:
        least = round(self.price_for(account) * DOLLAR * (1 - SLIPPAGE))
        has_sold = self.market.balance(self.market.weth, account) == HOLDING - ETHER
        return has_sold and self.market.balance(self.market.usdc, account) >= least


class TrailingStops(Sellers):
    name = "trailing-stop"


class StopLosses(Sellers):
    name = "stop-loss"


class StaggeredStopLosses(StopLosses):
    """Some further accounts have a lower stop, which only the second fall reaches."""

    def __init__(self, network: JobNetwork, uniswap: Uniswap, count: int, late_count: int) -> None:
        super().__init__(network, uniswap, count + late_count)
        self.early_count = count

    def prepare(self) -> None:
        self.create_accounts(self.market.weth, HOLDING)
        self.publish_for(self.owners[: self.early_count], self.venue)
        lower_stop = {f'"{STOP_PRICE * FEED_DOLLAR}"': f'"{CRASH_PRICE * FEED_DOLLAR}"'}
        self.publish_for(self.owners[self.early_count :], self.venue | lower_stop)

    def late_accounts(self) -> set[str]:
        return {owner.account for owner in self.owners[self.early_count :]}

    def price_for(self, account: str) -> int:
        return LAST_PRICE if account in self.late_accounts() else CRASH_PRICE


class Rescues(Owners):
    name = "aave-rescue"

    def prepare(self) -> None:
        self.aave = Aave(self.market)
        self.create_accounts(self.market.usdc, SAVINGS)
        self.borrowers = {owner.account: self.aave.open_loan(owner.account) for owner in self.owners}
        places = {AAVE_POOL: self.aave.pool, AAVE_ORACLE: self.aave.oracle, DEBT_TOKEN: self.aave.debt_token}
        for owner in self.owners:
            self.publish_for([owner], places | {USDC: self.market.usdc, CONTRACT: self.borrowers[owner.account]})

    def is_served(self, account: str) -> bool:
        expected = TARGET_HEALTH * LAST_PRICE / CRASH_PRICE
        return math.isclose(self.aave.health(self.borrowers[account]), expected, rel_tol=HEALTH_TOLERANCE)


class Purchases(Owners):
    name = "dca"

    def prepare(self) -> None:
        self.create_accounts(self.market.usdc, SAVINGS)

    def publish(self, due: datetime) -> None:
        self.publish_for(self.owners, self.venue | {PURCHASE_SCHEDULE: monthly(due)})

    def is_served(self, account: str) -> bool:
        least = ETHER * PURCHASE / (FIRST_PRICE * DOLLAR) * (1 - PURCHASE_SLIPPAGE)
        has_paid = self.market.balance(self.market.usdc, account) == SAVINGS - PURCHASE
        return has_paid and self.market.balance(self.market.weth, account) >= least
