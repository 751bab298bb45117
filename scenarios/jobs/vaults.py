"""Runs 1,000 vault workflows, a fifth of them bad, through three faults, and judges them by balances.

See scenarios/jobs/README.md.
"""

import argparse
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scenarios.abi import Artifact, calldata, topic
from scenarios.chain import ETHER, GWEI
from scenarios.geth.chain import Geth
from scenarios.jobs.contracts import addresses
from scenarios.jobs.geth_network import parse_with_geth_flags
from scenarios.jobs.job import compare
from scenarios.jobs.paced_chain import PRESETS, Preset
from scenarios.jobs.vault_network import VaultNetwork
from scenarios.network import is_ready
from scenarios.processes import ROOT, Failure

WORKFLOWS_PER_VAULT = 10
POWERS = [50, 30, 20]
GAS_LIMIT = 200_000
# Under Glamsterdam, a payment to a new address also pays for creating its account.
GLAMSTERDAM_GAS_LIMIT = 400_000
VAULT_FUNDS = 10 * ETHER
SPIKE_SECONDS = 5
# After the first due time. The spike has then ended, and payments are under way.
FORK_OFFSET_SECONDS = 16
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
# These create contracts with the code 0x5f5ffd, which reverts, and 0xfe, which uses all gas.
CREATE_REVERTING = bytes.fromhex("625f5ffd5f526003601df3")
CREATE_BURNING = bytes.fromhex("60fe5f5360015ff3")


@dataclass(frozen=True)
class Terms:
    """The vaults' limits, the base fees of the first fault, and the fork's time if there is one."""

    gas_limit: int = GAS_LIMIT
    price_limit: int = 50 * GWEI
    spike: int = 200 * GWEI
    after_spike: int = 20 * GWEI
    fork_offset: int | None = None

    @classmethod
    def on_geth(cls, base_fee: int, fork_offset: int | None) -> Terms:
        """A real base fee changes by an eighth in a block, so these fees are closer together."""
        gas = GAS_LIMIT if fork_offset is None else GLAMSTERDAM_GAS_LIMIT
        return cls(gas_limit=gas, price_limit=2 * base_fee, spike=3 * base_fee, after_spike=base_fee, fork_offset=fork_offset)


