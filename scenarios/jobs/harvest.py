"""A harvester acts only at a profit, while the base fee moves up and down: scenarios/jobs/README.md."""

from dataclasses import dataclass

from scenarios.abi import calldata, read
from scenarios.chain import ETHER, GWEI
from scenarios.jobs.contracts import Token
from scenarios.jobs.job import CONTRACT, PATIENCE_SLOTS, QUIET_SLOTS, Job
from scenarios.jobs.network import SLOT_SECONDS, start_of_second
from scenarios.jobs.operations import operations
from scenarios.jobs.report import explanation
from scenarios.jobs.single_job import run_single_job
from scenarios.jobs.stop_loss import WETH
from scenarios.processes import Failure

LATENCY_MS = 100
LOW_FEE = GWEI
HIGH_FEE = 80 * GWEI
# A harvest costs more than the ordinary reward at the high fee, and more than the small one at any fee.
SMALL_REWARD = ETHER // 10_000
REWARD = ETHER // 50
LARGE_REWARD = ETHER // 2
# The fee rises by an eighth in each block, as fast as Ethereum's can, and falls again.
RISING_FEES = [int(LOW_FEE * 1.125**block) for block in range(38)]
WAVES = 2
REWARD_PER_BLOCK = ETHER // 500
MINT_GAS = 100_000
ROW = "{:>8}{:>18}{:>12}{:>12}"


@dataclass(frozen=True)
class Outcome:
    """How one operation's block changed the account's balances, in wei."""

    block: int
    base_fee: int
    earned: int
    paid: int

    def row(self) -> str:
        return ROW.format(self.block, f"{self.base_fee / GWEI:.1f}", f"{self.earned / ETHER:.5f}", f"{self.paid / ETHER:.5f}")


class Harvest(Job):
    name = "harvester"

    def prepare(self) -> None:
        owner = self.new_owner()
        self.account = owner.account
        self.weth = Token(self.sender, decimals=18)
        self.strategy = self.sender.deploy("Strategy", self.weth.address)
        replacements = {WETH: self.weth.address, CONTRACT: self.strategy, 'every = "1m"': "every = 1"}
        self.publish_project(owner, self.copy_example(owner, replacements))

    def run(self) -> None:
        self.network.chain.mine_every(0)
        try:
            self.move_fees()
            self.judge()
        except Failure as error:
            self.failure = str(error)
            self.network.chain.mine_every(1)
            raise Failure(explanation(self.network, self)) from error

    def move_fees(self) -> None:
        self.expect_waiting(LOW_FEE, SMALL_REWARD, "a small reward at a low fee")
        self.expect_waiting(HIGH_FEE, REWARD, "an ordinary reward at a high fee")
        self.expect_harvest(LOW_FEE, 0, "after the fee fell")
        self.expect_waiting(HIGH_FEE, REWARD, "an ordinary reward after the fee rose again")
        self.expect_harvest(HIGH_FEE, LARGE_REWARD, "a large reward at a high fee")
        for fee in [*reversed(RISING_FEES), *RISING_FEES] * WAVES:
            self.next_block(fee, REWARD_PER_BLOCK)
        self.expect_harvest(LOW_FEE, REWARD, "after the last wave of fees")
        self.expect_waiting(LOW_FEE, 0, "without a reward")

    def next_block(self, base_fee: int, reward: int = 0) -> None:
        """Makes the next second's block, in which the strategy gains this reward."""
        chain = self.network.chain
        self.network.pause(0)
        start_of_second()
        chain.ask("anvil_setNextBlockBaseFeePerGas", hex(base_fee))
        if reward:
            data = calldata("mint(address[],uint256)", [self.strategy], reward)
            gas = {"gas": hex(MINT_GAS), "gasPrice": hex(base_fee)}
            chain.send({"from": self.sender.address, "to": self.weth.address, "data": f"0x{data.hex()}", **gas})
        chain.ask("evm_mine")

    def expect_waiting(self, base_fee: int, reward: int, when: str) -> None:
        earlier = operations(self.network)
        self.next_block(base_fee, reward)
        for _ in range(QUIET_SLOTS * SLOT_SECONDS):
            self.next_block(base_fee)
        if operations(self.network) != earlier:
            raise Failure(f"it harvested {when}")

    def expect_harvest(self, base_fee: int, reward: int, when: str) -> None:
        self.next_block(base_fee, reward)
        for _ in range(PATIENCE_SLOTS * SLOT_SECONDS):
            self.next_block(base_fee)
            if not self.weth.balances([self.strategy])[self.strategy]:
                return
        raise Failure(f"it did not harvest {when}")

    def balances(self, block: int) -> tuple[int, int]:
        """The account's WETH, and its ether including the deposit."""
        chain = self.network.chain
        weth, deposit = (
            read(chain, contract, "balanceOf(address) returns uint256", self.account, at=hex(block))
            for contract in (self.weth.address, self.network.contract("entry_point"))
        )
        return weth, deposit + int(chain.ask("eth_getBalance", self.account, hex(block)), 16)

    def outcome(self, block: int) -> Outcome:
        (weth_before, ether_before), (weth, ether) = self.balances(block - 1), self.balances(block)
        base_fee = int(self.network.chain.ask("eth_getBlockByNumber", hex(block), False)["baseFeePerGas"], 16)
        return Outcome(block, base_fee, weth - weth_before, ether_before - ether)

    def judge(self) -> None:
        outcomes = [self.outcome(one.block) for one in operations(self.network)]
        print(ROW.format("block", "base fee in gwei", "earned", "paid"), *(one.row() for one in outcomes), sep="\n")
        print(f"{len(outcomes)} harvests gained {sum(one.earned - one.paid for one in outcomes) / ETHER:.4f} ether")
        if losses := [one.block for one in outcomes if one.paid > one.earned]:
            raise Failure(f"the harvests in the blocks {losses} cost more than they earned")


if __name__ == "__main__":
    run_single_job(__doc__, Harvest, LATENCY_MS)
