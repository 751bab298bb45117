"""Ports and HTTP requests on this machine."""

import contextlib
import json
import random
import socket
import urllib.request
from typing import Any

from scenarios.processes import Failure

# As in crates/daemon/src/ports.rs, whose marks this module shares. The kernel gives no outgoing connection such a port.
PORTS = range(12_000, 32_000)
# A chain's node may compute for a long time on a busy machine.
REQUEST_SECONDS = 180

# The user's HTTP proxy cannot reach these servers.
_HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
_MARKS: list[socket.socket] = []


def free_port() -> int:
    """Reserves a port of 127.0.0.1 until this process ends."""
    for port in random.sample(PORTS, len(PORTS)):
        with socket.socket(socket.AF_UNIX) as mark, contextlib.suppress(OSError):
            mark.bind(f"\0ditto-port-{port}")
            socket.create_server(("127.0.0.1", port)).close()
            _MARKS.append(mark.dup())
            return port
    raise Failure("no port is free")


def listens(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def get(url: str, seconds: float = REQUEST_SECONDS) -> str:
    with _HTTP.open(url, timeout=seconds) as response:
        return str(response.read().decode())


def send_json(method: str, url: str, body: object) -> Any:
    request = urllib.request.Request(url, json.dumps(body).encode(), {"content-type": "application/json"}, method=method)
    with _HTTP.open(request, timeout=REQUEST_SECONDS) as response:
        return json.load(response)
