"""One node's RPC endpoint: a proxy in front of the chain that can lag or lie."""

import contextlib
import http.client
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import urlsplit

from chain import MinedChain
from workload import PRICE

LAG_BLOCKS = 12
# Longer than the nodes' timeout.
DELAY_SECONDS = 4


class Endpoint(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, host: str, chain: MinedChain) -> None:
        super().__init__((host, 0), Handler)
        self.chain = chain
        self.url = f"http://{host}:{self.server_port}"
        self.faults: set[str] = set()
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Endpoint

    def handle(self) -> None:
        self.upstream = http.client.HTTPConnection(urlsplit(self.server.chain.url).netloc)
        # Nodes are killed in the middle of requests.
        with contextlib.closing(self.upstream), contextlib.suppress(OSError):
            super().handle()

    def do_GET(self) -> None:
        """Refuses a subscription, so that the node polls."""
        self.send_response_only(405)
        self.send_header("content-length", "0")
        self.end_headers()

    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers["content-length"]))
        faults, head = set(self.server.faults), self.server.chain.head - LAG_BLOCKS
        if "behind" in faults:
            for tag in (b'"latest"', b'"pending"'):
                request = request.replace(tag, b'"%#x"' % head)
        self.upstream.request("POST", "/", request, {"content-type": "application/json"})
        body = self.upstream.getresponse().read()
        if "slow" in faults:
            time.sleep(DELAY_SECONDS)
        if "wrong_values" in faults:
            body = body.replace(b"%x" % PRICE, b"%x" % (PRICE + 1))
        if faults & {"behind", "no_logs"}:
            answers = json.loads(body)
            methods = {call["id"]: call["method"] for call in as_list(json.loads(request))}
            for answer in as_list(answers):
                if answer.get("result") and "behind" in faults:
                    answer["result"] = up_to(head, methods[answer["id"]], answer["result"])
                if answer.get("result") and "no_logs" in faults and methods[answer["id"]] == "eth_getLogs":
                    answer["result"] = []
            body = json.dumps(answers).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n%b" % (len(body), body))


def as_list(message: Any) -> list[Any]:
    return message if isinstance(message, list) else [message]


def up_to(head: int, method: str, result: Any) -> Any:
    """The result of a node that has no later block."""

    def is_known(item: Any) -> bool:
        return not isinstance(item, dict) or int(item.get("blockNumber") or item.get("number") or "0", 16) <= head

    if method == "eth_blockNumber":
        return hex(head)
    if method == "eth_getLogs":
        return [log for log in result if is_known(log)]
    return result if all(map(is_known, as_list(result))) else None
