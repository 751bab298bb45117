"""An endpoint between a node and its chain. docs/test-network.md lists its faults."""

import json
from urllib.error import HTTPError

from scenarios.chain import Chain
from scenarios.processes import Failure, Processes
from scenarios.sockets import send_json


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

    def release(self) -> list[str]:
        """Lets the requests pass that `hold` has held so far, and returns their methods."""
        return list(send_json("POST", f"{self.control}/release", None))
