"""A proxy that lets requests through in rounds, so that consecutive round trips can be counted without a clock."""

import math
import threading
import time
from collections.abc import Callable

from delay import Delay


class Gate(Delay):
    """While it counts, requests wait for their round, and announcements and answers pass at once."""

    def __init__(self, upstream: str, round_trip_ms: int) -> None:
        super().__init__(upstream, round_trip_ms)
        self.changed = threading.Condition()
        # The requests that arrived before this time may pass.
        self.released = math.inf
        self.held: list[bytes] = []

    def hold(self, data: bytes, is_request: bool, arrived: float) -> None:
        if self.released == math.inf:
            super().hold(data, is_request, arrived)
        with self.changed:
            if is_request and arrived > self.released:
                self.held.append(data)
                self.changed.wait_for(lambda: arrived <= self.released)

    def release(self, until: float) -> list[bytes]:
        with self.changed:
            held = self.held
            self.held = []
            self.released = until
            self.changed.notify_all()
        return held

    def count_rounds(self, begin: Callable[[], None], wait_until_idle: Callable[[], None], last_method: str) -> int:
        """Counts the rounds from `begin` up to the one with this method. A request that needs an answer misses its round."""
        self.release(time.monotonic())
        try:
            begin()
            rounds = 0
            while True:
                wait_until_idle()
                requests = self.release(time.monotonic())
                rounds += bool(requests)
                if any(last_method.encode() in request for request in requests):
                    return rounds
        finally:
            self.release(math.inf)
