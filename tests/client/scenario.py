#!/usr/bin/env python3
"""Founds a network on geth, runs four workflows before and after Glamsterdam, and lets the model judge them.

It then founds a second network, whose gas terms must fit the fork.

NODE is the command of another client, in which `{port}` stands for its HTTP port on 127.0.0.1. It runs in a temporary directory,
without the user's variables. Its chain needs id 1, a block in every second, the deterministic deployment proxy, ether for the
test mnemonic's first account, and the fork about six minutes after the start. anvil cannot cross the fork, but runs the rest:

    scenario.py --without-fork target/debug "$(which anvil)" --port {port} --chain-id 1 --hardfork osaka --block-time 1

Harnesses for other clients import this file, and subclass `Client`. It must work with only the standard library, and finds the
package `scenarios` through the link beside it.
"""

import argparse
import http.client
import json
import re
import shutil
import tomllib
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from scenarios import deployment
from scenarios.chain import Chain
from scenarios.geth.chain import Geth
from scenarios.geth.devnet import GLAMSTERDAM_TERMS
from scenarios.network import Network
from scenarios.processes import ROOT
from scenarios.sockets import REQUEST_SECONDS, free_port, listens

ENTRY_POINT = json.loads((ROOT / "abi/EntryPoint.json").read_text())["create2"]["address"]
MNEMONIC = "test " * 11 + "junk"
OPERATORS = ("alice", "bob")
PAYEES = {name: "0x" + byte * 20 for name, byte in {"schedule": "71", "event": "72", "condition": "73", "script": "74"}.items()}
# A transfer to INBOX is an event. The script pays until its payee has as much as CLAIMS.
INBOX, CLAIMS, SINK = ("0x" + byte * 20 for byte in ("81", "82", "83"))
EVERY, PHASE, THRESHOLD, LATE_HOURS = 4, 3, 100, 1
PATIENCE_SLOTS = 6
# The slots between two retries, with the preset's validity of three slots.
ATTEMPT_EVERY = 5
# Marks the slot of an operation that only re-arms a crossing.
REARMS = 1 << 62
TRANSFER = "Transfer(address indexed from, address indexed to, uint256 value)"
OPERATION = "UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)"
# For harnesses that run the founder's commands themselves.
SENDING = ("--key", deployment.FOUNDER_KEY, "--yes")
DEFAULT_TERMS = [60_000, 8_000, 120_000, 40_000, 150_000]
# The nodes reconnect to the restarted geth before it forks.
FORK_NOTICE_SECONDS = 15
Json = Any


def request(port: int, path: str, body: Json = None) -> str:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=REQUEST_SECONDS)
    try:
        if body is None:
            connection.request("GET", path)
        else:
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        return connection.getresponse().read().decode()
    finally:
        connection.close()


def words(log: Json) -> list[int]:
    return [int(word, 16) for word in re.findall(".{64}", log["data"][2:])]


@dataclass
class Client(Network):
    """A network on a node that has no methods to impersonate or fund accounts."""

    patience_seconds = 180

    port: int = field(default_factory=free_port)
    secret: str = ""
    sender: str = ""
    token: str = ""
    account: str = ""
    events: int = 0

    def __post_init__(self) -> None:
        self.chain = Chain(f"http://127.0.0.1:{self.port}")

    def wait_for(self, what: str, look: Callable[[], Any]) -> Any:
        found = super().wait_for(what, look)
        print(f"ok      {what}", flush=True)
        return found

    def send(self, *arguments: object) -> str:
        receipt = json.loads(self.cast("send", "--json", "--private-key", self.secret, *arguments))
        assert receipt["status"] == "0x1", receipt
        return str(receipt["contractAddress"])

    def fund(self, address: str) -> str:
        self.send(address, "--value", "10ether")
        return address

    def rpc(self, method: str, *parameters: Json) -> Json:
        return self.chain.ask(method, *parameters)

    def block(self, number: str = "latest") -> Json:
        return self.rpc("eth_getBlockByNumber", number, False)

    def time(self, number: str = "latest") -> int:
        return int(self.block(number)["timestamp"], 16)

    def has_forked(self) -> bool:
        return self.block().get("blockAccessListHash") is not None

    def logs(self, address: str, event: str = "") -> list[Json]:
        topics = [self.cast("keccak", event)] if event else []
        return list(self.rpc("eth_getLogs", {"fromBlock": "0x0", "toBlock": "latest", "address": address, "topics": topics}))

    def mint(self, address: str, amount: int) -> None:
        self.send(self.token, "mint(address,uint256)", address, amount)

    def balance(self, address: str) -> int:
        return int(self.cast("call", self.token, "balanceOf(address)", address), 16)

    def settings(self, file: str) -> Json:
        return tomllib.loads((self.directory / file).read_text())

    def telemetry_port(self, name: str) -> int:
        return int(self.settings(f"{name}.toml")["telemetry"]["listen"].rpartition(":")[2])

    def workflows(self, name: str) -> Json:
        return json.loads(request(self.telemetry_port(name), "/status")).get("workflows") or {}

    def metric(self, name: str, metric: str, label: str = "") -> float:
        samples = re.findall(rf"^{metric}(\{{.*\}})? (\S+)$", request(self.telemetry_port(name), "/metrics"), re.MULTILINE)
        return sum(float(value) for labels, value in samples if label in labels)

    def agreements(self) -> dict[str, float]:
        return {name: self.metric(name, "ditto_evm_compared_total", 'result="same"') for name in OPERATORS}


