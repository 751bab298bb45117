"""Runs ordinary jobs at their real size on a local network, and judges them by balances on the chain.

See scenarios/jobs/README.md.
"""

import argparse
import math
import sys
import time
import traceback
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from datetime import UTC, datetime
from pathlib import Path

from scenarios.jobs import report
from scenarios.jobs.billing import Billing
from scenarios.jobs.bridge_payouts import BridgePayouts
from scenarios.jobs.contracts import artifacts
from scenarios.jobs.geth_network import GethNetwork, parse_with_geth_flags
from scenarios.jobs.job import Job, Size
from scenarios.jobs.network import AGE_DAYS, DAY, HOUR, JobNetwork
from scenarios.jobs.old_network import PAID_PLAN, OldNetwork, age_in_days
from scenarios.jobs.operations import operations
from scenarios.jobs.orders import Orders
from scenarios.jobs.orders_at_a_price import OrdersAtAPrice
from scenarios.jobs.payroll import Payroll
from scenarios.jobs.predictions import Predictions
from scenarios.jobs.prices import Prices
from scenarios.jobs.resolver import Resolver
from scenarios.jobs.rollup import Rollup
from scenarios.jobs.stop_loss import StopLoss
from scenarios.jobs.upkeep import Upkeep
from scenarios.jobs.weekly_settlement import WeeklySettlement
from scenarios.processes import ROOT, Failure

KINDS: tuple[type[Job], ...] = (
    Payroll,
    Billing,
    Orders,
    WeeklySettlement,
    OrdersAtAPrice,
    StopLoss,
    Upkeep,
    Resolver,
    BridgePayouts,
    Predictions,
    Prices,
)
# The others need the devnet's second chain, or its chain id in their examples.
KINDS_ON_ROLLUP: tuple[type[Job], ...] = (Predictions, Prices)
# These need neither a past nor anvil's methods.
KINDS_ON_GETH: tuple[type[Job], ...] = (Payroll, Billing)
# Time to publish the schedules and start the nodes. If that takes longer, the nodes catch up on the due time.
LEAD_SECONDS = 20
BEGAN = time.monotonic()

Steps = Sequence[Future[None]]


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGAN:5.0f} s  {text}", flush=True)


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m scenarios.jobs", description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--small", action="store_true", help="sizes for a run of a few minutes")
    parser.add_argument("--scale", type=positive, default=1, metavar="N", help="N times the size, within the limits")
    parser.add_argument("--only", action="append", choices=[kind.name for kind in KINDS], help="run this job; repeatable")
    parser.add_argument("--latency", type=positive, default=0, metavar="MS", help="the nodes' round trip to the chains")
    parser.add_argument("--operators", type=positive, default=4, metavar="N", help="number of operators (default: 4)")
    parser.add_argument("--calls-at-node", action="store_true", help="the chain's node runs all calls, as on Arbitrum")
    parser.add_argument("--rollup", action="store_true", help="run `predictions` and `prices` with Arbitrum's preset")
    parser.add_argument("--age-days", type=age_in_days, metavar="N", help="an old chain behind a provider, with an upgrade")
    parser.add_argument("--provider", metavar="PRESET", help=f"the old chain's provider (default: {PAID_PLAN})")
    arguments = parse_with_geth_flags(parser)
    if arguments.geth and (arguments.age_days or arguments.rollup):
        parser.error("--geth excludes --age-days and --rollup")
    if arguments.age_days and arguments.rollup:
        parser.error("--rollup has no old chain")
    if arguments.provider and not arguments.age_days:
        parser.error("--provider needs --age-days")
    kinds = KINDS_ON_ROLLUP if arguments.rollup else KINDS_ON_GETH if arguments.geth else KINDS
    arguments.kinds = [kind for kind in kinds if not arguments.only or kind.name in arguments.only]
    if not arguments.kinds:
        parser.error(f"this chain runs only {' and '.join(kind.name for kind in kinds)}")
    return arguments


