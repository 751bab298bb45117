"""A chain on geth. Its one unlocked account funds keys, sends a scenario's transactions and holds the base fee."""

import contextlib
import statistics
import threading
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from scenarios.chain import CHAIN_ID, ETHER, GWEI, Chain
from scenarios.geth.fees import FEE_CAP, LEAST_TIP, filling_transactions
from scenarios.geth.node import BLOCK_SECONDS, DEVELOPER, GethNode
from scenarios.processes import Failure, Processes, wait_for
from scenarios.sockets import free_port

# The genesis block's. The largest deployments fit geth's fee cap only at a low base fee.
FIRST_BASE_FEE = GWEI
# The traffic must follow a block well before the next one is built.
POLL_SECONDS = 0.1
# Ten million gas of other transactions raise the next block's base fee by 4%.
FEE_TOLERANCE = 0.05
# The pool sorts new transactions in the background.
POOL_SECONDS = 10
# A search for logs can fail while geth updates its log index, especially after a rewind.
SEARCH_RETRIES = 10
# Glamsterdam makes new storage about five times as expensive, and may begin between an estimate and its block.
FORK_GAS_FACTOR = 6


class Geth(Chain):
    block_seconds = BLOCK_SECONDS

    def __init__(self, processes: Processes, chain_id: int = CHAIN_ID, port: int | None = None) -> None:
        """Starts a chain with Osaka's rules."""
        self.processes = processes
        self.node = GethNode(processes, port or free_port())
        super().__init__(self.node.url)
        # The chain's base fee follows this value by up to an eighth in each block.
        self.base_fee = FIRST_BASE_FEE
        self.fork_time: int | None = None
        # Held while the unlocked account's next nonce is in use, or could change.
        self.lock = threading.RLock()
        self.node.create_chain(chain_id)
        self.node.start()
        threading.Thread(target=self.hold_base_fee, daemon=True).start()

    def ask(self, method: str, *params: object) -> Any:
        for _ in range(SEARCH_RETRIES if method == "eth_getLogs" else 0):
            with contextlib.suppress(Failure):
                return super().ask(method, *params)
            self.processes.pause(BLOCK_SECONDS)
        return super().ask(method, *params)

    @property
    def head(self) -> int:
        return int(self.ask("eth_blockNumber"), 16)

    def header(self, number: int | None = None) -> Any:
        return self.ask("eth_getBlockByNumber", "latest" if number is None else hex(number), False)

    def has_forked(self, number: int | None = None) -> bool:
        return self.header(number).get("blockAccessListHash") is not None

    def schedule_fork(self, timestamp: int) -> None:
        """Restarts geth with Glamsterdam at this time, or in its next block if that time has passed."""
        with self.lock:
            self.node.stop()
            # geth would drop the blocks that are younger than the fork.
            self.fork_time = max(timestamp, int(time.time()) + 1)
            self.node.start("--override.amsterdam", self.fork_time)

    def replace_from(self, first: int) -> None:
        """Drops the blocks from this one on."""
        with self.lock:
            # A block that geth is building meanwhile would have a dropped parent.
            seen = self.head
            self.processes.wait_for("a block", lambda: self.head > seen)
            self.node.rewind(first - 1)

    def unlocked_account(self, preferred: str) -> str:
        return DEVELOPER

    def fund(self, holder: str, wei: int = 1000 * ETHER) -> None:
        """Adds to a balance."""
        self.receipt(self.send({"to": holder, "value": hex(wei)}))

    def send(self, transaction: Mapping[str, object]) -> str:
        if self.fork_time and "gas" not in transaction and self.block().timestamp < self.fork_time:
            estimate = int(self.ask("eth_estimateGas", {**transaction, "from": DEVELOPER}), 16)
            transaction = {**transaction, "gas": hex(FORK_GAS_FACTOR * estimate)}
        return self.enqueue([transaction])[0]

    def send_all(self, transactions: Sequence[Mapping[str, object]], gas: int) -> list[Any]:
        """Returns the receipts. These transactions may fill blocks, so they offer the most that geth accepts."""
        terms = {"gas": hex(gas), "maxFeePerGas": hex(FEE_CAP // gas), "maxPriorityFeePerGas": hex(LEAST_TIP)}
        return [self.receipt(sent) for sent in self.enqueue([{**transaction, **terms} for transaction in transactions])]

    def enqueue(self, transactions: Sequence[Mapping[str, object]]) -> list[str]:
        with self.lock:
            first = self.next_nonce()
            numbered = [{**one, "from": DEVELOPER, "nonce": hex(nonce)} for nonce, one in enumerate(transactions, first)]
            hashes = self.ask_each("eth_sendTransaction", [[one] for one in numbered])
            wait_for("geth's pool", lambda: self.next_nonce() >= first + len(hashes), POOL_SECONDS)
            return hashes

    def next_nonce(self) -> int:
        return int(self.ask("eth_getTransactionCount", DEVELOPER, "pending"), 16)

    def hold_base_fee(self) -> None:
        filled = None
        while not self.processes.stopping.wait(POLL_SECONDS):
            try:
                with self.lock:
                    head = self.header()
                    if head["hash"] != filled:
                        filled = head["hash"]
                        self.enqueue(filling_transactions(head, self.base_fee, self.pending_gas()))
            except (Failure, OSError) as error:
                # The devnet takes nonces of the same account. The next block makes up for the missing gas.
                with (self.processes.directory / "traffic.log").open("a") as log:
                    print(error, file=log)

    def pending_gas(self) -> int:
        """That of the unlocked account. The pool may still list the newest block's transactions."""
        mined = int(self.ask("eth_getTransactionCount", DEVELOPER, "latest"), 16)
        return sum(int(one["gas"], 16) for one in self.ask("eth_pendingTransactions") if int(one["nonce"], 16) >= mined)

    def reach_base_fee(self, wei: int) -> None:
        self.base_fee = wei
        self.processes.wait_for(f"a base fee of {wei // GWEI} gwei", lambda: abs(self.fee_of() / wei - 1) < FEE_TOLERANCE)

    def fee_of(self, number: int | None = None) -> int:
        return int(self.header(number)["baseFeePerGas"], 16)

    def check_conditions(self, blocks: Iterable[int]) -> str:
        """Describes the blocks with a job's payments. Fails if they had easier conditions than the job was to test."""
        numbers = set(blocks)
        fees = [self.fee_of(number) / GWEI for number in numbers]
        forked = sum(map(self.has_forked, numbers))
        text = f"{len(numbers) - forked} blocks before Glamsterdam and {forked} after, at {min(fees):.0f} to {max(fees):.0f} gwei"
        if statistics.median(fees) < (1 - FEE_TOLERANCE) * self.base_fee / GWEI:
            raise Failure(f"most payments were made below the base fee of {self.base_fee // GWEI} gwei: {text}")
        if self.fork_time and not forked:
            raise Failure(f"the payments ended before the fork: {text}")
        return text
