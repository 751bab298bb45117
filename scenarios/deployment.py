"""The commands with which founders and operators set up a network: docs/network/found.md."""

import re
from collections.abc import Mapping

from scenarios.network import Network, Node
from scenarios.processes import ROOT, Failure
from scenarios.sockets import free_port

FOUNDER_KEY = "founder.key"


class Deployment:
    """One set of contracts on a run's target chain, and its nodes. A network and its successor are two deployments."""

    def __init__(self, network: Network, name: str) -> None:
        self.network = network
        self.name = name
        self.file = network.directory / f"{name}.network.toml"
        self.submitter = network.key(f"{name}.submitter")
        self.bootstrap_port = free_port()
        self.bootstrap = f"/ip4/127.0.0.1/tcp/{self.bootstrap_port}"
        # The AttestationCenter, once it is deployed.
        self.center = ""
        # In the order in which they start.
        self.nodes: list[str] = []

    @property
    def variables(self) -> dict[str, str]:
        """What directs a command to this deployment."""
        center = {"DITTO_CONTRACT_ADDR": self.center} if self.center else {}
        return {"DITTO_NODE_URL": self.network.chain.url, **center}

    def run(self, program: str, *arguments: object) -> str:
        return self.network.run(program, *arguments, variables=self.variables)

    def manage(self, *arguments: object) -> str:
        return self.run("ditto-network", *arguments, "--file", self.file)

    def govern(self, *arguments: object) -> None:
        self.manage(*arguments, "--key", FOUNDER_KEY, "--yes")

    def init(self, *options: str) -> None:
        """Writes the network file."""
        roles = ("--founder", self.network.key(FOUNDER_KEY), "--aggregator", self.submitter)
        self.manage("init", *roles, "--bootstrap", self.bootstrap, *options)
        # A local chain may have a public chain's id, and its transactions must not reach that chain's builders.
        self.file.write_text(self.file.read_text().replace("\nbuilders = ", "\n# builders = "))

    def edit(self, pattern: str, replacement: str) -> None:
        text, count = re.subn(pattern, replacement, self.file.read_text())
        if not count:
            raise Failure(f"{self.file} no longer contains {pattern}")
        self.file.write_text(text)

    def omit_vaults(self) -> None:
        self.edit(r"(?s)# The DittoEntryPoint.*", "")

    def apply(self) -> None:
        """Deploys the contracts of the network file."""
        provide_entry_point(self.network)
        self.govern("apply")
        self.center = self.manage("address")

    def add_aggregator(self) -> None:
        name = f"{self.name}.aggregator"
        config = self.network.configure(name, self.bootstrap_port, f'keys.submitter.file = "{self.name}.submitter"')
        self.network.nodes[name] = Node("aggregator", config, self.variables)
        self.nodes.insert(0, name)

    def add_operator(self, name: str, settings: str = "", keys: str | None = None) -> str:
        """Registers an operator with new keys, or with those of the operator `keys`. Returns its controller's address."""
        keys = keys or name
        controller = self.network.key(f"{keys}.controller")
        lines = []
        for kind in ("signer", "consensus"):
            self.network.key(f"{keys}.{kind}")
            lines.append(f'keys.{kind}.file = "{keys}.{kind}"')
        config = self.network.configure(name, free_port(), "\n".join([*lines, settings]))
        self.run("ditto-operator", "register", "--config", config, "--keystore", f"{keys}.controller", "--send", "--yes")
        self.run("ditto-operator", "journal", "--config", config, "init")
        self.network.nodes[name] = Node("operator", config, self.variables)
        self.nodes.append(name)
        return controller

    def give_power(self, powers: Mapping[str, int]) -> None:
        """Sets the voting power of each controller."""
        self.govern("power", *(f"{controller}={power}" for controller, power in powers.items()))

    def start_nodes(self) -> None:
        for name in self.nodes:
            self.network.start_node(name)


def provide_entry_point(network: Network) -> None:
    """On a chain without the EntryPoint, `ditto-network` takes its code from the working directory's node_modules."""
    link = network.directory / "node_modules"
    if not link.exists():
        link.symlink_to(ROOT / "node_modules")
