"""A network with Arbitrum's preset and one operator, founded with the commands of docs/network/found.md.

Its operations pay a data fee, and its transactions have a lower size limit.
"""

import re
import time

from scenarios.chain import Chain
from scenarios.deployment import provide_entry_point
from scenarios.jobs.network import AGE_DAYS, DAY, JobNetwork
from scenarios.jobs.paced_chain import ARB_GAS_INFO, ARB_GAS_INFO_CODE, ARB_SYS, ARB_SYS_CODE, PRESETS
from scenarios.network import Node, Role
from scenarios.sockets import free_port

(ARBITRUM,) = (preset for preset in PRESETS if preset.is_arbitrum)
# anvil lowers the base fee in every empty block, down to this many wei. A constant fee keeps prices comparable.
LOWEST_BASE_FEE = 7
# The preset counts blocks, which would take minutes to mine.
SETTLING_SECONDS = 1200


class Rollup(JobNetwork):
    chain_id = ARBITRUM.chain_id
    operator_flags = ("--new-journal",)

    def found(self) -> None:
        self.start_chain()
        provide_entry_point(self)
        self.key("founder")
        bootstrap = f"/ip4/127.0.0.1/tcp/{free_port()}"
        nodes = self.directory / "network"
        password = self.directory / "nodes.password"
        password.touch(0o600)
        password.write_text("the nodes' password")
        keys = ("--key", "founder", "--nodes", nodes, "--nodes-password-file", password, "--light")
        command = ("found", "--node-url", self.chain.url, "--bootstrap", bootstrap, *keys)
        # Without a confirmation, it only writes the network file.
        self.try_run("ditto-network", *command)
        file = self.directory / "network.toml"
        file.write_text(file.read_text().replace("edition_2_from", f"set_settles_seconds = {SETTLING_SECONDS}\nedition_2_from"))
        self.run("ditto-network", *command, "--yes")
        self.add_node("aggregator", "telemetry")
        self.add_node("operator", "telemetry", "authors")
        self.file = self.nodes["operator"].config
        self.chain.mine_every(1)

    def start_chain(self) -> None:
        genesis = int(time.time()) - AGE_DAYS * DAY
        options = f"--chain-id {self.chain_id} --hardfork osaka --gas-limit {2**40} --base-fee {LOWEST_BASE_FEE} --accounts 0"
        self.chain = self.start_anvil("anvil", f"{options} --timestamp {genesis}")
        self.chain.ask("anvil_setCode", ARB_SYS, ARB_SYS_CODE)
        self.chain.ask("anvil_setCode", ARB_GAS_INFO, ARB_GAS_INFO_CODE)

    def chains(self) -> dict[int, Chain]:
        return {self.chain_id: self.chain}

    def add_node(self, role: Role, *servers: str) -> None:
        """Takes the file that `found` wrote, with free ports in place of the default ones."""
        file = self.directory / f"network/{role}.toml"
        settings = re.sub(r'\[telemetry\]\nlisten = ".*"\n', "", file.read_text())
        for table in servers:
            settings += f'\n[{table}]\nlisten = "127.0.0.1:{free_port()}"\n'
        file.write_text(settings)
        self.nodes[role] = Node(role, file)
