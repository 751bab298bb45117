"""Workflows that pay one token in each run, so that a payee's balance counts the runs."""

import shutil
from collections.abc import Sequence

from scenarios.abi import calldata, from_hex, topic
from scenarios.chain import CHAIN_ID
from scenarios.jobs.contracts import Token
from scenarios.jobs.job import Job
from scenarios.processes import ROOT

SCRIPT = ROOT / "testing/devnet/src/reaction/sweep.ts"
PUBLISH = "publish((address,bytes32,address,(uint8,bytes)[],bytes,uint48,uint48))"
# More than a schedule pays in any run of a scenario.
FUNDS = 1_000_000


def on_transfer(token: Token, to: str, chain_id: int = CHAIN_ID) -> str:
    return f"""[[triggers]]
event.chainId = {chain_id}
event.contractAddress = "{token.address}"
event.signature = "Transfer(address indexed from, address indexed to, uint256 value)"
event.filter.to = "{to}"
"""


def while_holding(token: Token, holder: str) -> str:
    return f"""[[triggers]]
onchain.chainId = {CHAIN_ID}
onchain.target = "{token.address}"
onchain.abi = "balanceOf(address) returns (uint256)"
onchain.args = ["{holder}"]
onchain.onchainCondition = {{ condition = "GREATER_THAN", value = 0 }}
"""


class Watchers:
    def __init__(self, job: Job) -> None:
        self.job = job
        self.chain_id = job.network.chain_id
        self.token = Token(job.sender, decimals=0)

    def publish(self, payee: str, triggers: str) -> str:
        """Returns the workflow's new account."""
        owner = self.job.new_owner(payee)
        self.token.mint([owner.account], FUNDS)
        project = self.job.directory / payee
        project.mkdir()
        shutil.copy(SCRIPT, project / "workflow.ts")
        (project / "workflow.toml").write_text(f"""name = "watcher"
account = "{owner.account}"
target_chain = {self.chain_id}
args = {{ chainId = {self.chain_id}, token = "{self.token.address}", to = "{payee}" }}
{triggers}

[policy]
max_fee_per_gas = "100 gwei"
max_fees_per_day = "unlimited"

[[policy.allow]]
target = "{self.token.address}"
call = "transfer(address to, uint256 amount)"
budget.per_day = "unlimited"
""")
        self.job.publish_project(owner, project)
        return owner.account

    def publish_for_each(self, payees: Sequence[str], watched: Token) -> None:
        """One account watches the transfers to each payee. It copies its first workflow, which saves minutes of commands."""
        first, *others = payees
        account = self.publish(first, on_transfer(watched, first, self.chain_id))
        network = self.job.network
        registry = network.contract("registry")
        original = network.chain.call(registry, calldata("workflowOf(uint64)", self.job.workflows[account]))
        network.chain.ask("anvil_impersonateAccount", account)
        sent = []
        for payee in others:
            copy = original.replace(from_hex(first), from_hex(payee)).replace(first.encode(), payee.encode())
            data = from_hex(topic(PUBLISH))[:4] + copy
            sent.append(network.chain.ask("eth_sendTransaction", {"from": account, "to": registry, "data": f"0x{data.hex()}"}))
        for transaction in sent:
            self.job.sender.chain.receipt(transaction)
