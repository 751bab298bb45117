"""A Safe's owner runs a payroll for twelve paydays, with mishaps in a seeded order.

See scenarios/jobs/README.md. SEED selects the year.
"""

import csv
import os
import random
import re
import time
from collections import Counter
from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path

from scenarios.abi import read
from scenarios.chain import ETHER
from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import DOLLAR, Job
from scenarios.jobs.network import DAY, SLOT_SECONDS
from scenarios.jobs.safe import Safe
from scenarios.jobs.single_job import run_single_job
from scenarios.processes import Failure

STAFF = 5
EDITS = 36
# Each month's edit moves the schedule's phase to a few slots ahead, so a slow machine cannot add paydays.
PERIOD_SLOTS = 1_000_000
# An edit first acts after its predecessor's operations have expired.
LEAD_SLOTS = 6
# With this balance, a second payment would succeed and show.
PLENTY = 10**6 * DOLLAR
UNPAID = ("skipped", "given_up", "missed")


@dataclass
class Salary:
    due: str
    person: str
    amount: int
    outcome: str


class OwnersYear(Job):
    name = "owners-year"

    def prepare(self) -> None:
        seed = int(os.environ.get("SEED", "1"))
        print(f"SEED={seed}", flush=True)
        self.random = random.Random(seed)
        self.people = addresses("staff", 2 * STAFF)
        self.salaries: list[Salary] = []
        self.token = Token(self.sender)
        self.safe = Safe(self.sender)
        self.payer = self.new_key("payer")
        self.network.chain.fund(self.safe.address)
        self.sign(self.safe, "account", "prepare", "--account", self.safe.address, "--adapter", self.safe.adapter)
        self.files = 0
        self.edits = -1
        self.slot = self.network.founding.slots.now() - DAY * 7 // SLOT_SECONDS
        self.late_hours = 1
        self.new_sheet()
        file = self.directory / "staff.csv"
        self.save_sheet(file)
        options = ("--token", self.token.address, "--total", self.sheet_total(), "--cron", "@yearly")
        self.project = self.import_project(self.safe.address, "payroll", file, *options)
        self.manifest = (self.project / "workflow.toml").read_text()
        self.edit()
        self.first_version = self.latest

    def run(self) -> None:
        mishaps = [self.ordinary, self.late_funds, self.paused, self.cancelled, self.blocked, self.missed, self.slow_safe]
        months = mishaps + self.random.choices([self.ordinary, self.late_funds, self.blocked], k=4)
        self.random.shuffle(months)
        for number, month in enumerate([*months, self.funds_after_the_deadline], 1):
            self.new_sheet()
            month()
            self.set_funds(PLENTY)
            self.catch_up()
            self.expect(self.token, self.balances(), f"after month {number}")
            self.check_export()
            print(f"month {number}: {month.__name__.replace('_', ' ')}", flush=True)
        while self.edits < EDITS:
            self.new_sheet()
            self.edit()
        self.catch_up()
        self.expect(self.token, self.balances(), "at the year's end")
        self.check_export()
        outcomes = Counter(salary.outcome for salary in self.salaries)
        print(f"after {self.edits} edits, the export agrees with the balances: {dict(outcomes)}")

    def ordinary(self) -> None:
        self.payday(PLENTY)
        self.book(list(self.sheet), "executed")

    def late_funds(self) -> None:
        rest = self.pay_some()
        self.sheet[rest[-1]] += 100 * DOLLAR
        self.edit()
        self.set_funds(PLENTY)
        self.book(rest, "executed")

    def paused(self) -> None:
        rest = self.pay_some()
        self.stop("pause", rest)
        watched = self.network.workflow("watch", self.first_version, "--once", "--network", self.network.file)
        if not all(person in watched.stdout for person in rest):
            raise Failure(f"`watch` does not name the open items:\n{watched.stdout}{watched.stderr}")
        self.set_funds(PLENTY)
        self.must_refuse("retry", self.first_version, "--due", self.due())
        self.must_refuse("retry", self.first_version, "--due", self.due(), "--settled")
        self.safe.execute(self.prepared("resume", self.latest))
        self.book(rest, "executed")

    def cancelled(self) -> None:
        rest = self.pay_some()
        self.stop("cancel", rest)
        self.book(rest, "given_up")

    def blocked(self) -> None:
        person = self.random.choice(list(self.sheet))
        self.sender.send(self.token.address, "refuse(address)", person)
        self.payday(PLENTY)
        self.book([other for other in self.sheet if other != person], "executed")
        self.book([person], "skipped")
        self.sender.send(self.token.address, "accept(address)", person)

    def missed(self) -> None:
        self.payday(0, late_hours=0)
        self.book(list(self.sheet), "missed")
        self.set_funds(PLENTY)
        self.late_hours = 72
        self.edit()
        self.expect_no_change(self.token, self.balances(), "after `late_hours` was raised")

    def slow_safe(self) -> None:
        """An edit from before payday would revive it, after the owner has paid it."""
        self.payday(0, late_hours=0)
        self.late_hours = 72
        edit = self.prepared_edit()
        self.book(list(self.sheet), "missed")
        self.set_funds(PLENTY)
        self.retry(self.salaries[-STAFF:])
        self.must_revert(edit)

    def funds_after_the_deadline(self) -> None:
        """The nodes follow the clock, so they stop before the chain's time jumps."""
        rest = self.pay_some()
        for node in self.network.nodes:
            self.network.stop(node)
        self.network.pass_time(self.network.chain.block().timestamp + DAY)
        self.book(rest, "given_up")

    def catch_up(self) -> None:
        """Deals with some unpaid salaries of any earlier sheet. A few stay unpaid."""
        for due in sorted({salary.due for salary in self.salaries}):
            unpaid = [salary for salary in self.salaries if salary.due == due and salary.outcome in UNPAID]
            if unpaid and self.random.random() < 1 / 3:
                self.random.choice([self.retry, self.pay_by_hand])(self.random.sample(unpaid, (len(unpaid) + 1) // 2))

    def retry_command(self, salaries: list[Salary]) -> list[str]:
        head = self.network.chain.block().number
        self.network.wait_for("finality", lambda: self.network.chain.block("finalized").number >= head)
        return ["retry", self.first_version, "--due", salaries[0].due, *(f"--item={salary.person}" for salary in salaries)]

    def retry(self, salaries: list[Salary]) -> None:
        command = self.retry_command(salaries)
        file = self.prepared(*command)
        self.safe.execute(file)
        self.must_revert(file)
        self.must_refuse(*command)
        for salary in salaries:
            salary.outcome = "paid_later"

    def pay_by_hand(self, salaries: list[Salary]) -> None:
        command = self.retry_command(salaries)
        forgotten = self.prepared(*command)
        self.safe.execute(self.prepared(*command, "--settled"))
        for salary in salaries:
            self.token.mint([salary.person], salary.amount)
            salary.outcome = "settled"
        self.must_revert(forgotten)
        self.must_refuse(*command)

    def new_sheet(self) -> None:
        staff = sorted(self.random.sample(self.people, STAFF))
        self.sheet = {person: self.random.randrange(100_000, 900_000) * DOLLAR // 100 for person in staff}

    def sheet_total(self) -> str:
        return f"{Decimal(sum(self.sheet.values())) / DOLLAR:.2f}"

    def save_sheet(self, file: Path) -> None:
        file.write_text("address,amount\n" + "".join(f"{who},{Decimal(pay) / DOLLAR}\n" for who, pay in self.sheet.items()))

    def prepared_edit(self) -> Path:
        self.save_sheet(self.project / "payroll.csv")
        manifest = re.sub(r"(?m)^cron = .*", f"every = {PERIOD_SLOTS}\nphase = {self.slot % PERIOD_SLOTS}", self.manifest)
        manifest = re.sub(r"(?m)^late_hours = .*", f"late_hours = {self.late_hours}", manifest)
        manifest = re.sub(r"(?m)^total = .*", f'total = "{self.sheet_total()}"', manifest)
        # All paydays share one day's budget.
        (self.project / "workflow.toml").write_text(f"""{manifest}
            [[policy.allow]]
            target = "{self.token.address}"
            call = "transfer(address to, uint256 amount)"
            budget = {{ amount = "amount", per_run = "{sum(self.sheet.values())}", per_day = "{100 * PLENTY}" }}
        """)
        return self.prepared("publish", self.project, "--payer-key", self.payer)

    def edit(self) -> None:
        began = time.monotonic()
        self.safe.execute(self.prepared_edit())
        self.edit_slots = int(time.monotonic() - began) // SLOT_SECONDS + 1
        self.edits += 1
        self.latest = str(read(self.network.chain, self.network.contract("registry"), "count() returns uint64"))

    def payday(self, funds: int, late_hours: int = 1) -> None:
        self.set_funds(funds)
        self.late_hours = late_hours
        self.slot = self.network.founding.slots.now() + 2 * self.edit_slots + LEAD_SLOTS
        self.edit()

    def pay_some(self) -> list[str]:
        """Begins a payday with too little money, and returns the people who wait."""
        staff = list(self.sheet)
        paid = staff[: self.random.randrange(1, STAFF - 1)]
        self.payday(sum(self.sheet[person] for person in paid))
        self.book(paid, "executed")
        return staff[len(paid) :]

    def stop(self, command: str, waiting: list[str]) -> None:
        file = self.new_file()
        output = self.command(command, self.latest, "--safe-file", file, "--yes")
        if [person for person in self.sheet if person in output] != waiting:
            raise Failure(f"`{command}` does not name the open items {waiting}:\n{output}")
        self.safe.execute(file)

    def book(self, people: list[str], outcome: str) -> None:
        """Notes this payday's outcome for some people, and waits for it."""
        self.salaries += [Salary(self.due(), person, self.sheet[person], outcome) for person in people]
        self.wait_until(datetime.fromisoformat(self.due()))
        self.expect(self.token, self.balances(), f"on the payday {self.due()}")

        def is_reported() -> bool:
            self.network.pause(SLOT_SECONDS)
            return any(row["due"] == self.due() and row["outcome"] == outcome for row in self.export())

        if outcome in UNPAID:
            self.network.wait_for(f"{outcome} rows", is_reported)

    def due(self) -> str:
        return f"{datetime.fromtimestamp(self.network.founding.slots.start(self.slot), UTC):%FT%TZ}"

    def set_funds(self, amount: int) -> None:
        self.sender.send(self.token.address, "setBalance(address,uint256)", self.safe.address, amount)

    def new_file(self) -> Path:
        self.files += 1
        return self.directory / f"file-{self.files}"

    def prepared(self, *command: str | Path) -> Path:
        file = self.new_file()
        self.command(*command, "--safe-file", file, "--yes")
        return file

    def must_refuse(self, *command: str) -> None:
        file = self.new_file()
        self.network.workflow(*command, "--safe-file", file, "--yes", "--network", self.network.file)
        if file.exists():
            raise Failure(f"`{' '.join(command)}` prepared {file}")

    def must_revert(self, file: Path) -> None:
        try:
            self.safe.execute(file)
        except Failure:
            return
        raise Failure(f"the Safe executed the outdated {file}")

    def balances(self) -> dict[str, int]:
        paid = [salary for salary in self.salaries if salary.outcome not in UNPAID]
        return {person: sum(salary.amount for salary in paid if salary.person == person) for person in self.people}

    def export(self) -> list[dict[str, str]]:
        file = self.new_file()
        # The exit code is about the next run.
        result = self.network.workflow("status", self.latest, "--no-run", "--csv", file, "--network", self.network.file)
        if not file.exists():
            raise Failure(f"`status --csv` failed:\n{result.stderr}")
        return list(csv.DictReader(file.read_text(encoding="utf-8-sig").splitlines()))

    def check_export(self) -> None:
        rows = [row for row in self.export() if row["outcome"] != "fee"]
        exported = [Salary(row["due"], row["key"], int(Decimal(row["amount"] or 0) * DOLLAR), row["outcome"]) for row in rows]
        if sorted(exported, key=str) != sorted(self.salaries, key=str):
            wrong = [salary for salary in exported if salary not in self.salaries]
            raise Failure(f"the export has {wrong}, and lacks {[one for one in self.salaries if one not in exported]}")
        paid = [row for row in rows if row["outcome"] in ("executed", "paid_later")]
        for transaction in {row["transaction"] for row in paid}:
            self.check_receipt(transaction, [row for row in paid if row["transaction"] == transaction])

    def check_receipt(self, transaction: str, rows: list[dict[str, str]]) -> None:
        receipt = self.network.chain.receipt(transaction)
        logs = receipt["logs"]
        transfers = {(log["topics"][2][-40:], int(log["data"], 16)) for log in logs if log["address"] == self.token.address}
        fee = int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16)
        if rows[0]["outcome"] == "executed":
            # The EntryPoint's last log ends the operation, and its third word is the account's cost.
            *_, end = (log for log in logs if log["address"] == self.network.contract("entry_point").lower())
            fee = int(end["data"][2:][128:192], 16)
        mined = datetime.fromtimestamp(self.network.chain.block(receipt["blockNumber"]).timestamp, UTC)
        if (
            transfers != {(row["to"][2:].lower(), int(Decimal(row["amount"]) * DOLLAR)) for row in rows}
            or sum(Decimal(row["fee"]) for row in rows) * ETHER != fee
            or any(row["token"].lower() != self.token.address or datetime.fromisoformat(row["time"]) != mined for row in rows)
        ):
            raise Failure(f"these rows differ from their receipt: {rows}")


if __name__ == "__main__":
    run_single_job(__doc__, OwnersYear, latency_ms=0)
