"""A network on two local chains, founded with the installed programs of either release."""

import json
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scenarios.chain import ANVIL, ETHER, Chain
from scenarios.processes import ROOT, wait_for
from scenarios.services.container import TYPED, Container, expect

PASSWORD = "correct horse battery"
RECIPIENT = "0x7777777777777777777777777777777777777777"
ENTRY_POINT = "node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json"
# Short slots, and operator sets that take over at once.
TIMING = {
    "slot_seconds": 3,
    "aggregator_deadline_seconds": 5,
    "pin_lag_seconds": 2,
    "set_settles_blocks": 4,
    "settle_seconds": 0,
}


@dataclass
class InstalledChain(Chain):
    """An anvil on the container's loopback, and its two services."""

    host: Container
    id: int
    rpc_port: int
    bootstrap_port: int
    operator: str
    aggregator: str
    center: str = ""
    account: str = ""

    def __post_init__(self) -> None:
        super().__init__(f"http://127.0.0.1:{self.rpc_port}")

    def post(self, request: object) -> Any:
        return json.loads(self.host.run(f'curl --silent --json "$BODY" {self.url}', BODY=json.dumps(request)))

    @property
    def file(self) -> str:
        return f"/root/network-{self.id}.toml"

    @property
    def variables(self) -> dict[str, str]:
        """The names that the manual uses."""
        return {"NODE_URL": self.url, "CENTER": self.center}


def config_of(service: str) -> str:
    return f"/etc/ditto/{service.removeprefix('ditto-').replace('@', '-')}.toml"


def state_of(service: str) -> str:
    return f"/var/lib/{service.replace('@', '-')}"


