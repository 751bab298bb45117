//! `confirmation_seconds` and `finality_seconds`.

use alloy::primitives::keccak256;
use ditto_evaluator::{NotDue, Stop};
use ditto_protocol::clock::Slot;
use serde_json::json;

use super::scenario::{ORDER, OTHER, Scenario, every, not_due, on, orders, price_below};
use crate::fixtures::TARGET;

/// The ages for `finality_seconds = 101`, by the protocol's `k`.
const AGES: [u64; 7] = [101, 127, 177, 278, 480, 884, 1_692];

fn k(slot: Slot) -> usize {
    keccak256(slot.to_be_bytes())[31].trailing_zeros().min(6) as usize
}

/// The first slot from 1,000 on that draws this `k`.
fn slot_with(drawn: usize) -> Slot {
    (1_000..).find(|slot| k(*slot) == drawn).unwrap()
}

/// The age of the block at which the workflow's only condition is observed.
fn age(scenario: &Scenario, slot: Slot) -> u64 {
    slot * 10 - scenario.decide(slot).unwrap().evidence[0].block_number
}

#[test]
fn an_event_counts_once_its_block_is_old_enough() {
    let mut scenario = Scenario::new(&[orders()], json!({ "confirmation_seconds": 30 }));
    scenario.emit(1_010, 1);
    scenario.emit(1_011, 1);
    assert_eq!(scenario.due(103), not_due(NotDue::EventsTooYoung));
    assert_eq!(scenario.blocks(104), [1_010]);
    assert_eq!(scenario.due(120), Ok(105));
}

#[test]
fn a_condition_must_hold_at_the_older_block_and_at_the_pin() {
    let mut scenario = Scenario::new(&[price_below(2)], json!({ "confirmation_seconds": 30 }));
    scenario.prices = [(0, 2), (1_100, 1), (1_200, 2)].into();
    assert_eq!([112, 113, 119, 120].map(|slot| scenario.due(slot).is_ok()), [false, true, true, false]);
}

#[test]
fn an_operator_abstains_until_all_of_the_scripts_events_are_finalized() {
    let mut scenario = Scenario::new(&[orders(), on(OTHER, ORDER)], json!({ "finality_seconds": 10 }));
    // The evidence has only the first four.
    scenario.emit(1_010, 4);
    scenario.emit(1_020, 1);
    scenario.emit_on(OTHER, ORDER, 1_005);
    for (target, other, expected) in [(1_019, 1_005, false), (1_020, 1_004, false), (1_020, 1_005, true)] {
        scenario.finalized = [(TARGET, target), (OTHER, other)].into();
        assert_eq!(scenario.due(200), if expected { Ok(103) } else { Err(Stop::NotFinal) });
    }
}

#[test]
fn only_finality_seconds_needs_the_evidence_to_be_finalized() {
    for (option, expected) in [("finality_seconds", Err(Stop::NotFinal)), ("confirmation_seconds", Ok(200))] {
        let mut scenario = Scenario::new(&[price_below(2)], json!({ option: 10 }));
        scenario.chains = vec![TARGET];
        scenario.finalized.insert(TARGET, 1_000);
        assert_eq!(scenario.due(200), expected);
    }
}

#[test]
fn a_crossing_is_rearmed_only_by_a_finalized_block() {
    let mut scenario =
        Scenario::new(&[price_below(1)], json!({ "finality_seconds": 10, "crossing": { "trigger": 0 } }));
    scenario.succeed(110);
    assert!(scenario.owed(200).rearms);
    scenario.finalized.insert(TARGET, 1_000);
    assert_eq!(scenario.due(200), Err(Stop::NotFinal));
}

#[test]
fn with_finality_seconds_each_slot_draws_its_age() {
    let scenario = Scenario::new(&[price_below(2)], json!({ "finality_seconds": 101 }));
    assert_eq!([0, 1, 2, 3, 4, 5, 6].map(|drawn| age(&scenario, slot_with(drawn))), AGES);
    let beyond_six = (1_000..).find(|slot: &Slot| keccak256(slot.to_be_bytes())[31] == 0).unwrap();
    assert_eq!(age(&scenario, beyond_six), AGES[6]);
}

#[test]
fn the_age_is_fixed_with_confirmation_seconds() {
    let scenario = Scenario::new(&[price_below(2)], json!({ "confirmation_seconds": 101 }));
    assert_eq!(age(&scenario, slot_with(3)), 101);
}

#[test]
fn a_schedule_uses_the_options_age_in_its_first_period() {
    let slot = slot_with(3);
    for (behind, expected) in [(0, AGES[0]), (4, AGES[0]), (5, AGES[3]), (6, AGES[3])] {
        let scenario = Scenario::new(&[every(slot - behind), price_below(2)], json!({ "finality_seconds": 101 }));
        assert_eq!(age(&scenario, slot), expected);
    }
}

#[test]
fn a_schedule_without_a_second_period_draws_its_age() {
    let slot = (1_000..).find(|slot| k(*slot) == 3 && slot % 30 == 0).unwrap();
    for (slots, expected) in [(1, AGES[3]), (5, AGES[3]), (6, AGES[0])] {
        let scenario = Scenario::new(&[every(slots), price_below(2)], json!({ "finality_seconds": 101 }));
        assert_eq!(age(&scenario, slot), expected);
    }
}

#[test]
fn a_due_time_stays_open_if_its_triggers_do_not_fire_at_a_greater_age() {
    for (trigger, why) in [(price_below(1), NotDue::Idle), (orders(), NotDue::NoEvents)] {
        let scenario = Scenario::new(&[trigger], json!({ "finality_seconds": 101 }));
        assert_eq!(scenario.due(slot_with(0)), not_due(why));
        assert_eq!(scenario.due(slot_with(1)), not_due(NotDue::BetweenAttempts));
    }
}
