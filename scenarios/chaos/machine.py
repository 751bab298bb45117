"""Runs each node as if on a machine of its own."""

import shutil
import signal
import subprocess
import time
from typing import Any

from scenarios.chain import CHAIN_ID
from scenarios.chaos.chain import MAX_REORG_BLOCKS, MinedChain
from scenarios.chaos.system import BRIDGE, SUBNET, add_host, libfaketime, run
from scenarios.chaos.workload import PRICE
from scenarios.network import Network
from scenarios.proxy import Proxy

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
NSENTER = "/usr/bin/nsenter"
# The proxy's faults do not apply to subscriptions.
POLLED: dict[str, Any] = {"no_subscriptions": True}
ENDPOINT_FAULTS: dict[str, dict[str, Any]] = {
    "behind": {"blocks_behind": 12},
    # Longer than the nodes' timeout.
    "slow": {"answer_delay_ms": 4000},
    "wrong_values": {"replace": {"from": f"{PRICE:x}", "to": f"{PRICE + 1:x}"}},
    # More blocks than the chain has.
    "no_logs": {"late_logs": 10**9},
}


class Machine:
    """A service with its own network namespace, clock, disk and endpoint."""

    process: subprocess.Popen[bytes]

    def __init__(self, name: str, network: Network, chain: MinedChain) -> None:
        self.name = name
        self.network = network
        self.clock = network.directory / f"{name}.clock"
        self.disk = network.directory / f"{name}.disk"
        self.state = self.disk / "state"
        self.endpoint = Proxy(network, f"{name}.endpoint", chain, BRIDGE, **POLLED)
        self.endpoint_faults: set[str] = set()
        self.settings = self.initial_settings()
        # Faults that keep it from being restarted, and the time until which a fault explains an exit.
        self.held = False
        self.may_exit_until = 0.0
        self.restart_at: float | None = None
        self.crashes: list[int] = []
        add_host(name, HOSTS[name])
        self.disk.mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", self.disk)
        shutil.move(network.nodes[name].settings()["state_dir"], self.state)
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

    def start(self) -> None:
        clock = [f"LD_PRELOAD={libfaketime()}", f"FAKETIME_TIMESTAMP_FILE={self.clock}", "FAKETIME_CACHE_DURATION=1"]
        # Huge pages would make resident memory three times what is used, and move it in steps of 2 MiB.
        variables = [*clock, "FAKETIME_DONT_FAKE_MONOTONIC=1", "MIMALLOC_ALLOW_THP=0"]
        node = self.network.nodes[self.name]
        command = [self.network.binaries / f"ditto-{node.role}", *node.arguments(self.settings)]
        self.process = self.network.start(self.name, NSENTER, f"--net=/run/netns/{self.name}", "env", *variables, *command)
        self.held, self.restart_at = False, None

    def stop(self, how: signal.Signals) -> None:
        self.held = True
        self.network.stop(self.name, how)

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

    def set_endpoint_fault(self, kind: str, is_on: bool) -> None:
        if is_on:
            self.endpoint_faults.add(kind)
        else:
            self.endpoint_faults.remove(kind)
        faults = {key: value for kind in self.endpoint_faults for key, value in ENDPOINT_FAULTS[kind].items()}
        self.endpoint.set_faults(**POLLED, **faults)

    def set_clock(self, offset_seconds: int) -> None:
        new = self.clock.with_suffix(".new")
        new.write_text(f"{offset_seconds:+d}\n")
        new.replace(self.clock)
