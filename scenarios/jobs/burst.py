"""What a burst of operations took: slots, processor time and block space."""

import math
import os
import time
from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass

from scenarios.jobs.network import SLOT_SECONDS, JobNetwork
from scenarios.jobs.operations import operations, submission
from scenarios.processes import processor_seconds

CORES = len(os.sched_getaffinity(0))


@dataclass(frozen=True)
class Figures:
    # From the block with the cause to the one with the last operation.
    seconds: int
    # The operations of each slot's proposals, from the first slot after the cause.
    by_slot: list[int]
    # The blocks that their transactions would fill, and the used part of the blocks from the first to the last of them.
    full_blocks: float
    block_use: float
    # The cores that each node and its children kept busy.
    cores: dict[str, float]
    # The time that their work would take on all of the machine's cores.
    busy_seconds: float

    def __str__(self) -> str:
        cores = ", ".join(f"{name} {used:.2f}" for name, used in self.cores.items())
        return (
            f"{math.ceil(self.seconds / SLOT_SECONDS)} slots ({self.seconds} s), with these operations: {self.by_slot}\n"
            f"  blocks: {self.block_use:.0%} used; the gas would fill {self.full_blocks:.1f} of them\n"
            f"  processors: this work would keep all {CORES} cores busy for {self.busy_seconds:.1f} s\n"
            f"  busy cores: {cores}"
        )


class Burst:
    """Create it when the cause is mined, and call `figures` when the last operation is."""

    def __init__(self, network: JobNetwork, cause: int) -> None:
        self.network = network
        self.cause = network.chain.block(hex(cause))
        self.began = time.monotonic()
        self.used = self.processor_times()

    def processor_times(self) -> dict[str, float]:
        # The devnet's child is anvil.
        names = {name: name for name in self.network.nodes if name in self.network.processes} | {"devnet": "chain"}
        return {shown: processor_seconds(self.network.processes[name].pid) for name, shown in names.items()}

    def figures(self, accounts: Collection[str]) -> Figures:
        passed = time.monotonic() - self.began
        cores = {name: (used - self.used[name]) / passed for name, used in self.processor_times().items()}
        chain = self.network.chain
        executed = [one for one in operations(self.network) if one.account in accounts and one.block > self.cause.number]
        batches = {one.transaction: one for one in executed}
        slots = {sent: submission(self.network, one)["proposal"]["slot"] for sent, one in batches.items()}
        counts = Counter(slots[one.transaction] for one in executed)
        first_slot = (self.cause.timestamp - self.network.founding.slots.genesis) // SLOT_SECONDS + 1
        numbers = range(executed[0].block, executed[-1].block + 1)
        blocks = chain.ask_each("eth_getBlockByNumber", [(hex(number), False) for number in numbers])
        receipts = chain.ask_each("eth_getTransactionReceipt", [(sent,) for sent in batches])
        limit = int(blocks[-1]["gasLimit"], 16)
        return Figures(
            seconds=int(blocks[-1]["timestamp"], 16) - self.cause.timestamp,
            by_slot=[counts[slot] for slot in range(min(first_slot, *counts), max(counts) + 1)],
            full_blocks=sum(int(receipt["gasUsed"], 16) for receipt in receipts) / limit,
            block_use=sum(int(block["gasUsed"], 16) for block in blocks) / (limit * len(blocks)),
            cores=cores,
            busy_seconds=sum(cores.values()) * passed / CORES,
        )
