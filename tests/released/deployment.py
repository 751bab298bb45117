#!/usr/bin/env python3
"""Runs today's binaries on a release's contracts: `deployment.py BIN_DIR [RELEASE]`, by default eb6ccadc.

Two operators and an aggregator make a workflow's three payments, across a restart without their index. An executor runs a vault.
Then the account moves to a successor of that network, as in docs/upgrading.md, while its workflows run.
"""

import json
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FOUNDRY = ROOT / "node_modules/@foundry-rs"
RELEASE = sys.argv[2] if len(sys.argv) > 2 else "eb6ccadc"
# A later release's file has only the contracts that matter here.
CODE = {
    name: code
    for release in ("eb6ccadc", RELEASE)
    for name, code in json.loads((ROOT / f"tests/released/{release}/bytecode.json").read_text()).items()
}
CREATE2 = json.loads((ROOT / "abi/EntryPoint.json").read_text())["create2"]
ENTRY_POINT = CREATE2["address"]
ZERO, GOVERNANCE, PAYEE, EMPLOYEE, CUSTOMER = ("0x" + byte * 20 for byte in ("00", "60", "77", "78", "79"))
SALARIES = 8
SLOT_SECONDS = 2
PATIENCE_SECONDS = 180
# Below the ports that the kernel and the devnet hand out: one of those may be taken again before a node listens on it.
PORTS = iter(range(11_000, 12_000))


def free_port() -> int:
    for port in PORTS:
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    raise OSError("no port is free")


@dataclass
class Network:
    binaries: Path
    directory: Path
    variables: dict[str, str] = field(default_factory=dict)
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)

    def run(self, program: Path | str, *arguments: object) -> str:
        command = [str(part) for part in (self.binaries / program, *arguments)]
        done = subprocess.run(
            command, cwd=self.directory, env=self.variables, capture_output=True, text=True, timeout=PATIENCE_SECONDS, check=False
        )
        assert done.returncode == 0, f"{' '.join(command)[:300]}\n{done.stdout}{done.stderr}"
        return done.stdout.strip()

    def start(self, name: str, program: Path | str, *arguments: object) -> None:
        command = [str(part) for part in (self.binaries / program, *arguments)]
        with (self.directory / f"{name}.log").open("a") as log:
            self.processes[name] = subprocess.Popen(command, cwd=self.directory, env=self.variables, stdout=log, stderr=log)

    def stop(self, name: str) -> None:
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def wait_for(self, what: str, holds: Callable[[], bool]) -> None:
        end = time.monotonic() + PATIENCE_SECONDS
        while not holds():
            assert time.monotonic() < end, f"timed out: {what}"
            assert all(process.poll() is None for process in self.processes.values()), f"a process exited before: {what}"
            time.sleep(0.5)
        print(f"ok      {RELEASE} {what}", flush=True)

    def cast(self, *arguments: object) -> str:
        return self.run(FOUNDRY / "cast-linux-amd64/bin/cast", *arguments)

    def send(self, *arguments: object) -> str:
        """Returns the address of the created contract, if any."""
        receipt = json.loads(self.cast("send", "--json", "--sync", "--unlocked", "--from", GOVERNANCE, *arguments))
        assert receipt["status"] == "0x1", receipt
        return str(receipt["contractAddress"])

    def deploy(self, contract: str, types: str = "", *arguments: object) -> str:
        return self.send("--create", CODE[contract], f"constructor({types})", *arguments)

    def fund(self, address: str) -> str:
        self.cast("rpc", "anvil_setBalance", address, hex(10**20))
        return address

    def key(self, name: str) -> str:
        """Writes a funded key, which is also valid for BLS, and returns its address."""
        secret = "0x01" + self.cast("keccak", name)[4:]
        (self.directory / name).touch(0o600)
        (self.directory / name).write_text(secret)
        return self.fund(self.cast("wallet", "address", secret))

    def configure(self, name: str, p2p_port: int, keys: str) -> None:
        (self.directory / f"{name}.toml").write_text(f"""
            state_dir = "{name}"
            p2p.listen = ["/ip4/127.0.0.1/tcp/{p2p_port}"]
            p2p.allow_loopback_colocation = true
            telemetry.listen = "127.0.0.1:{free_port()}"
            {keys}
        """)


