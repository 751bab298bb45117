"""One curated version allocates several MetaMorpho vaults: scenarios/jobs/README.md."""

import json
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scenarios.jobs.contracts import Token
from scenarios.jobs.job import CONTRACT, DOLLAR, POLL_SECONDS, QUIET_SLOTS, Job, Owner
from scenarios.jobs.morpho import TIMELOCK_SECONDS, Market, Morpho, contracts
from scenarios.jobs.network import SLOT_SECONDS
from scenarios.jobs.single_job import run_single_job
from scenarios.processes import Failure

LATENCY_MS = 100
MILLION = 10**6 * DOLLAR
NO_CAP = 1000 * MILLION
LOAN = MILLION // 2
# The script stays one basis point of the assets away from caps and from the end of the liquidity.
PRECISION_BPS = 2
CURATOR = "0x" + "6" * 40
HARVEST = '\n[[policy.allow]]\ntarget = "$args.vault"\nper_follower = true\ncall = "harvest()"\n'
HARVEST_SELECTOR = "0x4641257d"


@dataclass(frozen=True)
class Follower:
    owner: Owner
    project: Path


def edit(file: Path, old: str, new: str) -> None:
    text = file.read_text()
    if old not in text:
        raise Failure(f"{file} does not contain {old}")
    file.write_text(text.replace(old, new))


def require(text: str, found: object) -> None:
    """Ignores where a command has broken its lines."""
    if text not in " ".join(str(found).split()):
        raise Failure(f"`{text}` is missing from: {found}")


