"""The network that all jobs share.

Its chain begins six days ago. Jobs publish then, and the nodes start today, so events can be days old without a changed clock.
"""

import functools
import json
import os
import re
import shutil
import signal
import subprocess
import time
import tomllib
from pathlib import Path

from chain import CHAIN_ID, Chain
from delay import Delay
from evm import ANVIL, CAST, Failure, block, fund
from nodes import children, status
from processes import START_SECONDS, Processes, is_ready
from system import run

HOUR = 3600
DAY = 24 * HOUR
# Less than a week, so that a weekly schedule has only one due time.
AGE_DAYS = 6
SLOT_SECONDS = 2
OTHER_CHAIN_ID = 31338
OTHER_PIN_LAG_SECONDS = 3
OTHER_FINALITY_SECONDS = 30
# A change of the rules is announced this far ahead.
NOTICE_SLOTS = 10
# A chain's time passes in blocks of this distance. The nodes verify logs by the newest headers, and search for older ones.
PAST_BLOCK_SECONDS = 1500


def start_of_second() -> None:
    """Blocks that appear late in their second would delay every pin."""
    time.sleep(1.01 - time.time() % 1)


class Network(Processes):
    chain_id = CHAIN_ID
    chain: Chain
    # The network only reads this one.
    other_chain: Chain
    entry_point: str
    # The last block before the nodes started.
    last_past_block: int
    # The aggregator's address, and its balance in that block.
    submitter: str
    submitter_funds: int

    def __init__(self, binaries: Path, directory: Path, operators: int, latency_ms: int, calls_at_node: bool) -> None:
        super().__init__(directory)
        self.binaries = binaries
        self.latency_ms = latency_ms
        self.calls_at_node = calls_at_node
        # When any job last saw a balance change, by `time.monotonic`.
        self.last_payment = 0.0
        self.files = directory / "network"
        self.file = self.files / "network.toml"
        self.operators = [f"operator-{index}" for index in range(operators)]

    def found(self) -> None:
        """Lets the devnet set up contracts and keys, stops its nodes, and returns its chain to the day of the founding."""
        (self.directory / "home").mkdir()
        options = f"--keep --workflows 1 --watchers 0 --slots 1 --slot-seconds {SLOT_SECONDS} --age-days {AGE_DAYS}".split()
        options += ["--operators", str(len(self.operators)), "--ready-seconds", str(START_SECONDS)]
        options += ["--seed", self.directory.name, "--dir", str(self.files), "--anvil", str(ANVIL)]
        self.start("devnet", self.binaries / "ditto-devnet", *options)
        self.start_other_chain()
        self.wait_for("the devnet", lambda: "workflow publish" in self.log("devnet"))
        settings = tomllib.loads(self.file.read_text())
        target = settings["chains"][str(CHAIN_ID)]
        self.chain = Chain(target["rpc"][0])
        self.entry_point = target["contracts"]["entry_point"]
        self.submitter = settings["network"]["aggregator"]
        self.stop_devnet_nodes()
        self.rewind()
        self.announce_other_chain(target["contracts"]["attestation_center"], settings["network"]["genesis_seconds"])
        # The devnet's own workflow would share every batch.
        key = self.files / "owner.key"
        fund(self.chain, run(CAST, "wallet", "address", key.read_text().strip()).strip())
        owner = ("--network", self.file, "--key", key)
        self.output_of(self.binaries / "ditto-operator", "workflow", "cancel", "1", *owner, "--yes")
        self.add_other_chain(self.file)

    def start_other_chain(self) -> None:
        # anvil finalizes a block after two epochs.
        options = f"--chain-id {OTHER_CHAIN_ID} --slots-in-an-epoch {OTHER_FINALITY_SECONDS // 2} --hardfork prague --accounts 0"
        self.start("other-chain", ANVIL, "--host", "127.0.0.1", "--port", "0", *options.split())
        listening = self.wait_for("the other chain", lambda: re.search(r"Listening on (\S+)\n", self.log("other-chain")))
        self.other_chain = Chain(f"http://{listening[1]}")
        self.other_chain.ask("anvil_setLoggingEnabled", False)
        start_of_second()
        self.other_chain.ask("evm_setIntervalMining", 1)

    def announce_other_chain(self, center: str, genesis_seconds: int) -> None:
        """Operators read only the chains that governance has announced."""
        slot = (block(self.chain)["timestamp"] - genesis_seconds) // SLOT_SECONDS + NOTICE_SLOTS
        answer = run(CAST, "call", center, "announcement()(string)", "--json", "--rpc-url", self.chain.url)
        (text,) = json.loads(answer)
        text += f"\n#: changes.{slot}.chains.{OTHER_CHAIN_ID}.pin_lag_seconds = {OTHER_PIN_LAG_SECONDS}\n"
        governance = ("--node-url", self.chain.url, "--contract-addr", center, "--key", str(self.files / "governance.key"))
        run(self.binaries / "ditto-network", "call", "AttestationCenter.announce", text, *governance, "--yes")

    def add_other_chain(self, file: Path) -> None:
        with file.open("a") as settings:
            settings.write(f'\n[chains.{OTHER_CHAIN_ID}]\nrpc = ["{self.other_chain.url}"]\n')
            settings.write(f"pin_lag_seconds = {OTHER_PIN_LAG_SECONDS}\n")

    def stop_devnet_nodes(self) -> None:
        pids = [pid for pid in children(self.processes["devnet"].pid) if status(pid).get("Name", "").startswith("ditto-")]
        for pid in pids:
            os.kill(pid, signal.SIGTERM)
        self.wait_for("the end of the devnet's nodes", lambda: all(status(pid).get("State", "Z")[0] == "Z" for pid in pids))

    def rewind(self) -> None:
        self.chain.ask("evm_setIntervalMining", 0)
        head = block(self.chain)["number"]
        # The devnet spans the age with blocks that are many minutes apart.
        founded = 0
        while block(self.chain, founded + 1)["timestamp"] - block(self.chain, founded)["timestamp"] < PAST_BLOCK_SECONDS:
            founded += 1
        self.chain.ask("anvil_rollback", head - founded)
        self.chain.ask("evm_setTime", block(self.chain)["timestamp"] + 1)
        self.chain.ask("evm_setIntervalMining", 1)

    def pass_time(self, until: int) -> None:
        """Mines up to this Unix time, and continues from there with a block per second."""
        self.chain.ask("evm_setIntervalMining", 0)
        for timestamp in range(block(self.chain)["timestamp"] + PAST_BLOCK_SECONDS, until, PAST_BLOCK_SECONDS):
            self.chain.ask("evm_mine", timestamp)
        self.chain.ask("evm_setTime", until)
        self.chain.ask("evm_setIntervalMining", 1)

    def start_nodes(self) -> None:
        """Brings the chain to the present, and starts the nodes without the state that they had before the rewind."""
        self.pass_time(int(time.time()) - 60)
        self.chain.ask("evm_setIntervalMining", 0)
        # anvil keeps its offset from the clock in whole seconds.
        start_of_second()
        self.chain.ask("evm_setTime", int(time.time()))
        self.chain.ask("evm_mine")
        start_of_second()
        self.chain.ask("evm_setIntervalMining", 1)
        self.last_past_block = block(self.chain)["number"]
        self.submitter_funds = self.balance(self.submitter)
        proxies = self.start_proxies()
        for name in ("aggregator", *self.operators):
            self.start_node(name, proxies)
        for name in ("aggregator", *self.operators):
            self.wait_for(name, functools.partial(self.is_ready, name))

    def start_proxies(self) -> dict[str, str]:
        """The URLs that the nodes use in place of the chains' own."""
        return {chain.url: Delay(chain.url, self.latency_ms).url for chain in self.chains() if self.latency_ms}

    def chains(self) -> list[Chain]:
        return [self.chain, self.other_chain]

    def balance(self, holder: str) -> int:
        return int(self.chain.ask("eth_getBalance", holder, "latest"), 16)

    def start_node(self, name: str, endpoints: dict[str, str]) -> None:
        file = self.files / f"{name}.toml"
        self.prepare_node(name, file)
        settings = file.read_text()
        for direct, delayed in endpoints.items():
            settings = settings.replace(f'"{direct}"', f'"{delayed}"')
        if self.calls_at_node:
            if 'calls = "auto"' not in settings:
                raise Failure(f"{file} does not say where calls run")
            settings = settings.replace('calls = "auto"', 'calls = "node"')
        file.write_text(settings)
        if name in self.operators:
            self.start(name, self.binaries / "ditto-operator", "run", "--config", file, "--new-journal")
        else:
            self.start(name, self.binaries / "ditto-aggregator", "run", "--config", file)

    def prepare_node(self, name: str, file: Path) -> None:
        self.add_other_chain(file)
        shutil.rmtree(self.files / name)

    def listens(self, name: str, table: str) -> str:
        return f"http://{tomllib.loads((self.files / f'{name}.toml').read_text())[table]['listen']}"

    def is_ready(self, name: str) -> bool:
        return is_ready(self.listens(name, "telemetry"))

    def workflow(self, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
        """Runs an author's command, at a priority that leaves the nodes their time."""
        return self.attempt("nice", self.binaries / "ditto-operator", "workflow", *arguments)
