"""The operations that the chain has executed since the nodes started."""

from dataclasses import dataclass
from typing import Any

from eth_abi.abi import decode

from scenarios.abi import Artifact, from_hex, topic
from scenarios.chain import address
from scenarios.jobs.network import JobNetwork
from scenarios.processes import ROOT

USER_OPERATION_EVENT = "UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)"


@dataclass(frozen=True)
class Operation:
    account: str
    workflow: int
    block: int
    transaction: str
    # What the account paid.
    wei: int
    gas: int


def operations(network: JobNetwork) -> list[Operation]:
    """Those of workflows."""
    search = {"address": network.contract("entry_point"), "topics": [topic(USER_OPERATION_EVENT)]}
    found = []
    for log in network.chain.ask("eth_getLogs", search | {"fromBlock": hex(network.last_past_block)}):
        nonce, _success, wei, gas = decode(["uint256", "bool", "uint256", "uint256"], from_hex(log["data"]))
        # An owner's own operations, such as a publication, have no nonce key. A workflow's key ends with its id.
        if key := nonce >> 64:
            account = address(int(log["topics"][2], 16))
            found.append(Operation(account, key % 2**32, int(log["blockNumber"], 16), log["transactionHash"], wei, gas))
    return found


def submission(network: JobNetwork, operation: Operation) -> dict[str, Any]:
    """The arguments of the call of `submit` that executed an operation."""
    data = network.chain.ask("eth_getTransactionByHash", operation.transaction)["input"]
    return Artifact.read(ROOT / "abi/AttestationCenter.json").arguments("submit", data)
