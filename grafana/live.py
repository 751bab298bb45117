#!/usr/bin/env python3
"""Runs a command under a Prometheus of its own, then checks dashboards, alerts and metrics against what was scraped.

    scripts/monitoring.sh COMMAND...     # finds Prometheus, and runs this

The command's networks must list their nodes in the directory $SCRAPE_TARGETS: `ditto-devnet --targets
$SCRAPE_TARGETS/NAME.json` does so. Everything listens on free loopback ports, and the script ends only processes that it
started."""

import argparse
import ctypes
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request

import check

HERE = pathlib.Path(__file__).parent.resolve()
# Prometheus reads a changed file of targets at most every 5 seconds; a slot of the tests lasts 2.
CONFIG = """
global: {{ scrape_interval: 1s, scrape_timeout: 1s, evaluation_interval: {every} }}
rule_files: ["{rules}"]
scrape_configs:
  - job_name: ditto
    file_sd_configs:
      - files: ["{targets}/*.json"]
"""
READY_SECONDS = 60
END_SECONDS = 10
# Pause between two copies of the nodes' metrics.
TEXT_SECONDS = 5
# The state of a listening socket in /proc/PID/net/tcp.
LISTENS = "0A"
PR_SET_PDEATHSIG = 1


def die_with_parent():
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def listening_port(pid):
    """Finds the port of a process that was told to choose a free one and does not report it."""
    own = set()
    for descriptor in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        try:
            own.update(re.findall(r"socket:\[(\d+)\]", os.readlink(descriptor)))
        except OSError:
            continue  # closed meanwhile
    for line in pathlib.Path(f"/proc/{pid}/net/tcp").read_text().splitlines()[1:]:
        fields = line.split()
        if fields[3] == LISTENS and fields[9] in own:
            return int(fields[1].split(":")[1], 16)
    return None


class Running:
    """A Prometheus that scrapes the nodes listed in `targets`."""

    def __init__(self, home, rules=HERE / "prometheus/alerts.yml", every="5s"):
        self.home = pathlib.Path(home)
        self.targets = self.home / "targets"
        self.targets.mkdir()
        config = self.home / "prometheus.yml"
        config.write_text(CONFIG.format(rules=rules, every=every, targets=self.targets))
        self.log = self.home / "prometheus.log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                ["prometheus", f"--config.file={config}", f"--storage.tsdb.path={self.home}/data", "--web.listen-address=127.0.0.1:0",
                 "--log.level=warn"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True, preexec_fn=die_with_parent)

    def url(self):
        """Waits until it is ready."""
        deadline = time.monotonic() + READY_SECONDS
        while time.monotonic() < deadline and self.process.poll() is None:
            if port := listening_port(self.process.pid):
                try:
                    urllib.request.urlopen(f"http://127.0.0.1:{port}/-/ready", timeout=5).close()
                    return f"http://127.0.0.1:{port}"
                except (urllib.error.URLError, OSError):
                    pass
            time.sleep(0.1)
        sys.exit(f"Prometheus did not come up:\n{self.log.read_text()}")

    def end(self):
        self.process.terminate()
        try:
            self.process.wait(END_SECONDS)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


class Texts(threading.Thread):
    """Keeps the last metrics of one node of each job, because the nodes have ended when promtool reads them."""

    def __init__(self, targets):
        super().__init__(daemon=True)
        self.targets, self.last, self.over = targets, {}, threading.Event()

    def run(self):
        while not self.over.wait(TEXT_SECONDS):
            for network in self.targets.glob("*.json"):
                try:
                    for group in json.loads(network.read_text()):
                        address = f"http://{group['targets'][0]}/metrics"
                        with urllib.request.urlopen(address, timeout=2) as answer:
                            self.last[group["labels"]["job"]] = answer.read()
                except (OSError, http.client.HTTPException):
                    continue  # the network or this node has ended

    def check(self, problems):
        self.over.set()
        self.join()
        for job in ("ditto-operator", "ditto-aggregator"):
            if job not in self.last:
                problems.append(f"{job}: no text was read of it")
                continue
            read = subprocess.run(["promtool", "check", "metrics"], input=self.last[job], capture_output=True)
            said = (read.stdout + read.stderr).decode().split("\n")
            problems += [f"promtool check metrics: {job}: {line}" for line in said if line]
            if read.returncode and not any(said):
                problems.append(f"promtool check metrics: {job}: ended with {read.returncode}")
        print(f"promtool read the metrics of {' and '.join(sorted(self.last))}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", nargs=argparse.REMAINDER)
    args = parser.parse_args()
    if not args.command:
        parser.error("no command")
    problems = []
    check.check_files(problems)
    with tempfile.TemporaryDirectory(prefix="ditto-prometheus-") as home:
        running = Running(home)
        try:
            url, begin = running.url(), time.time()
            texts = Texts(running.targets)
            texts.start()
            command = [part.replace("{targets}", str(running.targets)) for part in args.command]
            code = subprocess.run(command, env=os.environ | {"SCRAPE_TARGETS": str(running.targets)}).returncode
            if code:
                sys.exit(code if code > 0 else 1)
            prometheus = check.Prometheus(url, begin, time.time())
            check.check_live(prometheus, problems)
            texts.check(problems)
        finally:
            running.end()
    sys.exit(check.report(problems))


if __name__ == "__main__":
    main()
