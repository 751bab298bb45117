"""Runs 1,000 vault workflows, a fifth of them bad, through three faults, and judges them by balances: docs/jobs.md."""

import argparse
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from scenarios.abi import Artifact, calldata, topic
from scenarios.chain import ETHER, GWEI
from scenarios.jobs.contracts import addresses
from scenarios.jobs.job import compare
from scenarios.jobs.paced_chain import PRESETS
from scenarios.jobs.vault_network import VaultNetwork
from scenarios.network import is_ready
from scenarios.processes import ROOT, Failure

WORKFLOWS_PER_VAULT = 10
POWERS = [50, 30, 20]
GAS_LIMIT = 200_000
GAS_PRICE_LIMIT = 50 * GWEI
# Each workflow is due once for each fault. A vault does not catch up on a due time that it has missed.
PAYMENTS = 3
PERIOD_TURNS = 4
LEAD_TURNS = 2
# The job fails when no balance has changed for this long.
PATIENCE_TURNS = 6
# Four kinds of bad vaults are a fifth of the workflows.
LEAST_WORKFLOWS = 4 * 5 * WORKFLOWS_PER_VAULT
SCHEDULE = "schedule((address,uint96,uint40,uint32,uint32,bytes),uint64,uint128)"
SUCCESS = "DittoEntryPointWorkflowSuccess(address,uint256)"
TAKEOVER = "DittoEntryPointTurnTakenOver(address,uint256)"
OWNER, REVERTS, BURNS = addresses("vault job", 3)


