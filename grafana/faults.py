#!/usr/bin/env python3
"""Breaks one node of a devnet at a time, and checks whom the alerts page: the culprit, and nobody else.

    scripts/monitoring.sh --faults [--bin-dir DIR] [FAULT...]      # needs the built binaries and a C compiler

Alerts with severity `critical` are pages. Their windows and delays are a twentieth of the real ones, so a fault takes
about half a minute. Everything listens on loopback, and the script ends only processes that it started."""

import argparse
import json
import pathlib
import re
import signal
import subprocess
import sys
import time

import check
import live

from scenarios.network import Network
from scenarios.processes import ROOT
from scenarios.proxy import Proxy
from scenarios.sockets import get

OPTIONS = "--publish --operators 4 --workflows 2 --standby".split()
# Real seconds per second of the test.
SCALE = 20
# Scrapes are a second apart, and a rate needs several.
SHORTEST_WINDOW = 5
UNITS = {"s": 1, "m": 60, "h": 3600}
# For a fault to be noticed, and for the network to recover from it.
PATIENCE = 150
# Seconds for which nobody else may be paged after the culprit was.
AFTERWARDS = 12
# A clock that is a few seconds late, for one process.
LATE = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <time.h>
int clock_gettime(clockid_t clock, struct timespec *now) {
  int (*real)(clockid_t, struct timespec *) = dlsym(RTLD_NEXT, "clock_gettime");
  int failed = real(clock, now);
  if (!failed && clock == CLOCK_REALTIME) now->tv_sec -= 3;
  return failed;
}
"""


def faster(rules):
    """The alerts with shorter windows and delays."""
    def seconds(found):
        return int(found[2]) * UNITS[found[3]] / SCALE
    rules = re.sub(r"(\[)(\d+)([smh])\]", lambda found: f"[{max(SHORTEST_WINDOW, round(seconds(found)))}s]", rules)
    return re.sub(r"(for: )(\d+)([smh])\b", lambda found: f"for: {max(1, round(seconds(found)))}s", rules)


def instance_of(net, name):
    """The `instance` of a node's metrics."""
    return net.nodes[name].url().removeprefix("http://")


def executed(net, name):
    """Stops an aggregator. Returns the operations that its ledger has as executed, each with its transactions."""
    net.stop(name)
    found = {}
    for task in map(json.loads, net.run("ditto-aggregator", "ledger", "--json", "--config", net.nodes[name].config).splitlines()):
        if task["state"] == "executed":
            found.setdefault(task["user_op_hash"], set()).add(task["tx"])
    return found


# Each fault happens to its own node. It returns what restores the node; without anything, it is started as before.

def process_dies(net, name):
    net.stop(name)


def clock_is_late(net, name):
    source, library = net.directory / "late.c", net.directory / "late.so"
    source.write_text(LATE)
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source, "-ldl"], check=True)
    net.stop(name)
    net.start_node(name, variables={"LD_PRELOAD": str(library)})


def signer_is_another(net, name):
    key = net.directory / "another.key"
    key.write_text("1" * 64)
    key.chmod(0o600)
    net.stop(name)
    net.start_node(name, overrides={"keys.signer.file": str(key)})


def provider_limits(net, name):
    endpoint = Proxy(net, "provider", net.chain, no_subscriptions=True)
    net.stop(name)
    net.start_node(name, overrides={"chains.31337.rpc": [endpoint.url]})
    until(net.nodes[name].is_ready, f"{name} is ready")
    endpoint.set_faults(no_subscriptions=True, retry_after_seconds=60)


def reload_is_refused(net, name):
    config, url = net.nodes[name].config, net.nodes[name].url()
    text = config.read_text()
    config.write_text("slot = 1\n" + text)
    net.processes[name].send_signal(signal.SIGHUP)
    until(lambda: "`slot`" in (reason(url, "configuration") or ""), f"{name} tells what it refused")
    config.write_text(text)


# Fault: the node, which alerts page it, and the warnings that also appear. Nobody else may be paged; without alerts, not
# even this node.
FAULTS = {
    "operator-dies": (process_dies, "operator-3", {"DittoDown"}, set()),
    "clock-is-late": (clock_is_late, "operator-2", set(), {"DittoClockDrift"}),
    "signer-is-another": (signer_is_another, "operator-1", set(), {"DittoWrongSigner"}),
    "provider-limits": (provider_limits, "operator-0", {"DittoNotReady"}, set()),
    "reload-is-refused": (reload_is_refused, "operator-2", set(), {"DittoReloadRefused"}),
    "aggregator-dies": (process_dies, "aggregator", {"DittoDown"}, set()),
}


