"""The contracts of Contracts.sol, and transactions on a local chain."""

import functools
import hashlib
import json
import os
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from scenarios.abi import Artifact, calldata, read
from scenarios.chain import Chain, address
from scenarios.processes import COMMAND_SECONDS, ROOT, Failure

MOCKS = Path(__file__).with_name("Contracts.sol")
# So many addresses fit into one transaction or call.
CHUNK = 500


def addresses(name: str, count: int) -> list[str]:
    """Consecutive addresses that cost as much call data as real ones."""
    first = int.from_bytes(hashlib.sha256(name.encode()).digest()[:20])
    return [address(first + index) for index in range(count)]


def chunks(holders: Sequence[str], size: int = CHUNK) -> Iterator[Sequence[str]]:
    return (holders[start : start + size] for start in range(0, len(holders), size))


@functools.cache
def artifacts(file: Path = MOCKS) -> dict[str, Artifact]:
    """The contracts of a Solidity file without imports, by name."""
    return compile_solidity({"all": file.read_text()}, ["all"])


def compile_solidity(sources: Mapping[str, str], wanted: Sequence[str], *, via_ir: bool = False) -> dict[str, Artifact]:
    """The contracts of the wanted files by name. `sources` has the text of each file, and of all that they import."""
    settings = {
        "evmVersion": "prague",
        "optimizer": {"enabled": True},
        "viaIR": via_ir,
        "outputSelection": {file: {"*": ["abi", "evm.bytecode.object"]} for file in wanted},
    }
    files = {file: {"content": text} for file, text in sources.items()}
    request = json.dumps({"language": "Solidity", "sources": files, "settings": settings})
    solc = ROOT / "scripts/solc"
    version = subprocess.check_output([solc, "--version"], text=True, timeout=COMMAND_SECONDS)
    digest = hashlib.sha256((version + request).encode()).hexdigest()
    cache = ROOT / f"target/jobs/contracts-{digest[:16]}.json"
    if not cache.exists():
        output = subprocess.check_output([solc, "--standard-json"], input=request, text=True, timeout=COMMAND_SECONDS)
        if errors := [one["formattedMessage"] for one in json.loads(output).get("errors", []) if one["severity"] == "error"]:
            raise Failure("".join(errors))
        cache.parent.mkdir(parents=True, exist_ok=True)
        # Another run may read the cache at the same time.
        partial = cache.with_suffix(f".{os.getpid()}")
        partial.write_text(output)
        partial.replace(cache)
    return {
        name: Artifact(contract["abi"], contract["evm"]["bytecode"]["object"])
        for file in json.loads(cache.read_text())["contracts"].values()
        for name, contract in file.items()
    }


class Sender:
    """An address that sends without a key. Only one thread may use it, because anvil chooses its nonces."""

    def __init__(self, chain: Chain, name: str) -> None:
        self.chain = chain
        self.address = chain.unlocked_account(addresses(f"sender of {name}", 1)[0])
        # The limit of each transaction. Without one, anvil estimates it.
        self.gas: int | None = None

    def transact(self, to: str | None, data: bytes) -> Any:
        transaction = {"from": self.address, "to": to, "data": f"0x{data.hex()}"}
        if self.gas:
            transaction["gas"] = hex(self.gas)
        return self.chain.receipt(self.chain.send(transaction))

    def send(self, to: str, signature: str, *values: object) -> None:
        self.transact(to, calldata(signature, *values))

    def create(self, artifact: Artifact, *values: object) -> str:
        return str(self.transact(None, artifact.creation(*values))["contractAddress"])

    def deploy(self, name: str, *values: object) -> str:
        return self.create(artifacts()[name], *values)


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
            amounts = read(self.sender.chain, self.address, "balancesOf(address[]) returns uint256[]", chunk, at=at)
            found.update(zip(chunk, amounts, strict=True))
        return found
