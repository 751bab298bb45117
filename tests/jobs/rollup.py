"""A network with Arbitrum's preset and one operator, founded with the commands of docs/founders-guide.md.

Its operations pay a data fee, and its transactions have a lower size limit.
"""

import re
import time
import tomllib
from pathlib import Path

from chain import Chain
from evm import ANVIL
from paced_chain import ARB_GAS_INFO, ARB_GAS_INFO_CODE, ARB_SYS, ARB_SYS_CODE, PRESETS
from processes import free_port
from system import ROOT

from network import AGE_DAYS, DAY, Network

(ARBITRUM,) = (preset for preset in PRESETS if preset.is_arbitrum)
# anvil lowers the base fee in every empty block, down to this many wei. A constant fee keeps prices comparable.
LOWEST_BASE_FEE = 7
# The preset counts blocks, which would take minutes to mine.
SETTLING_SECONDS = 1200


class Rollup(Network):
    chain_id = ARBITRUM.chain_id

    def found(self) -> None:
        (self.directory / "home").mkdir()
        (self.directory / "node_modules").symlink_to(ROOT / "node_modules")
        self.start_chain()
        self.write_key(self.directory / "founder", self.chain)
        bootstrap = f"/ip4/127.0.0.1/tcp/{free_port()}"
        options = ("--node-url", self.chain.url, "--key", "founder", "--bootstrap", bootstrap, "--nodes", str(self.files))
        command = (self.binaries / "ditto-network", "found", *options)
        # Without a confirmation, it only writes the network file.
        self.attempt(*command)
        file = self.directory / "network.toml"
        file.write_text(file.read_text().replace("edition_2_from", f"set_settles_seconds = {SETTLING_SECONDS}\nedition_2_from"))
        self.output_of(*command, "--yes")
        self.operators = ["operator"]
        self.file = self.files / "operator.toml"
        settings = tomllib.loads(self.file.read_text())
        self.entry_point = settings["chains"][str(self.chain_id)]["contracts"]["entry_point"]
        self.submitter = settings["network"]["aggregator"]
        self.chain.ask("evm_setIntervalMining", 1)

    def start_chain(self) -> None:
        genesis = int(time.time()) - AGE_DAYS * DAY
        options = f"--chain-id {self.chain_id} --hardfork osaka --gas-limit {2**40} --base-fee {LOWEST_BASE_FEE} --accounts 0"
        self.start("anvil", ANVIL, "--host", "127.0.0.1", "--port", "0", "--timestamp", str(genesis), *options.split())
        listening = self.wait_for("the chain", lambda: re.search(r"Listening on (\S+)\n", self.log("anvil")))
        self.chain = Chain(f"http://{listening[1]}")
        self.chain.ask("anvil_setLoggingEnabled", False)
        self.chain.ask("anvil_setCode", ARB_SYS, ARB_SYS_CODE)
        self.chain.ask("anvil_setCode", ARB_GAS_INFO, ARB_GAS_INFO_CODE)

    def chains(self) -> list[Chain]:
        return [self.chain]

    def prepare_node(self, name: str, file: Path) -> None:
        """Gives the node free ports in place of the default ones."""
        settings = re.sub(r'\[telemetry\]\nlisten = ".*"\n', "", file.read_text())
        for table in ("telemetry", "authors") if name in self.operators else ("telemetry",):
            settings += f'\n[{table}]\nlisten = "127.0.0.1:{free_port()}"\n'
        file.write_text(settings)
