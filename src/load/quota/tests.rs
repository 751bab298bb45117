#![allow(clippy::unwrap_used)]

use futures::FutureExt;
use proptest::prelude::*;

use super::*;

const SLOT: Duration = Duration::from_secs(2);
/// How long before its end the last occurrence of early work begins, in slots.
const IN_PROGRESS: f64 = 0.2;

/// An operator that does one occurrence after the other, in computed time. Times are in slots.
struct Machine {
    state: State,
    zero: Instant,
    slot: Slot,
    /// How long before a slot its pins are known.
    pins: f64,
    /// When it turns to the next slot at the earliest.
    free: f64,
    agreed: Option<usize>,
}

impl Machine {
    fn new(pins: f64) -> Self {
        Self { state: State::default(), zero: Instant::now(), slot: 10, pins, free: 0.0, agreed: None }
    }

    /// Runs the next slot with these numbers of triggers and due occurrences, at `speed` occurrences per slot.
    fn next(&mut self, (triggers, due): (usize, usize), speed: f64) -> Counts {
        self.slot += 1;
        let start = self.slot as f64;
        let now = self.free.clamp(start - self.pins, start);
        let timing = Timing {
            now: self.zero + SLOT.mul_f64(now),
            until_start: SLOT.mul_f64(start - now),
            ahead: SLOT.mul_f64(self.pins),
        };
        let checked = self.state.open(self.slot, timing, SLOT, triggers, self.agreed);
        let counts = self.state.slots.get_mut(&self.slot).unwrap();
        let admitted = counts.admit(due * checked / triggers);
        counts.begun = admitted.min(((start + 1.0 - now) * speed) as usize);
        let took = counts.begun as f64 / speed;
        self.free = if counts.begun < admitted { start + 1.0 } else { now + took };
        let in_progress = if self.pins > 0.0 { IN_PROGRESS } else { 0.0 };
        counts.last_begun = Some(self.zero + SLOT.mul_f64(self.free - in_progress));
        self.state.meter.at(timing.now).runs = counts.begun;
        self.state.meter.at(timing.now + SLOT.mul_f64(took)).runs = 0;
        self.state.meter.done = counts.begun;
        *counts
    }

    fn after(&mut self, slots: usize, load: (usize, usize), speed: f64) -> Counts {
        (0..slots).map(|_| self.next(load, speed)).last().unwrap()
    }
}

proptest! {
    #[test]
    fn under_any_overload_an_operator_finishes_the_admitted_work_at_nearly_full_capacity(
        speed in 100usize..2_000, times in 2usize..20, checked in 1usize..5, pins in prop_oneof![Just(0.0), 0.6..1.0],
    ) {
        let load = (speed * times * checked, speed * times);
        let counts = Machine::new(pins).after(12, load, speed as f64);
        prop_assert_eq!(counts.begun, counts.admitted);
        prop_assert!(counts.begun * 100 >= speed * 94, "{counts:?}");
        prop_assert!(counts.checked * 10 <= speed * checked * 13, "{counts:?}");
    }
}

#[test]
fn an_operator_that_is_behind_gets_ahead_again() {
    let mut machine = Machine::new(1.0);
    machine.after(12, (1_000, 1_000), 200.0);
    let lead = machine.slot as f64 + 1.0 - machine.free;
    assert!((1.0..1.0 + LEAD + 0.05).contains(&lead), "it is free shortly before the next pins are known: {lead}");
}

#[test]
fn an_operator_follows_the_agreed_quota_unless_that_is_far_beyond_its_own() {
    for (agreed, follows) in [(50, true), (230, true), (400, false)] {
        let mut machine = Machine::new(1.0);
        machine.after(12, (1_000, 1_000), 200.0);
        machine.agreed = Some(agreed);
        assert_eq!(machine.next((1_000, 1_000), 200.0).admitted == agreed, follows, "{agreed}");
    }
    let mut idle = Machine { agreed: Some(50), ..Machine::new(1.0) };
    assert_eq!(idle.next((100, 100), 10_000.0).admitted, 50, "the others could not vote on more");
}

#[test]
fn an_operator_that_was_delayed_keeps_to_its_offer_and_then_offers_less() {
    for has_offered in [true, false] {
        let (mut machine, load) = (Machine::new(1.0), (1_000, 1_000));
        machine.after(12, load, 200.0);
        machine.next(load, 110.0);
        let offer = has_offered.then(|| machine.state.offer(machine.slot)).flatten().unwrap_or(190);
        machine.agreed = Some(offer);
        assert_eq!(machine.next(load, 200.0).admitted == offer, has_offered, "{offer}");
        assert!(machine.state.offer(machine.slot).unwrap() < offer * 4 / 5);
    }
}

proptest! {
    #[test]
    fn an_operator_that_follows_its_own_offers_settles_near_its_speed(
        speed in 100usize..2_000, pins in prop_oneof![Just(0.0), 0.6..1.0],
    ) {
        let mut machine = Machine::new(pins);
        for slot in 0..30 {
            let counts = machine.next((10 * speed, 10 * speed), speed as f64);
            machine.agreed = machine.state.offer(machine.slot);
            prop_assert!(slot < 15 || (counts.have_all_begun() && counts.begun * 100 >= speed * 92), "{counts:?}");
        }
    }
}

