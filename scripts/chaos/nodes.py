"""Founds a network with the earlier release, and runs each node as if on a machine of its own."""

import json
import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

from chain import CHAIN_ID, MAX_REORG_BLOCKS, MinedChain
from endpoint import Endpoint
from system import BRIDGE, ROOT, SUBNET, add_host, libfaketime, run

AGGREGATOR = "aggregator"
OPERATORS = tuple(f"operator-{index}" for index in range(4))
NAMES = (AGGREGATOR, *OPERATORS)
HOSTS = {name: f"{SUBNET}.{10 + index}" for index, name in enumerate(NAMES)}
P2P_PORT = 9100
HTTP_PORT = 9400
# As in the systemd units.
RESTART_SECONDS = 5
# Retention is short, so that files reach their final size early in a run.
KEEP_SLOTS = 30
HISTORY_BYTES = 256 * 1024


def found(binaries: Path, directory: Path, slot_seconds: int) -> str:
    """Runs a devnet, and stops its nodes. Its chain and files stay. Returns its instructions for authors."""
    log = directory / "devnet.log"
    options = (
        f"--keep --operators {len(OPERATORS)} --workflows 1 --slots 1 --slot-seconds {slot_seconds} --pin-lag-seconds 0".split()
    )
    with log.open("w") as output:
        # anvil writes old states below HOME.
        environment = {**os.environ, "HOME": "/run"}
        command = [str(binaries / "ditto-devnet"), "--dir", str(directory), *options]
        devnet = subprocess.Popen(command, cwd=ROOT, env=environment, stdout=output, stderr=output)
    while "workflow publish" not in log.read_text():
        if devnet.poll() is not None:
            raise RuntimeError(f"the devnet ended:\n{log.read_text()}")
        time.sleep(0.5)
    for pid in children(devnet.pid):
        if status(pid).get("Name", "").startswith("ditto-"):
            os.kill(pid, signal.SIGTERM)
            while not status(pid).get("State", "Z").startswith("Z"):
                time.sleep(0.1)
    return log.read_text()


def status(pid: int) -> dict[str, str]:
    try:
        return dict(re.findall(r"(\w+):\s+(.*)", Path(f"/proc/{pid}/status").read_text()))
    except OSError:
        return {}


def children(parent: int) -> list[int]:
    pids = (int(path.name) for path in Path("/proc").glob("[0-9]*"))
    return [pid for pid in pids if status(pid).get("PPid") == str(parent)]


class Node:
    """A service with its own network namespace, clock, disk and endpoint."""

    process: subprocess.Popen[bytes]

    def __init__(self, name: str, directory: Path, binaries: Path, chain: MinedChain) -> None:
        self.name = name
        self.binaries = binaries
        self.config, self.log, self.clock, self.disk = (directory / f"{name}.{end}" for end in ("toml", "log", "clock", "disk"))
        self.state = self.disk / "state"
        self.endpoint = Endpoint(BRIDGE, chain)
        self.settings = self.initial_settings()
        # Faults that keep it from being restarted, and the time until which a fault explains an exit.
        self.held = False
        self.may_exit_until = 0.0
        self.restart_at: float | None = None
        self.crashes: list[int] = []
        add_host(name, HOSTS[name])
        self.disk.mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", self.disk)
        shutil.move(directory / name, self.state)
        self.set_clock(0)
        self.start()

    def initial_settings(self) -> dict[str, object]:
        table = "" if self.name == AGGREGATOR else "standby."
        settings: dict[str, object] = {
            "state_dir": str(self.state),
            "telemetry.listen": f"{HOSTS[self.name]}:{HTTP_PORT}",
            "p2p.listen": [f"/ip4/{HOSTS[self.name]}/tcp/{P2P_PORT}"],
            "p2p.bootstrap": [f"/ip4/{HOSTS[AGGREGATOR]}/tcp/{P2P_PORT}"],
            # The defaults, which the devnet shortens.
            "p2p.redial_min_ms": 500,
            "p2p.redial_max_ms": 15_000,
            f"chains.{CHAIN_ID}.rpc": [self.endpoint.url],
            f"chains.{CHAIN_ID}.poll_ms": 500,
            f"{table}submission.confirmations": MAX_REORG_BLOCKS,
            f"{table}ledger.keep_slots": KEEP_SLOTS,
        }
        return settings if self.name == AGGREGATOR else settings | {"history.max_bytes": HISTORY_BYTES}

    def command(self, subcommand: str) -> list[str]:
        program = self.binaries / ("ditto-aggregator" if self.name == AGGREGATOR else "ditto-operator")
        settings = [f"--set={key}={json.dumps(value)}" for key, value in self.settings.items()]
        return [str(program), subcommand, "--config", str(self.config), *settings]

    def start(self) -> None:
        clock = [f"LD_PRELOAD={libfaketime()}", f"FAKETIME_TIMESTAMP_FILE={self.clock}", "FAKETIME_CACHE_DURATION=1"]
        # Huge pages would make resident memory three times what is used, and move it in steps of 2 MiB.
        variables = [*clock, "FAKETIME_DONT_FAKE_MONOTONIC=1", "MIMALLOC_ALLOW_THP=0"]
        machine = ["nsenter", f"--net=/run/netns/{self.name}", "env", *variables]
        with self.log.open("a") as log:
            self.process = subprocess.Popen([*machine, *self.command("run")], stdout=log, stderr=log)
        self.held, self.restart_at = False, None

    def stop(self, how: signal.Signals) -> None:
        self.held = True
        self.process.send_signal(how)
        self.process.wait(timeout=60)

    def supervise(self) -> None:
        """Restarts a process that has ended by itself."""
        if self.held or self.process.poll() is None:
            return
        if self.restart_at is None:
            self.restart_at = time.time() + RESTART_SECONDS
            if time.time() > self.may_exit_until:
                self.crashes.append(self.process.returncode)
        elif time.time() >= self.restart_at:
            self.start()

    def set_clock(self, offset_seconds: int) -> None:
        new = self.clock.with_suffix(".new")
        new.write_text(f"{offset_seconds:+d}\n")
        new.replace(self.clock)
