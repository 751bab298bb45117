"""Runs today's binaries on an earlier release's contracts.

Two operators and an aggregator make a workflow's three payments, across a restart without their index. An executor runs a vault.
Then the account moves to a successor of that network, as in docs/operator/upgrading.md, while its workflows run.
"""

import argparse
import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from scenarios.deployment import Deployment
from scenarios.network import Network
from scenarios.processes import ROOT, Failure

FIRST_RELEASE = "eb6ccadc"
CREATE2 = json.loads((ROOT / "abi/EntryPoint.json").read_text())["create2"]
ENTRY_POINT = CREATE2["address"]
ZERO, GOVERNANCE, PAYEE, EMPLOYEE, CUSTOMER = ("0x" + byte * 20 for byte in ("00", "60", "77", "78", "79"))
SALARIES = 8
SLOT_SECONDS = 2
OPERATORS = ("alice", "bob")


@dataclass
class ReleasedNetwork(Network):
    patience_seconds = 180

    release: str = FIRST_RELEASE

    def expect(self, what: str, holds: Callable[[], bool]) -> None:
        self.wait_for(what, holds)
        print(f"ok      {self.release} {what}", flush=True)

    def send(self, *arguments: object) -> str:
        """Returns the address of the created contract, if any."""
        receipt = json.loads(self.cast("send", "--json", "--sync", "--unlocked", "--from", GOVERNANCE, *arguments))
        assert receipt["status"] == "0x1", receipt
        return str(receipt["contractAddress"])

    def deploy(self, contract: str, types: str = "", *arguments: object) -> str:
        # A later release's file has only the contracts that matter here.
        code = bytecodes(FIRST_RELEASE) | bytecodes(self.release)
        return self.send("--create", code[contract], f"constructor({types})", *arguments)


def bytecodes(release: str) -> dict[str, str]:
    return dict(json.loads((ROOT / f"tests/released/{release}/bytecode.json").read_text()))


def start_chain(net: ReleasedNetwork) -> None:
    net.chain = net.start_anvil("anvil", "--hardfork prague --auto-impersonate --slots-in-an-epoch 1")
    net.variables["ETH_RPC_URL"] = net.chain.url
    net.fund(GOVERNANCE)
    artifact = json.loads((ROOT / "node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json").read_text())
    net.send(CREATE2["deployer"], CREATE2["salt"] + artifact["bytecode"][2:])


def deploy_network(net: ReleasedNetwork, old: Deployment) -> str:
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
    announcement = f"""#: network.edition_2_from = 0
        [network]
        name = "released"
        aggregator = "{old.submitter}"
        set_settles_blocks = 4
        fallback_delay_ms = 750
        priority_fee_wei = 1000000000
        [chains.31337]
        pin_lag_seconds = 1
        contracts.registry = "{registry}"
        [p2p]
        bootstrap = ["{old.bootstrap}"]
    """
    net.send(center, "announce(string)", announcement)
    net.send(obls, "setPowerSource(address)", GOVERNANCE)
    old.center = center
    net.variables |= old.variables
    return obls


def deploy_vault(net: ReleasedNetwork, obls: str) -> str:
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


def register(net: ReleasedNetwork, old: Deployment, name: str, obls: str, entry_point: str) -> None:
    controller = old.add_operator(name, f'executor.entry_point = "{entry_point}"')
    net.send(obls, "setVotingPower(address[],uint96[])", f"[{controller}]", "[100]")
    sending = ("--contract-addr", entry_point, "--keystore", f"{name}.controller", "--send", "--yes")
    net.run("ditto-operator", "register", *sending)
    net.run("ditto-operator", "set-signer", "--address", net.key(f"{name}.signer"), *sending)


def publish(net: ReleasedNetwork) -> tuple[str, str]:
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


def publish_more(net: ReleasedNetwork, token: str) -> None:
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


def found_successor(net: ReleasedNetwork) -> None:
    """Starts a second network beside the first, with the same operators' keys. Later commands go to it."""
    successor = Deployment(net, "next")
    successor.init("--succeeds", net.variables.pop("DITTO_CONTRACT_ADDR"), "--name", "next")
    successor.omit_vaults()
    successor.apply()
    net.variables |= successor.variables
    successor.give_power({successor.add_operator(f"next.{name}", keys=name): 100 for name in OPERATORS})
    successor.manage("check")
    successor.add_aggregator()
    successor.start_nodes()


def move(net: ReleasedNetwork, token: str, account: str) -> None:
    def paid(payee: str) -> int:
        return int(net.cast("call", token, "balanceOf(address)(uint256)", payee))

    def emit() -> None:
        net.send(token, "mint(address,uint256)", GOVERNANCE, 1)

    old = net.variables["DITTO_CONTRACT_ADDR"]
    found_successor(net)
    publish_more(net, token)
    emit()
    net.expect("it runs beside its successor", lambda: paid(CUSTOMER) == 1 and paid(EMPLOYEE) > 0)
    emit()
    net.run("ditto-operator", "workflow", "account", "prepare", "--account", account, "--key", "owner.key", "--yes")
    assert paid(EMPLOYEE) < SALARIES, "the salaries ended before the move"
    emit()
    net.expect("its workflows continue in the successor", lambda: paid(CUSTOMER) >= 3 and paid(EMPLOYEE) >= SALARIES)
    time.sleep(6 * SLOT_SECONDS)
    assert [paid(payee) for payee in (PAYEE, EMPLOYEE, CUSTOMER)] == [3, SALARIES, 3], "a run was repeated"
    try:
        answer = net.run(
            "ditto-operator", "workflow", "revoke", "--contract-addr", old, "--account", account, "--key", "owner.key", "--yes"
        )
    except Failure as refusal:
        answer = str(refusal)
    assert "nothing was revoked" in answer, answer


def serve(net: ReleasedNetwork) -> None:
    start_chain(net)
    old = Deployment(net, "released")
    obls = deploy_network(net, old)
    entry_point = deploy_vault(net, obls)
    for name in OPERATORS:
        register(net, old, name, obls, entry_point)
    net.send(obls, "commitSet()")
    token, account = publish(net)
    net.chain.mine_every(1)
    old.add_aggregator()
    old.start_nodes()

    def paid() -> int:
        return int(net.cast("call", token, "balanceOf(address)(uint256)", PAYEE))

    net.expect("a workflow executes", lambda: paid() > 0)
    for name in OPERATORS:
        net.stop(name)
        (net.directory / name / "index.redb").unlink()
        net.start_node(name)
    net.expect("it continues after a restart", lambda: paid() >= 3)
    net.expect("a vault runs", lambda: net.chain.balance(PAYEE) == 5)
    time.sleep(4 * SLOT_SECONDS)
    assert paid() == 3, "more payments than `count`"
    assert "an earlier release's" in net.run("ditto-operator", "workflow", "status", 1)
    move(net, token, account)
    print(net.run("ditto-operator", "workflow", "status", 1))
    net.run("ditto-operator", "workflow", "cancel", 1, "--key", "owner.key", "--yes")


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m scenarios.released", description=__doc__)
    parser.add_argument("binaries", type=Path, metavar="BIN_DIR")
    parser.add_argument("release", nargs="?", default=FIRST_RELEASE, help="a folder of tests/released (default: %(default)s)")
    options = parser.parse_args()
    with ReleasedNetwork.temporary("released", options.binaries, release=options.release) as net:
        serve(net)


if __name__ == "__main__":
    main()
