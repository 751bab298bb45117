//! When pins are taken, operations expire and occurrences are attempted again, also across announced changes.
//!
//! Neither pin times nor expiries ever decrease from one slot to the next. So a longer lag or a shorter validity is
//! phased in over a few slots, no event belongs to two slots, and an attempt always sees the result of the one before.

use std::iter::{once, successors};
use std::ops::RangeInclusive;

use super::{Change, NetworkConfig};
use crate::chains::Chain;
use crate::clock::Slot;
use crate::task::{Occurrence, WorkflowId};

/// Slots from an operation's expiry to the next attempt. They cover the pin lag.
pub const PAUSE_SLOTS: u64 = 2;

/// The pin times of one chain.
#[derive(Clone, Copy, Debug)]
pub struct PinTimes<'a> {
    network: &'a NetworkConfig,
    chain: u64,
    founding_lag: u64,
}

impl PinTimes<'_> {
    /// The pin lag that a change sets for this chain.
    fn changed_lag(&self, change: &Change) -> Option<u64> {
        change.chains.get(&self.chain).map(|chain| chain.pin_lag_seconds)
    }

    /// The latest time of a block that may be a slot's pin.
    #[must_use]
    pub fn at(&self, slot: Slot) -> u64 {
        let time = |slot, lag| self.network.schedule().start_seconds(slot).saturating_sub(lag);
        self.network.running_max(slot, self.founding_lag, |change| self.changed_lag(change), time)
    }

    /// Seconds from a slot's pin time to its start.
    #[must_use]
    pub fn lag_in(&self, slot: Slot) -> u64 {
        self.network.schedule().start_seconds(slot).saturating_sub(self.at(slot))
    }

    /// The lag that is announced for a slot, even if it is still being phased in.
    #[must_use]
    pub fn announced_lag(&self, slot: Slot) -> u64 {
        self.network.latest_value(slot, |change| self.changed_lag(change)).unwrap_or(self.founding_lag)
    }

    /// The first slot whose pin is at or after a block with this timestamp.
    #[must_use]
    pub fn first_showing(&self, time: u64) -> Slot {
        let NetworkConfig { genesis_seconds, slot_seconds, .. } = *self.network;
        let first = |lag| time.saturating_add(lag).saturating_sub(genesis_seconds).div_ceil(slot_seconds.max(1));
        self.network.first_reaching(self.founding_lag, |change| self.changed_lag(change), first)
    }

    /// A constant lag that gives the same [`Self::first_showing`] for this timestamp. Later changes do not affect it.
    #[must_use]
    pub fn lag_of(&self, time: u64) -> u64 {
        let slot = self.first_showing(time);
        let start = |slot| self.network.schedule().start_seconds(slot);
        let least = slot.checked_sub(1).map_or(0, |before| start(before).saturating_add(1).saturating_sub(time));
        self.announced_lag(slot).max(least)
    }
}

