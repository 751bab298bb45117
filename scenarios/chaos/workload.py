"""The workflows, and the user who triggers them. Each run mints a token, so the token's logs show all that executed."""

import json
import re
import shutil
from dataclasses import dataclass
from enum import IntEnum
from pathlib import Path

from scenarios.abi import calldata, read
from scenarios.chain import CHAIN_ID, address
from scenarios.chaos.chain import MinedChain
from scenarios.network import Founding, Network

# A balance that scripts read and report. A lying endpoint changes it.
PRICE = 0x5EED0FC4A05C0DE0
# A schedule catches up only on its last due time, so its period is longer than any outage with its retries.
PERIOD_SLOTS = 30
PHASES = range(0, PERIOD_SLOTS, 5)
# The first one that is published.
HEARTBEAT_ID = 1
MINT = "mint(address,uint256)"
TRANSFER = "transfer(address,uint256)"


class Holder(IntEnum):
    """The addresses that hold the token."""

    ORACLE = 0x10000
    HEARTBEAT = 0x20000
    INBOX = 0x30000
    OUTBOX = 0x40000
    WALLET = 0x50000
    SHOP = 0x60000
    # Hostile workflows run while it has a balance.
    SWITCH = 0x70000
    THIEF = 0x80000
    # Plus the schedule's phase.
    PAYEE = 0x90000
    # Plus the position in the payroll.
    EMPLOYEE = 0xA0000


@dataclass(frozen=True)
class Transfer:
    to: int
    amount: int
    timestamp: int


class Workload:
    def __init__(self, network: Network, chain: MinedChain, founding: Founding) -> None:
        self.network = network
        self.chain = chain
        self.founding = founding
        self.account = founding.account
        self.token = founding.token
        # Strangers used the token before it.
        self.first_block = chain.block().number
        self.is_hostile = False
        # The tables that tell a manifest of the network.
        self.connection = ""
        for holder in Holder:
            chain.ask("anvil_impersonateAccount", address(holder))
            chain.fund(address(holder))
        self.send(Holder.ORACLE, MINT, Holder.ORACLE, PRICE)

    def publish(self) -> None:
        event = f"""event.signature = "Transfer(address indexed from, address indexed to, uint256 value)"
            event.contractAddress = "{self.token}"
            event.chainId = {CHAIN_ID}
            event.filter.to = "{address(Holder.INBOX)}" """
        workflows: list[tuple[str, int, str]] = [
            ("heartbeat", Holder.HEARTBEAT, "every = 1"),
            ("forward", Holder.OUTBOX, event),
            ("top-up", Holder.WALLET, self.condition(Holder.WALLET, "EQUAL")),
            ("hostile", Holder.THIEF, self.condition(Holder.SWITCH, "GREATER_THAN")),
            *(("payment", Holder.PAYEE + phase, f"every = {PERIOD_SLOTS}\nphase = {phase}") for phase in PHASES),
        ]
        template = self.network.directory / "template"
        self.network.run(
            "ditto-operator", "workflow", "new", template, "--network", self.founding.file, "--account", self.account
        )
        tables = re.split(r"^(?=\[)", (template / "workflow.toml").read_text(), flags=re.MULTILINE)
        self.connection = "".join(table for table in tables if table.startswith(("[network", "[chains")))
        for kind, to, trigger in workflows:
            manifest = f"""overlap = {json.dumps(kind == "heartbeat")}
                [[triggers]]
                {trigger}
                [args]
                chainId = {CHAIN_ID}
                token = "{self.token}"
                source = "{address(Holder.SWITCH if kind == "hostile" else Holder.ORACLE)}"
                to = "{address(to)}"
                [policy]
                max_call_gas = 1000000
                max_fee_per_gas = "100 gwei"
                max_fees_per_day = "unlimited"
                [[policy.allow]]
                target = "{self.token}"
                call = "mint(address to, uint256 amount)"
                """
            self.publish_one(f"{kind}-{to:x}", "hostile.ts" if kind == "hostile" else "honest.ts", manifest)

    def publish_one(self, name: str, script: str, manifest: str) -> None:
        folder = self.network.directory / "workflows" / name
        folder.mkdir(parents=True)
        shutil.copy(Path(__file__).with_name(script), folder / "workflow.ts")
        header = f"""name = "{name}"
            code = "workflow.ts"
            account = "{self.account}"
            target_chain = {CHAIN_ID}
            """
        (folder / "workflow.toml").write_text(header + manifest + self.connection)
        self.network.run("ditto-operator", "workflow", "publish", folder, "--yes", "--beside", "--key", self.founding.owner_key)

    def condition(self, holder: Holder, comparison: str) -> str:
        return f"""onchain.target = "{self.token}"
            onchain.abi = "balanceOf(address) returns (uint256)"
            onchain.args = ["{address(holder)}"]
            onchain.chainId = {CHAIN_ID}
            onchain.onchainCondition = {{ condition = "{comparison}", value = "0" }}"""

    def act(self, slot: int) -> None:
        """Emits an event, and empties the wallet."""
        if slot % 3 == 0:
            self.send(Holder.INBOX, MINT, Holder.INBOX, slot)
        if slot % 7 == 0 and (balance := self.balance(Holder.WALLET)):
            self.send(Holder.WALLET, TRANSFER, Holder.SHOP, balance)
        # In every slot, because a reorganisation may undo it.
        balance = self.balance(Holder.SWITCH)
        if self.is_hostile and not balance:
            self.send(Holder.SWITCH, MINT, Holder.SWITCH, 1)
        elif balance and not self.is_hostile:
            self.send(Holder.SWITCH, TRANSFER, Holder.SWITCH + 1, balance)

    def send(self, sender: Holder, function: str, to: int, amount: int) -> None:
        data = calldata(function, address(to), amount)
        call = {"from": address(sender), "to": self.token, "data": f"0x{data.hex()}", "gas": hex(200_000)}
        with self.chain.lock:
            self.chain.ask("eth_sendTransaction", call)

    def balance(self, holder: int) -> int:
        with self.chain.lock:
            return int(read(self.chain, self.token, "balanceOf(address) returns uint256", address(holder)))

    def transfers(self) -> list[Transfer]:
        logs = self.chain.ask("eth_getLogs", {"address": self.token, "fromBlock": hex(self.first_block)})
        return [Transfer(int(log["topics"][2], 16), int(log["data"], 16), int(log["blockTimestamp"], 16)) for log in logs]
