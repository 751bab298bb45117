"""The network that all jobs share.

Its chain begins six days ago. Jobs publish then, and the nodes start today, so events can be days old without a changed clock.
"""

import subprocess
import time
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, ClassVar

from scenarios.abi import announcement
from scenarios.chain import CHAIN_ID, Chain
from scenarios.network import Founding, Network
from scenarios.proxy import Proxy

HOUR = 3600
DAY = 24 * HOUR
# Less than a week, so that a weekly schedule has only one due time.
AGE_DAYS = 6
SLOT_SECONDS = 2
OTHER_CHAIN_ID = 31338
OTHER_PIN_LAG_SECONDS = 3
OTHER_FINALITY_SECONDS = 30
# Nodes need ten slots of notice, and the chain moves on while the command runs.
NOTICE_SLOTS = 300
# A chain's time passes in blocks of this distance. The nodes verify logs by the newest headers, and search for older ones.
PAST_BLOCK_SECONDS = 1500
NICE = "/usr/bin/nice"


def start_of_second() -> None:
    """Blocks that appear late in their second would delay every pin."""
    time.sleep(1.01 - time.time() % 1)


@dataclass
class JobNetwork(Network):
    chain_id: ClassVar[int] = CHAIN_ID
    devnet_flags: ClassVar[tuple[str, ...]] = ()
    operator_flags: ClassVar[tuple[str, ...]] = ()

    operators: int = 1
    latency_ms: int = 0
    calls_at_node: bool = False
    age_days: int = AGE_DAYS
    founding: Founding = field(init=False)
    # What authors name with `--network`.
    file: Path = field(init=False)
    # The network only reads this one.
    other_chain: Chain = field(init=False)
    # The nodes' endpoints by chain id, if they have latency.
    proxies: dict[int, Proxy] = field(default_factory=dict, init=False)
    # The last block before the nodes started, and the aggregator's balance in it.
    last_past_block: int = field(init=False)
    submitter_funds: int = field(init=False)
    # When any job last saw a balance change, by `time.monotonic`.
    last_payment: float = field(default=0.0, init=False)

    def found(self) -> None:
        age = ("--age-days", self.age_days, "--stay-in-past", *self.devnet_flags)
        self.founding = self.start_devnet("--operators", self.operators, "--slot-seconds", SLOT_SECONDS, "--watchers", 0, *age)
        self.file = self.founding.file
        self.start_other_chain()
        self.announce_other_chain()
        for file in (self.file, *(node.config for node in self.nodes.values())):
            file.write_text(file.read_text() + self.other_chain_table())

    def settings(self) -> dict[str, Any]:
        return tomllib.loads(self.file.read_text())

    def contract(self, name: str) -> str:
        return str(self.settings()["chains"][str(self.chain_id)]["contracts"][name])

    def submitter_balance(self) -> int:
        return self.chain.balance(self.settings()["network"]["aggregator"])

    def start_other_chain(self) -> None:
        # anvil finalizes a block after two epochs.
        options = f"--chain-id {OTHER_CHAIN_ID} --slots-in-an-epoch {OTHER_FINALITY_SECONDS // 2} --hardfork prague --accounts 0"
        self.other_chain = self.start_anvil("other-chain", options)
        start_of_second()
        self.other_chain.mine_every(1)

    def govern(self, function: str, *arguments: object) -> None:
        contract = ("--node-url", self.chain.url, "--contract-addr", self.contract("attestation_center"))
        self.run("ditto-network", "call", function, *arguments, *contract, "--key", self.founding.governance_key, "--yes")

    def announce(self, change: str, notice_slots: int) -> int:
        """Adds a change such as `attempts = 5` to the announcement, and returns its first slot."""
        slot = (self.chain.block().timestamp - self.founding.slots.genesis) // SLOT_SECONDS + notice_slots
        text = announcement(self.chain, self.contract("attestation_center"))
        self.govern("AttestationCenter.announce", f"{text}\n#: changes.{slot}.{change}\n")
        return slot

    def announce_other_chain(self) -> None:
        """Operators read only the chains that governance has announced."""
        slot = self.announce(f"chains.{OTHER_CHAIN_ID}.pin_lag_seconds = {OTHER_PIN_LAG_SECONDS}", NOTICE_SLOTS)
        self.pass_time(int(self.founding.slots.start(slot)))

    def other_chain_table(self) -> str:
        return f'\n[chains.{OTHER_CHAIN_ID}]\nrpc = ["{self.other_chain.url}"]\npin_lag_seconds = {OTHER_PIN_LAG_SECONDS}\n'

    def chains(self) -> dict[int, Chain]:
        return {self.chain_id: self.chain, OTHER_CHAIN_ID: self.other_chain}

    def allow_fees(self, manifest: Path) -> None:
        """Raises a manifest's fee limit if the chain's base fee will exceed it. anvil's stays low."""

    def pass_time(self, until: int) -> None:
        """Mines up to this Unix time, and continues from there with a block per second."""
        self.chain.mine_every(0)
        for timestamp in range(self.chain.block().timestamp + PAST_BLOCK_SECONDS, until, PAST_BLOCK_SECONDS):
            self.chain.ask("evm_mine", timestamp)
        self.chain.ask("evm_setTime", until)
        self.chain.mine_every(1)

    def reach_present(self) -> None:
        self.pass_time(int(time.time()) - 60)
        self.chain.mine_every(0)
        # anvil keeps its offset from the clock in whole seconds.
        start_of_second()
        self.chain.ask("evm_setTime", int(time.time()))
        self.chain.ask("evm_mine")
        start_of_second()
        self.chain.mine_every(1)
        self.record_start()

    def record_start(self) -> None:
        self.last_past_block = self.chain.block().number
        self.submitter_funds = self.submitter_balance()

    def start_nodes(self) -> None:
        """Brings the chain to the present, and returns when all nodes are ready."""
        self.reach_present()
        self.start_proxies()
        self.launch_all()

    def start_proxies(self) -> None:
        if self.latency_ms:
            for chain_id, chain in self.chains().items():
                self.proxies[chain_id] = Proxy(self, f"proxy-{chain_id}", chain, round_trip_ms=self.latency_ms)

    def overrides(self) -> dict[str, object]:
        overrides: dict[str, object] = {f"chains.{chain_id}.rpc": [proxy.url] for chain_id, proxy in self.proxies.items()}
        if self.calls_at_node:
            overrides[f"chains.{self.chain_id}.evm.calls"] = "node"
        return overrides

    def launch(self, name: str) -> None:
        flags = self.operator_flags if self.nodes[name].role == "operator" else ()
        self.start_node(name, *flags, overrides=self.overrides())

    def launch_all(self) -> None:
        for name in self.nodes:
            self.launch(name)
        for name, node in self.nodes.items():
            self.wait_for(name, node.is_ready)

    def workflow(self, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
        """Runs an author's command, at a priority that leaves the nodes their time."""
        self.pause(0)
        return self.try_run(NICE, self.binaries / "ditto-operator", "workflow", *arguments)
