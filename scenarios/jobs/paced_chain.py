"""An anvil with a public chain's id and pace. This program makes its blocks, so that it can set their fee and replace them."""

import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from scenarios.chain import GWEI, Chain

# Turns are shorter than the presets' 96 seconds, so that several pass in a run. The contract requires eight blocks.
TURN_SECONDS = 16
LEAST_TURN_BLOCKS = 8
GAS_LIMIT = 60_000_000
# The OP stack's GasPriceOracle, and code that answers every call with a data fee of 10 gwei.
GAS_ORACLE = "0x420000000000000000000000000000000000000F"
ORACLE_CODE = "0x6402540be4005f5260205ff3"
# Arbitrum's ArbSys, and code that returns the block's number, or the hash of the block in its argument.
ARB_SYS = "0x0000000000000000000000000000000000000064"
ARB_SYS_CODE = "0x4336600414600c57600435405b5f5260205ff3"
# Arbitrum's ArbGasInfo, and code that answers every call with 80,000,000 wei for a byte.
ARB_GAS_INFO = "0x000000000000000000000000000000000000006C"
ARB_GAS_INFO_CODE = "0x6304c4b40060205260c05ff3"


@dataclass(frozen=True)
class Preset:
    name: str
    chain_id: int
    # Below a second, several blocks share a timestamp.
    block_seconds: float
    usual_base_fee: int
    # Arbitrum takes the data fee out of a transaction's gas, and its headers have no limit for that.
    is_arbitrum: bool = False

    @property
    def turn_blocks(self) -> int:
        return max(LEAST_TURN_BLOCKS, round(TURN_SECONDS / self.block_seconds))

    @property
    def turn_seconds(self) -> float:
        return self.turn_blocks * self.block_seconds

    def anvil_options(self) -> str:
        gas = 2**40 if self.is_arbitrum else GAS_LIMIT
        return f"--chain-id {self.chain_id} --hardfork osaka --gas-limit {gas} --prune-history 256 --auto-impersonate"


PRESETS = (
    Preset("base", 8453, 0.2, GWEI // 200),
    Preset("arbitrum", 42161, 0.25, GWEI // 50, is_arbitrum=True),
    Preset("optimism", 10, 2, GWEI // 200),
    Preset("polygon", 137, 1.5, 10 * GWEI),
    Preset("ethereum", 1, 12, GWEI),
)


class PacedChain(Chain):
    def __init__(self, url: str, preset: Preset) -> None:
        super().__init__(url)
        self.block_seconds = preset.block_seconds
        self.base_fee = preset.usual_base_fee
        self.timestamp = 0
        self.head = 0
        # Held while blocks are made or replaced.
        self.lock = threading.Lock()
        self.ask("anvil_setCode", GAS_ORACLE, ORACLE_CODE)
        if preset.is_arbitrum:
            self.ask("anvil_setCode", ARB_SYS, ARB_SYS_CODE)

    def mine_block(self) -> None:
        self.timestamp = max(self.timestamp, int(time.time()))
        self.ask("anvil_setNextBlockBaseFeePerGas", hex(self.base_fee))
        self.ask("evm_mine", self.timestamp)
        self.head = int(self.ask("eth_blockNumber"), 16)

    def stop_mining(self) -> None:
        self.ask("evm_setAutomine", False)
        self.timestamp = self.block().timestamp

    def keep_pace(self, stop: threading.Event) -> None:
        while not stop.wait(self.block_seconds - time.time() % self.block_seconds):
            try:
                with self.lock:
                    self.mine_block()
            except OSError:
                # anvil may end while it mines the last block.
                if not stop.is_set():
                    raise

    def replace_from(self, first: int) -> int:
        """Replaces the blocks from this one on with empty ones, and returns their number."""
        with self.lock:
            depth = self.head - first + 1
            self.ask("anvil_rollback", depth)
            for _ in range(depth):
                self.mine_block()
        return depth

    def send_all(self, transactions: Sequence[Mapping[str, object]], gas: int) -> list[Any]:
        """Mines one sender's transactions in as few blocks as possible, and returns their receipts."""
        with self.lock:
            nonce = int(self.ask("eth_getTransactionCount", transactions[0]["from"], "latest"), 16)
            # anvil admits a transaction by its own estimate of the next base fee.
            price = max(2 * self.base_fee, int(self.ask("eth_gasPrice"), 16))
            hashes = []
            for index, transaction in enumerate(transactions):
                hashes.append(self.send({**transaction, "gas": hex(gas), "nonce": hex(nonce + index), "gasPrice": hex(price)}))
            while not self.ask("eth_getTransactionReceipt", hashes[-1]):
                self.mine_block()
        return [self.receipt(sent) for sent in hashes]
