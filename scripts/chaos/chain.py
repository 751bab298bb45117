"""The chain: an anvil whose blocks this program makes, so that it can replace them."""

import contextlib
import json
import threading
import time
import urllib.request
from dataclasses import dataclass
from typing import Any

CHAIN_ID = 31337
# A whole slot, including its pin. Submitters wait for as many confirmations.
MAX_REORG_BLOCKS = 4
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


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


class Chain:
    def __init__(self, url: str) -> None:
        self.url = url
        self.head = 0
        # Held during a reorganisation.
        self.lock = threading.Lock()

    def ask(self, method: str, *params: object) -> Any:
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
        with HTTP.open(urllib.request.Request(self.url, body, {"content-type": "application/json"}), timeout=30) as response:
            answer = json.load(response)
        if "error" in answer:
            raise RuntimeError(f"anvil refuses {method}: {answer['error']}")
        return answer["result"]


class MinedChain(Chain):
    def __init__(self, url: str, slots: Slots, center: str) -> None:
        super().__init__(url)
        self.slots = slots
        # The AttestationCenter.
        self.center = center
        self.reorganisations = 0
        # Every few blocks, this many are replaced.
        self.reorg_depth = 0
        # Each slot's pin is replaced when it is this many seconds old.
        self.pin_reorg_seconds = 0
        self.replaced_pins: list[int] = []
        self.replayed_transactions = 0

    def mine(self, stop: threading.Event) -> None:
        """Makes a block at every full second."""
        self.ask("evm_setIntervalMining", 0)
        stop.wait(1)
        times: list[int] = []
        while not stop.wait(1.01 - time.time() % 1):
            if (depth := self.reorg_depth) and len(times) > MAX_REORG_BLOCKS:
                with self.lock:
                    self.reorganise(times[-depth:])
                times.clear()
            if self.pin_reorg_seconds:
                self.replace_pin(times)
            times.append(int(time.time()))
            self.ask("evm_mine", times[-1])
            self.head = int(self.ask("eth_blockNumber"), 16)

    def replace_pin(self, times: list[int]) -> None:
        """Replaces a slot's pin and the later blocks. Their certificates are sent again, but the user's events are not."""
        slot = int(time.time() - self.pin_reorg_seconds - self.slots.genesis) // self.slots.seconds
        # Without a pin lag, the pin is the block at the slot's start.
        pin_time = int(self.slots.start(slot))
        if slot in self.replaced_pins or pin_time not in times[-MAX_REORG_BLOCKS:]:
            return
        replaced = times[times.index(pin_time) :]
        with self.lock:
            blocks = [self.ask("eth_getBlockByNumber", hex(self.head - age), True) for age in reversed(range(len(replaced)))]
            hashes = [one["hash"] for block in blocks for one in block["transactions"] if one["to"] == self.center.lower()]
            certificates = [self.ask("eth_getRawTransactionByHash", one) for one in hashes]
            self.reorganise(replaced)
        for certificate in certificates:
            # Its submitter may have sent it again already.
            with contextlib.suppress(RuntimeError):
                self.ask("eth_sendRawTransaction", certificate)
                self.replayed_transactions += 1
        self.replaced_pins.append(slot)

    def reorganise(self, times: list[int]) -> None:
        """Replaces the last blocks, which have these timestamps, and drops their transactions."""
        self.reorganisations += 1
        self.ask("anvil_setCoinbase", address(0xC01B0000 + self.reorganisations))
        self.ask("anvil_rollback", len(times))
        for timestamp in times:
            self.ask("evm_mine", timestamp)
