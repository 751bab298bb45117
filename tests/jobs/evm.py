"""Contracts and transactions on a local chain."""

import functools
import hashlib
import json
import os
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from chain import Chain, address
from system import ROOT, run

FOUNDRY = ROOT / "node_modules/@foundry-rs"
ANVIL = FOUNDRY / "anvil-linux-amd64/bin/anvil"
CAST = FOUNDRY / "cast-linux-amd64/bin/cast"
ETHER = 10**18
RECEIPT_SECONDS = 120
# So many addresses fit into one transaction or call.
CHUNK = 500

# A string is an address.
Value = int | str | bytes | Sequence[str]


class Failure(Exception):
    """A job or the network did not do what it must."""


def addresses(name: str, count: int) -> list[str]:
    """Consecutive addresses that cost as much call data as real ones."""
    first = int.from_bytes(hashlib.sha256(name.encode()).digest()[:20])
    return [address(first + index) for index in range(count)]


def chunks(holders: Sequence[str]) -> Iterator[Sequence[str]]:
    return (holders[start : start + CHUNK] for start in range(0, len(holders), CHUNK))


def word(value: int | str) -> bytes:
    return (int(value, 16) if isinstance(value, str) else value).to_bytes(32)


def words(data: str) -> list[int]:
    return [int(data[start : start + 64], 16) for start in range(2, len(data), 64)]


def encode(*values: Value) -> bytes:
    head = b""
    tail = b""
    for value in values:
        if isinstance(value, int | str):
            head += word(value)
            continue
        head += word(32 * len(values) + len(tail))
        content = value + bytes(-len(value) % 32) if isinstance(value, bytes) else b"".join(map(word, value))
        tail += word(len(value)) + content
    return head + tail


@functools.cache
def keccak(text: str) -> bytes:
    return bytes.fromhex(run(CAST, "keccak", text).strip()[2:])


def calldata(signature: str, *values: Value) -> bytes:
    return keccak(signature)[:4] + encode(*values)


@functools.cache
def bytecodes() -> dict[str, bytes]:
    """The contracts of Contracts.sol by name."""
    settings = {
        "evmVersion": "prague",
        "optimizer": {"enabled": True},
        "outputSelection": {"*": {"*": ["evm.bytecode.object"]}},
    }
    source = Path(__file__).with_name("Contracts.sol").read_text()
    request = json.dumps({"language": "Solidity", "sources": {"all": {"content": source}}, "settings": settings})
    solc = ROOT / "scripts/solc"
    digest = hashlib.sha256((run(solc, "--version") + request).encode()).hexdigest()
    cache = ROOT / f"target/jobs/contracts-{digest[:16]}.json"
    if not cache.exists():
        command = [str(solc), "--standard-json"]
        output = subprocess.run(command, input=request, stdout=subprocess.PIPE, text=True, check=True, timeout=300).stdout
        if errors := [one["formattedMessage"] for one in json.loads(output).get("errors", []) if one["severity"] == "error"]:
            raise Failure("".join(errors))
        cache.parent.mkdir(parents=True, exist_ok=True)
        # Another run may read the cache at the same time.
        partial = cache.with_suffix(f".{os.getpid()}")
        partial.write_text(output)
        partial.replace(cache)
    contracts = json.loads(cache.read_text())["contracts"]["all"]
    return {name: bytes.fromhex(contract["evm"]["bytecode"]["object"]) for name, contract in contracts.items()}


def fund(chain: Chain, holder: str) -> None:
    chain.ask("anvil_setBalance", holder, hex(1000 * ETHER))


def block(chain: Chain, which: int | str = "latest") -> dict[str, int]:
    header = chain.ask("eth_getBlockByNumber", hex(which) if isinstance(which, int) else which, False)
    return {field: int(header[field], 16) for field in ("number", "timestamp")}


class Sender:
    """An address that sends without a key. Only one thread may use it, because anvil chooses its nonces."""

    def __init__(self, chain: Chain, name: str) -> None:
        self.chain = chain
        self.address = addresses(f"sender of {name}", 1)[0]
        chain.ask("anvil_impersonateAccount", self.address)
        fund(chain, self.address)

    def transact(self, to: str | None, data: bytes) -> Any:
        transaction = {"from": self.address, "to": to, "data": f"0x{data.hex()}"}
        sent = self.chain.ask("eth_sendTransaction", transaction)
        deadline = time.monotonic() + RECEIPT_SECONDS
        while not (receipt := self.chain.ask("eth_getTransactionReceipt", sent)):
            if time.monotonic() > deadline:
                raise Failure(f"transaction {sent} was not mined")
            time.sleep(0.1)
        if receipt["status"] != "0x1":
            raise Failure(f"transaction {sent} to {to} reverted")
        return receipt

    def send(self, to: str, signature: str, *values: Value) -> None:
        self.transact(to, calldata(signature, *values))

    def create(self, code: bytes, *values: Value) -> str:
        return str(self.transact(None, code + encode(*values))["contractAddress"])

    def deploy(self, name: str, *values: Value) -> str:
        return self.create(bytecodes()[name], *values)

    def read(self, to: str, signature: str, *values: Value, at: str = "latest") -> list[int]:
        return words(self.chain.ask("eth_call", {"to": to, "data": f"0x{calldata(signature, *values).hex()}"}, at))


class Token:
    def __init__(self, sender: Sender, decimals: int = 6) -> None:
        self.sender = sender
        self.address = sender.deploy("Token", decimals)

    def mint(self, holders: Sequence[str], amount: int) -> None:
        for chunk in chunks(holders):
            self.sender.send(self.address, "mint(address[],uint256)", chunk, amount)

    def balances(self, holders: Sequence[str]) -> dict[str, int]:
        at = self.sender.chain.ask("eth_blockNumber")
        found: dict[str, int] = {}
        for chunk in chunks(holders):
            # An array begins with its offset and its length.
            amounts = self.sender.read(self.address, "balancesOf(address[])", chunk, at=at)[2:]
            found.update(zip(chunk, amounts, strict=True))
        return found
