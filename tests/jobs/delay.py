"""A proxy on loopback that makes an endpoint seem far away. It passes bytes, so subscriptions work too."""

import contextlib
import queue
import socket
import socketserver
import threading
import time
from urllib.parse import urlsplit


class Delay(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, upstream: str, round_trip_ms: int) -> None:
        super().__init__(("127.0.0.1", 0), Connection)
        self.upstream_port = urlsplit(upstream).port
        self.one_way_seconds = round_trip_ms / 2000
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def hold(self, data: bytes, is_request: bool, arrived: float) -> None:
        """Returns when these bytes may be passed on."""
        time.sleep(max(0, arrived + self.one_way_seconds - time.monotonic()))


class Connection(socketserver.BaseRequestHandler):
    server: Delay

    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.upstream_port)) as upstream:
            threading.Thread(target=self.forward, args=(self.request, upstream), daemon=True).start()
            self.forward(upstream, self.request)

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        """Reads while earlier bytes still wait, so that a long message is delayed only once."""
        waiting: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

        def receive() -> None:
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    waiting.put((time.monotonic(), data))
            waiting.put((0, b""))

        threading.Thread(target=receive, daemon=True).start()
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                arrived, data = waiting.get()
                if not data:
                    break
                self.server.hold(data, source is self.request, arrived)
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
