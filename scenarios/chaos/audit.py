"""The requirements of a run, as functions of what was observed."""

from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from statistics import median

from scenarios.chain import Slots
from scenarios.chaos.payroll import SALARY
from scenarios.chaos.workload import PERIOD_SLOTS, PHASES, PRICE, Holder, Transfer

RECOVERY_SLOTS = 5
# The devnet's `validity_slots`.
VALIDITY_SLOTS = 3
# Service is normal from the first of this many good slots in a row.
NORMAL_SLOTS = 3
# Sizes count as flat within this factor and this many bytes: allocators and databases grow in steps.
FLAT_FACTOR = 1.1
FLAT_BYTES = 512 * 1024


@dataclass(frozen=True)
class Run:
    """The amount that honest.ts mints."""

    price: int
    slot: int

    @classmethod
    def of(cls, amount: int) -> Run:
        return cls(*divmod(amount, 2**64))


@dataclass
class Executions:
    owed: int = 0
    lost: list[str] = field(default_factory=list)
    twice: list[str] = field(default_factory=list)
    wrong: list[str] = field(default_factory=list)

    def compare(self, name: str, owed: list[int], executed: list[int]) -> None:
        self.owed += len(owed)
        self.lost += [f"{name} {item}" for item in owed if item not in executed]
        self.twice += [f"{name} {item}" for item, count in Counter(executed).items() if count > 1]


def executions(transfers: list[Transfer], slots: range) -> Executions:
    """Compares the token's transfers with what became due in these slots."""
    result = Executions()
    received = defaultdict(list)
    for transfer in transfers:
        received[transfer.to].append(transfer.amount)
    payees = [Holder.PAYEE + phase for phase in PHASES]
    runs = {holder: list(map(Run.of, received[holder])) for holder in (Holder.HEARTBEAT, Holder.WALLET, *payees)}
    for phase, payee in zip(PHASES, payees, strict=True):
        served = [run.slot - (run.slot - phase) % PERIOD_SLOTS for run in runs[payee]]
        result.compare("payment of slot", [slot for slot in slots if slot % PERIOD_SLOTS == phase], served)
    result.compare("event of slot", received[Holder.INBOX], received[Holder.OUTBOX])
    # With `overlap`, an occurrence is only owed three attempts.
    result.compare("heartbeat of slot", [], [run.slot for run in runs[Holder.HEARTBEAT]])
    # The wallet begins empty, and every purchase empties it.
    purchases = len(received[Holder.SHOP])
    result.compare("top-up", list(range(purchases + 1)), [min(index, purchases) for index in range(len(runs[Holder.WALLET]))])
    result.wrong += [f"a false price in slot {run.slot}" for each in runs.values() for run in each if run.price != PRICE]
    result.wrong += [f"event {event} never happened" for event in received[Holder.OUTBOX] if event not in received[Holder.INBOX]]
    result.wrong += ["a call outside the policy" for _ in received[Holder.THIEF]]
    return result


def was_open(at_start: list[int], at_restart: list[int]) -> bool:
    """Whether a part of the list was paid, and the rest was still owed when the operators restarted."""
    return set(at_start) == {0, SALARY} and at_restart == at_start


def paid_once(balances: list[int]) -> bool:
    return set(balances) == {SALARY}


def on_time(transfers: list[Transfer], slots: Slots) -> set[int]:
    """The slots whose heartbeat executed in its first attempt."""
    beats = {Run.of(one.amount).slot: one.timestamp for one in transfers if one.to == Holder.HEARTBEAT}
    return {slot for slot, timestamp in beats.items() if timestamp <= slots.start(slot + VALIDITY_SLOTS)}


def served_during(transfers: list[Transfer], slots: Slots, outage: range, attended: set[int]) -> list[int]:
    """The slots of an outage that every operator attended, and whose heartbeat executed before its end."""
    beats = {
        Run.of(one.amount).slot for one in transfers if one.to == Holder.HEARTBEAT and one.timestamp <= slots.start(outage.stop)
    }
    return sorted(beats.intersection(outage, attended))


def conflict(verdicts: set[tuple[str, str]]) -> bool:
    """Whether the verdicts on one attempt approve two operations, or approve and reject one."""
    approved = {operation for verdict, operation in verdicts if verdict == "approve"}
    rejected = {operation for verdict, operation in verdicts if verdict not in ("approve", "abstain")}
    return len(approved) > 1 or bool(approved & rejected)


def recovery(end: int, last: int, is_normal: Callable[[int], bool]) -> int | None:
    """The slots from the end of a fault to normal service."""
    return next((slot - end for slot in range(end, last) if all(map(is_normal, range(slot, slot + NORMAL_SLOTS)))), None)


@dataclass(frozen=True)
class Growth:
    """The medians of the last two quarters of a series. In its first half, caches and files still fill."""

    before: int
    after: int

    @classmethod
    def of(cls, sizes: list[int]) -> Growth:
        quarter = len(sizes) // 4
        return cls(int(median(sizes[-2 * quarter : -quarter])), int(median(sizes[-quarter:])))

    def is_flat(self) -> bool:
        return self.after <= self.before * FLAT_FACTOR + FLAT_BYTES
