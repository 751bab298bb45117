"""The jobs' network on geth. Jobs publish at a low fee under Osaka, and fall due at the chosen fee, or as the chain forks."""

import argparse
import re
import time
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path

from scenarios.chain import GWEI, Chain
from scenarios.geth.chain import FEE_TOLERANCE, FIRST_BASE_FEE, Geth
from scenarios.geth.devnet import raise_gas_terms
from scenarios.geth.fees import base_fee_argument
from scenarios.jobs.network import SLOT_SECONDS, JobNetwork

# From the due time to the fork. A list's second operation is then usually built under the old rules, and mined under the new.
FORK_OFFSET_SECONDS = 2 * SLOT_SECONDS
# For geth's restart and the nodes' start, if the due time is nearer than that.
START_SECONDS = 10


def parse_with_geth_flags(parser: argparse.ArgumentParser, fork_offset: int = FORK_OFFSET_SECONDS) -> argparse.Namespace:
    parser.add_argument("--geth", action="store_true", help="run on geth instead of anvil")
    parser.add_argument("--base-fee", type=base_fee_argument, metavar="GWEI", help="geth's base fee (default: 1)")
    parser.add_argument("--fork", action="store_true", help="geth forks to Glamsterdam during the payments")
    parser.add_argument("--fork-offset", type=int, default=fork_offset, metavar="SECONDS", help="from the due time to the fork")
    arguments = parser.parse_args()
    if (arguments.base_fee or arguments.fork) and not arguments.geth:
        parser.error("--base-fee and --fork need --geth")
    arguments.base_fee = arguments.base_fee or FIRST_BASE_FEE
    if not arguments.fork:
        arguments.fork_offset = None
    return arguments


@dataclass(kw_only=True)
class GethNetwork(JobNetwork):
    base_fee: int
    # None if the chain does not fork.
    fork_offset: int | None
    age_days: int = 0
    chain: Geth = field(init=False, repr=False)

    def found(self) -> None:
        self.founding = self.start_devnet("--operators", self.operators, "--slot-seconds", SLOT_SECONDS, chain=Geth(self))
        self.file = self.founding.file
        if self.fork_offset is not None:
            raise_gas_terms(self, self.founding)

    def chains(self) -> dict[int, Chain]:
        return {self.chain_id: self.chain}

    def allow_fees(self, manifest: Path) -> None:
        def raised(limit: re.Match[str]) -> str:
            is_enough = int(limit[0]) * GWEI > self.base_fee * (1 + FEE_TOLERANCE)
            return limit[0] if is_enough else str(2 * self.base_fee // GWEI)

        def scaled(limit: re.Match[str]) -> str:
            return str(int(limit[0]) * max(1, self.base_fee // GWEI))

        text = re.sub(r'(?<=max_fee_per_gas = ")\d+(?= gwei")', raised, manifest.read_text())
        manifest.write_text(re.sub(r'(?<=max_fees_per_day = ")\d+(?= ether")', scaled, text))

    def set_conditions(self, due: datetime) -> None:
        self.chain.reach_base_fee(self.base_fee)
        if self.fork_offset is not None:
            self.chain.schedule_fork(int(max(due.timestamp(), time.time() + START_SECONDS)) + self.fork_offset)

    def reach_present(self) -> None:
        self.record_start()
