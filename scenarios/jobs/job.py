"""What all jobs do: publish with the public commands, and judge by balances."""

import json
import re
import shutil
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from scenarios.chain import CHAIN_ID
from scenarios.jobs.contracts import Sender, Token
from scenarios.jobs.network import SLOT_SECONDS, JobNetwork
from scenarios.jobs.safe import Safe
from scenarios.processes import ROOT, Failure

EXAMPLES = ROOT / "workflows/examples"
# Addresses in the examples' manifests.
ACCOUNT = "0x" + "1" * 40
CONTRACT = "0x" + "2" * 40
USDC = "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48"
ETHER_FEED = "0x5f4eC3Df9cbd43714FE2740f5E3616155c5b8419"

# The longest list that a script may return.
MOST_ITEMS = 10_000
DOLLAR = 10**6
FEED_DOLLAR = 10**8
# A job fails after this many slots in which no job's balances changed: several retries.
PATIENCE_SLOTS = 45
# A second payment would come with one of the next two retries.
QUIET_SLOTS = 12
LONGEST_WAIT_SECONDS = 3600
POLL_SECONDS = 0.5
# Commands mostly wait for blocks.
AUTHORS_AT_ONCE = 24
# How far a price that `publish` showed may be from the one that is paid.
PRICE_TOLERANCE = 0.1

Balances = Mapping[str, int]


@dataclass(frozen=True)
class Size:
    is_small: bool
    scale: int

    def of(self, real: int, small: int, most: int | None = None) -> int:
        count = (small if self.is_small else real) * self.scale
        return min(count, most or count)


@dataclass(frozen=True)
class Owner:
    key: Path
    account: str


