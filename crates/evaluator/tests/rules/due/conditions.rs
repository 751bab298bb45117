//! Conditions and crossings.

use alloy::primitives::keccak256;
use ditto_evaluator::{NotDue, Stop, Unknown, all_fired};
use ditto_protocol::evidence::{Observation, Observed};
use ditto_protocol::task::Share;
use futures::executor::block_on;
use serde_json::json;

use super::scenario::{OTHER, Scenario, every, interval, not_due, orders, price_below, price_on, word};
use crate::fixtures::TARGET;

fn answer(trigger: u8, chain_id: u64, block_number: u64, price: u64) -> Observation {
    let block_hash = word(block_number);
    let digest = keccak256(word(price));
    Observation { trigger, chain_id, block_number, block_hash, observed: Observed::Answer, digest }
}

/// Acts below 2,000, and is re-armed at 2,100.
fn crossing() -> Scenario {
    let options = json!({ "crossing": { "trigger": 0, "rearm_at": word(2_100) } });
    Scenario::new(&[price_below(2_000), interval(300)], options)
}

fn is_idle(scenario: &Scenario, slot: u64) -> bool {
    scenario.at(slot, |rules, workflow| block_on(rules.is_idle(workflow)))
}

#[test]
fn all_conditions_must_hold_at_the_pin() {
    let mut scenario = Scenario::of(&[price_below(3_000), price_below(2_000)]);
    scenario.prices = [(0, 2_000), (1_100, 1_999), (1_101, 2_000)].into();
    assert_eq!([109, 110, 111].map(|slot| scenario.due(slot)), [not_due(NotDue::Idle), Ok(110), not_due(NotDue::Idle)]);
}

#[test]
fn a_carried_over_occurrences_condition_must_hold_at_its_own_pin_and_at_the_attempts() {
    let mut scenario = Scenario::of(&[price_below(3)]);
    scenario.prices = [(0, 3), (1_100, 1), (1_110, 2), (1_200, 3)].into();
    let holds = |slot, attempt| {
        scenario.at(attempt, |rules, workflow| {
            let (trigger, condition) = workflow.conditions().next().unwrap();
            block_on(rules.holds(condition, trigger, slot, 0)).unwrap()
        })
    };
    assert_eq!(holds(110, 115), Some(vec![answer(0, TARGET, 1_100, 1)]));
    assert_eq!([holds(109, 114), holds(115, 120)], [None, None]);
}

#[test]
fn a_condition_that_reverts_or_is_on_an_unread_chain_never_fires() {
    let mut reverting = Scenario::of(&[price_below(2)]);
    reverting.prices.clear();
    assert_eq!(reverting.due(110), not_due(NotDue::Idle));
    assert_eq!(Scenario::of(&[price_on(3, 2)]).due(110), not_due(NotDue::Idle));
}

#[test]
fn an_operator_abstains_without_a_conditions_answer() {
    for scenario in [Scenario::of(&[price_below(2)]), crossing()] {
        assert_eq!(Scenario { answers_conditions: false, ..scenario }.due(110), Err(Stop::Condition));
    }
}

#[test]
fn a_trigger_that_did_not_fire_decides_before_an_unknown_one() {
    assert_eq!(all_fired([Err(Unknown), Ok(None)]), Ok(None));
    assert_eq!(all_fired([Err(Unknown), Ok(Some(Vec::new()))]), Err(Unknown));
}

#[test]
fn the_evidence_has_each_conditions_answer_in_the_order_of_the_triggers() {
    let mut scenario = Scenario::of(&[price_on(OTHER, 2), orders(), price_below(2)]);
    scenario.emit(1_010, 1);
    let evidence = scenario.decide(110).unwrap().evidence;
    assert_eq!(evidence.len(), 3);
    assert_eq!(evidence[0], answer(0, OTHER, 1_095, 1));
    assert_eq!(evidence[2], answer(2, TARGET, 1_100, 1));
}

#[test]
fn a_crossing_acts_once_until_an_empty_operation_has_rearmed_it() {
    let mut scenario = crossing();
    scenario.prices = [(0, 2_100), (1_100, 1_999), (1_500, 2_099), (1_600, 2_100), (1_700, 1_999)].into();
    assert_eq!(scenario.due(109), not_due(NotDue::NoCrossing));
    assert!(!scenario.owed(110).rearms);
    scenario.succeed(110);
    assert_eq!([149, 159, 170].map(|slot| scenario.due(slot)), [not_due(NotDue::NoCrossing); 3]);
    let rearming = scenario.decide(160).unwrap();
    assert!(rearming.owed.rearms);
    assert_eq!(rearming.evidence, [answer(0, TARGET, 1_600, 2_100)]);
    scenario.record(160, Share::Discarded, true, None);
    assert!(!scenario.owed(170).rearms);
}

#[test]
fn interval_does_not_delay_rearming() {
    let mut scenario = crossing();
    scenario.succeed(110);
    scenario.prices.insert(1_150, 2_100);
    assert!(scenario.owed(115).rearms);
}

#[test]
fn a_workflow_is_idle_if_it_only_watches_conditions_and_none_can_act() {
    let mut scenario = crossing();
    scenario.prices = [(1_100, 1_999), (1_200, 2_000), (1_300, 2_100)].into();
    assert_eq!([110, 120, 130].map(|slot| is_idle(&scenario, slot)), [false, true, false]);
    for other in [every(100), orders()] {
        assert!(!is_idle(&Scenario::of(&[price_below(1), other]), 110));
    }
}
