"""Seeded workflows on both sides of each limit: `run` and `publish` must report no problem exactly if all get paid."""

import functools
import json
import os
import random
import re
import shutil
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import Job, is_near_price, monthly
from scenarios.jobs.network import AGE_DAYS, OTHER_CHAIN_ID
from scenarios.jobs.operations import Operation, operations, submission
from scenarios.jobs.safe import Safe
from scenarios.processes import Failure

SEED = int(os.environ.get("SEED", "1"))
SCRIPT = Path(__file__).with_suffix(".ts")
# The codes with which the commands say that a run would not finish.
PROBLEMS = {"call_gas", "fee_cap", "lacks_funds", "no_gas_funds", "out_of_limits", "policy", "reverts", "run_limit", "too_large"}
PROBLEMS |= {"not_tried", "script_fails", "validation"}


@dataclass(frozen=True)
class Case:
    form: str
    count: int
    padding: int = 0
    max_call_gas: int = 5_000_000
    max_fee: str = "100 gwei"
    # What `per_run`, `per_day` and the token balance lack of the total. `None` sets no budget.
    per_run_short: int | None = None
    per_day_short: int | None = None
    funds_short: int = 0
    has_gas_money: bool = True
    # The index of a recipient that the token refuses.
    refused: int | None = None
    # The index of an item that asks for more than the whole `per_run`.
    oversized: int | None = None
    skips: bool = False
    is_safe: bool = False
    # Whether it is scheduled for a later day.
    is_later: bool = False


