"""Customers are charged by `transferFrom`, while their list changes. Some cannot pay, and a few of those pay later."""

from datetime import datetime

from scenarios.jobs.contracts import Token, addresses, chunks
from scenarios.jobs.job import CONTRACT, DOLLAR, MOST_ITEMS, QUIET_SLOTS, USDC, Job, compare, monthly
from scenarios.jobs.network import SLOT_SECONDS
from scenarios.processes import Failure

TREASURY = "0x" + "3" * 40
FEE = 10 * DOLLAR
# Balances and allowances cover a second charge.
FUNDS = 5 * FEE
# So many customers join during the run, leave after their charge, and leave before it.
CHANGES = 5
# Each takes two storage slots, and Osaka limits a transaction's gas.
ADDED_AT_ONCE = 250


class Billing(Job):
    name = "billing"

    def prepare(self) -> None:
        self.items = self.size.of(500, small=500, most=MOST_ITEMS)
        self.customers = addresses("customers", self.items)
        self.newcomers = addresses("newcomers", CHANGES)
        self.treasury = addresses("treasury", 1)[0]
        # One in twenty has no funds. The token reverts for half of them, and returns false for the others.
        self.insolvent = self.customers[7::20]
        self.solvent = sorted(set(self.customers) - set(self.insolvent))
        self.owner = self.new_owner()
        self.token = Token(self.sender)
        self.subscriptions = self.sender.deploy("Subscriptions")
        self.token.mint(self.solvent + self.newcomers, FUNDS)
        self.sender.send(self.token.address, "failQuietly(address[])", self.insolvent[::2])
        for chunk in chunks(self.customers + self.newcomers):
            self.sender.send(self.token.address, "approveFor(address[],address,uint256)", chunk, self.owner.account, FUNDS)
        for chunk in chunks(self.customers, ADDED_AT_ONCE):
            self.sender.send(self.subscriptions, "add(address[])", chunk)

    def publish(self, due: datetime) -> None:
        self.due = due
        places = {CONTRACT: self.subscriptions, USDC: self.token.address, TREASURY: self.treasury}
        self.publish_project(self.owner, self.copy_example(self.owner, places | {"0 9 1 * *": monthly(due)}))

    def run(self) -> None:
        self.wait_until(self.due)
        uncertain = self.change_list()
        expected = {customer: FUNDS - FEE for customer in self.solvent if customer not in uncertain}
        expected |= dict.fromkeys(self.insolvent, 0)
        self.expect(self.token, expected, "after the due time")
        self.network.pause(QUIET_SLOTS * SLOT_SECONDS)
        # Whether these were listed when their turn came depends on timing, so they may be charged once or not at all.
        for customer, balance in self.token.balances(uncertain).items():
            expected[customer] = FUNDS if balance == FUNDS else FUNDS - FEE
        expected[self.treasury] = FEE * list(expected.values()).count(FUNDS - FEE)
        compare(self.token.balances(list(expected)), expected, "some slots after the last charge")
        self.charge_late(expected)

    def change_list(self) -> list[str]:
        """Changes the list after the first charges. Returns those who joined, or left without having been charged."""
        balances = self.watch(self.token, self.solvent, lambda balances: min(balances.values()) < FUNDS)
        charged = [customer for customer in self.solvent if balances[customer] < FUNDS]
        waiting = [customer for customer in self.solvent if balances[customer] == FUNDS]
        if not charged:
            raise Failure("nobody is charged after the due time")
        # The last customers move to places that the run has passed. Counting positions would miss them.
        leaving = charged[:CHANGES] + waiting[len(waiting) // 2 :][:CHANGES]
        self.sender.send(self.subscriptions, "change(address[],address[])", leaving, self.newcomers)
        return [customer for customer in leaving if customer in waiting] + self.newcomers

    def charge_late(self, expected: dict[str, int]) -> None:
        funded = self.insolvent[:4]
        self.token.mint(funded, FUNDS)
        expected |= dict.fromkeys(funded, FUNDS - FEE)
        expected[self.treasury] += FEE * len(funded)
        # `retry` only trusts skips in finalized blocks.
        head = self.network.chain.block().number
        self.network.wait_for("finality", lambda: self.network.chain.block("finalized").number >= head)
        retry = ("retry", str(self.workflows[self.owner.account]), "--key", str(self.owner.key), "--yes")
        self.command(*retry)
        # It may report that nothing can be paid; only the balances count.
        self.network.workflow(*retry, "--network", self.network.file)
        self.expect(self.token, expected, "after `retry`")
        self.expect_no_change(self.token, expected, "some slots after a second `retry`")
