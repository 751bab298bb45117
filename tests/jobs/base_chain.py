"""An anvil with Base's id and pace. This program makes its blocks, so that it can set their fee and replace them."""

import threading
import time
from collections.abc import Sequence
from typing import Any

from chain import Chain
from evm import Failure, block

BASE_ID = 8453
# Several blocks share a timestamp.
BLOCK_SECONDS = 0.2
USUAL_BASE_FEE = 5_000_000
GAS_LIMIT = 60_000_000
# Base's GasPriceOracle, and code that answers every call with a data fee of 10 gwei.
GAS_ORACLE = "0x420000000000000000000000000000000000000F"
ORACLE_CODE = "0x6402540be4005f5260205ff3"
ANVIL_OPTIONS = f"--chain-id {BASE_ID} --hardfork osaka --gas-limit {GAS_LIMIT} --prune-history 256 --auto-impersonate"


class BaseChain(Chain):
    def __init__(self, url: str) -> None:
        super().__init__(url)
        self.base_fee = USUAL_BASE_FEE
        self.timestamp = 0
        self.ask("anvil_setLoggingEnabled", False)
        self.ask("anvil_setCode", GAS_ORACLE, ORACLE_CODE)

    def mine_block(self) -> None:
        self.timestamp = max(self.timestamp, int(time.time()))
        self.ask("anvil_setNextBlockBaseFeePerGas", hex(self.base_fee))
        self.ask("evm_mine", self.timestamp)
        self.head = int(self.ask("eth_blockNumber"), 16)

    def stop_mining(self) -> None:
        self.ask("evm_setAutomine", False)
        self.timestamp = block(self)["timestamp"]

    def keep_pace(self, stop: threading.Event) -> None:
        while not stop.wait(BLOCK_SECONDS - time.time() % BLOCK_SECONDS):
            with self.lock:
                self.mine_block()

    def replace_from(self, first: int) -> int:
        """Replaces the blocks from this one on with empty ones, and returns their number."""
        with self.lock:
            depth = self.head - first + 1
            self.ask("anvil_rollback", depth)
            for _ in range(depth):
                self.mine_block()
        return depth

    def send_all(self, sender: str, calls: Sequence[tuple[str | None, bytes]], gas: int) -> list[Any]:
        """Mines these calls in as few blocks as possible, and returns their receipts."""
        with self.lock:
            nonce = int(self.ask("eth_getTransactionCount", sender, "latest"), 16)
            hashes = []
            for index, (to, data) in enumerate(calls):
                transaction = {"from": sender, "to": to, "data": f"0x{data.hex()}", "gas": hex(gas), "nonce": hex(nonce + index)}
                hashes.append(self.ask("eth_sendTransaction", transaction))
            while not self.ask("eth_getTransactionReceipt", hashes[-1]):
                self.mine_block()
        receipts = [self.ask("eth_getTransactionReceipt", one) for one in hashes]
        if reverted := [receipt for receipt in receipts if receipt["status"] != "0x1"]:
            raise Failure(f"{len(reverted)} of {len(receipts)} transactions reverted, such as {reverted[0]['transactionHash']}")
        return receipts

    def balance(self, holder: str) -> int:
        return int(self.ask("eth_getBalance", holder, "latest"), 16)