class VaultJob:
    def __init__(self, network: VaultNetwork, count: int, terms: Terms) -> None:
        self.network = network
        self.terms = terms
        self.chain = network.chain
        self.turn = network.preset.turn_seconds
        self.period = int(PERIOD_TURNS * self.turn)
        self.payees = addresses("payees", count * 4 // 5)
        self.unpaid = addresses("payees of bad vaults", count // 5)

    def prepare(self) -> None:
        self.owner = self.chain.unlocked_account(addresses("vault job", 1)[0])
        self.reverting, self.burning = self.deploy([CREATE_REVERTING, CREATE_BURNING])
        good = self.deploy_vaults([VAULT_FUNDS] * (len(self.payees) // WORKFLOWS_PER_VAULT))
        # Every fourth bad vault spends all its ether on deposits.
        bad_funds = [VAULT_FUNDS] * 3 + [WORKFLOWS_PER_VAULT * self.network.entry_deposit]
        self.bad = self.deploy_vaults(bad_funds * (len(self.unpaid) // WORKFLOWS_PER_VAULT // len(bad_funds)))
        if isinstance(self.chain, Geth):
            self.chain.reach_base_fee(self.terms.spike)
        self.first_due = int(time.time() + LEAD_TURNS * self.turn)
        if isinstance(self.chain, Geth) and self.terms.fork_offset is not None:
            self.chain.schedule_fork(self.first_due + self.terms.fork_offset)
        calls = [self.transaction(vault, self.schedule(payee)) for vault, payee in zip(good, self.payees, strict=True)]
        for index, (vault, payee) in enumerate(zip(self.bad, self.unpaid, strict=True)):
            calls.append(self.transaction(vault, self.bad_schedule(index // WORKFLOWS_PER_VAULT, payee)))
        self.chain.send_all(calls, 400_000)

    def transaction(self, to: str | None, data: bytes = b"", wei: int = 0) -> dict[str, object]:
        return {"from": self.owner, "to": to, "data": f"0x{data.hex()}", "value": hex(wei)}

    def deploy(self, creations: list[bytes]) -> list[str]:
        receipts = self.chain.send_all([self.transaction(None, creation) for creation in creations], 5_000_000)
        return [receipt["contractAddress"] for receipt in receipts]

    def deploy_vaults(self, funds: list[int]) -> list[str]:
        """Deploys a vault with each of these balances, and lists it once for each of its workflows."""
        creation = Artifact.read(ROOT / "abi/RecurringVault.json").creation(self.owner, self.network.entry_point)
        vaults = self.deploy([creation] * len(funds))
        self.chain.send_all([self.transaction(vault, wei=wei) for vault, wei in zip(vaults, funds, strict=True)], 100_000)
        return [vault for vault in vaults for _ in range(WORKFLOWS_PER_VAULT)]

    def schedule(self, payee: str, gas: int | None = None, price: int | None = None) -> bytes:
        """The call that schedules payments of one wei."""
        payment = (payee, 1, self.first_due, self.period, PAYMENTS, b"")
        return calldata(SCHEDULE, payment, gas or self.terms.gas_limit, price or self.terms.price_limit)

    def bad_schedule(self, number: int, payee: str) -> bytes:
        """By the vault's number: it reverts, burns its gas, allows too low a price, or will have no ether."""
        match number % 4:
            case 0:
                return self.schedule(self.reverting)
            case 1:
                return self.schedule(self.burning, gas=5_000_000)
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
        if isinstance(self.chain, Geth):
            print(f"paid in {self.chain.check_conditions(int(log['blockNumber'], 16) for log in self.logs(SUCCESS, 0))}")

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
        """First above the vaults' limit, then below it."""
        self.chain.base_fee = self.terms.spike
        self.network.pause(SPIKE_SECONDS + self.chain.block_seconds)
        compare(self.balances(self.payees), dict.fromkeys(self.payees, 0), "while the fee exceeds the vaults' limit")
        self.chain.base_fee = self.terms.after_spike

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
        amounts = self.chain.ask_each("eth_getBalance", [[holder, "latest"] for holder in holders])
        return {holder: int(amount, 16) for holder, amount in zip(holders, amounts, strict=True)}

    def wealth(self) -> int:
        return sum(self.chain.balance(executor.signer) for executor in self.network.executors)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "target/debug", metavar="DIR", help="directory of the binaries")
    parser.add_argument("--latency", type=int, default=250, metavar="MS", help="the executors' round trip (default: 250)")
    parser.add_argument("--preset", choices=[preset.name for preset in PRESETS], help="(default: base)")
    sizes = range(LEAST_WORKFLOWS, 1001, LEAST_WORKFLOWS)
    parser.add_argument("--workflows", type=int, choices=sizes, default=1000, help="(default: 1000)")
    arguments = parse_with_geth_flags(parser, FORK_OFFSET_SECONDS)
    if arguments.geth and arguments.preset:
        parser.error("--geth always has Ethereum's preset")
    return arguments


def main() -> None:
    arguments = parse_arguments()
    if arguments.geth:
        preset = Preset("ethereum", 1, Geth.block_seconds, arguments.base_fee)
        terms = Terms.on_geth(arguments.base_fee, arguments.fork_offset)
    else:
        preset = next(preset for preset in PRESETS if preset.name == (arguments.preset or "base"))
        terms = Terms()
    with VaultNetwork.temporary("vaults", arguments.bin, preset=preset) as network:
        network.found(POWERS, Geth(network, preset.chain_id) if arguments.geth else None)
        job = VaultJob(network, arguments.workflows, terms)
        job.prepare()
        network.start_executors(arguments.latency, terms.spike)
        job.run()


if __name__ == "__main__":
    main()
