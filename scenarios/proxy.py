"""An endpoint between a node and its chain. scenarios/README.md lists its faults."""

import json
from collections import Counter
from dataclasses import dataclass
from urllib.error import HTTPError

from scenarios.chain import Chain
from scenarios.processes import Failure, Processes
from scenarios.sockets import get, send_json


@dataclass(frozen=True)
class Counts:
    # Each request in a batch counts, whether or not the provider refused it.
    requests: int
    refused: int
    searched_blocks: int

    def since(self, earlier: Counts) -> Counts:
        return Counts(
            self.requests - earlier.requests, self.refused - earlier.refused, self.searched_blocks - earlier.searched_blocks
        )

    def __str__(self) -> str:
        return f"{self.requests:,} requests, {self.refused:,} refused, {self.searched_blocks:,} blocks searched"


class Proxy:
    def __init__(self, processes: Processes, name: str, chain: Chain, host: str = "127.0.0.1", **faults: object) -> None:
        options = ("--upstream", chain.url, "--listen", f"{host}:0", "--faults", json.dumps(faults))
        answer = processes.start_with_answer(name, "ditto-devnet", "proxy", *options)
        self.url: str = answer["url"]
        self.control: str = answer["control"]

    def set_faults(self, **faults: object) -> None:
        """Ends all other faults."""
        try:
            send_json("PUT", f"{self.control}/faults", faults)
        except HTTPError as error:
            raise Failure(f"the proxy refuses {faults}: {error.read().decode()}") from error

    def counts(self) -> Counts:
        counts = json.loads(get(f"{self.control}/counts"))
        return Counts(sum(counts["methods"].values()), sum(counts["refused"].values()), counts["searched_blocks"])

    def methods(self) -> Counter[str]:
        """The requests so far, by method."""
        return Counter(json.loads(get(f"{self.control}/counts"))["methods"])

    def release(self) -> list[str]:
        """Lets the requests pass that `hold` has held so far, and returns their methods."""
        return list(send_json("POST", f"{self.control}/release", None))
