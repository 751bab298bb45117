"""Calls, creations and logs in the contracts' ABI. eth-abi does the encoding."""

import functools
import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from eth_abi.abi import decode, encode
from eth_abi.grammar import parse
from eth_utils.abi import collapse_if_tuple
from eth_utils.crypto import keccak

from scenarios.chain import Chain


@functools.cache
def argument_types(signature: str) -> list[str]:
    arguments = signature[signature.index("(") :]
    return [] if arguments == "()" else [component.to_type_str() for component in parse(arguments).components]


def calldata(signature: str, *values: object) -> bytes:
    return keccak(text=signature)[:4] + encode(argument_types(signature), values)


def read(chain: Chain, to: str, function: str, *values: object, at: str = "latest") -> Any:
    """Calls a function such as `balanceOf(address) returns uint256`."""
    signature, result = function.split(" returns ")
    return decode([result], chain.call(to, calldata(signature, *values), at))[0]


def announcement(chain: Chain, center: str) -> str:
    """The rules that an AttestationCenter's governance has announced."""
    return str(read(chain, center, "announcement() returns string"))


def topic(event: str) -> str:
    return f"0x{keccak(text=event).hex()}"


def from_hex(data: str) -> bytes:
    return bytes.fromhex(data.removeprefix("0x"))


@dataclass(frozen=True)
class Artifact:
    """A compiled contract."""

    abi: list[Any]
    bytecode: str

    @classmethod
    def read(cls, file: Path) -> Artifact:
        content = json.loads(file.read_text())
        return cls(content["abi"], content["bytecode"])

    def creation(self, *values: object) -> bytes:
        inputs: list[Any] = next((entry["inputs"] for entry in self.abi if entry["type"] == "constructor"), [])
        return from_hex(self.bytecode) + encode([collapse_if_tuple(one) for one in inputs], values)

    def arguments(self, function: str, data: str) -> dict[str, Any]:
        """The arguments of a call by their names. So are the fields of a struct."""
        (inputs,) = (entry["inputs"] for entry in self.abi if entry.get("name") == function)
        return by_name(inputs, decode([collapse_if_tuple(one) for one in inputs], from_hex(data)[4:]))


def by_name(parameters: list[Any], values: tuple[Any, ...]) -> dict[str, Any]:
    return {parameter["name"]: named(parameter, value) for parameter, value in zip(parameters, values, strict=True)}


def named(parameter: Any, value: Any) -> Any:
    if parameter["type"] == "tuple[]":
        return [by_name(parameter["components"], one) for one in value]
    return by_name(parameter["components"], value) if parameter["type"] == "tuple" else value