class VaultJob:
    def __init__(self, network: VaultNetwork, count: int) -> None:
        self.network = network
        self.chain = network.chain
        self.turn = network.preset.turn_seconds
        self.period = int(PERIOD_TURNS * self.turn)
        self.payees = addresses("payees", count * 4 // 5)
        self.unpaid = addresses("payees of bad vaults", count // 5)

    def prepare(self) -> None:
        self.chain.fund(OWNER)
        self.chain.ask("anvil_setCode", REVERTS, "0x5f5ffd")
        self.chain.ask("anvil_setCode", BURNS, "0xfe")
        good = self.deploy_vaults(len(self.payees))
        self.bad = self.deploy_vaults(len(self.unpaid))
        self.first_due = int(time.time() + LEAD_TURNS * self.turn)
        calls = [(vault, self.schedule(payee)) for vault, payee in zip(good, self.payees, strict=True)]
        for index, (vault, payee) in enumerate(zip(self.bad, self.unpaid, strict=True)):
            calls.append((vault, self.bad_schedule(index // WORKFLOWS_PER_VAULT, payee)))
        self.chain.send_all(OWNER, calls, 400_000)
        for vault in list(dict.fromkeys(self.bad))[3::4]:
            self.chain.fund(vault, 0)

    def deploy_vaults(self, workflows: int) -> list[str]:
        """A funded vault for each of so many workflows."""
        creation = Artifact.read(ROOT / "abi/RecurringVault.json").creation(OWNER, self.network.entry_point)
        creations = [(None, creation)] * (workflows // WORKFLOWS_PER_VAULT)
        vaults = [receipt["contractAddress"] for receipt in self.chain.send_all(OWNER, creations, 5_000_000)]
        for vault in vaults:
            self.chain.fund(vault, 10 * ETHER)
        return [vault for vault in vaults for _ in range(WORKFLOWS_PER_VAULT)]

    def schedule(self, payee: str, gas: int = GAS_LIMIT, price: int = GAS_PRICE_LIMIT) -> bytes:
        """The call that schedules payments of one wei."""
        return calldata(SCHEDULE, (payee, 1, self.first_due, self.period, PAYMENTS, b""), gas, price)

    def bad_schedule(self, number: int, payee: str) -> bytes:
        """By the vault's number: it reverts, burns its gas, allows too low a price, or will have no ether."""
        match number % 4:
            case 0:
                return self.schedule(REVERTS)
            case 1:
                return self.schedule(BURNS, gas=5_000_000)
            case 2:
                return self.schedule(payee, price=1)
            case _:
                return self.schedule(payee)

    def run(self) -> None:
        bad_vaults = self.balances(self.bad)
        wealth = self.wealth()
        self.pay(1, "a fee spike", self.spike_fees)
        self.chain.base_fee = self.network.preset.usual_base_fee
        self.pay(2, "a reorganisation", self.reorganise)
        self.pay(3, "a killed executor", self.kill_executor)
        self.network.pause(self.turn)
        expected = dict.fromkeys(self.payees, PAYMENTS) | dict.fromkeys(self.unpaid, 0) | bad_vaults
        compare(self.balances(list(expected)), expected, "a turn after the last payment")
        gain = self.wealth() - wealth
        if gain <= 0:
            raise Failure(f"the executors lost {-gain} wei")
        running = [executor for executor in self.network.executors if executor.name in self.network.processes]
        self.network.wait_for("ready executors", lambda: all(is_ready(f"http://{one.listen}") for one in running))
        print(f"takeovers: {len(self.logs(TAKEOVER, 0))}; the executors gained {gain // GWEI:,} gwei")

    def pay(self, number: int, name: str, fault: Callable[[], None]) -> None:
        """Starts a fault just before this payment is due, and waits until all have been made."""
        due = self.first_due + (number - 1) * self.period
        self.network.pause(max(0, due - 1 - time.time()))
        first = self.chain.head
        fault()
        count = 0
        changed = time.monotonic()
        while count < number * len(self.payees) and time.monotonic() - changed < PATIENCE_TURNS * self.turn:
            self.network.pause(1)
            earlier = count
            count = len(self.logs(SUCCESS, 0))
            if count != earlier:
                changed = time.monotonic()
        seconds = time.time() - due
        if seconds < self.period or count < number * len(self.payees):
            compare(self.balances(self.payees), dict.fromkeys(self.payees, number), f"after {name}")
        transactions = {log["transactionHash"] for log in self.logs(SUCCESS, first)}
        print(f"{name}: {len(self.payees)} payments in {len(transactions)} transactions, within {seconds:.0f} s", flush=True)

    def spike_fees(self) -> None:
        """First above the vaults' limit, then thousands of times the usual fee."""
        self.chain.base_fee = 4 * GAS_PRICE_LIMIT
        self.network.pause(5 + self.chain.block_seconds)
        compare(self.balances(self.payees), dict.fromkeys(self.payees, 0), "while the fee exceeds the vaults' limit")
        self.chain.base_fee = 20 * GWEI

    def reorganise(self) -> None:
        """Drops the first transaction with payments, after its executor has seen it."""
        begun = self.chain.head
        logs = self.network.wait_for("a payment", lambda: self.logs(SUCCESS, begun))
        self.network.pause(1 + self.chain.block_seconds / 2)
        self.chain.replace_from(int(logs[0]["blockNumber"], 16))

    def kill_executor(self) -> None:
        ahead = self.network.preset.turn_blocks // 8
        executor = self.network.wait_for("an executor on duty", lambda: self.network.on_duty(self.chain.head + ahead))
        self.network.stop(executor.name)

    def logs(self, event: str, first: int) -> list[Any]:
        search = {"address": self.network.entry_point, "topics": [topic(event)], "fromBlock": hex(first)}
        return list(self.chain.ask("eth_getLogs", search))

    def balances(self, holders: list[str]) -> dict[str, int]:
        return {holder: self.chain.balance(holder) for holder in holders}

    def wealth(self) -> int:
        return sum(self.chain.balance(executor.signer) for executor in self.network.executors)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--latency", type=int, default=250, metavar="MS", help="the executors' round trip (default: 250)")
    parser.add_argument("--preset", choices=[preset.name for preset in PRESETS], default="base", help="(default: base)")
    sizes = range(LEAST_WORKFLOWS, 1001, LEAST_WORKFLOWS)
    parser.add_argument("--workflows", type=int, choices=sizes, default=1000, help="(default: 1000)")
    return parser.parse_args()


def main() -> None:
    arguments = parse_arguments()
    preset = next(preset for preset in PRESETS if preset.name == arguments.preset)
    with VaultNetwork.temporary("vaults", arguments.bin, preset=preset) as network:
        network.found(POWERS)
        job = VaultJob(network, arguments.workflows)
        job.prepare()
        network.start_executors(arguments.latency)
        job.run()


if __name__ == "__main__":
    main()
