"""Runs a network of real processes under a schedule of faults, and checks the outcome: scenarios/chaos/README.md."""

import argparse
import json
import os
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

from scenarios.chaos import faults, system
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
# After the last fault: for the recovery, and the retries of what is owed.
FINAL_SLOTS = 20
MIN_MINUTES = 6


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m scenarios.chaos", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="determines the faults (default: 1)")
    parser.add_argument("--minutes", type=int, default=20, help="without the setup (default: 20)")
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", help="folder with the binaries under test")
    parser.add_argument("--dir", type=Path, help="new folder for logs and report.json (default: below target/chaos)")
    parser.add_argument("--only", nargs="+", choices=faults.KINDS, default=faults.KINDS, help="the kinds of faults")
    options = parser.parse_args()
    options.dir = options.dir or ROOT / f"target/chaos/seed-{options.seed}-{time.strftime('%Y%m%d-%H%M%S')}"
    options.bin = options.bin.resolve()
    options.dir = options.dir.resolve()
    if options.minutes < MIN_MINUTES:
        parser.error(f"--minutes must be at least {MIN_MINUTES}: the restart and the final checks take up to five")
    if options.dir.exists():
        parser.error(f"--dir: {options.dir} exists; name a new folder")
    for path in (options.bin / f"ditto-{program}" for program in ("operator", "aggregator", "devnet")):
        if not path.is_file():
            parser.error(f"--bin: {path} is missing; `make chaos` builds it")
    return options


class Soak:
    def __init__(self, options: argparse.Namespace, network: Network) -> None:
        self.options = options
        age = ("--age-days", AGE_DAYS, "--past-block-ms", BLOCK_MS, "--watchers", 0)
        timing = ("--slot-seconds", SLOT_SECONDS, "--pin-lag-seconds", 0)
        founding = network.start_devnet("--operators", len(OPERATORS), *timing, *age)
        self.slots = founding.slots
        self.chain = MinedChain(network.chain.url, self.slots, founding.contracts["attestation_center"])
        self.workload = Workload(network, self.chain, founding)
        self.nodes = {name: Machine(name, network, self.chain) for name in NAMES}
        self.workload.publish()
        self.payroll = Payroll(self.workload)
        self.payroll.begin()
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
                rounds = self.rounds(self.due.start + faults.CALM_SLOTS)
                self.wait(rounds[0].start)
                self.payroll.at_restart = self.payroll.balances()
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
        return report(self.workload, self.payroll, monitors, rounds, self.due, self.last - VALIDITY_SLOTS)

    def rounds(self, first: int) -> list[faults.Round]:
        """All operators restart in the first round. After it, one of them keeps running, so that a leak would show."""
        restart = faults.Round(first, first + faults.NO_AGGREGATOR_SLOTS, [faults.Fault(faults.NO_AGGREGATOR, list(OPERATORS))])
        kinds = sorted(set(self.options.only))
        return [restart, *faults.schedule(self.options.seed, kinds, restart.end + faults.CALM_SLOTS, self.last - FINAL_SLOTS)]

    def use(self, stop: threading.Event) -> None:
        for slot in self.due:
            if not stop.wait(self.slots.start(slot + 0.1) - time.time()):
                self.workload.act(slot)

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
    print(f"Founding a network. Logs are in {options.dir}")
    # anvil writes old states below HOME, which ends with the namespaces. So do the processes.
    network = Network(options.bin, options.dir, {"PATH": os.environ["PATH"], "HOME": "/run"})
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
