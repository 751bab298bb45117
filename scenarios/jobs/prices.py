"""A full batch of token transfers pays the price that `publish` showed, and little more than the chain takes."""

import functools
import json
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from scenarios.chain import CHAIN_ID
from scenarios.jobs.contracts import Token, addresses
from scenarios.jobs.job import Job, is_near_price
from scenarios.jobs.operations import Operation, operations, submission
from scenarios.processes import Failure

# The default of `batch_tasks`.
FULL_BATCH = 32
# On a busy machine, operators spread the runs over several slots. A smaller batch says too little about the discount.
LEAST_BATCH = 8
# There, a round may also miss its quorum, and a repeated attempt gets no discount. Only these two cause another round.
MOST_ROUNDS = 4
# Commands mostly wait for blocks.
AUTHORS_AT_ONCE = 16
# What accounts may pay, as a multiple of their transaction's gas.
MOST_MARKUP = 1.2


@dataclass(frozen=True)
class Shown:
    """The prices that `publish` shows, in wei."""

    alone: int
    in_full_batch: int

    def among(self, count: int) -> int:
        """They differ by the share of a certificate, which gives the price for the sizes between them."""
        certificate = (self.alone - self.in_full_batch) * FULL_BATCH // (FULL_BATCH - 1)
        return self.in_full_batch + certificate // count - certificate // FULL_BATCH


class Prices(Job):
    name = "prices"
    runs_alone = True

    def prepare(self) -> None:
        self.token = Token(self.sender, 0)
        self.shop = self.sender.deploy("Shop")
        with ThreadPoolExecutor(AUTHORS_AT_ONCE) as pool:
            self.owners = list(pool.map(lambda index: self.new_owner(f"owner-{index}"), range(FULL_BATCH)))
        self.token.mint([owner.account for owner in self.owners], 2 * MOST_ROUNDS)

    def run(self) -> None:
        """Judges the first round whose batch must get its discount."""
        obstacles = []
        for number in range(MOST_ROUNDS):
            payees = addresses(f"{self.name} {number}", FULL_BATCH)
            # `publish` prices a workflow's first run, at today's fee.
            with ThreadPoolExecutor(AUTHORS_AT_ONCE) as pool:
                shown, *_ = list(pool.map(self.publish_transfer, range(FULL_BATCH), payees))
            first_block = self.network.chain.block().number
            began = time.time()
            self.sender.send(self.shop, "order(address,uint256,uint256)", payees[0], 1, 1)
            self.expect(self.token, dict.fromkeys(payees, 1), "after the event")
            self.items += FULL_BATCH
            batch = self.network.wait_for("the logs of the transfers", functools.partial(self.largest_batch, first_block))
            obstacle = self.obstacle(batch, began)
            if not obstacle:
                self.check_price(batch, shown)
                return
            obstacles.append(f"round {number + 1} does not count: {obstacle}")
            print(obstacles[-1])
        raise Failure("\n".join(obstacles))

    def largest_batch(self, first_block: int) -> list[Operation] | None:
        """Among a round's transactions, once all have their logs. While anvil mines a block, its balances show first."""
        accounts = {owner.account for owner in self.owners}
        batches = defaultdict(list)
        for operation in operations(self.network):
            if operation.block > first_block:
                batches[operation.transaction].append(operation)
                accounts.discard(operation.account)
        return None if accounts else max(batches.values(), key=len)

    def obstacle(self, batch: list[Operation], began: float) -> str | None:
        """Why a batch says nothing about the discount. This must not depend on what it paid."""
        if len(batch) < LEAST_BATCH:
            return f"its largest batch has only {len(batch)} operations"
        slot = submission(self.network, batch[0])["proposal"]["slot"]
        if retried := self.approved_before(slot, began) & {operation.workflow for operation in batch}:
            return f"{len(retried)} of its {len(batch)} operations repeat an attempt from before slot {slot}"
        return None

    def approved_before(self, slot: int, began: float) -> set[int]:
        """The workflows that an operator has approved since that Unix time, in an attempt before this slot."""
        approved = set()
        for name in self.network.names_of("operator"):
            for file in Path(self.network.nodes[name].settings()["state_dir"]).glob("history/*.jsonl"):
                # The last line may be unfinished.
                for event in map(json.loads, file.read_bytes().split(b"\n")[:-1]):
                    if event.get("verdict") == "approve" and event["attempt"] < slot and event["at_ms"] >= 1000 * began:
                        approved.add(event["workflow"])
        return approved

    def check_price(self, batch: list[Operation], prices: Shown) -> None:
        count = len(batch)
        shown = prices.among(count)
        paid_wei = sum(operation.wei for operation in batch) // count
        paid_gas = sum(operation.gas for operation in batch) // count
        receipt = self.network.chain.ask("eth_getTransactionReceipt", batch[0].transaction)
        used_gas = int(receipt["gasUsed"], 16) // count
        result = (
            f"one of {count} transfers paid {paid_wei / shown:.0%} of the price shown: {paid_gas:,} gas for {used_gas:,} used"
        )
        print(result)
        # anvil charges no data fee, so a rollup's receipt shows too little.
        has_data_fee = self.network.chain_id != CHAIN_ID
        is_fair = used_gas <= paid_gas and (has_data_fee or paid_gas <= MOST_MARKUP * used_gas)
        if not is_fair or not is_near_price(paid_wei, shown, shown):
            raise Failure(result)

    def publish_transfer(self, index: int, payee: str) -> Shown:
        owner = self.owners[index]
        project = self.directory / str(index)
        project.mkdir(exist_ok=True)
        order = "Order(uint256 indexed id, address seller, uint256 amount)"
        (project / "workflow.toml").write_text(f"""name = "transfer"
account = "{owner.account}"
target_chain = {self.network.chain_id}
triggers = [{{ event = {{ chainId = {self.network.chain_id}, contractAddress = "{self.shop}", signature = "{order}" }} }}]

[[steps]]
target = "{self.token.address}"
abi = "transfer(address to, uint256 amount)"
args = ["{payee}", "1"]

[policy]
max_fee_per_gas = "100 gwei"
max_fees_per_day = "unlimited"

[[policy.allow]]
target = "{self.token.address}"
call = "transfer(address to, uint256 amount)"
budget.per_day = "unlimited"
""")
        report = self.json_command("publish", project, "--key", owner.key)
        self.workflows[owner.account] = int(report["workflow"])
        return Shown(int(report["run"]["usual_wei"]), int(report["run"]["busy_wei"]))
