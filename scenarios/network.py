"""The chains, keys and nodes of one run."""

import contextlib
import json
import os
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal, Self

from scenarios.chain import ANVIL, CAST, Chain, Slots
from scenarios.processes import Failure, Processes, Variables
from scenarios.sockets import free_port, get, listens

Role = Literal["aggregator", "operator"]
# A node that needs longer for this answer is not ready.
READY_SECONDS = 5


def is_ready(telemetry_url: str) -> bool:
    try:
        get(f"{telemetry_url}/health/ready", READY_SECONDS)
    except OSError:
        return False
    return True


@dataclass(frozen=True)
class Node:
    role: Role
    config: Path
    variables: Variables = field(default_factory=dict)

    def settings(self) -> dict[str, Any]:
        return tomllib.loads(self.config.read_text())

    def url(self, table: str = "telemetry") -> str:
        return f"http://{self.settings()[table]['listen']}"

    def is_ready(self) -> bool:
        return is_ready(self.url())

    def arguments(self, overrides: Mapping[str, object]) -> list[str]:
        """What runs the node, with these values in place of its file's."""
        return ["run", "--config", str(self.config), *(f"--set={key}={json.dumps(value)}" for key, value in overrides.items())]


@dataclass(frozen=True)
class Stake:
    """What the devnet has set up with `--stake`."""

    l1: Chain
    # On L1: governance, delegation, allocations, strategy and token.
    contracts: dict[str, str]
    challenge_manager: str
    rewards: str | None
    # By the names of their nodes.
    controllers: dict[str, str]


@dataclass(frozen=True)
class Founding:
    """What the devnet has set up."""

    file: Path
    slots: Slots
    # By their names in the network file.
    contracts: dict[str, str]
    governance_key: Path
    # Anybody can mint this token.
    token: str
    # A funded smart account without workflows.
    account: str
    owner_key: Path
    stake: Stake | None = None


@dataclass
class Network(Processes):
    # The target chain.
    chain: Chain = field(init=False, repr=False)
    nodes: dict[str, Node] = field(default_factory=dict, init=False)

    @classmethod
    @contextlib.contextmanager
    def temporary(cls, name: str, binaries: Path, **fields: Any) -> Iterator[Self]:
        """A scenario's network in a new directory. A failure keeps the directory, and ends this program."""
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        directory = Path(tempfile.mkdtemp(prefix=f"ditto-{name}-"))
        # anvil writes old states below HOME.
        home = directory / "home"
        home.mkdir()
        network = cls(binaries.resolve(), directory, {"PATH": os.environ["PATH"], "HOME": str(home), "NO_COLOR": "1"}, **fields)
        try:
            yield network
        except (Failure, OSError, subprocess.TimeoutExpired, KeyboardInterrupt) as error:
            print(str(error) or "interrupted", file=sys.stderr)
            sys.exit(1)
        finally:
            network.stop_all()
            shutil.rmtree(home, ignore_errors=True)
            if sys.exception():
                print(f"\nThe configurations and logs of this run are in {directory}", file=sys.stderr)
            else:
                shutil.rmtree(directory)

    def start_devnet(self, *options: object, chain: Chain | None = None) -> Founding:
        """Lets `ditto-devnet` found a network on this chain or a new anvil, and write the nodes' files."""
        # The keys derive from the seed, and an operator stops signing if another process has its keys.
        fixed = ("--no-nodes", "--dir", self.directory / "network", "--seed", secrets.token_hex())
        target = ("--rpc", chain.url) if chain else ("--anvil", ANVIL)
        answer = self.start_with_answer("devnet", "ditto-devnet", *fixed, *target, *options)
        self.chain = chain or Chain(answer["rpc"])
        self.nodes |= {node["name"]: Node(node["role"], Path(node["config_file"])) for node in answer["nodes"]}
        return Founding(
            file=Path(answer["network_file"]),
            slots=Slots(answer["genesis_seconds"], answer["slot_seconds"]),
            contracts=answer["contracts"],
            governance_key=Path(answer["governance"]["key_file"]),
            token=answer["token"],
            account=answer["account"],
            owner_key=Path(answer["owner"]["key_file"]),
            stake=Stake(Chain(stake.pop("rpc")), **stake) if (stake := answer.get("stake")) else None,
        )

    def start_anvil(self, name: str, options: str) -> Chain:
        """Starts an empty chain. Spaces separate the options."""
        port = free_port()
        self.start(name, ANVIL, "--host", "127.0.0.1", "--port", port, "--quiet", *options.split())
        self.wait_for(name, lambda: listens(port))
        return Chain(f"http://127.0.0.1:{port}")

    def cast(self, *arguments: object) -> str:
        return self.run(CAST, *arguments)

    def fund(self, address: str) -> str:
        self.chain.fund(address)
        return address

    def key(self, file: str | Path) -> str:
        """Returns a key's address. If the file is missing, it gets a new, funded key that is also valid for BLS."""
        path = self.directory / file
        is_new = not path.exists()
        if is_new:
            path.touch(0o600)
            path.write_text(f"0x01{secrets.token_hex(31)}")
        address = self.cast("wallet", "address", path.read_text().strip()).lower()
        return self.fund(address) if is_new else address

    def configure(self, name: str, p2p_port: int, settings: str) -> Path:
        """Writes the file of a node that takes its network from the chain."""
        file = self.directory / f"{name}.toml"
        file.write_text(f"""
            state_dir = "{name}"
            p2p.listen = ["/ip4/127.0.0.1/tcp/{p2p_port}"]
            p2p.allow_loopback_colocation = true
            telemetry.listen = "127.0.0.1:{free_port()}"
            {settings}
        """)
        return file

    def names_of(self, role: Role) -> list[str]:
        return [name for name, node in self.nodes.items() if node.role == role]

    def start_node(
        self, name: str, *flags: str, overrides: Mapping[str, object] | None = None, variables: Variables | None = None
    ) -> None:
        node = self.nodes[name]
        environment = {**node.variables, **(variables or {})}
        self.start(name, f"ditto-{node.role}", *node.arguments(overrides or {}), *flags, variables=environment)
