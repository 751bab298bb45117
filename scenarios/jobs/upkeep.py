"""An imported Chainlink log upkeep gets several logs in one block, some of which are outdated when their turn comes."""

from collections.abc import Sequence

from scenarios.jobs.contracts import CHUNK, Token, addresses
from scenarios.jobs.job import DOLLAR, Job

AMOUNT = 100 * DOLLAR
FUNDS = 1_000_000 * DOLLAR
# More than one run may read.
BACKLOG_BLOCKS = 70


class Upkeep(Job):
    name = "upkeep"

    def prepare(self) -> None:
        self.owner = self.new_owner()
        self.token = Token(self.sender)
        self.contract = self.sender.deploy("Withdrawals", self.token.address)
        self.token.mint([self.contract], FUNDS)
        self.expected = {self.contract: FUNDS}
        event = "Requested(address indexed holder, uint256 amount)"
        flags = ("--event", event, "--max-fee-per-gas", "100 gwei")
        project = self.import_project(self.owner.account, "upkeep", self.contract, *flags)
        self.publish_project(self.owner, project)

    def run(self) -> None:
        logs = self.size.of(10, small=10, most=CHUNK)
        repeated = logs // 5
        holders = addresses("holders", logs - repeated)
        # A holder's first log pays both of their requests, so `performUpkeep` reverts for the second.
        self.request(holders[:repeated] + holders)
        self.expect(self.token, self.expected, "after the logs of one block")
        self.request(holders[:1])
        self.expect(self.token, self.expected, "after a later log")
        self.control("pause")
        for holder in addresses("backlog", self.size.of(BACKLOG_BLOCKS, small=2, most=BACKLOG_BLOCKS)):
            self.request([holder])
        self.control("resume")
        self.expect(self.token, self.expected, "after a pause, with a log in each of its blocks")
        self.expect_no_change(self.token, self.expected)

    def control(self, action: str) -> None:
        workflow = str(self.workflows[self.owner.account])
        self.json_command(action, workflow, "--key", self.owner.key)

    def request(self, holders: Sequence[str]) -> None:
        self.sender.send(self.contract, "request(address[],uint256)", holders, AMOUNT)
        self.items += len(holders)
        for holder in holders:
            self.expected[holder] = self.expected.get(holder, 0) + AMOUNT
            self.expected[self.contract] -= AMOUNT
