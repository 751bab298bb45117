"""The table of all jobs, and the explanation of those that failed."""

import math
import textwrap
from collections.abc import Sequence

from scenarios.jobs.job import Job
from scenarios.jobs.network import SLOT_SECONDS, JobNetwork
from scenarios.jobs.operations import operations

ROW = "{:<20}{:>8}{:>12}{:>8}{:>14}   {}"


def table(network: JobNetwork, jobs: Sequence[Job]) -> str:
    executed = operations(network)
    rows = [ROW.format("job", "items", "operations", "slots", "gas per item", "result")]
    for job in jobs:
        used = [one.gas for one in executed if one.account in job.workflows]
        if job.failure:
            rows.append(ROW.format(job.name, job.items, len(used), "-", "-", "FAILED"))
        else:
            slots = math.ceil(job.seconds_to_pay / SLOT_SECONDS)
            rows.append(ROW.format(job.name, job.items, len(used), slots, f"{sum(used) // job.items:,}", "ok"))
    return "\n".join(rows)


def explanation(network: JobNetwork, job: Job) -> str:
    text = f"{job.failure}\n"
    if account := job.unserved_account():
        workflow = str(job.workflows[account])
        operator = network.nodes[network.names_of("operator")[0]].url("authors")
        status = network.workflow("status", workflow, "--network", network.file, "--operator", operator)
        text += f"\n$ ditto-operator workflow status {workflow}\n{status.stdout}{status.stderr}"
    return f"{job.name} failed:\n{textwrap.indent(text.rstrip(), '  ')}"
