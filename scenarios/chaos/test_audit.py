"""Shows that each requirement of a run can fail."""

import unittest

from scenarios.chain import Slots
from scenarios.chaos import audit, faults
from scenarios.chaos.payroll import SALARY
from scenarios.chaos.workload import PRICE, Holder, Transfer


def run(to: int, slot: int, timestamp: int = 0, price: int = PRICE) -> Transfer:
    return Transfer(to, price << 64 | slot, timestamp)


# A late payment, a forwarded event and a top-up.
OWED = [run(Holder.PAYEE, 41), Transfer(Holder.OUTBOX, 33, 0), run(Holder.WALLET, 30)]


def findings(transfers: list[Transfer]) -> tuple[int, int, int]:
    result = audit.executions([Transfer(Holder.INBOX, 33, 0), *transfers], range(30, 35))
    return len(result.lost), len(result.twice), len(result.wrong)


class AuditTest(unittest.TestCase):
    def test_lost_repeated_and_wrong_runs_are_found(self) -> None:
        self.assertEqual(findings(OWED), (0, 0, 0))
        for one in OWED:
            self.assertEqual(findings([other for other in OWED if other != one]), (1, 0, 0))
            self.assertEqual(findings([*OWED, one]), (0, 1, 0))
        for wrong in (run(Holder.HEARTBEAT, 30, price=1), Transfer(Holder.OUTBOX, 34, 0), Transfer(Holder.THIEF, 1, 0)):
            self.assertEqual(findings([*OWED, wrong]), (0, 0, 1))

    def test_a_list_is_open_only_if_it_was_begun_and_then_waited(self) -> None:
        self.assertTrue(audit.was_open([SALARY, 0], [SALARY, 0]))
        self.assertFalse(audit.was_open([0, 0], [0, 0]))
        self.assertFalse(audit.was_open([0, 0], [SALARY, 0]))
        self.assertFalse(audit.was_open([SALARY, 0], [SALARY, SALARY]))
        self.assertFalse(audit.was_open([SALARY, SALARY], [SALARY, SALARY]))

    def test_a_lost_or_repeated_item_is_found(self) -> None:
        self.assertEqual([audit.paid_once([SALARY, times * SALARY]) for times in range(3)], [False, True, False])

    def test_a_retry_is_not_normal_service(self) -> None:
        beats = [run(Holder.HEARTBEAT, slot, 4 * slot + (21 if slot in (10, 12) else 1)) for slot in range(10, 16)]
        is_normal = audit.on_time(beats, Slots(0, 4)).__contains__
        self.assertEqual([audit.recovery(end, 20, is_normal) for end in (10, 13, 14)], [3, 0, None])

    def test_an_outage_is_served_only_by_all_operators_and_before_its_end(self) -> None:
        beats = [run(Holder.HEARTBEAT, slot, 4 * slot + 6) for slot in range(8, 16)]
        self.assertEqual(audit.served_during(beats, Slots(0, 4), range(10, 14), {9, 12, 13}), [12])
        self.assertEqual(audit.served_during(beats, Slots(0, 4), range(10, 14), {9, 13}), [])

    def test_conflicts(self) -> None:
        others = [("approve", "b"), ("reject (threw)", "a"), ("reject (threw)", "b"), ("abstain", "a")]
        self.assertEqual([audit.conflict({("approve", "a"), other}) for other in others], [True, True, False, False])

    def test_a_cache_is_flat_and_a_leak_is_not(self) -> None:
        sizes = [(30_000 + 100 * slot) * 1024 for slot in range(200)]
        self.assertFalse(audit.Growth.of(sizes).is_flat())
        self.assertTrue(audit.Growth.of([min(size, sizes[100]) for size in sizes]).is_flat())

    def test_a_seed_gives_one_schedule_with_every_kind_of_fault(self) -> None:
        for seed in range(50):
            one, again = (list(faults.schedule(seed, list(faults.KINDS), 59, 280)) for _ in range(2))
            self.assertEqual(one, again)
            self.assertEqual({fault.kind for each in one for fault in each.faults}, set(faults.KINDS))
