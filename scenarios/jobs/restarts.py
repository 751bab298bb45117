"""On an old chain with 300 idle event workflows, an operator joins, restarts at a low rate, and restarts at a pruned node.

It is the only operator, so every payment needs its vote. See scenarios/jobs/README.md.
"""

import argparse
import signal
import time
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

from scenarios.jobs.contracts import Token, addresses, artifacts
from scenarios.jobs.job import Job, Size
from scenarios.jobs.network import DAY, HOUR
from scenarios.jobs.old_network import BLOCK_MS, OldNetwork
from scenarios.jobs.watchers import Watchers, on_transfer, while_holding
from scenarios.processes import ROOT, Failure, wait_for
from scenarios.sockets import listens

OPERATOR = "operator-0"
AGGREGATOR = "aggregator"
AGE_DAYS = 180
LATENCY_MS = 50
WORKFLOWS_PER_ACCOUNT = 50
BLOCKS_PER_DAY = DAY * 1000 // BLOCK_MS
# An event waits this long for its workflow's condition.
WINDOW_DAYS = 100
OLD_EVENT_DAYS = 90
# A minute of Base.
MISSED_BLOCKS = 300
# Searching the window takes minutes.
PATIENCE_SECONDS = 900

# To read the announcements.
MOST_START_REQUESTS = 500
# For the first payments. One pass over the chain would take 7,776 pages.
MOST_JOIN_REQUESTS = 5000
# Thirty seconds at 50 requests a second.
MOST_RESTART_REQUESTS = 1500
# Following the chain costs requests too, so a slow machine gets this allowance.
ROUTINE_REQUESTS_PER_SECOND = 25
# One pass over the window for all triggers, and less than a second one.
MOST_JOIN_BLOCKS = WINDOW_DAYS * BLOCKS_PER_DAY * 3 // 2
# Less than the shortest window of events, which is a day.
MOST_RESTART_BLOCKS = BLOCKS_PER_DAY // 2


class Meter:
    """What one user of an endpoint has needed since a step began."""

    def __init__(self, network: OldNetwork, user: str, step: str) -> None:
        print(step, flush=True)
        self.network = network
        self.endpoint = network.endpoints[user]
        self.before = self.endpoint.counts()
        self.began = time.monotonic()

    def wait_for(self, what: str, look: Callable[[], object]) -> None:
        wait_for(what, look, PATIENCE_SECONDS, self.network.pause)
        print(f"{time.monotonic() - self.began:6.1f} s  {what}: {self.endpoint.counts().since(self.before)}", flush=True)

    def routine_requests(self) -> int:
        return int((time.monotonic() - self.began) * ROUTINE_REQUESTS_PER_SECOND)

    def limit_requests(self, most: int) -> None:
        if (requests := self.endpoint.counts().since(self.before).requests) > most:
            raise Failure(f"that took {requests:,} requests, and may take {most:,}")

    def limit_searches(self, most: int) -> None:
        if (blocks := self.endpoint.counts().since(self.before).searched_blocks) > most:
            raise Failure(f"that searched {blocks:,} blocks, and may search {most:,}")


