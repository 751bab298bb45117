"""Billing gets past hundreds of lapsed members, and orders get past a run's limit: scenarios/jobs/README.md."""

import shutil
from pathlib import Path

from scenarios.chain import CHAIN_ID
from scenarios.jobs.billing import ADDED_AT_ONCE, FEE, FUNDS
from scenarios.jobs.contracts import Token, addresses, chunks
from scenarios.jobs.job import Job
from scenarios.jobs.shop import PRICE, Shop
from scenarios.jobs.single_job import run_single_job

# More than the SDK returns at once.
LAPSED = 600
SOLVENT = 100
LATENCY_MS = 100


class Obstacles(Job):
    # The example that the shop publishes.
    name = "orders"

    def prepare(self) -> None:
        self.shop = Shop(self)
        self.shop.publish({'per_run = "250000000000"': f'per_run = "{PRICE * 5 // 2}"'})
        self.token = Token(self.sender)
        club = self.sender.deploy("Club")
        self.sender.send(club, "setToken(address)", self.token.address)
        members = addresses("members", LAPSED + SOLVENT)
        for chunk in chunks(members, ADDED_AT_ONCE):
            self.sender.send(club, "add(address[])", chunk)
        solvent = members[LAPSED:]
        self.token.mint(solvent, FUNDS)
        neighbours = solvent[10:12]
        for member in neighbours:
            self.sender.send(club, "failOnChain(address,address)", member, self.network.settings()["network"]["aggregator"])
        self.charged = dict.fromkeys(solvent, FUNDS - FEE) | dict.fromkeys(neighbours, FUNDS)
        self.publish_billing(club)

    def publish_billing(self, club: str) -> None:
        owner = self.new_owner("club")
        project = self.directory / "club"
        project.mkdir()
        shutil.copy(Path(__file__).with_suffix(".ts"), project / "workflow.ts")
        (project / "workflow.toml").write_text(f"""name = "club"
account = "{owner.account}"
target_chain = {CHAIN_ID}
count = 1
on_failure = "skip"
args = {{ chainId = {CHAIN_ID}, club = "{club}", fee = "{FEE}" }}

[[triggers]]
every = 1

[policy]
max_fee_per_gas = "100 gwei"
max_fees_per_day = "unlimited"
max_call_gas = 5000000

[[policy.allow]]
target = "{club}"
call = "renew(address member, uint256 fee)"
""")
        self.publish_project(owner, project)

    def run(self) -> None:
        self.shop.order(5)
        self.expect(self.shop.token, self.shop.settled, "after five orders, of which a run may pay two")
        self.expect(self.token, self.charged, "after the billing")
        self.expect_no_change(self.token, self.charged)


if __name__ == "__main__":
    run_single_job(__doc__, Obstacles, LATENCY_MS)
