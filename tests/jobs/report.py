"""The table of all jobs, and the explanation of those that failed."""

import math
import textwrap
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from chain import address
from evm import keccak, words
from job import Job

from network import SLOT_SECONDS, Network

USER_OPERATION_EVENT = "UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)"
ROW = "{:<20}{:>8}{:>12}{:>8}{:>14}   {}"


def operation_logs(network: Network) -> list[Any]:
    """The events of all operations since the nodes started."""
    topic = f"0x{keccak(USER_OPERATION_EVENT).hex()}"
    search = {"address": network.entry_point, "topics": [topic], "fromBlock": hex(network.last_past_block)}
    return list(network.chain.ask("eth_getLogs", search))


def operations(network: Network) -> dict[str, list[int]]:
    """The gas of each workflow's operation since the nodes started, by account."""
    gas = defaultdict(list)
    for log in operation_logs(network):
        nonce, _success, _cost, used = words(log["data"])
        # An owner's own operations, such as a publication, have no nonce key.
        if nonce >> 64:
            gas[address(int(log["topics"][2], 16))].append(used)
    return gas


def table(network: Network, jobs: Sequence[Job]) -> str:
    gas = operations(network)
    rows = [ROW.format("job", "items", "operations", "slots", "gas per item", "result")]
    for job in jobs:
        used = [one for account in job.workflows for one in gas[account]]
        if job.failure:
            rows.append(ROW.format(job.name, job.items, len(used), "-", "-", "FAILED"))
        else:
            slots = math.ceil(job.seconds_to_pay / SLOT_SECONDS)
            rows.append(ROW.format(job.name, job.items, len(used), slots, f"{sum(used) // job.items:,}", "ok"))
    return "\n".join(rows)


def explanation(network: Network, job: Job) -> str:
    text = f"{job.failure}\n"
    if account := job.unserved_account():
        workflow = str(job.workflows[account])
        operator = network.listens(network.operators[0], "authors")
        status = network.workflow("status", workflow, "--network", network.file, "--operator", operator)
        text += f"\n$ ditto-operator workflow status {workflow}\n{status.stdout}{status.stderr}"
    return f"{job.name} failed:\n{textwrap.indent(text.rstrip(), '  ')}"
