//! The slots in which a run is attempted.

use ditto_evaluator::{NotDue, is_attempt, is_attempt_after, is_continued, last_chance};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::Share;
use serde_json::json;

use super::scenario::{Scenario, every, interval, not_due, orders, price_below};
use crate::fixtures::{WORKFLOW, cursor, network, workflow};

/// The slot `f`, from which attempts count.
fn first_chance(scenario: &Scenario, slot: Slot) -> Slot {
    scenario.decide(slot).unwrap();
    scenario.could_act.get().unwrap()
}

#[test]
fn staggered_retries_spread_a_burst_evenly_and_never_overlap() {
    let attempted = |behind: u64| (0..640).filter(|id| is_attempt(*id, 7, 7 + behind, 5)).count();
    assert_eq!([0, 1, 4, 5, 6, 320, 321, 9_999].map(attempted), [640, 0, 0, 128, 128, 128, 32, 32]);
    for id in 0..20 {
        let slots: Vec<Slot> = (0..1_000).filter(|slot| is_attempt(id, 7, *slot, 5)).collect();
        assert_eq!(slots[0], 7);
        assert!(slots.windows(2).all(|pair| (5..=20).contains(&(pair[1] - pair[0]))), "{slots:?}");
    }
}

#[test]
fn every_slot_is_an_attempt_except_between_a_result_and_the_next_regular_attempt() {
    let skipped = |result| (0..20).filter(|slot| !is_attempt_after(result, 0, 2, *slot, 5)).collect::<Vec<_>>();
    assert_eq!([None, Some(1)].map(skipped), [[0, 1], [0, 1]]);
    assert_eq!(skipped(Some(2)), [0, 1, 3, 4, 5, 6]);
    assert_eq!(skipped(Some(9)), [0, 1, 10, 11]);
}

#[test]
fn a_run_that_always_reverts_does_so_only_in_its_regular_attempts() {
    for workflow in 0..20 {
        let mut results = Vec::new();
        for slot in 7..1_000 {
            if is_attempt_after(results.last().copied(), workflow, 7, slot, 5) {
                results.push(slot);
            }
        }
        let regular: Vec<Slot> = (7..1_000).filter(|slot| is_attempt(workflow, 7, *slot, 5)).collect();
        assert_eq!(results, regular);
    }
}

#[test]
fn an_unfinished_run_is_attempted_in_each_slot_of_two_periods_and_then_as_a_due_time() {
    let network = network();
    let is_attempted = |result, slot| is_continued(&network, WORKFLOW, 100, result, slot);
    let after_results: Vec<Slot> = (90..125).filter(|slot| is_attempted(Some(slot - 1), *slot)).collect();
    assert_eq!(after_results, [101, 102, 103, 104, 105, 106, 107, 108, 109, 110, 113, 118, 123]);
    assert!((90..125).filter(|slot| is_attempted(None, *slot)).eq(101..125));
}

#[test]
fn an_unfinished_run_has_late_hours_and_the_longer_of_two_periods_and_five_minutes() {
    for (slot_seconds, late_hours, expected) in [(10, 0, 130), (60, 0, 110), (10, 2, 850)] {
        let network = NetworkConfig { slot_seconds, ..network() };
        assert_eq!(last_chance(&network, &workflow(&[], &json!({ "late_hours": late_hours })), 100), expected);
    }
}

#[test]
fn a_schedules_attempts_count_from_its_due_time() {
    assert_eq!(first_chance(&Scenario::of(&[every(100), price_below(2)]), 230), 200);
}

#[test]
fn every_slot_is_an_attempt_with_a_condition_or_finality_seconds() {
    let with_condition = Scenario::of(&[orders(), price_below(2)]);
    let with_finality = Scenario::new(&[orders()], json!({ "finality_seconds": 10 }));
    for mut scenario in [with_condition, with_finality] {
        scenario.emit(1_010, 1);
        assert_eq!(first_chance(&scenario, 130), 130);
    }
}

#[test]
fn other_attempts_count_from_the_latest_of_the_event_the_last_success_and_the_intervals_end() {
    for (triggers, block, expected) in
        [(vec![orders()], 1_150, 115), (vec![orders()], 1_060, 111), (vec![orders(), interval(100)], 1_150, 120)]
    {
        let mut scenario = Scenario::of(&triggers);
        scenario.succeed_with_cursor(110, Share::Whole, cursor(1_051, 0));
        scenario.emit(block, 1);
        assert_eq!(first_chance(&scenario, 130), expected);
    }
}

#[test]
fn nothing_is_due_between_attempts() {
    for (trigger, had_nothing_to_do, why) in [
        (orders(), false, NotDue::BetweenAttempts),
        (orders(), true, NotDue::EventsIgnored),
        (every(100), true, NotDue::BetweenAttempts),
    ] {
        let mut scenario = Scenario { is_attempted: false, had_nothing_to_do, ..Scenario::of(&[trigger]) };
        scenario.emit(1_010, 1);
        assert_eq!(scenario.due(130), not_due(why));
    }
}