class Job(ABC):
    """The runner calls `prepare`, `publish`, `on_past_day` and `run`, each for all jobs side by side."""

    name: str
    # Such a job runs after the others, so that it has its batches to itself.
    runs_alone = False

    def __init__(self, network: JobNetwork, size: Size) -> None:
        self.network = network
        self.size = size
        self.directory = network.directory / self.name
        self.directory.mkdir()
        self.sender = Sender(network.chain, self.name)
        # The published workflows' ids by account.
        self.workflows: dict[str, int] = {}
        self.items = 0
        self.seconds_to_pay = 0.0
        self.failure: str | None = None

    @abstractmethod
    def prepare(self) -> None:
        """Deploys contracts and creates accounts. This may take long."""

    def publish(self, due: datetime) -> None:  # noqa: B027
        """Publishes a workflow with a schedule, whose one due time is about when the nodes start."""

    def on_past_day(self) -> None:  # noqa: B027
        """Acts on each day between the publication and the nodes' start."""

    @abstractmethod
    def run(self) -> None:
        """Triggers the workflow, and raises a `Failure` unless the balances become right."""

    def command(self, *arguments: str | Path) -> str:
        result = self.network.workflow(*arguments, "--network", self.network.file)
        if result.returncode:
            raise Failure(f"`workflow {' '.join(map(str, arguments))}` failed:\n{result.stdout[-2000:]}{result.stderr}")
        return result.stdout

    def json_command(self, *arguments: str | Path) -> Any:
        return json.loads(self.command(*arguments, "--json"))

    def new_key(self, name: str) -> Path:
        file = self.directory / f"{name}.key"
        self.network.key(file)
        return file

    def new_owner(self, name: str = "owner") -> Owner:
        key = self.new_key(name)
        account = self.json_command("account", "new", "--key", key)["account"].lower()
        self.network.chain.fund(account)
        return Owner(key, account)

    def copy_example(self, owner: Owner, replacements: Mapping[str, str], source: str = "workflow.toml") -> Path:
        """Copies this job's example, with `source` as its manifest. Only addresses, chains and times may be replaced."""
        examples = self.directory / owner.account
        for name in (self.name, "shared"):
            shutil.copytree(EXAMPLES / name, examples / name)
        file = examples / self.name / "workflow.toml"
        manifest = file.with_name(source).read_text()
        manifest = re.sub(r"(target_chain|chainId) = 1$", rf"\1 = {CHAIN_ID}", manifest, flags=re.MULTILINE)
        for old, new in {ACCOUNT: owner.account, **replacements}.items():
            if old not in manifest:
                raise Failure(f"the example {self.name} no longer contains {old}")
            manifest = manifest.replace(old, new)
        file.write_text(manifest)
        self.network.allow_fees(file)
        return file.parent

    def import_project(self, account: str, *arguments: str | Path) -> Path:
        out = self.directory / "imported"
        self.command("import", *arguments, "--account", account, "--out", out)
        (manifest,) = out.glob("*/workflow.toml")
        self.network.allow_fees(manifest)
        return manifest.parent

    def publish_project(self, owner: Owner, project: Path) -> None:
        self.workflows[owner.account] = int(self.json_command("publish", project, "--key", owner.key)["workflow"])

    def sign(self, safe: Safe, *command: str | Path) -> None:
        file = self.directory / f"{safe.address}-{command[0]}.json"
        self.command(*command, "--safe-file", file, "--yes")
        safe.execute(file)

    def only_workflow_of(self, account: str) -> int:
        (workflow,) = self.json_command("list", "--account", account, "--no-run")["workflows"]
        return int(workflow["workflow"])

    def wait_until(self, due: datetime) -> None:
        self.network.pause(max(0, due.timestamp() - time.time()))

    def has_stalled(self, since: float) -> bool:
        """Whether no job was paid for too long. Overloaded operators may leave one waiting until the stop-losses are done."""
        now = time.monotonic()
        idle = now - max(since, self.network.last_payment)
        return idle > PATIENCE_SLOTS * SLOT_SECONDS or now - since > LONGEST_WAIT_SECONDS

    def watch(self, token: Token, holders: list[str], is_done: Callable[[Balances], bool]) -> Balances:
        """Returns the balances once they satisfy `is_done`, or have stopped changing."""
        began = time.monotonic()
        changed = began
        balances = token.balances(holders)
        while not is_done(balances) and not self.has_stalled(began):
            self.network.pause(POLL_SECONDS)
            earlier = balances
            balances = token.balances(holders)
            if balances != earlier:
                changed = time.monotonic()
                self.network.last_payment = changed
        self.seconds_to_pay += changed - began
        return balances

    def expect(self, token: Token, expected: Balances, when: str) -> None:
        """Waits for these balances. With the payer's among them, a payment to anybody else shows too."""
        compare(self.watch(token, list(expected), lambda balances: balances == expected), expected, when)

    def expect_no_change(self, token: Token, expected: Balances, when: str = "some slots after the last payment") -> None:
        self.network.pause(QUIET_SLOTS * SLOT_SECONDS)
        compare(token.balances(list(expected)), expected, when)

    def unserved_account(self) -> str | None:
        """The account whose `workflow status` explains a failure."""
        return next(iter(self.workflows), None)


def compare(balances: Balances, expected: Balances, when: str) -> None:
    lines = []
    for problem, holders in (
        ("too low", [holder for holder in expected if balances[holder] < expected[holder]]),
        ("too high", [holder for holder in expected if balances[holder] > expected[holder]]),
    ):
        if holders:
            lines.append(f"{len(holders)} of {len(expected)} balances are {problem} {when}, such as:")
            lines += [f"  {holder} has {balances[holder]} instead of {expected[holder]}" for holder in holders[:3]]
    if lines:
        raise Failure("\n".join(lines))


def publish_each(publish: Callable[[int], None], count: int, at_once: int = AUTHORS_AT_ONCE) -> None:
    """Calls it for every author's index. The first one is alone, because it publishes the code that all share."""
    publish(0)
    with ThreadPoolExecutor(at_once) as pool:
        list(pool.map(publish, range(1, count)))


def is_near_price(paid: int, least: int, most: int) -> bool:
    return least / (1 + PRICE_TOLERANCE) <= paid <= most / (1 - PRICE_TOLERANCE)


def monthly(due: datetime) -> str:
    return f"{due.minute} {due.hour} {due.day} * *"