impl NetworkConfig {
    /// The pin times of a chain with this configured `pin_lag_seconds`.
    #[must_use]
    pub fn pin_times(&self, chain: u64, founding_lag: u64) -> PinTimes<'_> {
        // Operators need not agree on what they configure for an added chain.
        let founding_lag = self.chain_addition(chain).map_or(founding_lag, |(_, lag)| lag);
        PinTimes { network: self, chain, founding_lag }
    }

    /// The slot at whose start the operations proposed in `slot` expire.
    #[must_use]
    pub fn expiry(&self, slot: Slot) -> Slot {
        let announced =
            self.running_max(slot, self.validity_slots, |change| change.validity_slots, u64::saturating_add);
        announced.max(slot.saturating_add(self.least_validity_in(slot)))
    }

    /// The slot since which operations have a minimum validity, and that validity in slots.
    fn least_validity(&self) -> Option<(Slot, u64)> {
        let seconds = Chain::by_id(self.target_chain)?.least_validity_seconds;
        if seconds == 0 {
            return None;
        }
        Some((self.editions().least_validity_since(), seconds.div_ceil(self.slot_seconds.max(1))))
    }

    fn least_validity_in(&self, slot: Slot) -> u64 {
        match self.least_validity() {
            Some((from, slots)) if from <= slot => slots,
            _ => 0,
        }
    }

    /// The first slot whose operations expire in `slot` or later.
    pub(super) fn first_expiring_from(&self, slot: Slot) -> Slot {
        let first = |valid| slot.saturating_sub(valid);
        let announced = self.first_reaching(self.validity_slots, |change| change.validity_slots, first);
        self.least_validity().map_or(announced, |(from, slots)| announced.min(first(slots).max(from)))
    }

    /// The number of slots for which an operation proposed in `slot` is valid.
    #[must_use]
    pub fn validity_in(&self, slot: Slot) -> u64 {
        self.expiry(slot) - slot
    }

    /// The last second at which an operation proposed in `slot` is valid.
    #[must_use]
    pub fn valid_until(&self, slot: Slot) -> u64 {
        self.schedule().start_seconds(self.expiry(slot))
    }

    /// As [`Self::attempt_every_in`], without announced changes.
    #[must_use]
    pub fn attempt_every(&self) -> u64 {
        self.validity_slots.saturating_add(PAUSE_SLOTS)
    }

    /// Slots from an attempt in `slot` to the next one. Long enough for the earlier attempt's consent to expire,
    /// including the pin lag, so that two operations of one occurrence are never in flight together.
    #[must_use]
    pub fn attempt_every_in(&self, slot: Slot) -> u64 {
        self.validity_in(slot).saturating_add(PAUSE_SLOTS)
    }

    /// The slot of the attempt after one in `slot`.
    #[must_use]
    pub fn next_attempt(&self, slot: Slot) -> Slot {
        self.expiry(slot).saturating_add(PAUSE_SLOTS)
    }

    /// The first slot whose next attempt is in `slot` or later.
    #[must_use]
    pub fn first_retried_from(&self, slot: Slot) -> Slot {
        self.first_expiring_from(slot.saturating_sub(PAUSE_SLOTS))
    }

    /// Most seconds that the target chain's pins may lag behind their slots. An operation may execute until its
    /// validity ends, and the next attempt must see that; with a longer lag, limits could be exceeded.
    #[must_use]
    pub fn longest_pin_lag(&self) -> u64 {
        PAUSE_SLOTS.saturating_mul(self.slot_seconds)
    }

    /// Most attempts, including the first one, of the occurrences that are attempted in a slot.
    #[must_use]
    pub fn attempts_in(&self, slot: Slot, has_events: bool) -> u64 {
        let attempts = self.latest_value(slot, |change| change.attempts).unwrap_or(self.attempts);
        if !has_events {
            return attempts;
        }
        let catch_up =
            self.latest_value(slot, |change| change.event_catch_up_slots).unwrap_or(self.event_catch_up_slots);
        let validity = self.latest_value(slot, |change| change.validity_slots).unwrap_or(self.validity_slots);
        attempts.max(1 + catch_up / validity.max(self.least_validity_in(slot)).saturating_add(PAUSE_SLOTS))
    }

    /// No attempt at an occurrence of `slot` is later than this.
    #[must_use]
    pub fn last_attempt(&self, slot: Slot) -> Slot {
        let later: Vec<Slot> = self.adopted.changes.read().range(slot..).map(|(from, _)| *from).collect();
        let most = once(slot).chain(later).map(|slot| self.attempts_in(slot, true)).max().unwrap_or_default();
        (1..most).fold(slot, |slot, _| self.next_attempt(slot))
    }

    /// The slots before `slot` whose unexecuted occurrences are tried again in it, for this number of attempts.
    pub fn earlier_slots(&self, slot: Slot, attempts: u64) -> impl Iterator<Item = Slot> + use<> {
        // After a change of the validity, a slot may retry several slots of an attempt, or none.
        let mut earlier = Vec::new();
        let mut range = slot..slot.saturating_add(1);
        for _ in 1..attempts {
            range = self.first_retried_from(range.start)..self.first_retried_from(range.end);
            if range.is_empty() {
                break;
            }
            earlier.extend(range.clone().rev());
        }
        earlier.into_iter()
    }

    /// Whether `occurrence` may be proposed in `slot`, whatever triggered it.
    #[must_use]
    pub fn may_attempt(&self, occurrence: Occurrence, slot: Slot) -> bool {
        occurrence.slot == slot
            || self.earlier_slots(slot, self.attempts_in(slot, true)).any(|from| from == occurrence.slot)
    }

    /// Whether one of a workflow's periods ends in a slot. An overlapping workflow with a limit executes only then.
    /// After a change of the validity, no period ends until the earlier operations have a visible result.
    #[must_use]
    pub fn ends_period(&self, workflow: WorkflowId, slot: Slot) -> bool {
        let changed = |(from, change): (&Slot, &Change)| change.validity_slots.map(|_| *from);
        let from = self.adopted.changes.read().range(..=slot).rev().find_map(changed);
        let from = from.max(self.least_validity().map(|(from, _)| from).filter(|from| *from <= slot));
        let is_settled = from.and_then(|from| from.checked_sub(1)).is_none_or(|last| slot >= self.next_attempt(last));
        is_settled && slot.wrapping_add(workflow).is_multiple_of(self.attempt_every_in(slot))
    }

    /// A workflow's period that ends in `slot`, and then the complete ones before it.
    pub fn periods(&self, workflow: WorkflowId, slot: Slot) -> impl Iterator<Item = RangeInclusive<Slot>> {
        let period_ending_in = move |last: Slot| match (0..last).rev().find(|slot| self.ends_period(workflow, *slot)) {
            Some(before) => Some(before + 1..=last),
            None => (last.saturating_add(1) >= self.attempt_every()).then_some(0..=last),
        };
        successors(period_ending_in(slot), move |period| period_ending_in(period.start().checked_sub(1)?))
    }

    /// The value of a rule's last change up to a slot.
    fn latest_value(&self, slot: Slot, rule: impl Fn(&Change) -> Option<u64>) -> Option<u64> {
        self.adopted.changes.read().range(..=slot).rev().find_map(|(_, change)| rule(change))
    }

    /// The maximum of `time(s, the rule's value in s)` for all slots `s` up to `slot`. `time` must grow with `s`.
    fn running_max(
        &self,
        slot: Slot,
        mut value: u64,
        rule: impl Fn(&Change) -> Option<u64>,
        time: impl Fn(Slot, u64) -> u64,
    ) -> u64 {
        let mut most = 0;
        for (from, change) in self.adopted.changes.read().range(..=slot) {
            most = from.checked_sub(1).map_or(0, |last| time(last, value)).max(most);
            value = rule(change).unwrap_or(value);
        }
        most.max(time(slot, value))
    }

    /// The inverse of [`Self::running_max`]. `first` gives the result for a value that never changes.
    fn first_reaching(&self, value: u64, rule: impl Fn(&Change) -> Option<u64>, first: impl Fn(u64) -> Slot) -> Slot {
        let mut slot = first(value);
        for (from, change) in self.adopted.changes.read().iter() {
            if let Some(value) = rule(change)
                && slot >= *from
            {
                slot = first(value).max(*from);
            }
        }
        slot
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::btree_map;
    use proptest::option::of;
    use proptest::prelude::*;

    use super::super::ChainChange;
    use super::super::tests::network;
    use super::*;

    /// Rules with up to five changes before slot 60, and perhaps a least validity.
    fn changing() -> impl Strategy<Value = NetworkConfig> {
        let change = (of(1..12_u64), of(1..6_u64), of(0..=8_u64)).prop_map(|(validity_slots, attempts, lag)| {
            let chains = lag.map(|pin_lag_seconds| (1, ChainChange { pin_lag_seconds })).into_iter().collect();
            Change { validity_slots, attempts, chains, ..Change::default() }
        });
        (btree_map(0..60_u64, change, 0..6), of(0..60_u64)).prop_map(|(changes, fifth)| {
            let rules = NetworkConfig { genesis_seconds: 1_000, slot_seconds: 4, ..on_base(fifth) };
            rules.adopt_changes(changes);
            rules
        })
    }

    fn on_base(edition_5_from: Option<Slot>) -> NetworkConfig {
        NetworkConfig {
            target_chain: crate::chains::BASE_ID,
            edition_2_from: Some(0),
            edition_3_from: Some(0),
            edition_4_from: Some(0),
            edition_5_from,
            ..network()
        }
    }

    #[test]
    fn the_least_validity_acts_like_a_change_in_the_fifth_editions_first_slot() {
        let raised = NetworkConfig { slot_seconds: 1, validity_slots: 6, ..on_base(Some(30)) };
        let changed = NetworkConfig { slot_seconds: 1, validity_slots: 6, ..on_base(None) };
        changed.adopt_changes([(30, Change { validity_slots: Some(14), ..Change::default() })].into());
        assert_eq!([29, 30].map(|slot| raised.validity_in(slot)), [6, 14]);
        for slot in 0..120 {
            let times = |rules: &NetworkConfig| {
                let retried: Vec<Slot> = rules.earlier_slots(slot, rules.attempts_in(slot, true)).collect();
                (rules.expiry(slot), rules.last_attempt(slot), rules.ends_period(3, slot), retried)
            };
            assert_eq!(times(&raised), times(&changed), "slot {slot}");
        }
    }

    #[test]
    fn a_shorter_validity_and_a_longer_lag_are_phased_in() {
        let rules = NetworkConfig { genesis_seconds: 1_000, slot_seconds: 12, ..network() };
        let chains = [(1, ChainChange { pin_lag_seconds: 16 })].into();
        rules.adopt_changes([(30, Change { validity_slots: Some(1), chains, ..Change::default() })].into());
        assert_eq!([29, 30, 31, 32].map(|slot| rules.validity_in(slot)), [3, 2, 1, 1]);
        assert_eq!([29, 30, 31].map(|slot| rules.pin_times(1, 1).lag_in(slot)), [1, 13, 16]);
        assert_eq!(rules.pin_times(2, 1).lag_in(31), 1, "another chain");
        assert_eq!(rules.earlier_slots(34, 2).collect::<Vec<_>>(), [31, 30, 29]);
        assert_eq!(rules.periods(2, 13).collect::<Vec<_>>(), [9..=13, 4..=8]);
    }

    proptest! {
        #[test]
        fn each_second_belongs_to_one_slot(rules in changing(), time in 1_000..1_300_u64) {
            let pins = rules.pin_times(1, 3);
            let (first, lag) = (pins.first_showing(time), pins.lag_of(time));
            for slot in 0..90 {
                prop_assert_eq!(pins.at(slot) >= time, slot >= first);
                prop_assert_eq!(rules.schedule().start_seconds(slot) - lag >= time, slot >= first);
            }
        }

        #[test]
        fn each_attempt_sees_the_result_of_the_one_before(rules in changing(), first in 0..70_u64) {
            let is_retry = |slot: &Slot| rules.earlier_slots(*slot, 4).any(|slot| slot == first);
            let attempts: Vec<Slot> = once(first).chain((0..120).filter(is_retry)).collect();
            prop_assert_eq!(attempts.len(), 4);
            for pair in attempts.windows(2) {
                prop_assert!(rules.pin_times(1, 8).at(pair[1]) >= rules.valid_until(pair[0]));
            }
            let (occurrence, last) = (Occurrence { workflow: 1, slot: first }, rules.last_attempt(first));
            prop_assert!(!(last + 1..last + 30).any(|slot| rules.may_attempt(occurrence, slot)));
        }

        #[test]
        fn periods_have_no_gap_and_no_operation_in_flight(rules in changing(), workflow in 0..20_u64) {
            let ends: Vec<Slot> = (0..120).filter(|slot| rules.ends_period(workflow, *slot)).collect();
            prop_assert!(ends.len() > 2);
            for pair in ends.windows(2) {
                prop_assert!(pair[1] >= rules.next_attempt(pair[0]));
                prop_assert_eq!(rules.periods(workflow, pair[1]).next(), Some(pair[0] + 1..=pair[1]));
            }
        }
    }
}