def start_chain(net: Network) -> None:
    port = free_port()
    flags = f"--host 127.0.0.1 --port {port} --hardfork prague --auto-impersonate --slots-in-an-epoch 1 --quiet"
    net.start("anvil", FOUNDRY / "anvil-linux-amd64/bin/anvil", *flags.split())

    def listens() -> bool:
        with socket.socket() as client:
            return client.connect_ex(("127.0.0.1", port)) == 0

    net.wait_for("a chain", listens)
    net.variables["ETH_RPC_URL"] = net.variables["DITTO_NODE_URL"] = f"http://127.0.0.1:{port}"
    net.fund(GOVERNANCE)
    artifact = json.loads((ROOT / "node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json").read_text())
    net.send(CREATE2["deployer"], CREATE2["salt"] + artifact["bytecode"][2:])


def deploy_network(net: Network) -> str:
    """Deploys and announces as that release did. Returns the OBLS."""
    obls = net.deploy("OBLS", "address,uint64", GOVERNANCE, 600)
    registry = net.deploy("WorkflowRegistry")
    nonce = int(net.cast("nonce", GOVERNANCE))
    module, center = (net.cast("compute-address", GOVERNANCE, "--nonce", nonce + later).split()[-1] for later in (1, 2))
    hook = net.deploy("DittoHook", "address,address,address", ENTRY_POINT, center, module)
    net.deploy("DittoValidatorModule", "address", hook)
    clock = (int(time.time()), SLOT_SECONDS, 3)
    net.deploy("AttestationCenter", "address," * 4 + "uint64,uint32,uint32", GOVERNANCE, obls, hook, ENTRY_POINT, *clock)
    definition = "(uint32,uint32,uint32,uint32,uint96,bool,uint16,uint96)"
    net.send(center, f"setTaskDefinition(uint16,{definition})", 1, "(2,3,1,3,0,true,0,0)")
    bootstrap = free_port()
    announcement = f"""#: network.edition_2_from = 0
        [network]
        name = "released"
        aggregator = "{net.key("submitter.key")}"
        set_settles_blocks = 4
        fallback_delay_ms = 750
        priority_fee_wei = 1000000000
        [chains.31337]
        pin_lag_seconds = 1
        contracts.registry = "{registry}"
        [p2p]
        bootstrap = ["/ip4/127.0.0.1/tcp/{bootstrap}"]
    """
    net.send(center, "announce(string)", announcement)
    net.send(obls, "setPowerSource(address)", GOVERNANCE)
    net.configure("aggregator", bootstrap, 'keys.submitter.file = "submitter.key"')
    net.variables["DITTO_CONTRACT_ADDR"] = center
    return obls


def deploy_vault(net: Network, obls: str) -> str:
    """Deploys a vault that pays 5 wei once. Returns its entry point."""
    terms, layout = f"({10**14},80000,500,8000,{2 * 10**9})", "(uint96,uint32,uint32,uint16,uint64)"
    fees = net.deploy("ProtocolFees", f"address,{layout},{layout}", GOVERNANCE, terms, terms)
    restaking = net.deploy("OblsRestaking", "address", obls)
    entry_point = net.deploy("DittoEntryPoint", "address,address", GOVERNANCE, restaking)
    net.send(entry_point, "initialize(address,address)", GOVERNANCE, fees)
    net.send(entry_point, "startParamsInit(uint256,uint256,address[],address,address)", 8, 80, f"[{obls}]", restaking, ZERO)
    vault = net.fund(net.deploy("RecurringVault", "address,address", GOVERNANCE, entry_point))
    call = "(address,uint96,uint40,uint32,uint32,bytes)"
    net.send(vault, f"schedule({call},uint64,uint128)", f"({PAYEE},5,0,0,1,0x)", 200_000, 10**11)
    return entry_point


def register(net: Network, name: str, obls: str, entry_point: str) -> None:
    controller, signer, _ = (net.key(f"{name}.{kind}") for kind in ("controller", "signer", "consensus"))
    keys = f'keys.signer.file = "{name}.signer"\nkeys.consensus.file = "{name}.consensus"'
    net.configure(name, free_port(), f'{keys}\nexecutor.entry_point = "{entry_point}"')
    sending = ("--keystore", f"{name}.controller", "--send", "--yes")
    net.run("ditto-operator", "register", "--config", f"{name}.toml", *sending)
    net.run("ditto-operator", "journal", "--config", f"{name}.toml", "init")
    net.send(obls, "setVotingPower(address[],uint96[])", f"[{controller}]", "[100]")
    net.run("ditto-operator", "register", "--contract-addr", entry_point, *sending)
    net.run("ditto-operator", "set-signer", "--contract-addr", entry_point, "--address", signer, *sending)


