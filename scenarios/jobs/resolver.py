"""An imported Gelato resolver serves a contract that accepts only its creator's proxy."""

from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import DOLLAR, Job

AMOUNT = 100 * DOLLAR
FUNDS = 1_000_000 * DOLLAR


class Resolver(Job):
    name = "resolver"

    def prepare(self) -> None:
        owner = self.new_owner()
        self.token = Token(self.sender)
        self.beneficiary = addresses("beneficiary", 1)[0]
        proxy = self.sender.deploy("OpsProxy", owner.account)
        self.rewards = self.sender.deploy("Rewards", proxy, self.token.address, self.beneficiary)
        resolver = self.sender.deploy("Resolver", self.rewards)
        self.token.mint([self.rewards], FUNDS)
        task = ("--checker", "checker()", "--target", self.rewards, "--function", "increase(uint256)", "--proxy", proxy)
        project = self.import_project(owner.account, "resolver", resolver, *task, "--max-fee-per-gas", "100 gwei")
        self.publish_project(owner, project)

    def run(self) -> None:
        for _ in range(self.size.of(3, small=2)):
            self.sender.send(self.rewards, "earn(uint256)", AMOUNT)
            self.items += 1
            self.expect(self.token, self.expected(), f"after reward {self.items}")
        self.expect_no_change(self.token, self.expected())

    def expected(self) -> dict[str, int]:
        return {self.beneficiary: self.items * AMOUNT, self.rewards: FUNDS - self.items * AMOUNT}
