"""A shop whose sellers a workflow pays, for the jobs about orders."""

from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import CONTRACT, DOLLAR, USDC, Job

FUNDS = 1_000_000 * DOLLAR
PRICE = 10 * DOLLAR


class Shop:
    def __init__(self, job: Job, funds: int = FUNDS) -> None:
        self.job = job
        self.owner = job.new_owner()
        self.token = Token(job.sender)
        self.address = job.sender.deploy("Shop")
        # The balances once all orders are paid.
        self.settled = {self.owner.account: 0}
        self.fund(funds)

    def fund(self, amount: int) -> None:
        self.token.mint([self.owner.account], amount)
        self.settled[self.owner.account] += amount

    def publish(self, replacements: dict[str, str]) -> None:
        project = self.job.copy_example(self.owner, {CONTRACT: self.address, USDC: self.token.address, **replacements})
        self.job.publish_project(self.owner, project)

    def order(self, count: int, refused_index: int | None = None) -> None:
        """Emits orders of new sellers in one block."""
        sellers = addresses(f"sellers of {self.job.name} from {self.job.items}", count)
        amounts = {seller: PRICE + index for index, seller in enumerate(sellers)}
        if refused_index is not None:
            self.job.sender.send(self.token.address, "refuse(address)", sellers[refused_index])
            amounts[sellers[refused_index]] = 0
        self.job.sender.send(self.address, "order(address,uint256,uint256)", sellers[0], count, PRICE)
        self.job.items += count
        self.settled |= amounts
        self.settled[self.owner.account] -= sum(amounts.values())

    def unsettled(self) -> dict[str, int]:
        """The balances while no order is paid."""
        return dict.fromkeys(self.settled, 0) | {self.owner.account: FUNDS}
