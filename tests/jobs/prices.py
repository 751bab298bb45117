"""A full batch of token transfers pays the price that `publish` showed, and little more than the chain takes."""

from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from chain import CHAIN_ID
from evm import Failure, Token, addresses, block, words
from job import Job, is_near_price
from report import operation_logs

# The default of `batch_tasks`.
FULL_BATCH = 32
# On a busy machine, operators spread the runs over several slots. A smaller batch says too little about the discount.
LEAST_BATCH = 8
# There, a round may also miss its quorum, and a repeated attempt gets no discount.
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
        problems = []
        for number in range(MOST_ROUNDS):
            payees = addresses(f"{self.name} {number}", FULL_BATCH)
            # `publish` prices a workflow's first run, at today's fee.
            with ThreadPoolExecutor(AUTHORS_AT_ONCE) as pool:
                shown, *_ = list(pool.map(self.publish_transfer, range(FULL_BATCH), payees))
            first_block = block(self.network.chain)["number"]
            self.sender.send(self.shop, "order(address,uint256,uint256)", payees[0], 1, 1)
            self.expect(self.token, dict.fromkeys(payees, 1), "after the event")
            self.items += FULL_BATCH
            problem = self.wrong_price(self.largest_batch(first_block), shown)
            if not problem:
                return
            problems.append(problem)
        raise Failure("\n".join(problems))

    def largest_batch(self, first_block: int) -> list[Any]:
        """The events of the transaction with the most operations after a block."""
        by_transaction = defaultdict(list)
        for log in operation_logs(self.network):
            if int(log["blockNumber"], 16) > first_block:
                by_transaction[log["transactionHash"]].append(log)
        return max(by_transaction.values(), key=len)

    def wrong_price(self, batch: list[Any], prices: Shown) -> str | None:
        count = len(batch)
        shown = prices.among(count)
        paid_wei = sum(words(log["data"])[2] for log in batch) // count
        paid_gas = sum(words(log["data"])[3] for log in batch) // count
        receipt = self.network.chain.ask("eth_getTransactionReceipt", batch[0]["transactionHash"])
        used_gas = int(receipt["gasUsed"], 16) // count
        result = (
            f"one of {count} transfers paid {paid_wei / shown:.0%} of the price shown: {paid_gas:,} gas for {used_gas:,} used"
        )
        print(result)
        # anvil charges no data fee, so a rollup's receipt shows too little.
        has_data_fee = self.network.chain_id != CHAIN_ID
        is_fair = used_gas <= paid_gas and (has_data_fee or paid_gas <= MOST_MARKUP * used_gas)
        return None if count >= LEAST_BATCH and is_fair and is_near_price(paid_wei, shown, shown) else result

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

[[policy.allow]]
target = "{self.token.address}"
call = "transfer(address to, uint256 amount)"
""")
        report = self.json_command("publish", project, "--key", owner.key)
        self.workflows[owner.account] = int(report["workflow"])
        return Shown(int(report["run"]["usual_wei"]), int(report["run"]["busy_wei"]))