class Allocator(Job):
    name = "vault-allocator"

    def prepare(self) -> None:
        contracts()
        self.token = Token(self.sender)
        self.morpho = Morpho(self.sender, self.token)
        self.open_vaults()
        self.curator = self.new_owner("curator")
        self.curated = self.copy_manifest("workflow.toml", self.curator, self.sample)
        self.curator_address = self.curate()["curator"]

        self.first_follower = self.new_follower("small", self.small)
        self.second_follower = self.new_follower("large", self.large)
        edit(self.second_follower.project / "workflow.toml", "bps = 6000", "bps = 2000")
        edit(self.second_follower.project / "workflow.toml", "bps = 3000", "bps = 7000")
        for follower in (self.first_follower, self.second_follower):
            self.publish_project(follower.owner, follower.project)
        self.follow_without_naming_the_vault()

    def open_vaults(self) -> None:
        self.first, self.second, self.busy = (self.morpho.new_market() for _ in range(3))
        self.idle = self.morpho.idle
        usual = [self.idle, self.first, self.second]
        caps = dict.fromkeys(usual, NO_CAP)
        self.small = self.morpho.new_vault(caps | {self.busy: NO_CAP})
        self.large = self.morpho.new_vault(caps | {self.second: 20 * MILLION})
        # The curator's own manifest names this one.
        self.sample = self.morpho.new_vault(caps)
        self.network.pass_time(self.network.chain.block().timestamp + TIMELOCK_SECONDS + 60)
        self.morpho.open_vault(self.small, [self.busy, self.first, self.second, self.idle], MILLION)
        self.morpho.open_vault(self.large, usual, 50 * MILLION)
        self.morpho.open_vault(self.sample, usual, MILLION)
        # Nobody uses this market until the nodes start, so Morpho's views then lack five days of interest.
        self.morpho.borrow(self.busy, LOAN)

    def copy_manifest(self, manifest: str, owner: Owner, vault: str) -> Path:
        """Copies the example with this manifest as its workflow.toml, and lets the owner's account allocate the vault."""
        self.sender.send(vault, "setIsAllocator(address,bool)", owner.account, True)
        markets = {"3": self.first, "4": self.second, "5": self.idle}
        changes = {digit * 64: market.id().hex() for digit, market in markets.items()}
        changes |= {CONTRACT: vault, 'cron = "23 * * * *"': "every = 2"}
        return self.copy_example(owner, changes, manifest)

    def new_follower(self, name: str, vault: str) -> Follower:
        owner = self.new_owner(name)
        project = self.copy_manifest("follower.toml", owner, vault)
        edit(project / "workflow.toml", CURATOR, self.curator_address)
        edit(project / "workflow.toml", "notice = 604800", "notice = 1")
        return Follower(owner, project)

    def follow_without_naming_the_vault(self) -> None:
        """Both accounts are allocators of the vault that the curator's entry names. That must not suffice."""
        trusting = self.new_follower("trusting", self.sample)
        file = trusting.project / "workflow.toml"
        file.write_text(file.read_text().partition("[[policy.allow]]")[0])
        edit(file, 'max_fees_per_day = "2 ether"', "enforce_on_chain = false")
        mistaken = self.new_follower("mistaken", self.sample)
        edit(mistaken.project / "workflow.toml", 'target = "$args.vault"', f'target = "{self.small}"')
        self.refused = [trusting, mistaken]
        for follower in self.refused:
            require("no rule allows reallocate", self.breach(follower))
            self.publish_project(follower.owner, follower.project)

    def curate(self, *flags: str) -> Any:
        result = self.try_to_curate("--json", *flags)
        if result.returncode:
            raise Failure(f"`workflow curate {' '.join(flags)}` failed:\n{result.stdout}{result.stderr}")
        return json.loads(result.stdout)

    def try_to_curate(self, *flags: str) -> subprocess.CompletedProcess[str]:
        return self.network.workflow("curate", self.curated, "--network", self.network.file, "--key", self.curator.key, *flags)

    def breach(self, follower: Follower) -> str:
        report = json.loads(self.network.workflow("run", follower.project, "--network", self.network.file, "--json").stdout)
        return str((report.get("policy") or {}).get("breach") or report["outcome"])

    def cancel(self, follower: Follower) -> None:
        self.command("cancel", str(self.workflows.pop(follower.owner.account)), "--key", follower.owner.key, "--yes")

    def expect_assets(self, vault: str, expected: dict[Market, int], when: str) -> None:
        """Waits until the vault has these assets in its markets."""
        slack = sum(expected.values()) * PRECISION_BPS // 10_000
        began = time.monotonic()
        while True:
            found = [self.morpho.supplied(market, vault) for market in expected]
            if all(abs(has - wanted) <= slack for has, wanted in zip(found, expected.values(), strict=True)):
                print(f"{when}: {', '.join(f'{assets // DOLLAR:,}' for assets in found)}", flush=True)
                return
            if self.has_stalled(began):
                raise Failure(f"{when}, the vault {vault} has {found} instead of {list(expected.values())}")
            self.network.pause(POLL_SECONDS)

    def expect_targets(self, vault: str, when: str) -> None:
        """The example's own targets."""
        tenth = self.morpho.total_assets(vault) // 10
        self.expect_assets(vault, {self.first: 6 * tenth, self.second: 3 * tenth, self.idle: tenth}, when)

    def expect_outcomes(self, report: Any, *expected: str) -> None:
        """Of the followers in the order of their publication."""
        outcomes = {follower["workflow"]: follower["outcome"] for follower in report["followers"]}
        if outcomes != dict(zip(self.workflows.values(), expected, strict=True)):
            raise Failure(f"`curate` should report {expected}: {json.dumps(report['followers'], indent=2)}")

    def run(self) -> None:
        self.allocate()
        self.try_a_harmful_update()
        self.serve_a_vault_by_an_update()

    def allocate(self) -> None:
        lent = self.morpho.total_assets(self.small) - LOAN
        self.expect_assets(self.small, {self.busy: lent, self.first: LOAN, self.second: 0}, "with half of the assets lent")
        capped = {self.first: 10 * MILLION, self.second: 20 * MILLION, self.idle: 20 * MILLION}
        self.expect_assets(self.large, capped, "with a cap below a target")

        self.morpho.repay(self.busy)
        self.expect_targets(self.small, "after the repayment")
        if self.morpho.position(self.busy, self.small)[0]:
            raise Failure("the vault keeps shares in a market without a target")

        depositor = self.sender.address
        before = self.token.balances([depositor, self.morpho.address])
        self.sender.send(self.small, "withdraw(uint256,address,address)", LOAN, depositor, depositor)
        self.expect_targets(self.small, "after a withdrawal")
        expected = dict.fromkeys([self.small, self.large, *self.workflows], 0)
        expected |= {depositor: before[depositor] + LOAN, self.morpho.address: before[self.morpho.address] - LOAN}
        self.expect_no_change(self.token, expected)
        self.expect_assets(self.large, capped, "in the other vault")
        self.expect_assets(self.sample, {self.idle: MILLION}, "in the vault that no follower's policy names")
        for follower in self.refused:
            self.cancel(follower)

    def try_a_harmful_update(self) -> None:
        """An update with a call that no follower allows is not announced."""
        files = {file: file.read_text() for file in (self.curated / "workflow.ts", self.curated / "workflow.toml")}
        script, manifest = files
        edit(script, "return;", f'return [{{ to: vault, data: "{HARVEST_SELECTOR}" }}];')
        manifest.write_text(files[manifest] + HARVEST)
        report = self.curate("--dry-run")
        self.expect_outcomes(report, "stops", "stops")
        require("The follower's own [policy]", report["followers"][0]["problems"][0])
        self.expect_outcomes(self.curate("--dry-run", "--max-trials", "1"), "stops", "unknown")
        refusal = self.try_to_curate("--yes", "--strict")
        require("this version would stop", refusal.returncode and refusal.stdout + refusal.stderr)
        for file, text in files.items():
            file.write_text(text)

    def serve_a_vault_by_an_update(self) -> None:
        """Without `per_follower`, a version serves only the vault that it names."""
        manifest = self.curated / "workflow.toml"
        edit(manifest, "per_follower = true", "per_follower = false")
        edit(manifest, 'target = "$args.vault"', f'target = "{self.small}"')
        self.curate()
        late = self.new_follower("late", self.sample)
        require("The curator's policy refuses", self.breach(late))
        plan = self.command("publish", late.project, "--key", late.owner.key, "--yes")
        require("the curator's policy does not allow", plan)
        workflow = self.workflows[late.owner.account] = self.only_workflow_of(late.owner.account)
        self.network.pause(QUIET_SLOTS * SLOT_SECONDS)
        self.expect_assets(self.sample, {self.idle: MILLION}, "while the curator names another vault")
        status = self.network.workflow("status", str(workflow), "--network", self.network.file, "--json")
        require('"refused_by": "curator"', json.dumps(json.loads(status.stdout)))

        edit(manifest, "per_follower = false", "per_follower = true")
        edit(manifest, f'target = "{self.small}"', 'target = "$args.vault"')
        self.expect_outcomes(self.curate("--strict"), "idle", "idle", "works")
        self.expect_targets(self.sample, "after the update")


if __name__ == "__main__":
    run_single_job(__doc__, Allocator, LATENCY_MS)