def draw(rng: random.Random) -> list[Case]:
    """Pairs of cases that differ in one limit."""
    few = Case("atomic", rng.randint(8, 20))
    listed = Case("items", rng.randint(40, 60), max_call_gas=600_000)
    events = Case("events", rng.randint(30, 50), max_call_gas=600_000)
    late = rng.randint(25, 29)
    return [
        replace(few, per_run_short=0, per_day_short=0),
        replace(few, per_run_short=1),
        replace(few, per_run_short=0, per_day_short=1),
        replace(few, max_call_gas=20_000 * few.count),
        replace(few, max_call_gas=60_000 * few.count),
        replace(few, padding=56_000 // few.count - 256),
        replace(few, padding=66_000 // few.count),
        replace(few, funds_short=1),
        replace(few, has_gas_money=False),
        replace(few, max_fee="1 wei"),
        replace(few, per_run_short=0, is_safe=True),
        replace(few, per_run_short=1, is_safe=True),
        Case("atomic", rng.randint(90, 120), per_run_short=0),
        Case("atomic", rng.randint(400, 450), max_call_gas=30_000_000),
        replace(listed, per_run_short=0),
        replace(listed, per_run_short=1),
        replace(listed, funds_short=1, skips=True),
        replace(listed, refused=late),
        replace(listed, refused=late, skips=True),
        replace(listed, per_run_short=0, oversized=late),
        replace(listed, per_run_short=0, oversized=late, skips=True),
        events,
        replace(events, refused=late),
        replace(events, refused=late, skips=True),
    ]


@dataclass
class Published:
    case: Case
    account: str
    project: Path
    shop: str
    recipients: list[str]
    # Whether each command has reported no problem.
    predicted: dict[str, bool]
    # The prices that `publish` showed.
    prices: dict[str, str]
    # The diagnostics and errors of `publish`, which explain a wrong prediction.
    messages: str

    def owed(self) -> list[str]:
        skipped = (self.case.refused, self.case.oversized) if self.case.skips else ()
        return [recipient for index, recipient in enumerate(self.recipients) if index not in skipped]


class Predictions(Job):
    name = "predictions"

    def prepare(self) -> None:
        self.token = Token(self.sender, 0)
        self.days = 0
        self.published = [self.publish_case(index, case) for index, case in enumerate(draw(random.Random(SEED)))]

    def on_past_day(self) -> None:
        self.days += 1
        if self.days < AGE_DAYS:
            return
        for one in self.published:
            if one.case.form == "events":
                self.sender.send(one.shop, "order(address,uint256,uint256)", one.recipients[0], one.case.count, 1)
                one.predicted = {"run": self.run_is_clean(one.project)}

    def run(self) -> None:
        promised = {holder: 1 for one in self.published if all(one.predicted.values()) for holder in one.owed()}
        self.items = len(promised)
        # A second read could show less: while anvil mines a block, calls at its parent can see the new state.
        reached = self.watch(self.token, list(promised), lambda balances: balances == promised)
        self.expect_no_change(self.token, reached)
        wrong = []
        paid = 0
        for one in self.published:
            is_paid = set(self.token.balances(one.owed()).values()) == {1}
            paid += is_paid
            outcome = "was paid" if is_paid else "was not paid"
            wrong += [f"`{name}` is wrong, it {outcome}: {one.case}" for name, good in one.predicted.items() if good != is_paid]
            if one.predicted.get("publish", is_paid) != is_paid:
                wrong.append(one.messages)
        if paid < len(self.published) // 3:
            wrong.append(f"only {paid} of {len(self.published)} cases were paid")
        wrong += self.wrong_prices()
        wrong += self.wrong_forecasts()
        if wrong:
            raise Failure("\n".join(wrong))

    def wrong_prices(self) -> list[str]:
        """Publishes at today's fee, one workflow at a time. Each must pay between the prices alone and in a full batch."""
        wrong = []
        for index, count in enumerate((1, 60), len(self.published)):
            one = self.publish_case(index, Case("atomic", count))
            self.expect(self.token, dict.fromkeys(one.recipients, 1), "after a publication")
            # While anvil mines a block, its balances show before its logs.
            operation = self.network.wait_for("the log of a run", functools.partial(self.operation_of, one.account))
            is_alone = proposes_one_task(submission(self.network, operation)["batch"])
            paid = operation.wei
            most = int(one.prices["usual_wei"])
            least = most if is_alone else int(one.prices["busy_wei"])
            print(f"{count} calls paid {paid / most:.0%} of the price shown, {'alone' if is_alone else 'beside others'}")
            if not is_near_price(paid, least, most):
                wrong.append(f"`publish` showed {least} to {most} wei, and it paid {paid}: {one.case}")
        return wrong

    def operation_of(self, account: str) -> Operation | None:
        return next((operation for operation in operations(self.network) if operation.account == account), None)

    def wrong_forecasts(self) -> list[str]:
        """Lists that are not due yet. `status`, `list` and `watch` must report them exactly if they would stop halfway."""
        whole = Case("items", 40, max_call_gas=600_000, per_run_short=0, is_later=True)
        cases = [whole, replace(whole, per_run_short=1), replace(whole, funds_short=1), replace(whole, refused=35)]
        cases.append(replace(whole, oversized=35, funds_short=-whole.count))
        wrong = []
        for index, case in enumerate(cases, 2 * len(self.published)):
            account = self.publish_case(index, case).account
            status = self.network.workflow("status", str(self.workflows[account]), "--network", self.network.file)
            listing = self.network.workflow("list", "--account", account, "--network", self.network.file, "--json")
            (listed,) = json.loads(listing.stdout)["workflows"]
            if {bool(status.returncode), listed["failing"]} != {case != whole}:
                wrong.append(f"`status` or `list` is wrong: {case}\n{status.stdout}{listed}")
            watched = self.network.workflow("watch", "--once", "--low", "0", "--account", account, "--network", self.network.file)
            is_reported = bool(watched.returncode) or "would fail" in watched.stderr
            if bool(watched.returncode) != (case.funds_short > 0) or is_reported != (case != whole):
                wrong.append(f"`watch` is wrong: {case}\n{watched.stdout}{watched.stderr}")
        return wrong

    def unserved_account(self) -> None:
        return None

    def publish_case(self, index: int, case: Case) -> Published:
        safe = Safe(self.sender) if case.is_safe else None
        if safe:
            key = self.new_key(f"payer-{index}")
            account = safe.address
            self.network.chain.fund(account)
            self.sign(safe, "account", "prepare", "--account", account, "--adapter", safe.adapter)
        else:
            owner = self.new_owner(f"owner-{index}")
            key = owner.key
            account = owner.account
        if not case.has_gas_money:
            self.network.chain.fund(account, 0)
        recipients = addresses(f"predictions {index}", case.count)
        self.token.mint([account], case.count - case.funds_short)
        if case.refused is not None:
            self.sender.send(self.token.address, "refuse(address)", recipients[case.refused])
        shop = self.sender.deploy("Shop") if case.form == "events" else ""
        project = self.directory / str(index)
        self.command("new", project, "--account", account)
        shutil.copy(SCRIPT, project / "workflow.ts")
        file = project / "workflow.toml"
        # `new` writes the network's tables last.
        tables = file.read_text()[file.read_text().index(f"\n[chains.{self.network.chain_id}]") :]
        # The other chain is younger than the target chain's present block, so no dry run could read it.
        tables = re.sub(rf"\[chains\.{OTHER_CHAIN_ID}\].*?(?=\n\[)", "", tables, flags=re.DOTALL)
        file.write_text(self.manifest(case, account, shop, recipients[0]) + tables)
        is_clean = self.run_is_clean(project)
        safe_file = self.directory / f"{index}.json"
        signing = ("--safe-file", safe_file, "--payer-key", key, "--yes") if safe else ("--key", key)
        # A case that exceeds `per_run` is published too, to see that it does stop.
        result = self.network.workflow("publish", project, *signing, "--json", "--accept", "run_limit")
        report = json.loads(result.stdout or "{}")
        if safe and not result.returncode:
            safe.execute(safe_file)
        if not result.returncode:
            self.workflows[account] = self.only_workflow_of(account) if safe else int(report["workflow"])
        predicted = {"run": is_clean, "publish": not result.returncode and not has_problem(report["diagnostics"])}
        messages = f"{report.get('diagnostics', [])} {result.stderr}"
        return Published(case, account, project, shop, recipients, predicted, report.get("run", {}), messages)

    def run_is_clean(self, project: Path) -> bool:
        result = self.network.workflow("run", project, "--json")
        if result.returncode:
            return False
        report = json.loads(result.stdout)
        return not has_problem(report["diagnostics"]) and (report["cost"] or {}).get("runs") != "0"

    def manifest(self, case: Case, account: str, shop: str, first: str) -> str:
        order = "Order(uint256 indexed id, address seller, uint256 amount)"
        event = f'event = {{ chainId = {self.network.chain_id}, contractAddress = "{shop}", signature = "{order}" }}'
        shorts = {"per_run": case.per_run_short, "per_day": case.per_day_short}
        amounts = [f'{key} = "{case.count - short}"' for key, short in shorts.items() if short is not None]
        if case.per_day_short is None:
            amounts.append('per_day = "unlimited"')
        budget = f'budget = {{ amount = "amount", {", ".join(amounts)} }}'
        later = datetime.now(UTC) + timedelta(days=2)
        schedule = f'cron = "{monthly(later)}"' if case.is_later else "every = 1"
        return f"""name = "case"
account = "{account}"
target_chain = {self.network.chain_id}
count = 1
on_failure = "{"skip" if case.skips else "wait"}"
triggers = [{{ {event if shop else schedule} }}]

[args]
token = "{self.token.address}"
first = "{first}"
count = {case.count}
padding = {case.padding}
oversized = {-1 if case.oversized is None else case.oversized}
form = "{case.form}"

[policy]
max_call_gas = {case.max_call_gas}
max_fee_per_gas = "{case.max_fee}"
max_fees_per_day = "unlimited"

[[policy.allow]]
target = "{self.token.address}"
call = "transfer(address to, uint256 amount)"
{budget}
"""


def has_problem(diagnostics: list[Any]) -> bool:
    return any(found["code"] in PROBLEMS for found in diagnostics)


def proposes_one_task(batch: dict[str, Any]) -> bool:
    """Whether this is its proposal's only batch, and has one task. Tasks that do not execute lower the price too."""
    return len(batch["batchHashes"]) == 1 and len(batch["verdicts"]) == 1
