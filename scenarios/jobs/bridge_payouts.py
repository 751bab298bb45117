"""Deposits on another chain are paid out while more keep coming, although finality takes longer than the manifest says."""

import time

from scenarios.abi import read
from scenarios.jobs.contracts import Sender, Token, addresses
from scenarios.jobs.job import CONTRACT, DOLLAR, USDC, Job
from scenarios.jobs.network import OTHER_CHAIN_ID, OTHER_FINALITY_SECONDS, SLOT_SECONDS
from scenarios.processes import Failure

STATED_FINALITY_SECONDS = OTHER_FINALITY_SECONDS * 2 // 3
FUNDS = 1_000_000 * DOLLAR
AMOUNT = 10 * DOLLAR


class BridgePayouts(Job):
    name = "bridge-payouts"

    def prepare(self) -> None:
        self.owner = self.new_owner()
        self.token = Token(self.sender)
        self.token.mint([self.owner.account], FUNDS)
        self.depositor = Sender(self.network.other_chain, self.name)
        self.bridge = self.depositor.deploy("Bridge")
        self.deposits: dict[str, int] = {}
        replacements = {
            CONTRACT: self.bridge,
            USDC: self.token.address,
            "chainId = 8453": f"chainId = {OTHER_CHAIN_ID}",
            "finality_seconds = 1200": f"finality_seconds = {STATED_FINALITY_SECONDS}",
        }
        self.publish_project(self.owner, self.copy_example(self.owner, replacements))

    def run(self) -> None:
        began = time.monotonic()
        paid = 0
        # A pause in the deposits would let finality catch up, so they continue until enough are paid.
        while paid < self.size.of(24, small=2):
            if self.has_stalled(began + OTHER_FINALITY_SECONDS):
                raise Failure(f"{paid} of {self.items} deposits are paid out while more keep coming")
            self.deposit()
            self.network.pause(SLOT_SECONDS)
            if (count := self.count_payouts()) > paid:
                paid = count
                self.network.last_payment = time.monotonic()
        self.seconds_to_pay += time.monotonic() - began
        expected = self.deposits | {self.owner.account: FUNDS - sum(self.deposits.values())}
        self.expect(self.token, expected, "after the last deposit")
        self.expect_no_change(self.token, expected)

    def deposit(self) -> None:
        recipient = addresses(f"depositor {self.items}", 1)[0]
        self.deposits[recipient] = AMOUNT + self.items
        self.depositor.send(self.bridge, "deposit(address,uint256)", recipient, self.deposits[recipient])
        self.items += 1

    def count_payouts(self) -> int:
        """Fails if the newest payout is for a deposit that is not final."""
        paid = [recipient for recipient, balance in self.token.balances(list(self.deposits)).items() if balance]
        if paid and not read(self.depositor.chain, self.bridge, "deposited(address) returns uint256", paid[-1], at="finalized"):
            raise Failure(f"{paid[-1]} was paid before the deposit was final")
        return len(paid)
