"""A network on which commands and routes are measured."""

import contextlib
import signal
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from scenarios.chain import CHAIN_ID
from scenarios.jobs.contracts import Sender, Token
from scenarios.network import Founding, Network
from scenarios.processes import Failure, processor_seconds, status
from scenarios.proxy import Proxy
from scenarios.sockets import get

OPERATOR = "operator-0"
# With one-second slots, that is room for 2.5 million runs.
AGE_DAYS = 30
USAGE = Path(__file__).with_name("usage.py")


@dataclass(frozen=True, order=True)
class Cost:
    processor_seconds: float
    wall_seconds: float
    peak_mib: float
    requests: int


@dataclass
class Bench(Network):
    runs: int = 1
    # By the rows' names.
    costs: dict[str, Cost] = field(default_factory=dict, init=False)
    founding: Founding = field(init=False)
    token: Token = field(init=False)
    # The commands' endpoint, and the network's file that names it.
    proxy: Proxy = field(init=False)
    file: Path = field(init=False)
    # The operator has its own, so that its requests do not count for a command.
    operator_proxy: Proxy = field(init=False)

    def found(self) -> None:
        self.founding = self.start_devnet("--operators", 1, "--slot-seconds", 1, "--watchers", 0, "--age-days", AGE_DAYS)
        self.proxy = Proxy(self, "proxy", self.chain)
        self.operator_proxy = Proxy(self, "operator-proxy", self.chain)
        self.file = self.directory / "counted.toml"
        self.file.write_text(self.founding.file.read_text().replace(self.chain.url, self.proxy.url))
        self.chain.ask("evm_setAutomine", True)
        self.token = Token(Sender(self.chain, "commands"))

    @contextlib.contextmanager
    def running_nodes(self) -> Iterator[None]:
        """Outside of this, every transaction is mined at once."""
        self.chain.mine_every(1)
        self.start_node("aggregator")
        self.start_node(OPERATOR, overrides={f"chains.{CHAIN_ID}.rpc": [self.operator_proxy.url], "authors.page": True})
        for name, node in self.nodes.items():
            self.wait_for(name, node.is_ready)
        yield
        for name in self.nodes:
            self.stop(name, signal.SIGTERM)
        self.chain.ask("evm_setAutomine", True)

    def command(self, name: str, program: str | Path, *arguments: object, once: bool = False, shows: str = "") -> str:
        """Records the median run of a command that must succeed, and print `shows`. `once` is for those that change something."""
        usage = self.directory / "usage"
        costs = []
        for _ in range(1 if once else self.runs):
            before = self.proxy.counts()
            output = self.run(sys.executable, "-IS", USAGE, usage, self.binaries / program, *arguments)
            wall, processor, kib = map(float, usage.read_text().split())
            costs.append(Cost(processor, wall, kib / 1024, self.proxy.counts().since(before).requests))
        if shows not in output:
            raise Failure(f"{name} does not show `{shows}`:\n{output}")
        self.costs[name] = sorted(costs)[len(costs) // 2]
        return output

    def author(self, name: str, *arguments: object, once: bool = False, shows: str = "") -> str:
        return self.command(name, "ditto-operator", "workflow", *arguments, "--network", self.file, once=once, shows=shows)

    def node_command(self, name: str, node: str, *arguments: object, once: bool = False, shows: str = "") -> str:
        config = ("--config", self.nodes[node].config, f'--set=chains.{CHAIN_ID}.rpc=["{self.proxy.url}"]')
        return self.command(name, f"ditto-{self.nodes[node].role}", *arguments, *config, once=once, shows=shows)

    def route(self, name: str, server: str, path: str) -> None:
        """Records what the whole operator uses during a request. There is only one, because pages are cached."""
        pid = self.processes[OPERATOR].pid
        url = self.nodes[OPERATOR].url(server) + path
        # Resets the peak.
        Path(f"/proc/{pid}/clear_refs").write_text("5")
        before, processor, began = self.operator_proxy.counts(), processor_seconds(pid), time.monotonic()
        get(url)
        wall = time.monotonic() - began
        peak = int(status(pid)["VmHWM"].split()[0]) / 1024
        self.costs[name] = Cost(
            processor_seconds(pid) - processor, wall, peak, self.operator_proxy.counts().since(before).requests
        )
