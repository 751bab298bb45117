"""Orders wait for days while the price is bad, and are paid when it becomes good."""

from scenarios.jobs.job import ETHER_FEED, FEED_DOLLAR, Job
from scenarios.jobs.shop import Shop

# All orders fit into the example's daily budget.
MOST_ORDERS_A_DAY = 4000


class OrdersAtAPrice(Job):
    name = "orders-at-a-price"

    def prepare(self) -> None:
        self.shop = Shop(self)
        self.feed = self.sender.deploy("Feed")
        self.sender.send(self.feed, "set(int256)", 2900 * FEED_DOLLAR)
        self.shop.publish({ETHER_FEED: self.feed})

    def on_past_day(self) -> None:
        self.shop.order(self.size.of(50, small=2, most=MOST_ORDERS_A_DAY))

    def run(self) -> None:
        self.expect_no_change(self.shop.token, self.shop.unsettled(), "while the price is bad")
        self.sender.send(self.feed, "set(int256)", 3100 * FEED_DOLLAR)
        self.expect(self.shop.token, self.shop.settled, "after the price became good")
        self.expect_no_change(self.shop.token, self.shop.settled)
