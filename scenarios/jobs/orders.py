"""Orders are paid as they come: many in one block, one of which the token refuses, and more afterwards."""

from scenarios.jobs.job import Job
from scenarios.jobs.shop import Shop

# So many fit into a block, and into the example's daily budget.
MOST_ORDERS = 15_000


class Orders(Job):
    name = "orders"

    def prepare(self) -> None:
        self.shop = Shop(self)
        self.shop.publish({})

    def run(self) -> None:
        count = self.size.of(1000, small=300, most=MOST_ORDERS)
        self.shop.order(count, refused_index=count // 3)
        self.expect(self.shop.token, self.shop.settled, "after the orders of one block")
        self.shop.order(5)
        self.expect(self.shop.token, self.shop.settled, "after further orders")
        self.expect_no_change(self.shop.token, self.shop.settled)
