"""A network with a public chain's preset, and standalone executors whose endpoints are far away."""

import threading
import time
import tomllib
from dataclasses import dataclass, field

from scenarios.abi import read
from scenarios.chain import ETHER, GWEI
from scenarios.deployment import Deployment
from scenarios.geth.chain import Geth
from scenarios.jobs.paced_chain import PacedChain, Preset
from scenarios.network import Network
from scenarios.proxy import Proxy
from scenarios.sockets import free_port

# The chain begins in the past, because anvil gives each block of the setup a second of its own.
SETUP_SECONDS = 600
KEY_FUNDS = 10 * ETHER
# The default of `executor.max_fee_wei`.
FEE_LIMIT = 500 * GWEI


@dataclass(frozen=True)
class Executor:
    name: str
    signer: str
    listen: str


@dataclass(kw_only=True)
class VaultNetwork(Network):
    preset: Preset
    chain: PacedChain | Geth = field(init=False)
    entry_point: str = field(init=False)
    # What a vault deposits for each workflow.
    entry_deposit: int = field(init=False)
    executors: list[Executor] = field(default_factory=list, init=False)

    def start_paced_chain(self) -> PacedChain:
        genesis = int(time.time()) - SETUP_SECONDS
        anvil = self.start_anvil("anvil", f"{self.preset.anvil_options()} --timestamp {genesis}")
        return PacedChain(anvil.url, self.preset)

    def fund(self, address: str) -> str:
        self.chain.fund(address, KEY_FUNDS)
        return address

    def found(self, powers: list[int], geth: Geth | None = None) -> None:
        """Takes the steps of docs/operator/executor.md for an operator with each voting power."""
        self.chain = geth or self.start_paced_chain()
        deployment = Deployment(self, "vaults")
        deployment.init("--preset", self.preset.name, "--name", "vaults")
        deployment.edit(r"(?m)^slot_blocks = \d+", f"slot_blocks = {self.preset.turn_blocks}")
        deployment.apply()
        self.entry_point = deployment.manage("address", "DittoEntryPoint")
        self.entry_deposit = tomllib.loads(deployment.file.read_text())["vaults"]["entry_deposit_wei"]
        names = [f"executor-{index}" for index in range(len(powers))]
        deployment.give_power({deployment.add_operator(name): power for name, power in zip(names, powers, strict=True)})
        for name in names:
            self.add_executor(name)
        if isinstance(self.chain, PacedChain):
            self.chain.stop_mining()

    def add_executor(self, name: str) -> None:
        executor = Executor(name, self.key(f"{name}.signer"), f"127.0.0.1:{free_port()}")
        self.executors.append(executor)
        keys = {"OPERATOR_PRIVATE_KEY": self.secret(f"{name}.controller"), **self.signer_of(executor)}
        options = ("--node-url", self.chain.url, "--contract-addr", self.entry_point, "--send", "--yes")
        for step in (("register",), ("set-signer", "--address", executor.signer), ("activate",)):
            self.run("ditto-operator", *step, *options, variables=keys)

    def start_executors(self, latency_ms: int, highest_base_fee: int) -> None:
        limit = f"--set=executor.max_fee_wei={max(FEE_LIMIT, 2 * highest_base_fee)}"
        if isinstance(self.chain, PacedChain):
            threading.Thread(target=self.chain.keep_pace, args=(self.stopping,), daemon=True).start()
        url = Proxy(self, "proxy", self.chain, round_trip_ms=latency_ms).url
        for executor in self.executors:
            state = self.directory / f"{executor.name}.alone"
            options = ("--node-url", url, "--contract-addr", self.entry_point, "--set", f"state_dir={state}")
            variables = {**self.signer_of(executor), "DITTO_TELEMETRY__LISTEN": executor.listen}
            self.start(executor.name, "ditto-operator", "run", *options, limit, variables=variables)
        self.wait_for("the first epoch", lambda: self.on_duty(self.chain.head + 1))

    def on_duty(self, number: int) -> Executor | None:
        signer = read(self.chain, self.entry_point, "executorAt(uint256) returns address", number)
        return next((executor for executor in self.executors if executor.signer == signer.lower()), None)

    def secret(self, name: str) -> str:
        return (self.directory / name).read_text()

    def signer_of(self, executor: Executor) -> dict[str, str]:
        return {"EXECUTOR_PRIVATE_KEY": self.secret(f"{executor.name}.signer")}
