"""A network with a public chain's preset, and standalone executors whose endpoints are far away."""

import re
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from chain import address
from delay import Delay
from evm import ANVIL, ETHER, calldata
from paced_chain import PacedChain, Preset
from processes import Processes, free_port, is_ready
from system import ROOT

# The chain begins in the past, because anvil gives each block of the setup a second of its own.
SETUP_SECONDS = 600


@dataclass(frozen=True)
class Executor:
    name: str
    signer: str
    listen: str


class VaultNetwork(Processes):
    chain: PacedChain
    entry_point: str

    def __init__(self, binaries: Path, directory: Path, preset: Preset) -> None:
        super().__init__(directory)
        self.preset = preset
        self.binaries = binaries
        self.executors: list[Executor] = []

    def found(self) -> None:
        (self.directory / "home").mkdir()
        (self.directory / "node_modules").symlink_to(ROOT / "node_modules")
        genesis = str(int(time.time()) - SETUP_SECONDS)
        self.start("anvil", ANVIL, "--host", "127.0.0.1", "--port", "0", "--timestamp", genesis, *self.preset.anvil_options())
        listening = self.wait_for("the chain", lambda: re.search(r"Listening on (\S+)\n", self.log("anvil")))
        self.chain = PacedChain(f"http://{listening[1]}", self.preset)
        self.environment["DITTO_NODE_URL"] = self.chain.url
        keys = ("--founder", self.new_key("founder"), "--aggregator", self.new_key("submitter"))
        bootstrap = f"/ip4/127.0.0.1/tcp/{free_port()}"
        self.command("network", "init", "--preset", self.preset.name, "--name", "vaults", *keys, "--bootstrap", bootstrap)
        file = self.directory / "network.toml"
        file.write_text(re.sub(r"(?m)^slot_blocks = \d+", f"slot_blocks = {self.preset.turn_blocks}", file.read_text()))
        self.command("network", "apply", "--key", "founder", "--yes")
        self.entry_point = self.command("network", "address", "DittoEntryPoint").strip()

    def register(self, powers: list[int]) -> None:
        """Takes the steps of docs/executors-guide.md for an operator with each voting power."""
        center = self.command("network", "address").strip()
        assignments = []
        for index, power in enumerate(powers):
            name = f"executor-{index}"
            assignments.append(f"{self.new_key(f'{name}.controller')}={power}")
            self.new_key(f"{name}.consensus")
            self.executors.append(Executor(name, self.new_key(f"{name}.signer"), f"127.0.0.1:{free_port()}"))
            keys = "".join(f'keys.{kind}.file = "{name}.{kind}"\n' for kind in ("signer", "consensus"))
            (self.directory / f"{name}.toml").write_text(f'state_dir = "{name}.state"\n{keys}')
            options = ("--config", f"{name}.toml", "--keystore", f"{name}.controller", "--contract-addr", center)
            self.command("operator", "register", *options, "--send", "--yes")
        self.command("network", "power", *assignments, "--key", "founder", "--yes")
        for executor in self.executors:
            secrets_by_name = {"OPERATOR_PRIVATE_KEY": self.secret(f"{executor.name}.controller"), **self.signer_of(executor)}
            for step in (("register",), ("set-signer", "--address", executor.signer), ("activate",)):
                arguments = (*step, "--contract-addr", self.entry_point, "--send", "--yes")
                self.output_of(self.binaries / "ditto-operator", *arguments, variables=secrets_by_name)
        self.chain.stop_mining()

    def start_executors(self, latency_ms: int) -> None:
        threading.Thread(target=self.chain.keep_pace, args=(self.stopping,), daemon=True).start()
        for executor in self.executors:
            self.chain.ask("anvil_setBalance", executor.signer, hex(10 * ETHER))
            url = Delay(self.chain.url, latency_ms).url
            state = self.directory / f"{executor.name}.alone"
            options = ("--node-url", url, "--contract-addr", self.entry_point, "--set", f"state_dir={state}")
            variables = {**self.signer_of(executor), "DITTO_TELEMETRY__LISTEN": executor.listen}
            self.start(executor.name, self.binaries / "ditto-operator", "run", *options, variables=variables)
        self.wait_for("the first epoch", lambda: self.on_duty(self.chain.head + 1))

    def on_duty(self, number: int) -> Executor | None:
        call = {"to": self.entry_point, "data": f"0x{calldata('executorAt(uint256)', number).hex()}"}
        signer = address(int(self.chain.ask("eth_call", call, "latest"), 16))
        return next((executor for executor in self.executors if executor.signer == signer), None)

    def is_ready(self, executor: Executor) -> bool:
        return is_ready(f"http://{executor.listen}")

    def command(self, program: str, *arguments: str) -> str:
        return self.output_of(self.binaries / f"ditto-{program}", *arguments)

    def new_key(self, name: str) -> str:
        return self.write_key(self.directory / name, self.chain)

    def secret(self, name: str) -> str:
        return (self.directory / name).read_text()

    def signer_of(self, executor: Executor) -> dict[str, str]:
        return {"EXECUTOR_PRIVATE_KEY": self.secret(f"{executor.name}.signer")}