class Restarts(Job):
    """Each workflow is named by its payee."""

    name = "restarts"
    network: OldNetwork

    def prepare(self) -> None:
        self.watchers = Watchers(self)
        self.quiet_token = Token(self.sender)
        # A workflow's condition holds once its payee has this token.
        self.switch = Token(self.sender)
        count = self.size.of(150, small=10)
        self.idle = {token: addresses(token.address, count) for token in (self.network.busy_token, self.quiet_token)}
        for token, payees in self.idle.items():
            for first in range(0, count, WORKFLOWS_PER_ACCOUNT):
                self.watchers.publish_for_each(payees[first : first + WORKFLOWS_PER_ACCOUNT], token)
                # Publications in one page would be too easy to find.
                self.network.pass_time(self.network.chain.block().timestamp + 7 * DAY)
        (self.scheduled,) = addresses("schedule", 1)
        self.watchers.publish(self.scheduled, "triggers = [{ every = 3 }]")
        (self.conditional,) = addresses("condition", 1)
        self.watchers.publish(self.conditional, "count = 1\n" + while_holding(self.switch, self.conditional))
        # One for each start of the operator.
        self.waiting = addresses("old events", 3)
        for payee in self.waiting:
            self.watchers.publish(payee, on_transfer(self.network.busy_token, payee) + while_holding(self.switch, payee))
        self.owed = {payee: 0 for payees in (*self.idle.values(), self.waiting, [self.conditional]) for payee in payees}
        self.network.pass_time(int(time.time()) - OLD_EVENT_DAYS * DAY)
        self.network.busy_token.mint(self.waiting, 1)
        self.network.pass_time(int(time.time()) - 5 * HOUR)
        self.woken_earlier = self.wake_idle()

    def run(self) -> None:
        self.network.reach_present()
        self.network.start_proxies()
        self.network.announce_lower_tip()
        self.read_announcements()
        self.join()
        self.restart("The operator restarts at 50 requests a second", signal.SIGTERM, "quicknode-build")
        self.restart("The operator is killed, and restarts at a pruned node", signal.SIGKILL, "reth-full")
        self.network.wait_for("a batch with the newly announced tip", self.network.check_tips)

    def read_announcements(self) -> None:
        network = self.network
        meter = Meter(network, "authors", "After an announcement, an author runs `config show`")
        meter.wait_for("its answer", lambda: network.run("ditto-operator", "config", "show", *network.contract_flags("authors")))
        meter.limit_requests(MOST_START_REQUESTS)

        meter = Meter(network, AGGREGATOR, "The aggregator starts")
        network.launch(AGGREGATOR)
        port = urlsplit(network.nodes[AGGREGATOR].url()).port or 0
        meter.wait_for("its open port", lambda: listens(port))
        meter.limit_requests(MOST_START_REQUESTS)

    def join(self) -> None:
        conditional = self.trigger(self.switch, self.conditional)
        waiting = self.trigger(self.switch, self.waiting.pop())
        meter = Meter(self.network, OPERATOR, "A new operator joins")
        self.launch_operator(meter)
        meter.wait_for("a condition", lambda: self.are_paid([conditional]))
        meter.limit_requests(MOST_JOIN_REQUESTS + meter.routine_requests())
        meter.wait_for("events from five hours ago", lambda: self.are_paid(self.woken_earlier))
        meter.wait_for(f"an event from {OLD_EVENT_DAYS} days ago", lambda: self.are_paid([waiting]))
        self.finish_step(meter)
        meter.limit_searches(MOST_JOIN_BLOCKS)

    def restart(self, step: str, how: signal.Signals, provider: str) -> None:
        self.network.stop(OPERATOR, how)
        missed = self.wake_idle()
        waiting = self.trigger(self.switch, self.waiting.pop())
        self.network.chain.ask("anvil_mine", MISSED_BLOCKS, 0)
        self.network.use_provider(OPERATOR, provider)
        meter = Meter(self.network, OPERATOR, step)
        self.launch_operator(meter)
        meter.wait_for("the events that it missed", lambda: self.are_paid(missed))
        meter.wait_for(f"an event from {OLD_EVENT_DAYS} days ago", lambda: self.are_paid([waiting]))
        meter.limit_requests(MOST_RESTART_REQUESTS + meter.routine_requests())
        self.finish_step(meter)
        meter.limit_searches(MOST_RESTART_BLOCKS)

    def launch_operator(self, meter: Meter) -> None:
        before = self.watchers.token.balances([self.scheduled])
        self.network.launch(OPERATOR)
        meter.wait_for("a schedule", lambda: self.watchers.token.balances([self.scheduled]) != before)

    def finish_step(self, meter: Meter) -> None:
        woken = self.wake_idle()
        meter.wait_for("new events", lambda: self.are_paid(woken))
        meter.wait_for("readiness", self.network.nodes[OPERATOR].is_ready)
        self.expect_no_change(self.watchers.token, self.owed)

    def trigger(self, token: Token, payee: str) -> str:
        token.mint([payee], 1)
        self.owed[payee] += 1
        return payee

    def wake_idle(self) -> list[str]:
        """Triggers one workflow of each token that has never run."""
        return [self.trigger(token, payees.pop()) for token, payees in self.idle.items()]

    def are_paid(self, payees: list[str]) -> bool:
        return all(self.watchers.token.balances(payees).values())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--small", action="store_true", help="20 idle workflows")
    arguments = parser.parse_args()
    with OldNetwork.temporary(Restarts.name, arguments.bin, age_days=AGE_DAYS, latency_ms=LATENCY_MS) as network:
        artifacts()
        network.found()
        job = Restarts(network, Size(arguments.small, scale=1))
        job.prepare()
        job.run()


if __name__ == "__main__":
    main()
