"""A weekly schedule pays the orders of all days of its week."""

from datetime import datetime

from scenarios.jobs.job import Job
from scenarios.jobs.shop import Shop

# A week's orders fit into the example's daily budget.
MOST_ORDERS_A_DAY = 4000


class WeeklySettlement(Job):
    name = "weekly-settlement"

    def prepare(self) -> None:
        self.shop = Shop(self)

    def publish(self, due: datetime) -> None:
        self.due = due
        self.shop.publish({"0 9 * * MON": f"{due.minute} {due.hour} * * {due.isoweekday() % 7}"})

    def on_past_day(self) -> None:
        self.shop.order(self.size.of(50, small=2, most=MOST_ORDERS_A_DAY))

    def run(self) -> None:
        self.wait_until(self.due)
        self.expect(self.shop.token, self.shop.settled, "after the due time")
        settled = dict(self.shop.settled)
        self.shop.order(1)
        # That order belongs to the next week, and is not counted.
        self.items -= 1
        self.expect_no_change(self.shop.token, self.shop.unsettled() | settled)