def start_node(net: Client, command: list[str]) -> None:
    """Starts geth if the command is empty."""
    if command:
        program = Path(shutil.which(command[0]) or command[0]).absolute()
        net.start("node", program, *(part.replace("{port}", str(net.port)) for part in command[1:]))
        net.wait_for("a chain", lambda: listens(net.port))
    else:
        net.chain = Geth(net, chain_id=1, port=net.port)
        net.chain.fund(net.cast("wallet", "address", "--mnemonic", MNEMONIC))
    net.variables["ETH_RPC_URL"] = net.variables["DITTO_NODE_URL"] = net.chain.url
    net.secret = net.cast("wallet", "private-key", "--mnemonic", MNEMONIC)
    net.sender = net.cast("wallet", "address", net.secret).lower()
    print(net.rpc("web3_clientVersion"), flush=True)


def deploy(net: Client, name: str, *options: str) -> deployment.Deployment:
    """Writes a network file, and deploys its contracts under the chain's present rules."""
    deployed = deployment.Deployment(net, name)
    deployed.init("--preset", "ethereum", *options)
    deployed.apply()
    terms = words({"data": net.cast("call", deployed.center, "gasTerms()")})
    assert terms == (GLAMSTERDAM_TERMS if net.has_forked() else DEFAULT_TERMS), f"gas terms: {terms}"
    return deployed


def found_another(net: Client) -> None:
    first = net.variables.pop("DITTO_CONTRACT_ADDR")
    assert deploy(net, "later", "--name", "later").center != first, "no second network was founded"
    print("a second network has the right gas terms")


def found(net: Client) -> None:
    """Follows docs/network/found.md."""
    first = deploy(net, "first")
    net.variables |= first.variables
    settings = "chains.1.evm.compare = 1\nwatchers.trace_from = 0"
    first.give_power({first.add_operator(name, settings): 100 for name in OPERATORS})
    first.manage("check")
    first.add_aggregator()
    first.start_nodes()
    net.wait_for("a founded network", lambda: all(listens(net.telemetry_port(name)) for name in OPERATORS))


def script(net: Client, payee: str, amount: str) -> str:
    return f"""
        import {{ encodeFunctionData, parseAbi }} from "viem";
        const abi = parseAbi(["function transfer(address, uint256)", "function balanceOf(address) view returns (uint256)"]);
        export default {{
          async run(ctx) {{
            const balance = (of) => ctx.chain(1).readContract({{
              address: "{net.token}", abi, functionName: "balanceOf", args: [of],
            }});
            const amount = {amount};
            if (amount === 0n) return [];
            const data = encodeFunctionData({{ abi, functionName: "transfer", args: ["{payee}", amount] }});
            return [{{ to: "{net.token}", data }}];
          }},
        }};
    """


