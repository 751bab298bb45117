#!/usr/bin/env python3
"""Moves accounts to new contracts in the middle of a payroll and of a backlog of orders: docs/jobs.md."""

import sys
import time
import tomllib
from datetime import UTC, datetime
from pathlib import Path

# The modules `chain` and `system` are the soak test's.
sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts/chaos"))

from chain import CHAIN_ID
from evm import Failure, Token, addresses
from job import DOLLAR, Balances, Job, monthly
from processes import free_port
from shop import FUNDS, PRICE, Shop
from single_job import run_single_job

from network import Network

ITEMS = 400
# The accounts can pay only so many items before they move. That is more than one operation takes.
FUNDED_ITEMS = 220
SALARY = 3000 * DOLLAR


class Move(Job):
    # The example that the shop copies.
    name = "orders"

    def prepare(self) -> None:
        self.shop = Shop(self, FUNDED_ITEMS * PRICE)
        self.shop.publish({})
        self.employer = self.new_owner("employer")
        self.token = Token(self.sender)
        self.token.mint([self.employer.account], FUNDED_ITEMS * SALARY)
        self.salaries = dict.fromkeys(addresses("employees", ITEMS), SALARY)
        file = self.directory / "salaries.csv"
        file.write_text("address,amount\n" + "".join(f"{person},{SALARY // DOLLAR}\n" for person in self.salaries))
        options = ("--token", self.token.address, "--cron", monthly(datetime.fromtimestamp(time.time(), UTC)))
        self.publish_project(self.employer, self.import_project(self.employer.account, "payroll", file, *options))

    def run(self) -> None:
        self.shop.order(ITEMS, refused_index=7)
        sellers = [holder for holder in self.shop.settled if holder != self.shop.owner.account]
        center = tomllib.loads(self.network.file.read_text())["chains"][str(CHAIN_ID)]["contracts"]["attestation_center"]
        # Nothing executes in the second network, so the third must look through it.
        second = self.found("second", center)
        third = self.found("third", second)
        self.staff("third", third)
        for token, payees in ((self.token, list(self.salaries)), (self.shop.token, sellers)):
            paid = count_paid(self.watch(token, payees, lambda balances: count_paid(balances) > 0))
            if not 0 < paid <= FUNDED_ITEMS:
                raise Failure(f"{paid} of {ITEMS} items were paid before the move")
            print(f"{paid} of {ITEMS} items are paid before the move", flush=True)
        for successor in (second, third):
            for owner in (self.employer, self.shop.owner):
                self.at(successor, "workflow", "account", "prepare", "--account", owner.account, "--key", owner.key, "--yes")
        # Enough to pay everybody again.
        self.token.mint([self.employer.account], ITEMS * SALARY)
        self.shop.fund(FUNDS)
        self.shop.order(5)
        payroll = self.salaries | {self.employer.account: FUNDED_ITEMS * SALARY}
        self.expect(self.token, payroll, "after the payroll's move")
        self.expect(self.shop.token, self.shop.settled, "after the shop's move")
        self.expect_no_change(self.token, payroll)
        self.expect(self.shop.token, self.shop.settled, "some slots after the last order")
        status = self.at(third, "workflow", "status", str(self.workflows[self.employer.account]))
        if f"{ITEMS} executed" not in status:
            raise Failure(f"`status` omits the items from before the move:\n{status}")
        print("each item is paid once after the move")

    def at(self, center: str, *arguments: str | Path) -> str:
        flags = ("--node-url", self.network.chain.url, "--contract-addr", center)
        return self.network.output_of(self.network.binaries / "ditto-operator", *arguments, *flags)

    def govern(self, name: str, *arguments: str) -> str:
        flags = ("--node-url", self.network.chain.url, "--file", f"{name}.network.toml")
        return self.network.output_of(self.network.binaries / "ditto-network", *arguments, *flags).strip()

    def found(self, name: str, predecessor: str) -> str:
        """Takes governance's step of docs/upgrading.md, and returns the AttestationCenter."""
        founder = self.network.write_key(self.network.directory / f"{name}.founder", self.network.chain)
        aggregator = self.network.write_key(self.network.directory / f"{name}.submitter", self.network.chain)
        self.bootstrap = f"/ip4/127.0.0.1/tcp/{free_port()}"
        roles = ("--founder", founder, "--aggregator", aggregator, "--bootstrap", self.bootstrap)
        self.govern(name, "init", "--succeeds", predecessor, "--name", name, *roles)
        file = self.network.directory / f"{name}.network.toml"
        file.write_text(file.read_text().partition("# The DittoEntryPoint")[0])
        self.govern(name, "apply", "--key", f"{name}.founder", "--yes")
        return self.govern(name, "address")

    def staff(self, name: str, center: str) -> None:
        """Starts an operator and the aggregator of the network that was founded last."""
        network = self.network
        kinds = ("controller", "signer", "consensus")
        holders = {kind: network.write_key(network.directory / f"{name}.{kind}", network.chain) for kind in kinds}
        operator = self.configure(name, "operator", f"/ip4/127.0.0.1/tcp/{free_port()}", ("signer", "consensus"))
        aggregator = self.configure(name, "aggregator", self.bootstrap, ("submitter",))
        network.add_other_chain(operator)
        self.at(center, "register", "--config", operator, "--keystore", f"{name}.controller", "--send", "--yes")
        self.govern(name, "power", f"{holders['controller']}=100", "--key", f"{name}.founder", "--yes")
        run = ("run", "--node-url", network.chain.url, "--contract-addr", center, "--config")
        network.start(f"{name}.aggregator", network.binaries / "ditto-aggregator", *run, aggregator)
        network.start(f"{name}.operator", network.binaries / "ditto-operator", *run, operator, "--new-journal")

    def configure(self, name: str, role: str, listen: str, keys: tuple[str, ...]) -> Path:
        prefix = self.network.directory / name
        lines = [f'state_dir = "{prefix}.{role}"', f'p2p.listen = ["{listen}"]', "p2p.allow_loopback_colocation = true"]
        lines += ['telemetry.listen = "127.0.0.1:0"', *(f'keys.{kind}.file = "{prefix}.{kind}"' for kind in keys)]
        file = Path(f"{prefix}.{role}.toml")
        file.write_text("\n".join(lines) + "\n")
        return file


def count_paid(balances: Balances) -> int:
    return sum(balance > 0 for balance in balances.values())


if __name__ == "__main__":
    run_single_job(__doc__, Move, Network, latency_ms=0)