class Installation:
    def __init__(self, host: Container) -> None:
        self.host = host
        self.first = InstalledChain(host, 31337, 8545, 9200, "ditto-operator", "ditto-aggregator")
        self.second = InstalledChain(host, 31338, 8546, 9300, "ditto-operator@base", "ditto-aggregator@base")
        self.chains = [self.first, self.second]

    @property
    def services(self) -> list[str]:
        return [service for chain in self.chains for service in (chain.aggregator, chain.operator)]

    def download(self, packages: Path) -> None:
        self.host.run("rm -f ./*.deb")
        for package in packages.glob("*.deb"):
            self.host.copy(package, f"/root/{package.name}")

    def found(self, packages: Path) -> None:
        """Installs the packages, creates the keys and deploys the contracts on both chains."""
        host = self.host
        self.download(packages)
        host.run("dpkg --install ./*.deb")
        host.copy(ANVIL, "/usr/local/bin/anvil")
        host.copy(ROOT / ENTRY_POINT, f"/root/{ENTRY_POINT}")
        for chain in self.chains:
            host.run(f"systemd-run anvil --silent --port {chain.rpc_port} --chain-id {chain.id}")
            host.run(f"curl --silent --retry 100 --retry-delay 1 --retry-connrefused {chain.url}")
        for directory in (TYPED, "/etc/ditto"):
            host.write(f"{directory}/keystore-password", PASSWORD)
        host.run("""
            ditto-operator generate --light --out keys
            install -m 600 keys/consensus.json keys/signer.json /etc/ditto/
            ditto-aggregator keys generate /etc/ditto/submitter.json --kind ecdsa --light
            ditto-network keys generate founder.json --kind ecdsa --light
        """)
        self.fund("keys/controller.json")
        self.fund("keys/signer.json")
        keys = f"--founder {self.fund('founder.json')} --aggregator {self.fund('/etc/ditto/submitter.json')}"
        for chain in self.chains:
            # Release 0.4 has no preset for a second anvil, so both files are written for the first.
            options = f"--file {chain.file} --bootstrap /ip4/127.0.0.1/tcp/{chain.bootstrap_port}"
            host.run(f"ditto-network init --preset anvil --name example {keys} {options}", DITTO_NODE_URL=self.first.url)
            host.edit(chain.file, rf"\b{self.first.id}\b", str(chain.id))
        for chain in self.chains:
            self.deploy(chain)

    def deploy(self, chain: InstalledChain) -> None:
        for key, value in TIMING.items():
            self.host.edit(chain.file, rf"^{key} = .*", f"{key} = {value}")
        self.govern(chain, "apply")
        chain.center = self.manage(chain, "address")
        chain.mine_every(1)

    def configure(self, chain: InstalledChain) -> None:
        """Writes a chain's two files as the example advises, with `config show`. It prints every default, too."""
        for service, port in ((chain.aggregator, chain.bootstrap_port), (chain.operator, chain.bootstrap_port + 10)):
            program = service.split("@")[0]
            command = f"{program} config show --node-url {chain.url} --contract-addr {chain.center}"
            command += f""" --set 'p2p.listen=["/ip4/0.0.0.0/tcp/{port}"]' --set p2p.allow_loopback_colocation=true"""
            command += f" --set telemetry.listen=127.0.0.1:{port + 1}"
            for key in ("submitter",) if service == chain.aggregator else ("consensus", "signer"):
                command += f" --set keys.{key}.file=/etc/ditto/{key}.json"
                command += f" --set keys.{key}.password_file=/etc/ditto/keystore-password"
            self.host.write(config_of(service), self.host.run(command))

    def register(self, chain: InstalledChain) -> None:
        self.host.run(f"ditto-operator register -c {config_of(chain.operator)} --keystore keys/controller.json --send --yes")

    def begin_work(self, chain: InstalledChain) -> None:
        """Gives the operator power, and publishes a workflow that pays 1 wei in every slot."""
        self.govern(chain, f"power {self.address('keys/controller.json')}=100")
        created = self.host.run(
            f"ditto-operator workflow account new --network {config_of(chain.operator)} --key founder.json "
            "--deposit '5 ether' --balance '1 ether' --yes --json"
        )
        chain.account = json.loads(created)["account"]
        self.publish(chain, f"pay-{chain.id}", RECIPIENT)

    def publish(self, chain: InstalledChain, name: str, recipient: str) -> None:
        options = f"--network {config_of(chain.operator)} --account {chain.account} --recipient {recipient}"
        self.host.run(f"ditto-operator workflow new {name} {options}")
        self.host.edit(f"/root/{name}/workflow.toml", r"^cron = .*", "every = 1")
        self.host.edit(f"/root/{name}/workflow.toml", r"^amount = .*", 'amount = "1"')
        self.host.run(f"ditto-operator workflow publish {name} --key founder.json --yes")

    def manage(self, chain: InstalledChain, command: str) -> str:
        return self.host.run(f"ditto-network {command} --file {chain.file}", DITTO_NODE_URL=chain.url)

    def govern(self, chain: InstalledChain, command: str) -> None:
        self.manage(chain, f"{command} --key founder.json --yes")

    def address(self, keystore: str) -> str:
        return str(re.findall(r"0x[0-9a-fA-F]{40}", self.host.run(f"ditto-operator keys show {keystore}"))[0])

    def fund(self, keystore: str) -> str:
        address = self.address(keystore)
        for chain in self.chains:
            chain.fund(address, 100 * ETHER)
        return address

    def telemetry(self, service: str) -> str:
        return str(tomllib.loads(self.host.path(config_of(service)).read_text())["telemetry"]["listen"])

    def status(self, service: str) -> dict[str, Any]:
        return dict(json.loads(self.host.run(f"curl -fsS --retry 5 --retry-connrefused {self.telemetry(service)}/status")))

    def key_of(self, service: str) -> str:
        """The address of the running node's signer or submitter, in lower case."""
        status = self.status(service)
        return str(status["submitter" if "aggregator" in service else "signer"]).lower()

    def expect_key(self, service: str, keystore: str) -> None:
        expect(self.key_of(service) == self.address(keystore).lower(), f"{service} to use {keystore}")

    def metric(self, listen: str, pattern: str) -> float:
        """The sum of the matching series; 0 while nothing listens."""
        lines = self.host.attempt(f"curl --silent {listen}/metrics").stdout.splitlines()
        return sum(float(line.split()[-1]) for line in lines if re.match(pattern, line))

    def payments(self, chain: InstalledChain) -> int:
        return chain.balance(RECIPIENT)

    def expect_work(self, *chains: InstalledChain) -> None:
        """Waits for ready nodes and two further payments, because one may have been certified earlier."""
        targets = [(chain, self.payments(chain) + 2) for chain in chains or self.chains]
        wait_for("payments on each chain", lambda: all(self.payments(chain) >= target for chain, target in targets))
        services = [service for chain, _ in targets for service in (chain.operator, chain.aggregator)]
        wait_for(f"{services} to be ready", lambda: all(self.status(service)["ready"] for service in services))
