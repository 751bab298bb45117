"""geth's process. It makes a block about every second, has no peers, and listens on loopback."""

import json
import shutil
import signal
import socket
import time
from pathlib import Path

from scenarios.chain import ETHER, Chain
from scenarios.geth.fees import BURNER, LEAST_TIP
from scenarios.processes import ROOT, Failure, Processes
from scenarios.sockets import REQUEST_SECONDS, listens

NAME = "geth"
INSTALLED = ROOT / "target/geth/bin/geth"
# The account for which `geth --dev` signs.
DEVELOPER = "0x71562b71999873db5b286df957af199ec94617f7"
# The devnet gives a million ether to each key.
DEVELOPER_FUNDS = 10**12 * ETHER
# Ethereum's.
BLOCK_GAS = 60_000_000
BLOCK_SECONDS = 1
# geth's development chain also activates forks that Ethereum has not scheduled.
FORKS = ("shanghaiTime", "cancunTime", "pragueTime", "osakaTime")


def find_program() -> Path:
    found = shutil.which(NAME) or shutil.which(INSTALLED)
    if not found:
        raise Failure("geth is not in PATH; install it with `scripts/setup.sh geth`")
    return Path(found).absolute()


class GethNode:
    def __init__(self, processes: Processes, port: int) -> None:
        self.processes = processes
        self.program = find_program()
        self.port = port
        self.url = f"http://127.0.0.1:{port}"
        self.data = processes.directory / NAME

    def create_chain(self, chain_id: int) -> None:
        genesis = json.loads(self.processes.run(self.program, "--dev", "dumpgenesis"))
        rules = {key: value for key, value in genesis["config"].items() if key in FORKS or not key.endswith("Time")}
        genesis["config"] = rules | {"chainId": chain_id}
        genesis["timestamp"] = hex(int(time.time()) - BLOCK_SECONDS)
        genesis["gasLimit"] = hex(BLOCK_GAS)
        genesis["alloc"][DEVELOPER] = {"balance": hex(DEVELOPER_FUNDS)}
        genesis["alloc"][BURNER] = {"balance": "0x0", "code": "0xfe"}
        file = self.processes.directory / "genesis.json"
        file.write_text(json.dumps(genesis))
        self.processes.run(self.program, "--datadir", self.data, "init", file)

    def start(self, *flags: object) -> None:
        # `--dev` alone would accept lower tips than other nodes.
        mining = ("--dev", "--dev.period", BLOCK_SECONDS, "--miner.gaslimit", BLOCK_GAS, "--miner.gasprice", LEAST_TIP)
        http = ("--http", "--http.addr", "127.0.0.1", "--http.port", self.port)
        websocket = ("--ws", "--ws.addr", "127.0.0.1", "--ws.port", self.port)
        self.processes.start(NAME, self.program, "--datadir", self.data, "--nat", "none", *mining, *http, *websocket, *flags)
        # geth answers requests for receipts with an error until it has indexed its transactions.
        self.processes.wait_for(NAME, lambda: listens(self.port) and Chain(self.url).ask("eth_syncing") is False)

    def stop(self) -> None:
        """Lets geth save its newest states."""
        self.processes.stop(NAME, signal.SIGINT)

    def rewind(self, number: int) -> None:
        """Makes this block the head. By default, only the IPC socket has the `debug` API."""
        request = {"jsonrpc": "2.0", "id": 1, "method": "debug_setHead", "params": [hex(number)]}
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(REQUEST_SECONDS)
            connection.connect(str(self.data / "geth.ipc"))
            connection.sendall(json.dumps(request).encode())
            answer = json.loads(connection.makefile().readline())
        if "error" in answer:
            raise Failure(f"geth does not rewind to block {number}: {answer}")
