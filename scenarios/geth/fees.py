"""The traffic that steers the base fee. geth has no method that sets it."""

import argparse
from typing import Any

from scenarios.chain import ETHER, GWEI

# geth's default for `--miner.gasprice`. Transactions with a higher tip displace the traffic.
LEAST_TIP = GWEI // 1000
# geth's default for `--rpc.txfeecap`.
FEE_CAP = ETHER
# The genesis gives this address an invalid instruction, which uses a transaction's whole gas at once.
BURNER = "0x" + "fe" * 20
# EIP-1559: a full block raises the base fee by an eighth.
CHANGE_DENOMINATOR = 8
# Small enough to fill the space that other transactions leave.
LARGEST_GAS = 7_500_000
SMALLEST_GAS = 100_000
# The fee cap makes transactions smaller as the fee rises. At this fee, a block already needs dozens.
MOST_GWEI = 500


def base_fee_argument(text: str) -> int:
    """Converts a flag's gwei to wei."""
    if not text.isdecimal() or not 1 <= int(text) <= MOST_GWEI:
        raise argparse.ArgumentTypeError(f"must be a whole number of gwei from 1 to {MOST_GWEI}")
    return int(text) * GWEI


def filling_transactions(head: Any, wanted_fee: int, pending_gas: int) -> list[dict[str, object]]:
    """What the block after `head` needs to move the base fee towards `wanted_fee`."""
    limit = int(head["gasLimit"], 16)
    target = limit // 2
    next_fee = int(head["baseFeePerGas"], 16) * (1 + (int(head["gasUsed"], 16) / target - 1) / CHANGE_DENOMINATOR)
    missing = min(limit, int(target * (1 + CHANGE_DENOMINATOR * (wanted_fee / next_fee - 1)))) - pending_gas
    # A transaction that two full blocks leave out can still be mined.
    price = int(next_fee * (1 + 1 / CHANGE_DENOMINATOR) ** 2) + LEAST_TIP
    size = min(LARGEST_GAS, FEE_CAP // price)
    fees = {"maxFeePerGas": hex(price), "maxPriorityFeePerGas": hex(LEAST_TIP)}
    return [{"to": BURNER, "gas": hex(min(size, left)), **fees} for left in range(missing, SMALLEST_GAS, -size)]
