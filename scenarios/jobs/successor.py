"""Moves accounts to new contracts in the middle of a payroll and of a backlog of orders: scenarios/jobs/README.md."""

import time
from datetime import UTC, datetime

from scenarios.deployment import Deployment
from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import DOLLAR, Balances, Job, monthly
from scenarios.jobs.shop import FUNDS, PRICE, Shop
from scenarios.jobs.single_job import run_single_job
from scenarios.processes import Failure

ITEMS = 400
# The accounts can pay only so many items before they move. That is more than one operation takes.
FUNDED_ITEMS = 220
SALARY = 3000 * DOLLAR


class Move(Job):
    # The example that the shop copies.
    name = "orders"

    def prepare(self) -> None:
        self.shop = Shop(self, FUNDED_ITEMS * PRICE)
        self.shop.publish({})
        self.employer = self.new_owner("employer")
        self.token = Token(self.sender)
        self.token.mint([self.employer.account], FUNDED_ITEMS * SALARY)
        self.salaries = dict.fromkeys(addresses("employees", ITEMS), SALARY)
        file = self.directory / "salaries.csv"
        file.write_text("address,amount\n" + "".join(f"{person},{SALARY // DOLLAR}\n" for person in self.salaries))
        cron = monthly(datetime.fromtimestamp(time.time(), UTC))
        options = ("--token", self.token.address, "--total", str(ITEMS * SALARY // DOLLAR), "--cron", cron)
        self.publish_project(self.employer, self.import_project(self.employer.account, "payroll", file, *options))

    def run(self) -> None:
        self.shop.order(ITEMS, refused_index=7)
        sellers = [holder for holder in self.shop.settled if holder != self.shop.owner.account]
        # Nothing executes in the second network, so the third must look through it.
        second = self.found("second", self.network.contract("attestation_center"))
        third = self.found("third", second.center)
        third.give_power({third.add_operator("third.operator", self.network.other_chain_table()): 100})
        third.add_aggregator()
        third.start_nodes()
        for token, payees in ((self.token, list(self.salaries)), (self.shop.token, sellers)):
            paid = count_paid(self.watch(token, payees, lambda balances: count_paid(balances) > 0))
            if not 0 < paid <= FUNDED_ITEMS:
                raise Failure(f"{paid} of {ITEMS} items were paid before the move")
            print(f"{paid} of {ITEMS} items are paid before the move", flush=True)
        for successor in (second, third):
            for owner in (self.employer, self.shop.owner):
                options = ("--account", owner.account, "--key", owner.key, "--yes")
                successor.run("ditto-operator", "workflow", "account", "prepare", *options)
        # Enough to pay everybody again.
        self.token.mint([self.employer.account], ITEMS * SALARY)
        self.shop.fund(FUNDS)
        self.shop.order(5)
        payroll = self.salaries | {self.employer.account: FUNDED_ITEMS * SALARY}
        self.expect(self.token, payroll, "after the payroll's move")
        self.expect(self.shop.token, self.shop.settled, "after the shop's move")
        self.expect_no_change(self.token, payroll)
        self.expect(self.shop.token, self.shop.settled, "some slots after the last order")
        # `status` fails unless the funds cover the next payday.
        self.token.mint([self.employer.account], ITEMS * SALARY)
        status = third.run("ditto-operator", "workflow", "status", self.workflows[self.employer.account])
        if f"{ITEMS} executed" not in status:
            raise Failure(f"`status` omits the items from before the move:\n{status}")
        print("each item is paid once after the move")

    def found(self, name: str, predecessor: str) -> Deployment:
        """Takes governance's step of docs/operator/upgrading.md."""
        successor = Deployment(self.network, name)
        successor.init("--succeeds", predecessor, "--name", name)
        successor.omit_vaults()
        successor.apply()
        return successor


def count_paid(balances: Balances) -> int:
    return sum(balance > 0 for balance in balances.values())


if __name__ == "__main__":
    run_single_job(__doc__, Move, latency_ms=0)