def reason(url, check):
    return json.loads(get(f"{url}/status"))["checks"][check].get("reason")


def until(holds, what):
    deadline = time.monotonic() + PATIENCE
    while not holds():
        if time.monotonic() > deadline:
            raise TimeoutError(f"not in time: {what}")
        time.sleep(1)


def firing(prometheus):
    """Who is alerted now: (alert, instance, whether it is a page)."""
    found = prometheus.get("query", query='ALERTS{alertstate="firing"}')["result"]
    metrics = (one["metric"] for one in found)
    return {(one["alertname"], one.get("instance"), one["severity"] == "critical") for one in metrics}


def tried(net, prometheus, name, problems):
    act, node, pages, warnings = FAULTS[name]
    address, seen = instance_of(net, node), set()
    wanted = {(alert, address, True) for alert in pages} | {(alert, address, False) for alert in warnings}

    def noticed():
        seen.update(firing(prometheus))
        return wanted <= seen
    act(net, node)
    try:
        until(noticed, f"{name}: {', '.join(sorted(pages | warnings))} of {node}")
    except TimeoutError as error:
        problems.append(str(error))
    end = time.monotonic() + AFTERWARDS
    while time.monotonic() < end:
        noticed()
        time.sleep(1)
    names = {instance_of(net, one): one for one in net.nodes}
    paged = {(alert, names.get(instance, instance)) for alert, instance, page in seen if page}
    for alert, whom in sorted(paged, key=str):
        if whom != node or not pages:
            problems.append(f"{name}: {alert} pages {whom}; {node if pages else 'nobody'} should be paged")
    print(f"{name}: paged {', '.join(f'{whom} ({alert})' for alert, whom in sorted(paged, key=str)) or 'nobody'}")
    if node in net.processes:
        net.stop(node)
    net.start_node(node)
    until(net.nodes[node].is_ready, f"{node} is ready again")
    until(lambda: not any(page for *_, page in firing(prometheus)), f"nobody is paged after {name}")


def has_mined(net, prometheus, name):
    mined = f'ditto_aggregator_submissions_total{{outcome="mined",instance="{instance_of(net, name)}"}} > 0'
    return prometheus.get("query", query=mined)["result"]


def stands_by(net, prometheus, problems):
    """Whether the standby took the dead aggregator's place, and the two of them decided nothing twice."""
    if not has_mined(net, prometheus, "standby"):
        problems.append("aggregator-dies: the standby submitted nothing")
    own, other = executed(net, "aggregator"), executed(net, "standby")
    both = own.keys() & other.keys()
    twice = [operation for operation in both if len(own[operation] | other[operation]) > 1]
    if not both or twice:
        problems.append(f"of {len(both)} operations in both aggregators' ledgers, {len(twice)} were decided twice")
    print(f"the standby took over; {len(both)} operations are in both ledgers, {len(twice)} were decided twice")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin-dir", type=pathlib.Path, default=ROOT / "target/debug", help="the built binaries")
    parser.add_argument("faults", nargs="*", metavar="FAULT", help=f"default: all of {', '.join(FAULTS)}")
    args = parser.parse_args()
    if unknown := set(args.faults) - FAULTS.keys():
        parser.error(f"no such fault: {', '.join(sorted(unknown))}")
    problems = []
    with Network.temporary("faults", args.bin_dir) as net:
        rules = net.directory / "alerts.yml"
        rules.write_text(faster((live.HERE / "prometheus/alerts.yml").read_text()))
        running = live.Running(net.directory, rules, "1s")
        try:
            prometheus = check.Prometheus(running.url(), time.time(), time.time())
            net.start_devnet(*OPTIONS, "--targets", running.targets / "devnet.json")
            for name in net.nodes:
                net.start_node(name)
            net.wait_for("ready nodes", lambda: all(node.is_ready() for node in net.nodes.values()))
            net.wait_for("an executed workflow", lambda: has_mined(net, prometheus, "aggregator"))
            until(lambda: not any(page for *_, page in firing(prometheus)), "a healthy network pages nobody")
            for name in args.faults or FAULTS:
                tried(net, prometheus, name, problems)
            if not args.faults:
                stands_by(net, prometheus, problems)
        except TimeoutError as error:
            problems.append(str(error))
        finally:
            running.end()
        # An exit from here keeps the logs.
        if failed := check.report(problems):
            sys.exit(failed)


if __name__ == "__main__":
    main()
