"""One price wakes the stop-losses of many accounts, and each sells once."""

from scenarios.abi import calldata
from scenarios.chain import ETHER
from scenarios.jobs.burst import Burst
from scenarios.jobs.contracts import Token
from scenarios.jobs.job import DOLLAR, ETHER_FEED, FEED_DOLLAR, USDC, Job, compare, publish_each

WETH = "0xC02aaA39b223FE8D0A0e5C4F27eAD9083C756Cc2"
ROUTER = "0xE592427A0AEce92De3Edee1F18E0157C05861564"
CRASH_PRICE = 2400
# The example sells one ether, so this covers a second sale.
HOLDING = 3 * ETHER


class StopLoss(Job):
    name = "stop-loss"

    def prepare(self) -> None:
        self.items = self.size.of(1000, small=40)
        self.weth = Token(self.sender, decimals=18)
        self.usdc = Token(self.sender)
        self.feed = self.sender.deploy("Feed")
        self.router = self.sender.deploy("Router", self.feed)
        self.sender.send(self.feed, "set(int256)", 3000 * FEED_DOLLAR)
        publish_each(self.add_author, self.items)
        self.proceeds = self.items * CRASH_PRICE * DOLLAR
        self.weth.mint(list(self.workflows), HOLDING)
        self.usdc.mint([self.router], 3 * self.proceeds)

    def add_author(self, index: int) -> None:
        owner = self.new_owner(f"owner-{index}")
        places = {WETH: self.weth.address, USDC: self.usdc.address, ETHER_FEED: self.feed, ROUTER: self.router}
        self.publish_project(owner, self.copy_example(owner, places))

    def run(self) -> None:
        dollars = dict.fromkeys(self.workflows, CRASH_PRICE * DOLLAR) | {self.router: 2 * self.proceeds}
        ether = dict.fromkeys(self.workflows, HOLDING - ETHER) | {self.router: self.items * ETHER}
        self.expect_no_change(self.weth, dict.fromkeys(self.workflows, HOLDING), "before the price fell")
        crash = self.sender.transact(self.feed, calldata("set(int256)", CRASH_PRICE * FEED_DOLLAR))
        burst = Burst(self.network, int(crash["blockNumber"], 16))
        self.expect(self.usdc, dollars, "after the price fell")
        self.figures = burst.figures(self.workflows)
        print(f"{self.items} stop-losses took {self.figures}", flush=True)
        self.expect_no_change(self.usdc, dollars)
        compare(self.weth.balances(list(ether)), ether, "in the token that was sold")

    def unserved_account(self) -> str | None:
        if not self.workflows:
            return None
        balances = self.usdc.balances(list(self.workflows))
        return min(balances, key=balances.__getitem__)
