"""Upgrades a network of real processes, runs it under a schedule of faults, and checks the outcome: scenarios/chaos/README.md."""

import argparse
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from scenarios.chaos import faults, governance, system
from scenarios.chaos.audit import VALIDITY_SLOTS
from scenarios.chaos.chain import MinedChain
from scenarios.chaos.machine import NAMES, OPERATORS, Machine
from scenarios.chaos.monitor import Monitor
from scenarios.chaos.payroll import EMPLOYEES, Payroll
from scenarios.chaos.report import report
from scenarios.chaos.workload import Workload
from scenarios.jobs.old_network import BLOCK_MS
from scenarios.network import Network
from scenarios.processes import ROOT, Failure

SLOT_SECONDS = 4
# With Base's blocks, the chain has 78 million.
AGE_DAYS = 180
# Between the upgrades of two nodes.
UPGRADE_SLOTS = 4
# After the last fault: for the recovery, and the retries of what is owed.
FINAL_SLOTS = 20
MIN_MINUTES = 6


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m scenarios.chaos", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="determines the faults (default: 1)")
    parser.add_argument("--minutes", type=int, default=20, help="without the setup (default: 20)")
    parser.add_argument("--old", type=Path, required=True, help="folder with the binaries of release 1.0.0-rc.2 (9974996a)")
    parser.add_argument("--new", type=Path, default=ROOT / "target/debug", help="folder with the binaries under test")
    parser.add_argument("--dir", type=Path, help="new folder for logs and report.json (default: below target/chaos)")
    parser.add_argument("--only", nargs="+", choices=faults.KINDS, default=faults.KINDS, help="the kinds of faults")
    options = parser.parse_args()
    options.dir = options.dir or ROOT / f"target/chaos/seed-{options.seed}-{time.strftime('%Y%m%d-%H%M%S')}"
    options.old, options.new, options.dir = options.old.resolve(), options.new.resolve(), options.dir.resolve()
    if options.minutes < MIN_MINUTES:
        parser.error(f"--minutes must be at least {MIN_MINUTES}: the upgrade, the restart and the final checks take over five")
    if options.dir.exists():
        parser.error(f"--dir: {options.dir} exists; name a new folder")
    for flag, programs in (("old", ("operator", "aggregator")), ("new", ("operator", "aggregator", "devnet"))):
        for path in (getattr(options, flag) / f"ditto-{program}" for program in programs):
            if not path.is_file():
                parser.error(f"--{flag}: {path} is missing; `make chaos` builds it")
    return options


