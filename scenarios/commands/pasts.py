"""Writes pasts that would take days to happen."""

import json
from pathlib import Path
from typing import Any

from eth_abi.abi import encode
from eth_utils.crypto import keccak

from scenarios.commands.bench import Bench

# The layout of contracts/src/SpentOccurrences.sol in the validator module.
BITMAP, HEADS, PAGES = 5, 6, 7
BITS, PAGE, GAP = 23, 10, 64
# What an operator remembers.
JOURNAL_SLOTS = 8192
HISTORY_FILES = 8


def write_runs(bench: Bench, account: str, workflow: int, runs: int) -> None:
    """Marks a workflow as executed in each of the last slots."""

    def place(mapping: int, key: int) -> str:
        inner = keccak(encode(["uint256", "uint256"], [key, mapping]))
        return f"0x{keccak(encode(['address', 'bytes32'], [account, inner])).hex()}"

    end = (workflow << 64) + bench.founding.slots.now()
    words: dict[tuple[int, int], int] = {}
    head = 0
    for length, listed in enumerate(range(end - runs, end, GAP), 1):
        head = length << PAGE * BITS | (head << BITS | listed % (1 << BITS)) % (1 << PAGE * BITS)
        words[HEADS, listed >> BITS] = head
        if length % PAGE == 0:
            words[PAGES, workflow << 64 | length // PAGE - 1] = head
        for number in range(listed + 1, min(listed + GAP, end)):
            words[BITMAP, number >> 8] = words.get((BITMAP, number >> 8), 0) | 1 << number % 256
    module = bench.founding.contracts["validator_module"]
    bench.chain.ask_each("anvil_setStorageAt", [(module, place(*key), f"0x{word:064x}") for key, word in words.items()])
    bench.chain.ask("evm_mine")


def write_export(file: Path, metadata: Any, last_slot: int, verdicts: int) -> None:
    """An exported journal, whose verdicts are spread over the slots that it remembers."""
    first = last_slot - JOURNAL_SLOTS + 1
    rows = []
    for index in range(verdicts):
        workflow, offset = divmod(index, JOURNAL_SLOTS)
        slot = str(first + offset)
        rows.append({"slot": slot, "workflow": str(workflow + 1), "due": slot, "approved": f"0x{index + 1:064x}", "rejected": []})
    rows.sort(key=lambda row: int(str(row["slot"])))
    file.write_text(
        json.dumps({"metadata": metadata, "floor": str(first), "high": str(last_slot), "proposals": [], "verdicts": rows})
    )


def write_history(state: Path, megabytes: int) -> None:
    """The files that `trace` reads, with 100 workflows that are simulated in every slot."""
    (state / "history").mkdir(parents=True)
    events = [f'"due","pin":50,"code":"0x{"8f" * 32}"']
    events.append('"simulated","outcome":"calls","detail":"2 calls","wall_ms":9,"reads":1,"memory_bytes":27348992')
    slot = 0
    for index in range(HISTORY_FILES):
        with (state / f"history/{index:015}.jsonl").open("w") as file:
            while file.tell() < megabytes * 10**6 // HISTORY_FILES:
                slot += 1
                line = f'{{"at_ms":{slot * 1000},"workflow":%d,"slot":{slot},"attempt":{slot},"what":%s}}\n'
                file.writelines(line % (workflow, event) for event in events for workflow in range(1, 101))