def publish(net: Client) -> None:
    """Publishes a workflow for each of PAYEES, in that order."""
    net.key("owner.key")
    signing = ("--key", "owner.key", "--json")
    created = net.run("ditto-operator", "workflow", "account", "new", "--deposit", "5 ether", *signing)
    net.account = json.loads(created)["account"].lower()
    code = json.loads((ROOT / "abi/DemoToken.json").read_text())["bytecode"]
    net.token = net.send("--create", code, "constructor(string,string)", "Demo", "DEMO")
    net.mint(net.account, 10**9)
    (net.directory / "settings.toml").write_text(net.run("ditto-operator", "config", "show"))
    triggers = {
        "schedule": f"every = {EVERY}\nphase = {PHASE}",
        "event": f'event = {{ signature = "{TRANSFER}", contractAddress = "{net.token}", chainId = 1, filter.to = "{INBOX}" }}',
        "condition": f"""
            onchain.target = "{net.token}"
            onchain.abi = "balanceOf(address) returns (uint256)"
            onchain.args = ["{net.sender}"]
            onchain.chainId = 1
            onchain.onchainCondition = {{ condition = "GREATER_THAN_OR_EQUAL", value = "{THRESHOLD}" }}
            once_per_crossing = true
        """,
        "script": "every = 1",
    }
    amounts = {
        "event": "ctx.events.reduce((sum, event) => sum + BigInt(event.data), 0n)",
        "script": f'(await balance("{CLAIMS}")) - (await balance("{PAYEES["script"]}"))',
    }
    for name, payee in PAYEES.items():
        net.run("ditto-operator", "workflow", "new", f"{name}s", "--network", "settings.toml", "--account", net.account)
        manifest, source = (net.directory / f"{name}s/workflow.{suffix}" for suffix in ("toml", "ts"))
        _, heading, chains = manifest.read_text().partition("# The chains")
        steps = ""
        if name in amounts:
            source.write_text(script(net, payee, amounts[name]))
        else:
            source.unlink()
            steps = f'steps = [{{ target = "{net.token}", abi = "transfer(address,uint256)", args = ["{payee}", 1] }}]'
        manifest.write_text(f"""
            name = "{name}"
            account = "{net.account}"
            target_chain = 1
            late_hours = {LATE_HOURS}
            {steps}
            policy.max_fee_per_gas = "100 gwei"
            policy.max_fees_per_day = "1000 ether"
            policy.allow = [{{ target = "{net.token}", call = "transfer(address,uint256)", budget.per_day = "unlimited" }}]
            [[triggers]]
            {triggers[name]}
            {heading}{chains}
        """)
        net.run("ditto-operator", "workflow", "publish", f"{name}s", "--beside", *signing)


@dataclass
class Transfer:
    time: int
    source: str
    target: str
    amount: int


@dataclass
class Operation:
    slot: int
    time: int
    paid: int


@dataclass
class Published:
    id: int
    time: int
    operations: list[Operation]


def transfer(net: Client, log: Json) -> Transfer:
    source, target = ("0x" + topic[-40:] for topic in log["topics"][1:])
    return Transfer(net.time(log["blockNumber"]), source, target, words(log)[0])


def observe(net: Client) -> dict[str, Published]:
    """Reads the workflows and their operations from the chain."""
    registry = net.settings("settings.toml")["chains"]["1"]["contracts"]["registry"]
    event = "WorkflowPublished(uint64,address,bytes32,(address,bytes32,address,(uint8,bytes)[],bytes,uint48,uint48))"
    operations, payments = net.logs(ENTRY_POINT, OPERATION), net.logs(net.token)
    workflows = {}
    for (name, payee), publication in zip(PAYEES.items(), net.logs(registry, event), strict=True):
        workflow = workflows[name] = Published(int(publication["topics"][1], 16), net.time(publication["blockNumber"]), [])
        # An operation's signature begins with the session's key and the occurrence, `workflow << 64 | slot`.
        signature = f"{words(publication)[3]:040x}{workflow.id:048x}([0-9a-f]{{16}})"
        for log in operations:
            nonce, succeeded, *_ = words(log)
            if (nonce >> 64) % 2**32 != workflow.id:
                continue
            assert succeeded, f"an operation of {name} reverted: {log}"
            transaction = log["transactionHash"]
            slots = re.findall(signature, net.rpc("eth_getTransactionByHash", transaction)["input"])
            assert len(slots) == 1, f"{transaction} has {len(slots)} operations of {name}"
            paid = [one for one in payments if one["transactionHash"] == transaction and one["topics"][2].endswith(payee[2:])]
            amount = sum(words(one)[0] for one in paid)
            slot = int(slots[0], 16)
            assert bool(slot & REARMS) == (amount == 0), f"{name} paid {amount} in {transaction}, for slot {slot:#x}"
            workflow.operations.append(Operation(slot & ~REARMS, net.time(log["blockNumber"]), amount))
    return workflows