def publish(net: Network) -> tuple[str, str]:
    """Publishes three transfers of one token unit, with the default limits. Returns the token and the account."""
    factory = net.deploy("DittoAccountFactory", "address", ENTRY_POINT)
    net.key("owner.key")
    signing = ("--key", "owner.key", "--json")
    created = net.run("ditto-operator", "workflow", "account", "new", "--factory", factory, "--deposit", "1 ether", *signing)
    account = json.loads(created)["account"]
    code = json.loads((ROOT / "abi/DemoToken.json").read_text())["bytecode"]
    token = net.send("--create", code, "constructor(string,string)", "Demo", "DEMO")
    net.send(token, "mint(address,uint256)", account, 100)
    (net.directory / "settings.toml").write_text(net.run("ditto-operator", "config", "show"))
    net.run("ditto-operator", "workflow", "new", "pay", "--network", "settings.toml", "--account", account)
    manifest = net.directory / "pay/workflow.toml"
    _, heading, chains = manifest.read_text().partition("# The chains")
    manifest.write_text(f"""
        name = "pay"
        account = "{account}"
        target_chain = 31337
        count = 3
        triggers = [{{ every = 2 }}]
        steps = [{{ target = "{token}", abi = "transfer(address,uint256)", args = ["{PAYEE}", 1] }}]
        policy.max_fee_per_gas = "100 gwei"
        policy.allow = [{{ target = "{token}", call = "transfer(address,uint256)" }}]
        {heading}{chains}
    """)
    assert json.loads(net.run("ditto-operator", "workflow", "publish", "pay", *signing))["permits"]["limited_by_chain"]
    return token, account


def publish_more(net: Network, token: str) -> None:
    """Publishes a salary with a count, and a refund of one token unit for each event."""
    text = (net.directory / "pay/workflow.toml").read_text()
    salary = text.replace('"pay"', '"salary"').replace("count = 3", f"count = {SALARIES}").replace(PAYEE, EMPLOYEE)
    signature = "Transfer(address indexed from, address indexed to, uint256 value)"
    event = f'event = {{ signature = "{signature}", contractAddress = "{token}", chainId = 31337, filter.to = "{GOVERNANCE}" }}'
    lines = text.replace('"pay"', '"refund"').replace("every = 2", event).splitlines()
    refund = "\n".join(line for line in lines if not line.strip().startswith(("count", "steps")))
    script = f"""
        import {{ encodeFunctionData, parseAbi }} from "viem";
        const abi = parseAbi(["function transfer(address, uint256)"]);
        const data = (count: number) => encodeFunctionData({{ abi, args: ["{CUSTOMER}", BigInt(count)] }});
        export default {{ run: ({{ events }}) => [{{ to: "{token}", data: data(events.length) }}] }};
    """
    for name, manifest in (("salary", salary), ("refund", refund)):
        (net.directory / name).mkdir()
        (net.directory / name / "workflow.toml").write_text(manifest)
        if name == "refund":
            (net.directory / name / "workflow.ts").write_text(script)
        net.run("ditto-operator", "workflow", "publish", name, "--key", "owner.key", "--yes")


