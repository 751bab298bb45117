"""The chain: an anvil whose blocks this program makes, so that it can replace them."""

import contextlib
import threading
import time

from scenarios.chain import Chain, Slots, address
from scenarios.processes import Failure

# A whole slot, including its pin. Submitters wait for as many confirmations.
MAX_REORG_BLOCKS = 4


class MinedChain(Chain):
    def __init__(self, url: str, slots: Slots, center: str) -> None:
        super().__init__(url)
        self.slots = slots
        # The AttestationCenter.
        self.center = center
        self.head = 0
        # Held during a reorganisation.
        self.lock = threading.Lock()
        self.reorganisations = 0
        # Every few blocks, this many are replaced.
        self.reorg_depth = 0
        # Each slot's pin is replaced when it is this many seconds old.
        self.pin_reorg_seconds = 0
        self.replaced_pins: list[int] = []
        self.replayed_transactions = 0

    def mine(self, stop: threading.Event) -> None:
        """Makes a block at every full second."""
        self.mine_every(0)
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
            with contextlib.suppress(Failure):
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