def side_by_side(
    network: JobNetwork, jobs: Sequence[Job], step: Callable[[Job], None], meanwhile: Callable[[Steps], None] | None = None
) -> None:
    """Takes a step of every job that has not failed. One job's failure does not stop the others."""

    def take(job: Job) -> None:
        try:
            step(job)
        except Exception as error:
            job.failure = str(error) if isinstance(error, Failure) else traceback.format_exc()
            say(f"{job.name} failed")

    with ThreadPoolExecutor(max(1, len(jobs))) as pool:
        try:
            steps = [pool.submit(take, job) for job in jobs if not job.failure]
            if meanwhile:
                meanwhile(steps)
            wait(steps)
        except BaseException:
            # The pool waits for its threads.
            network.stopping.set()
            raise


def run_job(job: Job) -> None:
    job.run()
    say(f"{job.name} is done")


def run_through_upgrade(network: OldNetwork, jobs: Sequence[Job]) -> None:
    """Announces a change, and restarts all nodes after the first payment."""

    def restart(steps: Steps) -> None:
        network.wait_for("the first payment", lambda: network.last_payment or all(step.done() for step in steps))
        say("all nodes restart")
        network.restart_nodes()
        say("the nodes are ready again")

    network.announce_lower_tip()
    side_by_side(network, jobs, run_job, restart)


def run_jobs(network: JobNetwork, kinds: Sequence[type[Job]], size: Size) -> bool:
    artifacts()
    network.found()
    say(f"the network is founded, {network.age_days} days ago")
    if isinstance(network, OldNetwork):
        network.pass_time(int(time.time()) - AGE_DAYS * DAY)
    jobs = [kind(network, size) for kind in kinds]
    side_by_side(network, jobs, lambda job: job.prepare())
    due = datetime.fromtimestamp(math.ceil((time.time() + LEAD_SECONDS) / 60) * 60, UTC)
    side_by_side(network, jobs, lambda job: job.publish(due))
    say("the jobs are published")
    if isinstance(network, GethNetwork):
        network.set_conditions(due)
    for days_ago in reversed(range(min(AGE_DAYS, network.age_days))):
        # Even the last day's events are hours old when the nodes see them.
        network.pass_time(int(time.time()) - days_ago * DAY - 2 * HOUR)
        side_by_side(network, jobs, lambda job: job.on_past_day())
    network.start_nodes()
    say(f"the nodes are ready; schedules are due at {due:%H:%M} UTC")
    together = [job for job in jobs if not job.runs_alone]
    if isinstance(network, OldNetwork):
        run_through_upgrade(network, together)
    else:
        side_by_side(network, together, run_job)
    for job in jobs:
        if job.runs_alone:
            side_by_side(network, [job], run_job)
    failed = [job for job in jobs if job.failure]
    for job in failed:
        print(f"\n{report.explanation(network, job)}")
    print(f"\n{report.table(network, jobs)}")
    gain = network.submitter_balance() - network.submitter_funds
    print(f"\nThe aggregator's gain, which must be positive: {gain // 10**9:,} gwei")
    if isinstance(network, OldNetwork):
        for name, endpoint in network.endpoints.items():
            print(f"{name}: {endpoint.counts()}")
        print(f"{network.check_tips()} batches paid the newly announced tip")
    if isinstance(network, GethNetwork) and not failed:
        for job in jobs:
            blocks = (one.block for one in operations(network) if one.account in job.workflows)
            print(f"{job.name} paid in {network.chain.check_conditions(blocks)}")
    return not failed and gain > 0


def main() -> None:
    arguments = parse_arguments()
    kind: type[JobNetwork] = Rollup if arguments.rollup else JobNetwork
    shape = {"operators": arguments.operators, "latency_ms": arguments.latency, "calls_at_node": arguments.calls_at_node}
    if arguments.age_days:
        kind = OldNetwork
        shape |= {"age_days": arguments.age_days, "provider": arguments.provider or PAID_PLAN}
    if arguments.geth:
        kind = GethNetwork
        shape |= {"base_fee": arguments.base_fee, "fork_offset": arguments.fork_offset}
    with kind.temporary("jobs", arguments.bin, **shape) as network:
        if not run_jobs(network, arguments.kinds, Size(arguments.small, arguments.scale)):
            sys.exit(1)


if __name__ == "__main__":
    main()
