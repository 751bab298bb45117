"""A network that an earlier release serves, with one owner who pays in a token."""

import argparse
import contextlib
import json
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from scenarios.abi import read
from scenarios.network import Network
from scenarios.processes import ROOT, Failure

SLOT_SECONDS = 2
# An unlocked address that deploys and funds.
DEPLOYER = "0x" + "60" * 20
OWNER_KEY = "owner.key"
ANY_TRANSFER = 'call = "transfer(address,uint256)"'
# What the scripts of these scenarios begin with.
PRELUDE = """
    import { encodeFunctionData, parseAbi } from "viem";
    const abi = parseAbi(["function transfer(address, uint256)"]);
    const pay = (to, amount) => ({ to: "TOKEN", data: encodeFunctionData({ abi, args: [to, BigInt(amount)] }) });
    const numbered = (number) => `0x${BigInt(number).toString(16).padStart(40, "0")}`;
"""


def parser(name: str, description: str | None) -> argparse.ArgumentParser:
    result = argparse.ArgumentParser(prog=f"python -m scenarios.upgrades.{name}", description=description)
    result.add_argument("earlier", type=Path, help="folder with the earlier binaries, from scripts/earlier-release.sh")
    result.add_argument("--bin", type=Path, default=ROOT / "target/debug", help="folder with the binaries under test")
    return result


@dataclass(kw_only=True)
class UpgradedNetwork(Network):
    patience_seconds = 180

    earlier_binaries: Path
    token: str = field(init=False)
    account: str = field(init=False)
    # The tables with which a manifest reaches the network.
    connection: str = field(init=False)

    @contextlib.contextmanager
    def earlier_release(self) -> Iterator[None]:
        """Commands and nodes that start meanwhile are the earlier release's."""
        current = self.binaries
        self.binaries = self.earlier_binaries.resolve()
        try:
            yield
        finally:
            self.binaries = current

    def expect(self, what: str, holds: Callable[[], bool]) -> None:
        self.wait_for(what, holds)
        print(f"ok      {what}", flush=True)

    def expect_refusal(self, step: str, *arguments: object) -> None:
        """A command of `ditto-operator` fails, and names this step."""
        result = self.try_run("ditto-operator", *arguments)
        if result.returncode == 0 or step not in result.stderr + result.stdout:
            raise Failure(f"`{' '.join(result.args)}` should fail with '{step}':\n{result.stdout}{result.stderr}")

    def start_chain(self) -> None:
        self.chain = self.start_anvil("anvil", "--hardfork prague --auto-impersonate --slots-in-an-epoch 1")
        self.variables["ETH_RPC_URL"] = self.chain.url
        self.fund(DEPLOYER)

    def send(self, *arguments: object) -> str:
        """Returns the address of the created contract, if any."""
        receipt = json.loads(self.cast("send", "--json", "--sync", "--unlocked", "--from", DEPLOYER, *arguments))
        if receipt["status"] != "0x1":
            raise Failure(f"a transaction reverted: {receipt}")
        return str(receipt["contractAddress"])

    def pending_transaction(self, sender: str) -> str | None:
        """The hash of one of this sender's transactions in the pool."""
        pool = self.chain.ask("txpool_content")["pending"]
        own = [sent for other, sent in pool.items() if other.lower() == sender]
        return next((str(transaction["hash"]) for sent in own for transaction in sent.values()), None)

    def create(self, bytecode: str, types: str = "", *arguments: object) -> str:
        return self.send("--create", bytecode, f"constructor({types})", *arguments)

    def create_token(self) -> str:
        return self.create(current_bytecode("DemoToken"), "string,string", "Demo", "DEMO")

    def mint(self, holder: str, amount: int, token: str | None = None) -> None:
        self.send(token or self.token, "mint(address,uint256)", holder, amount)

    def paid(self, holder: str, token: str | None = None) -> int:
        return int(read(self.chain, token or self.token, "balanceOf(address) returns uint256", holder))

    def workflow(self, *arguments: object) -> str:
        """Runs a command as the owner."""
        return self.run("ditto-operator", "workflow", *arguments, "--key", OWNER_KEY, "--yes")

    def open_account(self, *options: object) -> None:
        self.key(OWNER_KEY)
        self.account = json.loads(self.workflow("account", "new", "--deposit", "1 ether", "--json", *options))["account"]
        self.token = self.create_token()
        self.mint(self.account, 10_000)
        self.connect()

    def connect(self) -> None:
        """Takes the manifests' tables from the network that commands go to."""
        template = self.directory / "template"
        shutil.rmtree(template, ignore_errors=True)
        (self.directory / "settings.toml").write_text(self.run("ditto-operator", "config", "show"))
        self.run("ditto-operator", "workflow", "new", template, "--network", "settings.toml", "--account", self.account)
        _, heading, tables = (template / "workflow.toml").read_text().partition("# The chains")
        self.connection = heading + tables

    def publish(self, name: str, settings: str, run: str, token: str | None = None, rule: str = ANY_TRANSFER) -> None:
        """`run` is a script's function. It can `pay` in the token as `rule` allows, and to `numbered` addresses."""
        token = token or self.token
        folder = self.directory / name
        folder.mkdir()
        (folder / "workflow.ts").write_text(f"{PRELUDE.replace('TOKEN', token)}export default {{ run: {run} }};")
        (folder / "workflow.toml").write_text(f"""
            name = "{name}"
            account = "{self.account}"
            target_chain = 31337
            {settings}
            policy.max_call_gas = 1000000
            policy.max_fee_per_gas = "100 gwei"
            policy.allow = [{{ target = "{token}", {rule} }}]
            {self.connection}
        """)
        self.workflow("publish", name, "--beside")

    def on_transfers_to(self, holder: str) -> str:
        """A manifest's trigger."""
        signature = "Transfer(address indexed from, address indexed to, uint256 value)"
        event = f'signature = "{signature}", contractAddress = "{self.token}", chainId = 31337, filter.to = "{holder}"'
        return f"triggers = [{{ event = {{ {event} }} }}]"


def current_bytecode(contract: str) -> str:
    return str(json.loads((ROOT / f"abi/{contract}.json").read_text())["bytecode"])
