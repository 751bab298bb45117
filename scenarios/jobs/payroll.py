"""A Safe pays the salaries of a spreadsheet."""

from datetime import datetime
from decimal import Decimal
from pathlib import Path

from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import DOLLAR, MOST_ITEMS, Job, monthly
from scenarios.jobs.safe import Safe

CENT = DOLLAR // 100
# The recipients that the chain can store for a session.
MOST_LISTED = 735


class Payroll(Job):
    name = "payroll"

    def prepare(self) -> None:
        self.items = self.size.of(200, small=200, most=MOST_ITEMS)
        people = addresses("employees", self.items)
        self.salaries = {person: 3000 * DOLLAR + 1237 * index * CENT for index, person in enumerate(people)}
        self.total = sum(self.salaries.values())
        self.token = Token(self.sender)
        self.safe = Safe(self.sender)
        self.network.chain.fund(self.safe.address)
        # Enough to pay everybody twice.
        self.token.mint([self.safe.address], 3 * self.total)
        self.sign(self.safe, "account", "prepare", "--account", self.safe.address, "--adapter", self.safe.adapter)

    def publish(self, due: datetime) -> None:
        self.due = due
        options = ["--token", self.token.address, "--total", f"{Decimal(self.total) / DOLLAR:.2f}", "--cron", monthly(due)]
        if self.items > MOST_LISTED:
            options.append("--any-recipient")
        project = self.import_project(self.safe.address, "payroll", self.save_spreadsheet(), *options)
        self.sign(self.safe, "publish", project, "--payer-key", self.new_key("payer"))
        self.workflows[self.safe.address] = self.only_workflow_of(self.safe.address)

    def run(self) -> None:
        expected = self.salaries | {self.safe.address: 2 * self.total}
        self.wait_until(self.due)
        self.expect(self.token, expected, "after payday")
        self.expect_no_change(self.token, expected)

    def save_spreadsheet(self) -> Path:
        """Writes the file as a German Excel saves "CSV UTF-8"."""
        rows = ["Name;Team;Address;Amount"]
        for index, (person, salary) in enumerate(self.salaries.items()):
            dollars, cents = divmod(salary // CENT, 100)
            rows.append(f'"Müller; Zoë ""{index}""";Sales, Europe;{person};{dollars},{cents:02}')
        file = self.directory / "salaries.csv"
        file.write_text("\n".join(rows) + "\n", encoding="utf-8-sig", newline="\r\n")
        return file
