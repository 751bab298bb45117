"""Operators behind routers with real address translation: they find each other, and their copies."""

import json
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scenarios.abi import topic
from scenarios.chain import CHAIN_ID
from scenarios.chaos.machine import AGGREGATOR, HTTP_PORT, NSENTER, P2P_PORT
from scenarios.chaos.system import BRIDGE, SUBNET, add_host, ip, isolate, run
from scenarios.jobs.operations import USER_OPERATION_EVENT
from scenarios.network import Network, Node
from scenarios.processes import ROOT, Failure
from scenarios.proxy import Proxy
from scenarios.sockets import get

SLOT_SECONDS = 3
# All servers have this private address, each behind its own router.
SERVER = "192.168.0.2"
ROUTER = "192.168.0.1"
# With Docker's networks, a server has more addresses than its peers keep.
EXTRA_INTERFACES = 12
OTHER_PORT = 19100
COPY_WARNING = "another process runs"


@dataclass
class Server:
    """A node's network namespace, behind a router that forwards only its telemetry port at first."""

    network: Network
    name: str
    public: str
    settings: dict[str, object]

    def __post_init__(self) -> None:
        router = f"{self.name}-r"
        add_host(router, self.public)
        ip(f"netns add {self.name}")
        ip(f"-n {router} link add name lan type veth peer name eth0 netns {self.name}")
        ip(f"-n {router} address add {ROUTER}/24 dev lan")
        ip(f"-n {router} link set lan up")
        for command in (
            f"address add {SERVER}/24 dev eth0",
            "link set eth0 up",
            "link set lo up",
            f"route add default via {ROUTER}",
        ):
            ip(f"-n {self.name} {command}")
        for index in range(EXTRA_INTERFACES):
            ip(f"-n {self.name} address add 172.{17 + index}.0.1/16 dev eth0")
        self.at_router("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
        self.at_router("nft", "add table ip nat")
        self.at_router("nft", "add chain ip nat incoming { type nat hook prerouting priority dstnat; }")
        self.at_router("nft", "add chain ip nat outgoing { type nat hook postrouting priority srcnat; }")
        self.at_router("nft", "add rule ip nat outgoing oifname eth0 masquerade random")
        self.forward(HTTP_PORT, HTTP_PORT)

    def at_router(self, *command: str) -> None:
        run(NSENTER, f"--net=/run/netns/{self.name}-r", *command)

    def forward(self, public_port: int, port: int) -> None:
        for protocol in ("tcp", "udp"):
            self.at_router("nft", f"add rule ip nat incoming iifname eth0 {protocol} dport {public_port} dnat to {SERVER}:{port}")

    def command(self, subcommand: str) -> list[str | Path]:
        node = self.network.nodes[self.name]
        program = self.network.binaries / f"ditto-{node.role}"
        return [NSENTER, f"--net=/run/netns/{self.name}", program, subcommand, *node.arguments(self.settings)[1:]]

    def start(self) -> None:
        self.network.start(self.name, *self.command("run"))

    def status(self) -> Any:
        try:
            return json.loads(get(f"http://{self.public}:{HTTP_PORT}/status"))
        except OSError:
            return {}

    def complaint(self, check: str) -> str:
        return str(self.status().get("checks", {}).get(check, {}).get("reason") or "")

    def operators(self) -> int:
        return sum(peer.startswith("operator") for peer in self.status().get("peers", []))


class Trial:
    def __init__(self, network: Network) -> None:
        self.network = network
        network.start_devnet("--operators", 3, "--publish", "--workflows", 2, "--watchers", 0, "--slot-seconds", SLOT_SECONDS)
        self.endpoint = Proxy(network, "endpoint", network.chain, BRIDGE)
        self.servers: list[Server] = []
        self.aggregator = self.add_server(AGGREGATOR)
        self.operators = [self.add_server(name) for name in network.names_of("operator")]

    def add_server(self, name: str) -> Server:
        settings: dict[str, object] = {
            "telemetry.listen": f"0.0.0.0:{HTTP_PORT}",
            "p2p.listen": [f"/ip4/0.0.0.0/tcp/{P2P_PORT}", f"/ip4/0.0.0.0/udp/{P2P_PORT}/quic-v1"],
            "p2p.bootstrap": [] if name == AGGREGATOR else [f"/ip4/{self.aggregator.public}/tcp/{P2P_PORT}"],
            "p2p.allow_loopback_colocation": False,
            f"chains.{CHAIN_ID}.rpc": [self.endpoint.url],
        }
        self.servers.append(Server(self.network, name, f"{SUBNET}.{10 + len(self.servers)}", settings))
        return self.servers[-1]

    def await_runs(self, what: str) -> None:
        """Waits for runs that began after now: those under way execute within two slots."""
        self.network.pause(2 * SLOT_SECONDS)
        search = {"fromBlock": hex(self.network.chain.block().number), "topics": [topic(USER_OPERATION_EVENT)]}
        self.network.wait_for(f"runs {what}", lambda: len(self.network.chain.ask("eth_getLogs", search)) >= 4)
        print(f"workflows run {what}")

    def with_closed_ports(self) -> None:
        self.aggregator.forward(P2P_PORT, P2P_PORT)
        for server in self.servers:
            server.start()
        self.await_runs("with closed ports")
        self.network.wait_for("warnings", lambda: all("any other operator" in one.complaint("peers") for one in self.operators))
        report = self.network.try_run(*self.operators[0].command("doctor")).stdout
        if "DittoNoOtherOperator" not in report:
            raise Failure(f"doctor does not warn of the missing peers:\n{report}")
        print("each operator's check warns of the missing peers, and so does doctor")

    def with_a_copy(self) -> None:
        original = self.operators[0]
        node = self.network.nodes[original.name]
        state = self.network.directory / "copy"
        self.network.stop(original.name)
        shutil.copytree(node.settings()["state_dir"], state)
        self.network.nodes["copy"] = Node(node.role, node.config)
        copy = self.add_server("copy")
        copy.settings["state_dir"] = str(state)
        original.start()
        self.await_runs("after a crash")
        if COPY_WARNING in self.network.log(original.name):
            raise Failure("the restarted operator took its crashed process for a copy")
        copy.start()
        self.network.wait_for("the copies", lambda: all(COPY_WARNING in one.complaint("alone") for one in (original, copy)))
        if copy.public not in original.complaint("alone") or original.operators() or copy.operators():
            raise Failure(f"the copies must learn of each other without a connection: {original.status()}")
        print("both copies stop signing, although neither can dial the other")
        self.network.stop(copy.name)
        self.network.wait_for("the end of the pause", lambda: original.status()["ready"])

    def with_open_ports(self) -> None:
        """The first operator's port stays closed, and the last one's has another public number."""
        _, usual, unusual = self.operators
        usual.forward(P2P_PORT, P2P_PORT)
        self.network.wait_for("connections to the open port", lambda: usual.operators() == 2)
        self.network.stop(unusual.name)
        unusual.forward(OTHER_PORT, P2P_PORT)
        unusual.settings["p2p.external"] = [f"/ip4/{unusual.public}/tcp/{OTHER_PORT}"]
        unusual.start()
        self.network.wait_for("all connections", lambda: all(one.operators() == 2 for one in self.operators))
        self.network.wait_for("the end of the warnings", lambda: not any(one.complaint("peers") for one in self.operators))
        print("all operators are connected")
        self.network.stop(AGGREGATOR)
        self.await_runs("without the aggregator")


def main(binaries: Path) -> None:
    isolate("scenarios.nat")
    with Network.temporary("nat", binaries) as network:
        trial = Trial(network)
        trial.with_closed_ports()
        trial.with_a_copy()
        trial.with_open_ports()


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else ROOT / "target/debug")
