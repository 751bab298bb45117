"""Safes edit their payrolls around a payday, and execute their files late: scenarios/jobs/README.md."""

import json
import time
from collections.abc import Mapping
from datetime import UTC, datetime

from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import DOLLAR, Job, monthly
from scenarios.jobs.network import DAY
from scenarios.jobs.safe import Safe
from scenarios.jobs.single_job import run_single_job
from scenarios.jobs.watchers import Watchers, on_transfer
from scenarios.processes import Failure

SALARY = 1000
ANN, BOB, CY, ANN_NEW = sorted(addresses("staff", 4))
STAFF = {"ann": ANN, "bob": BOB, "cy": CY}
MOVED = STAFF | {"ann": ANN_NEW}


class Employer:
    """A Safe with a token and a published payroll. It has the funds for `salaries` people."""

    def __init__(self, job: Job, cron: str, salaries: int, *flags: str) -> None:
        self.job = job
        self.token = Token(job.sender)
        self.safe = Safe(job.sender)
        account = self.safe.address
        job.network.chain.fund(account)
        self.fund(salaries)
        job.sign(self.safe, "account", "prepare", "--account", account, "--adapter", self.safe.adapter)
        self.sheet = job.directory / f"{account}.csv"
        self.write(STAFF)
        options = ("--token", self.token.address, "--cron", cron, "--account", account, "--name", account, *flags)
        job.command("import", "payroll", self.sheet, "--total", str(len(STAFF) * SALARY), "--out", job.directory, *options)
        self.project = job.directory / account
        self.sheet = self.project / "payroll.csv"
        self.file = self.project / "publish.json"
        self.publish()

    def fund(self, salaries: int) -> None:
        self.token.mint([self.safe.address], salaries * SALARY * DOLLAR)

    def write(self, people: Mapping[str, str]) -> None:
        self.sheet.write_text("id,wallet,salary\n" + "".join(f"{name},{wallet},{SALARY}\n" for name, wallet in people.items()))

    def prepare(self, *flags: str) -> str:
        return self.job.command("publish", self.project, "--safe-file", self.file, *flags)

    def publish(self, *flags: str) -> None:
        self.prepare(*flags)
        self.safe.execute(self.file)

    def expect_refusal(self, cause: str, *flags: str) -> None:
        result = self.job.network.workflow("publish", self.project, "--safe-file", self.file, "--yes", *flags)
        if not result.returncode or cause not in result.stderr:
            raise Failure(f"`publish` was not refused with {cause!r}:\n{result.stdout}{result.stderr}")

    def expect_revert(self) -> None:
        try:
            self.safe.execute(self.file)
        except Failure:
            return
        raise Failure("an outdated file has executed")

    def expect_paid(self, *paid: str) -> None:
        self.job.expect(self.token, balances(*paid), "after payday")


def balances(*paid: str) -> dict[str, int]:
    return {person: SALARY * DOLLAR * (person in paid) for person in (ANN, BOB, CY, ANN_NEW)}


class Edits(Job):
    name = "edits"

    def prepare(self) -> None:
        """Publishes, and prepares files. Then payday passes, a day before the operator starts."""
        cron = monthly(datetime.fromtimestamp(time.time() - DAY, UTC))
        self.by_address = Employer(self, cron, 1)
        self.by_address.expect_refusal("the token has 6", "--set", "payments.decimals=8")
        self.by_address.write({"contractor": ANN_NEW})
        self.by_address.expect_refusal("the expected total is 3000")
        self.by_address.expect_refusal("STOPS PAYING 3 of its 3", "--set", f"payments.total={SALARY}")
        self.by_address.write(MOVED)
        self.by_address.prepare()

        self.by_id = Employer(self, cron, 1, "--id-column", "id")
        self.by_id.write(MOVED)
        self.by_id.prepare()

        self.rescheduled = Employer(self, cron, 0)
        manifest = self.rescheduled.project / "workflow.toml"
        manifest.write_text(manifest.read_text().replace("# time_zone", "time_zone"))
        self.rescheduled.prepare()

        self.impatient = Employer(self, cron, 9)
        self.impatient.publish("--set", "late_hours=1")

        self.orders = Token(self.sender)
        self.watchers = Watchers(self)
        self.watchers.publish(ANN, on_transfer(self.orders, ANN))
        self.network.pass_time(int(time.time()) - 2 * DAY)
        self.orders.mint([ANN], 1)

    def run(self) -> None:
        # The payday and the order were given up under the old deadlines.
        self.impatient.publish()
        self.json_command("publish", self.directory / ANN, "--key", self.directory / f"{ANN}.key", "--set", "late_hours=72")
        # No operation shows that this run is open.
        self.rescheduled.expect_revert()
        self.by_id.expect_paid(ANN)
        self.by_id.safe.execute(self.by_id.file)
        self.edit_open_run(self.by_address)
        employers = (self.by_address, self.by_id, self.rescheduled)
        for employer in employers:
            employer.fund(9)
        for employer in employers:
            employer.expect_paid(ANN, BOB, CY)
        self.expect_no_change(self.impatient.token, balances())
        for employer in employers:
            employer.expect_paid(ANN, BOB, CY)
        self.expect(self.watchers.token, {ANN: 0}, "after the expired order")
        self.orders.mint([ANN], 1)
        self.expect(self.watchers.token, {ANN: 1}, "after a new order")

    def edit_open_run(self, employer: Employer) -> None:
        employer.expect_paid(ANN)
        employer.expect_revert()
        employer.expect_refusal("PAID AGAIN")
        employer.expect_refusal("keys cannot switch", "--set", "payments.id_column=id")
        # Bob's new address is harmless only until he is paid.
        employer.write(STAFF | {"bob": ANN_NEW})
        rows = json.loads(employer.prepare("--json", "--accept", "edit_drops_work"))["rows"]
        if rows["paid"] != [ANN] or [row["key"] for row in rows["removed"] + rows["added"]] != [BOB, ANN_NEW]:
            raise Failure(f"`publish` shows other rows: {rows}")
        employer.fund(1)
        employer.expect_paid(ANN, BOB)
        employer.expect_revert()


if __name__ == "__main__":
    run_single_job(__doc__, Edits, latency_ms=0)