def exercise(net: Client, changes: str | None) -> None:
    """Wakes each sleeping workflow once. `changes` is how the operators must learn of writes."""

    def sleeps(name: str) -> bool:
        workflows = net.workflows(name)
        return workflows.get("asleep") == len(PAYEES) and changes in (None, workflows["changes"].get("1"))

    def has_rearmed() -> bool:
        return observe(net)["condition"].operations[-1].paid == 0

    net.wait_for(f"all workflows sleep{f', and follow {changes}' if changes else ''}", lambda: all(map(sleeps, OPERATORS)))
    paid, agreements = {name: net.balance(payee) for name, payee in PAYEES.items()}, net.agreements()
    for _ in range(3):
        # Each event has its own bit, so a payment shows which events it was for.
        net.mint(INBOX, 1 << net.events)
        net.events += 1
    net.mint(net.sender, THRESHOLD)
    net.mint(CLAIMS, 7)
    net.wait_for("the events are paid", lambda: net.balance(PAYEES["event"]) >= net.balance(INBOX))
    for name in ("condition", "script", "schedule"):
        net.wait_for(f"the {name} pays", lambda name=name: net.balance(PAYEES[name]) > paid[name])
    net.send(net.token, "transfer(address,uint256)", SINK, THRESHOLD)
    net.wait_for("the condition is armed again", has_rearmed)
    net.wait_for("they sleep again", lambda: all(map(sleeps, OPERATORS)))

    for name, total in net.agreements().items():
        assert net.metric(name, "ditto_evm_compared_total", 'result="different"') == 0, f"{name} and the node disagree"
        for metric in ("ditto_evm_unknown_rules", "ditto_evm_false_state_total", "ditto_operator_sleep_differences_total"):
            assert net.metric(name, metric) == 0, f"{name}: {metric}"
        assert total > agreements[name], f"{name} compared no call with the node"
        print(f"{name}: {total - agreements[name]:.0f} compared calls agree; changes: {net.workflows(name)['changes']}")


def history(net: Client, healthy_since: int) -> str:
    """Returns the records that `ditto-judge` reads, and checks the amounts, which the model does not know."""
    file = net.settings("first.network.toml")
    genesis, slot_seconds = file["network"]["genesis_seconds"], file["network"]["slot_seconds"]
    pin_lag = file["chains"]["1"]["pin_lag_seconds"]
    start, end = ((time - genesis) // slot_seconds for time in (healthy_since, net.time()))
    workflows = observe(net)
    transfers = [transfer(net, log) for log in net.logs(net.token)]

    def balance(address: str, time: int) -> int:
        return sum(one.amount * ((one.target == address) - (one.source == address)) for one in transfers if one.time <= time)

    def debt(slot: int) -> int:
        pin = genesis + slot * slot_seconds - pin_lag
        return balance(CLAIMS, pin) - balance(PAYEES["script"], pin)

    def record(kind: str, *numbers: int) -> str:
        return f"{kind}: {' '.join(map(str, numbers))}\n"

    text = record("clock", genesis, slot_seconds, pin_lag) + record("patience", start, end, PATIENCE_SLOTS)
    text += record("period", ATTEMPT_EVERY)
    for one in transfers:
        text += record("block", one.time, balance(net.sender, one.time), *([one.amount] if one.target == INBOX else []))
    triggers = {
        "schedule": ("every", EVERY, PHASE),
        "event": ("event",),
        "condition": ("crossing", THRESHOLD),
        "script": ("every", 1, 0),
    }
    for name, workflow in workflows.items():
        kind, *numbers = triggers[name]
        text += record(f"workflow {name} {kind}", workflow.id, workflow.time, LATE_HOURS, *numbers)
        for operation in workflow.operations:
            paid, events = operation.paid, []
            if name == "event":
                events = [1 << bit for bit in range(paid.bit_length()) if paid >> bit & 1]
            else:
                assert paid in (0, debt(operation.slot) if name == "script" else 1), f"{name}: {operation}"
            text += record(f"execution {'paid' if paid else 'rearmed'}", workflow.id, operation.slot, operation.time, *events)
        if name == "script":
            text += record("empty", *(slot for slot in range(end) if debt(slot) == 0))
    return text


def serve(net: Client, node: list[str], crosses_fork: bool, has_access_lists: bool = False) -> None:
    start_node(net, node)
    found(net)
    settled = int(net.block()["number"], 16) + net.settings("first.network.toml")["network"]["set_settles_blocks"]
    publish(net)
    net.wait_for("the operator set has settled", lambda: int(net.block()["number"], 16) >= settled)
    healthy_since = net.time()
    exercise(net, None)
    if crosses_fork:
        assert not net.has_forked(), "the fork came before the first round ended; schedule it later"
        if isinstance(net.chain, Geth):
            net.chain.schedule_fork(net.time() + FORK_NOTICE_SECONDS)
        net.wait_for("the fork", net.has_forked)
    exercise(net, "access_lists" if has_access_lists else None)
    (net.directory / "history.log").write_text(history(net, healthy_since))
    print(net.run("ditto-judge", "history.log"))
    found_another(net)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--without-fork", action="store_true", help="run both rounds under the chain's first rules")
    parser.add_argument("--access-lists", action="store_true", help="operators must use `eth_getBlockAccessList` after the fork")
    parser.add_argument("binaries", type=Path, metavar="BIN_DIR")
    parser.add_argument("node", nargs=argparse.REMAINDER, metavar="NODE")
    options = parser.parse_args()
    with Client.temporary("client", options.binaries) as net:
        serve(net, options.node, not options.without_fork, options.access_lists)


if __name__ == "__main__":
    main()
