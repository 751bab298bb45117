"""A network with a public chain's preset, whose nodes keep their default settings."""

import math
import time
from dataclasses import dataclass, field

from scenarios.chain import Slots
from scenarios.crash.bundles import Bundles
from scenarios.deployment import Deployment
from scenarios.jobs.network import HOUR, JobNetwork
from scenarios.jobs.paced_chain import PacedChain, Preset
from scenarios.jobs.rollup import SETTLING_SECONDS
from scenarios.sockets import free_port

# anvil gives each block of the setup a second of its own, and the operator set must settle afterwards.
SETUP_SECONDS = 2 * HOUR
VOTING_POWER = 100
# As `ditto-network init` writes it.
PUBLIC_AFTER_BLOCKS = 2
# Nodes estimate the chain's pace from fewer blocks.
PAST_BLOCKS = 32


@dataclass(kw_only=True)
class CrashNetwork(JobNetwork):
    preset: Preset
    sends_bundles: bool
    chain: PacedChain = field(init=False, repr=False)
    slots: Slots = field(init=False)
    bundles: Bundles = field(default_factory=Bundles, init=False)
    # The aggregator, and the operators as standbys.
    submitters: list[str] = field(default_factory=list, init=False)

    def found(self) -> None:
        anvil = self.start_anvil("anvil", f"{self.preset.anvil_options()} --timestamp {int(time.time()) - SETUP_SECONDS}")
        self.chain = PacedChain(anvil.url, self.preset)
        deployment = Deployment(self, "crash")
        deployment.init("--preset", self.preset.name, "--name", "crash")
        deployment.omit_vaults()
        deployment.edit("(?=edition_2_from)", f"set_settles_seconds = {SETTLING_SECONDS}\n")
        deployment.apply()
        deployment.add_aggregator()
        names = [f"operator-{index}" for index in range(self.operators)]
        controllers = [deployment.add_operator(name, f'authors.listen = "127.0.0.1:{free_port()}"') for name in names]
        deployment.give_power(dict.fromkeys(controllers, VOTING_POWER))
        self.submitters = [deployment.submitter, *(self.key(f"{name}.signer") for name in names)]
        self.file = self.directory / "settings.toml"
        self.file.write_text(deployment.run("ditto-operator", "config", "show"))
        rules = self.settings()["network"]
        self.slots = Slots(rules["genesis_seconds"], rules["slot_seconds"])

    def next_block_time(self) -> float:
        """Slots begin a second after a block."""
        pace = self.preset.block_seconds
        origin = self.slots.genesis - 1
        return origin + math.ceil((time.time() - origin) / pace) * pace

    def past_block_times(self) -> list[int]:
        """The timestamps of the blocks that bring the chain to the present."""
        upcoming = self.next_block_time()
        return [int(upcoming - age * self.preset.block_seconds) for age in range(PAST_BLOCKS, 0, -1)]

    def launch(self, name: str) -> None:
        """Announced builders need HTTPS, so the aggregator gets the local one as its own. Standbys submit publicly anyway."""
        route = {"submission.builders": [self.bundles.url], "submission.public_after_blocks": PUBLIC_AFTER_BLOCKS}
        self.start_node(name, overrides=route if self.sends_bundles and self.nodes[name].role == "aggregator" else None)

    def contract(self, name: str) -> str:
        return str(self.settings()["chains"][str(self.preset.chain_id)]["contracts"][name])

    def submitter_balance(self) -> int:
        return sum(map(self.chain.balance, self.submitters))