class Soak:
    def __init__(self, options: argparse.Namespace, network: Network) -> None:
        self.options = options
        # The earlier release makes the journals, and its nodes refuse an edition that they do not know.
        earlier = ("--bin-dir", options.old, "--edition-7-from", "never")
        age = ("--age-days", AGE_DAYS, "--past-block-ms", BLOCK_MS, "--watchers", 0)
        timing = ("--slot-seconds", SLOT_SECONDS, "--pin-lag-seconds", 0)
        founding = network.start_devnet("--operators", len(OPERATORS), *timing, *age, *earlier)
        self.slots = founding.slots
        self.chain = MinedChain(network.chain.url, self.slots, founding.contracts["attestation_center"])
        self.workload = Workload(network, self.chain, founding)
        self.nodes = {name: Machine(name, network, options.old, self.chain) for name in NAMES}
        self.workload.publish(options.old / "ditto-operator")
        self.payroll = Payroll(self.workload)
        self.payroll.begin(options.old / "ditto-operator")
        first = self.slots.now() + VALIDITY_SLOTS
        self.last = first + options.minutes * 60 // SLOT_SECONDS
        self.due = range(first, self.last - FINAL_SLOTS // 2)
        self.threads: list[Future[None]] = []

    def run(self) -> dict[str, Any]:
        monitors = [Monitor(node, self.slots) for node in self.nodes.values()]
        jobs = [self.chain.mine, self.use, *(monitor.follow for monitor in monitors)]
        stop = threading.Event()
        with ThreadPoolExecutor(len(jobs)) as pool:
            self.threads = [pool.submit(job, stop) for job in jobs]
            try:
                upgrade = self.upgrade()
                rounds = self.rounds(upgrade.end + faults.CALM_SLOTS)
                self.wait(upgrade.end)
                self.payroll.at_edition = self.payroll.balances()
                self.wait(rounds[0].start)
                # Enough to pay everybody twice.
                self.payroll.fund(2 * len(EMPLOYEES))
                for one in rounds:
                    self.disturb(one)
                self.wait(self.last)
            finally:
                stop.set()
        for node in self.nodes.values():
            node.stop(signal.SIGKILL)
            shutil.copytree(node.state, self.options.dir / node.name)
        return report(self.workload, self.payroll, monitors, [upgrade, *rounds], self.due, self.last - VALIDITY_SLOTS)

    def rounds(self, first: int) -> list[faults.Round]:
        """All operators restart in the first round. After it, one of them keeps running, so that a leak would show."""
        restart = faults.Round(first, first + faults.NO_AGGREGATOR_SLOTS, [faults.Fault(faults.NO_AGGREGATOR, list(OPERATORS))])
        kinds = sorted(set(self.options.only))
        return [restart, *faults.schedule(self.options.seed, kinds, restart.end + faults.CALM_SLOTS, self.last - FINAL_SLOTS)]

    def use(self, stop: threading.Event) -> None:
        for slot in self.due:
            if not stop.wait(self.slots.start(slot + 0.1) - time.time()):
                self.workload.act(slot)

    def upgrade(self) -> faults.Round:
        """Replaces one node after the other. Then governance announces the new edition."""
        order = random.Random(self.options.seed).sample(NAMES, len(NAMES))
        for index, name in enumerate(order):
            self.wait(self.due.start + index * UPGRADE_SLOTS + 0.5)
            print(f"slot {self.slots.now()}: upgrade {name}")
            node = self.nodes[name]
            node.stop(signal.SIGTERM)
            node.binaries = self.options.new
            node.start()
        end = self.slots.now() + governance.NOTICE_SLOTS
        print(f"slot {self.slots.now()}: announce {governance.EDITION_KEY} = {end}")
        governance.announce_edition(self.chain, end)
        return faults.Round(self.due.start, end, [faults.Fault("upgrade", order)])

    def disturb(self, one: faults.Round) -> None:
        self.wait(one.start)
        print(f"slot {self.slots.now()} to {one.end}: {'; '.join(map(str, one.faults))}")
        with ExitStack() as undo:
            for fault in one.faults:
                faults.inject(fault, self.nodes, self.workload, undo)
            self.wait(one.end)

    def wait(self, slot: float) -> None:
        while (left := self.slots.start(slot) - time.time()) > 0:
            time.sleep(min(left, 0.25))
            for node in self.nodes.values():
                node.supervise()
            for thread in filter(Future.done, self.threads):
                thread.result()


def main() -> int:
    options = arguments()
    system.libfaketime()
    system.isolate("scenarios.chaos")
    options.dir.mkdir(parents=True)
    print(f"Founding a network for the earlier release. Logs are in {options.dir}")
    # anvil writes old states below HOME, which ends with the namespaces. So do the processes.
    network = Network(options.new, options.dir, {"PATH": os.environ["PATH"], "HOME": "/run"})
    result = {"seed": options.seed, "minutes": options.minutes, **Soak(options, network).run()}
    (options.dir / "report.json").write_text(json.dumps(result, indent=2) + "\n")
    print(json.dumps({key: result[key] for key in ("seed", "ok", "checks", "executions")}, indent=2))
    print(f"The whole report is {options.dir / 'report.json'}")
    return 0 if result["ok"] else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Failure, subprocess.TimeoutExpired) as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