def found_successor(net: Network, operators: tuple[str, ...]) -> None:
    """Starts a second network beside the first, with the same operators' keys. Later commands go to it."""
    bootstrap, old = free_port(), net.variables.pop("DITTO_CONTRACT_ADDR")
    keys = ("--founder", net.key("founder.key"), "--aggregator", net.key("next.submitter"))
    net.run("ditto-network", "init", "--succeeds", old, "--name", "next", "--bootstrap", f"/ip4/127.0.0.1/tcp/{bootstrap}", *keys)
    file = net.directory / "network.toml"
    file.write_text(file.read_text().partition("# The DittoEntryPoint")[0])
    sending = ("--key", "founder.key", "--yes")
    net.run("ditto-network", "apply", *sending)
    net.variables["DITTO_CONTRACT_ADDR"] = net.run("ditto-network", "address")
    for name in operators:
        net.configure(
            f"next.{name}", free_port(), f'keys.signer.file = "{name}.signer"\nkeys.consensus.file = "{name}.consensus"'
        )
        config = ("--config", f"next.{name}.toml")
        net.run("ditto-operator", "register", *config, "--keystore", f"{name}.controller", "--send", "--yes")
        net.run("ditto-operator", "journal", *config, "init")
    net.run("ditto-network", "power", *(f"{net.key(f'{name}.controller')}=100" for name in operators), *sending)
    net.run("ditto-network", "check")
    net.configure("next.aggregator", bootstrap, 'keys.submitter.file = "next.submitter"')
    net.start("next.aggregator", "ditto-aggregator", "run", "--config", "next.aggregator.toml")
    for name in operators:
        net.start(f"next.{name}", "ditto-operator", "run", "--config", f"next.{name}.toml")


def move(net: Network, operators: tuple[str, ...], token: str, account: str) -> None:
    def paid(payee: str) -> int:
        return int(net.cast("call", token, "balanceOf(address)(uint256)", payee))

    def emit() -> None:
        net.send(token, "mint(address,uint256)", GOVERNANCE, 1)

    old = net.variables["DITTO_CONTRACT_ADDR"]
    found_successor(net, operators)
    publish_more(net, token)
    emit()
    net.wait_for("it runs beside its successor", lambda: paid(CUSTOMER) == 1 and paid(EMPLOYEE) > 0)
    emit()
    net.run("ditto-operator", "workflow", "account", "prepare", "--account", account, "--key", "owner.key", "--yes")
    assert paid(EMPLOYEE) < SALARIES, "the salaries ended before the move"
    emit()
    net.wait_for("its workflows continue in the successor", lambda: paid(CUSTOMER) >= 3 and paid(EMPLOYEE) >= SALARIES)
    time.sleep(6 * SLOT_SECONDS)
    assert [paid(payee) for payee in (PAYEE, EMPLOYEE, CUSTOMER)] == [3, SALARIES, 3], "a run was repeated"
    try:
        answer = net.run(
            "ditto-operator", "workflow", "revoke", "--contract-addr", old, "--account", account, "--key", "owner.key", "--yes"
        )
    except AssertionError as refusal:
        answer = str(refusal)
    assert "nothing was revoked" in answer, answer


def serve(net: Network) -> None:
    start_chain(net)
    obls = deploy_network(net)
    entry_point = deploy_vault(net, obls)
    operators = ("alice", "bob")
    for name in operators:
        register(net, name, obls, entry_point)
    net.send(obls, "commitSet()")
    token, account = publish(net)
    net.cast("rpc", "evm_setIntervalMining", 1)
    net.start("aggregator", "ditto-aggregator", "run", "--config", "aggregator.toml")
    for name in operators:
        net.start(name, "ditto-operator", "run", "--config", f"{name}.toml")

    def paid() -> int:
        return int(net.cast("call", token, "balanceOf(address)(uint256)", PAYEE))

    net.wait_for("a workflow executes", lambda: paid() > 0)
    for name in operators:
        net.stop(name)
        (net.directory / name / "index.redb").unlink()
        net.start(name, "ditto-operator", "run", "--config", f"{name}.toml")
    net.wait_for("it continues after a restart", lambda: paid() >= 3)
    net.wait_for("a vault runs", lambda: net.cast("balance", PAYEE) == "5")
    time.sleep(4 * SLOT_SECONDS)
    assert paid() == 3, "more payments than `count`"
    assert "an earlier release's" in net.run("ditto-operator", "workflow", "status", 1)
    move(net, operators, token, account)
    print(net.run("ditto-operator", "workflow", "status", 1))
    net.run("ditto-operator", "workflow", "cancel", 1, "--key", "owner.key", "--yes")


def main() -> None:
    with tempfile.TemporaryDirectory() as directory:
        net = Network(Path(sys.argv[1]).resolve(), Path(directory), {"HOME": directory})
        try:
            serve(net)
        except AssertionError:
            for log in sorted(net.directory.glob("*.log")):
                print(f"--- {log.name}\n{log.read_text()[-4000:]}", file=sys.stderr)
            raise
        finally:
            for name in reversed(list(net.processes)):
                net.stop(name)


if __name__ == "__main__":
    main()