#[test]
fn an_operator_offers_only_while_its_quota_defers_work() {
    let mut machine = Machine::new(1.0);
    machine.after(3, (160, 160), 200.0);
    assert_eq!(machine.state.offer(machine.slot), None);
    machine.after(3, (1_600, 1_600), 200.0);
    assert!(machine.state.offer(machine.slot).is_some());
    machine.next((20, 20), 200.0);
    assert_eq!(machine.state.offer(machine.slot), None);
}

#[test]
fn an_operator_that_keeps_losing_its_lead_sets_a_quota_before_it_is_late() {
    let mut machine = Machine::new(1.0);
    let slots = [(); 8].map(|()| machine.next((260, 260), 200.0));
    assert!(slots.iter().all(Counts::have_all_begun) && slots[2].has_deferred(), "{slots:?}");
}

#[test]
fn a_slow_first_slot_does_not_lower_the_quota() {
    let mut machine = Machine::new(0.0);
    machine.next((2_000, 2_000), 20.0);
    let begun = [(); 5].map(|()| machine.next((2_000, 2_000), 400.0).begun);
    assert!(begun.iter().all(|begun| *begun >= 360), "{begun:?}");
}

#[test]
fn a_quiet_slot_under_overload_costs_the_next_one_nothing() {
    let mut machine = Machine::new(0.0);
    let usual = machine.after(12, (300, 300), 200.0).admitted;
    machine.after(1, (150, 150), 200.0);
    assert!(machine.next((400, 400), 200.0).admitted >= usual);
}

#[test]
fn an_operator_uses_up_its_lead_before_it_defers_work() {
    let (mut machine, load) = (Machine::new(1.0), (200, 200));
    machine.after(3, load, 400.0);
    let begun = [135.0, 400.0, 400.0].map(|speed| machine.next(load, speed).begun);
    assert_eq!(begun, [200; 3]);
}

proptest! {
    #[test]
    fn nothing_is_deferred_while_there_is_time_for_all(
        loads in proptest::collection::vec(150usize..=175, 30), pins in prop_oneof![Just(0.0), 0.1..1.0],
    ) {
        let mut machine = Machine::new(pins);
        for load in loads {
            prop_assert!(!machine.next((load, load), 200.0).is_overloaded());
        }
    }
}

#[test]
fn a_quota_applies_from_the_third_overloaded_slot_until_three_slots_after_the_last() {
    let mut machine = Machine::new(0.5);
    let due = [10, 1_000, 1_000, 1_000, 10, 10, 10, 10];
    let has_quota = due.map(|due| machine.next((due, due), 200.0).quota.is_some());
    assert_eq!(has_quota, [false, false, false, true, true, true, true, false]);
}

#[test]
fn an_endpoint_that_stalls_for_a_slot_costs_the_next_one_nothing() {
    for pins in [0.5, 1.0] {
        let (mut machine, load) = (Machine::new(pins), (100, 100));
        machine.after(3, load, 400.0);
        assert!(machine.next(load, 10.0).is_overloaded());
        assert_eq!(machine.next(load, 400.0).begun, 100);
        machine.after(10, load, 10.0);
        assert_eq!(machine.after(3, load, 400.0).begun, 100, "a long stall costs two");
    }
}

#[tokio::test]
#[test_fork::fork]
async fn the_next_slot_may_be_planned_when_the_quota_has_begun() {
    let shown = || ditto_core::telemetry::measured("ditto_operator_quota", &[]) as usize;
    assert_eq!(shown(), 0);
    let (quota, timing) =
        (Quota::new(SLOT), Timing { now: Instant::now(), until_start: Duration::ZERO, ahead: Duration::ZERO });
    assert_eq!((quota.open(7, timing, 50, None), quota.admit(7, 50)), (50, 50));
    assert!(quota.is_overloaded(7) && quota.used_up(7).now_or_never().is_none());
    quota.open(8, timing, 50, Some(1));
    assert_eq!([5, 5, 5].map(|due| quota.admit(8, due)), [5, MIN_QUOTA - 5, 0]);
    assert_eq!(shown(), MIN_QUOTA);
    let mut used_up = std::pin::pin!(quota.used_up(8));
    for _ in 0..MIN_QUOTA {
        assert!(used_up.as_mut().now_or_never().is_none());
        drop(quota.begin(8));
    }
    used_up.await;
    assert_eq!(quota.state().meter.done, MIN_QUOTA);
}

#[test]
fn a_skipped_slot_has_no_quota_and_changes_none() {
    let mut machine = Machine::new(0.0);
    let before = machine.after(12, (1_000, 1_000), 200.0).admitted;
    machine.slot += 3;
    assert_eq!(Quota::new(SLOT).admit(machine.slot, 500), 500);
    let after = machine.next((1_000, 1_000), 200.0).admitted;
    assert!((before..=200).contains(&after), "{before}, then {after}");
}
