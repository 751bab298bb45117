"""A block builder's endpoint, which keeps the bundles that submitters send."""

import json
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from eth_utils.crypto import keccak

from scenarios.sockets import free_port


class Bundles(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", free_port()), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.by_block: dict[int, list[str]] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take(self, block: int) -> list[str]:
        """The signed transactions for a block. A submitter's later bundles repeat its earlier ones."""
        return list(dict.fromkeys(self.by_block.pop(block, [])))


class Handler(BaseHTTPRequestHandler):
    server: Bundles

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        request = json.loads(body)
        (bundle,) = request["params"]
        self.server.by_block.setdefault(int(bundle["blockNumber"], 16), []).extend(bundle["txs"])
        answer = {"jsonrpc": "2.0", "id": request["id"], "result": {"bundleHash": f"0x{keccak(body).hex()}"}}
        self.send_response_only(HTTPStatus.OK)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())
