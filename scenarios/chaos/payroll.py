"""A list that is paid in part, and then waits for funds until all operators restart."""

import json

from scenarios.chain import address
from scenarios.chaos.workload import MINT, Holder, Workload

EMPLOYEES = range(Holder.EMPLOYEE, Holder.EMPLOYEE + 12)
# More than the tokens that the devnet gives the account.
SALARY = 10**25
# The account's first funds suffice for this many.
PAID_EARLY = 5


class Payroll:
    def __init__(self, workload: Workload) -> None:
        self.workload = workload
        self.account = int(workload.account, 16)
        self.at_start: list[int] = []
        self.at_restart: list[int] = []

    def begin(self) -> None:
        """Publishes the list, and waits until it has spent the first funds."""
        workload = self.workload
        self.fund(PAID_EARLY)
        employees = json.dumps(list(map(address, EMPLOYEES)))
        # It has only one run, so no later one can make up for items that were dropped.
        manifest = f"""count = 1
            on_failure = "skip"
            [[triggers]]
            every = 1
            [args]
            token = "{workload.token}"
            employees = {employees}
            salary = "{SALARY}"
            [policy]
            max_call_gas = 1000000
            max_fee_per_gas = "100 gwei"
            max_fees_per_day = "unlimited"
            [[policy.allow]]
            target = "{workload.token}"
            call = "transfer(address to, uint256 amount)"
            budget.per_day = "unlimited"
            where.to = {employees}
            """
        workload.publish_one("payroll", "payroll.ts", manifest)
        workload.network.wait_for("the list's first payments", lambda: sum(self.balances()) >= PAID_EARLY * SALARY)
        self.at_start = self.balances()

    def fund(self, salaries: int) -> None:
        """Raises the account's balance to this many salaries."""
        missing = salaries * SALARY - self.workload.balance(self.account)
        self.workload.send(Holder.EMPLOYEE, MINT, self.account, missing)

    def balances(self) -> list[int]:
        return list(map(self.workload.balance, EMPLOYEES))
