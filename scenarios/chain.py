"""A chain's JSON-RPC endpoint. `fund`, `unlocked_account` and `mine_every` need an anvil."""

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from scenarios.processes import ROOT, Failure
from scenarios.sockets import send_json

ANVIL = ROOT / "node_modules/@foundry-rs/anvil-linux-amd64/bin/anvil"
CAST = ROOT / "node_modules/@foundry-rs/cast-linux-amd64/bin/cast"
# The devnet's, and anvil's default.
CHAIN_ID = 31337
GWEI = 10**9
ETHER = 10**18
RECEIPT_SECONDS = 120
# geth accepts 1,000 requests in a batch, but allows the whole batch only 30 seconds.
BATCH = 200


def address(number: int) -> str:
    return f"0x{number:040x}"


@dataclass(frozen=True)
class Slots:
    genesis: int
    seconds: int

    def now(self) -> int:
        return int(time.time() - self.genesis) // self.seconds

    def start(self, slot: float) -> float:
        return self.genesis + slot * self.seconds


@dataclass(frozen=True)
class Block:
    number: int
    timestamp: int


class Chain:
    def __init__(self, url: str) -> None:
        self.url = url

    def post(self, request: object) -> Any:
        return send_json("POST", self.url, request)

    def ask(self, method: str, *params: object) -> Any:
        answer = self.post({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        if "result" not in answer:
            raise Failure(f"the chain refuses {method}: {answer}")
        return answer["result"]

    def ask_each(self, method: str, parameters: Sequence[Sequence[object]]) -> list[Any]:
        """Asks once for each list of parameters, in batches."""
        requests = [{"jsonrpc": "2.0", "id": index, "method": method, "params": one} for index, one in enumerate(parameters)]
        answers = [answer for start in range(0, len(requests), BATCH) for answer in self.post(requests[start : start + BATCH])]
        if refused := [answer for answer in answers if "result" not in answer]:
            raise Failure(f"the chain refuses {method}: {refused[0]}")
        return [answer["result"] for answer in sorted(answers, key=lambda answer: answer["id"])]

    def block(self, tag: str = "latest") -> Block:
        header = self.ask("eth_getBlockByNumber", tag, False)
        return Block(int(header["number"], 16), int(header["timestamp"], 16))

    def call(self, to: str, data: bytes, at: str = "latest") -> bytes:
        return bytes.fromhex(self.ask("eth_call", {"to": to, "data": f"0x{data.hex()}"}, at)[2:])

    def balance(self, holder: str) -> int:
        return int(self.ask("eth_getBalance", holder, "latest"), 16)

    def fund(self, holder: str, wei: int = 1000 * ETHER) -> None:
        """Sets a balance."""
        self.ask("anvil_setBalance", holder, hex(wei))

    def unlocked_account(self, preferred: str) -> str:
        """A funded address from which `send` works without a key."""
        self.ask("anvil_impersonateAccount", preferred)
        self.fund(preferred)
        return preferred

    def send(self, transaction: Mapping[str, object]) -> str:
        return str(self.ask("eth_sendTransaction", transaction))

    def receipt(self, sent: str) -> Any:
        """Waits for a transaction that must succeed."""
        deadline = time.monotonic() + RECEIPT_SECONDS
        while not (receipt := self.ask("eth_getTransactionReceipt", sent)):
            if time.monotonic() > deadline:
                raise Failure(f"transaction {sent} was not mined")
            time.sleep(0.1)
        if receipt["status"] != "0x1":
            raise Failure(f"transaction {sent} to {receipt['to']} reverted")
        return receipt

    def skip_to(self, timestamp: int, busy_token: str) -> None:
        """Advances the time and the block number of a devnet with `--past-block-ms`, and stops the blocks."""
        self.ask("devnet_skipTo", timestamp, busy_token)

    def mine_every(self, seconds: int) -> None:
        """0 stops the blocks."""
        self.ask("evm_setIntervalMining", seconds)
