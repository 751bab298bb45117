"""Makes blocks at the preset's pace and usual base fee, with room for every transaction of the network."""

import time
from collections.abc import Sequence

from scenarios.chain import GWEI, Block
from scenarios.crash.network import CrashNetwork

# More than any call of Aave's pool needs.
GAS = 600_000
FEE_LIMIT = 100 * GWEI
# These take less than half of a block.
CALLS_PER_BLOCK = 100

# The sender, the contract and the data.
Call = tuple[str, str, bytes]


class Miner:
    def __init__(self, network: CrashNetwork) -> None:
        self.network = network
        self.chain = network.chain

    def reach_present(self) -> None:
        self.chain.stop_mining()
        for timestamp in self.network.past_block_times():
            self.mine(timestamp)

    def next_block(self) -> Block:
        """Waits for the next block's time, and makes it."""
        due = self.network.next_block_time()
        self.network.pause(due - time.time())
        self.mine(int(due))
        return self.chain.block()

    def mine(self, timestamp: int) -> None:
        self.chain.ask("anvil_setNextBlockBaseFeePerGas", hex(self.network.preset.usual_base_fee))
        self.chain.ask("evm_mine", timestamp)

    def send(self, sender: str, to: str, data: bytes) -> str:
        fees = {"maxFeePerGas": hex(FEE_LIMIT), "maxPriorityFeePerGas": hex(GWEI)}
        return self.chain.send({"from": sender, "to": to, "data": f"0x{data.hex()}", "gas": hex(GAS), **fees})

    def include(self, calls: Sequence[Call]) -> None:
        """Makes blocks with these calls, which must succeed."""
        for start in range(0, len(calls), CALLS_PER_BLOCK):
            hashes = [self.send(*call) for call in calls[start : start + CALLS_PER_BLOCK]]
            self.next_block()
            for sent in hashes:
                self.chain.receipt(sent)
