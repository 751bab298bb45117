"""An owner with an account, and the workflows that it publishes."""

import json
import secrets
from pathlib import Path
from typing import Any

from scenarios.chain import CHAIN_ID
from scenarios.commands.bench import Bench
from scenarios.jobs.contracts import addresses

MONTHLY = 'cron = "0 9 1 * *"'
EVERY_SLOT = "every = 1"
SCRIPT = """import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi } from "viem";

export default defineWorkflow<{ token: Address; payees: Address[] }>({
  async run({ args }) {
    const data = (to: Address) => encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, 1n] });
    return { items: args.payees.map((to) => ({ key: to, calls: [{ to: args.token, data: data(to) }] })) };
  },
});
"""


class Author:
    def __init__(self, bench: Bench) -> None:
        self.bench = bench
        self.directory = bench.directory / f"author-{secrets.token_hex(4)}"
        self.directory.mkdir()
        self.key = self.directory / "owner.key"
        self.owner = bench.key(self.key)
        self.account: str = bench.fund(self.send("account", "new")["account"])
        self.payees = addresses(self.account, 3)
        bench.token.mint([self.account], 10**18)

    def send(self, *arguments: object) -> Any:
        """Runs a command with the owner's key, without measuring it."""
        options = ("--key", self.key, "--network", self.bench.founding.file, "--json")
        return json.loads(self.bench.run("ditto-operator", "workflow", *arguments, *options))

    def publish(self, project: Path) -> int:
        return int(self.send("publish", project)["workflow"])

    def project(self, name: str, trigger: str, settings: str) -> Path:
        project = self.directory / name
        project.mkdir(exist_ok=True)
        (project / "workflow.toml").write_text(f"""
            name = "{name}"
            account = "{self.account}"
            target_chain = {CHAIN_ID}
            {settings}
            [[triggers]]
            {trigger}
            [policy]
            max_fee_per_gas = "100 gwei"
            max_fees_per_day = "unlimited"
            [[policy.allow]]
            target = "{self.bench.token.address}"
            call = "transfer(address to, uint256 amount)"
            budget.per_day = "unlimited"
        """)
        return project

    def payment(self, name: str, trigger: str = MONTHLY, amount: int = 1) -> Path:
        """One step, which pays an address of its own."""
        arguments = json.dumps([*addresses(name, 1), str(amount)])
        step = f'target = "{self.bench.token.address}", abi = "transfer(address,uint256)", args = {arguments}'
        return self.project(name, trigger, f"steps = [{{ {step} }}]")

    def payout(self, runs: int, more_code: str = "") -> Path:
        """A script that pays each payee one unit in every slot."""
        arguments = f'args = {{ token = "{self.bench.token.address}", payees = {json.dumps(self.payees)} }}'
        project = self.project("payout", EVERY_SLOT, f"count = {runs}\n{arguments}")
        (project / "workflow.ts").write_text(SCRIPT + more_code)
        return project
