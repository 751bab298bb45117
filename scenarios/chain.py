"""A chain's JSON-RPC endpoint. `fund` and `mine_every` need an anvil."""

import time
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

    def skip_to(self, timestamp: int, busy_token: str) -> None:
        """Advances the time and the block number of a devnet with `--past-block-ms`, and stops the blocks."""
        self.ask("devnet_skipTo", timestamp, busy_token)

    def mine_every(self, seconds: int) -> None:
        """0 stops the blocks."""
        self.ask("evm_setIntervalMining", seconds)
