//! The wait of triggers on other chains, if the author has chosen none.

use ditto_evaluator::{NotDue, Past, Position, Stop};
use ditto_protocol::edition::EditionStarts;
use ditto_workflow::registry::Trigger;
use serde_json::{Value, json};

use super::scenario::{ORDER, OTHER, Scenario, not_due, on, orders, price_below, price_on};
use crate::fixtures::TARGET;

/// Its default wait is 30 seconds.
const POLYGON: u64 = 137;
const BASE: u64 = 8_453;

fn with_deposit(triggers: &[Trigger], options: Value) -> Scenario {
    let mut scenario = Scenario::new(triggers, options);
    scenario.chains.push(POLYGON);
    scenario.emit_on(POLYGON, ORDER, 1_010);
    scenario
}

#[test]
fn an_event_waits_until_its_block_is_old_enough_and_finalized() {
    let mut scenario = with_deposit(&[on(POLYGON, ORDER)], json!({}));
    assert!((101..104).all(|slot| scenario.due(slot).is_err_and(|stop| stop != NotDue::NoEvents.into())));
    assert_eq!(scenario.due(200), Ok(104));
    scenario.finalized = [(POLYGON, 1_009)].into();
    assert_eq!(scenario.due(200), Err(Stop::NotFinal));
}

#[test]
fn what_had_expired_before_the_default_began_stays_expired() {
    let mut scenario = with_deposit(&[on(POLYGON, ORDER)], json!({ "late_hours": 0 }));
    let expiry = |scenario: &Scenario, slot| {
        scenario.at(slot, |rules, workflow| rules.expired(workflow, &Past::default(), POLYGON))
    };
    assert_eq!([600, 606].map(|slot| expiry(&scenario, slot)), [5_640, 5_700]);
    EditionStarts::from_fn(|edition| Some(if edition == 8 { 600 } else { 0 })).configure(&mut scenario.network);
    assert_eq!([594, 600, 606, 612].map(|slot| expiry(&scenario, slot)), [5_640, 5_700, 5_700, 5_760]);
}

#[test]
fn a_run_keeps_its_place_on_a_chain_that_is_younger_than_the_wait() {
    let mut scenario = with_deposit(&[on(POLYGON, ORDER), orders()], json!({ "any_event": true }));
    scenario.workflow.published_at = 0;
    scenario.emit(10, 1);
    assert_eq!(scenario.decide(2).unwrap().owed.cursor.on(POLYGON), Some(Position::after(0)));
}

#[test]
fn zero_opts_out() {
    for option in ["finality_seconds", "confirmation_seconds"] {
        let mut scenario = with_deposit(&[on(POLYGON, ORDER)], json!({ option: 0 }));
        scenario.finalized = [(POLYGON, 0)].into();
        assert_eq!((scenario.due(100), scenario.due(101)), (not_due(NotDue::NoEvents), Ok(101)));
    }
}

#[test]
fn triggers_on_the_target_chain_do_not_wait() {
    let mut scenario = with_deposit(&[on(POLYGON, ORDER), orders(), price_below(2)], json!({}));
    scenario.emit(2_000, 1);
    scenario.prices = [(0, 2), (2_000, 1)].into();
    scenario.finalized = [(TARGET, 0)].into();
    assert_eq!(scenario.due(200), Ok(200));
}

#[test]
fn no_default_works_for_an_unknown_chain_for_dropped_state_or_with_overlap() {
    let without_default = |triggers: &[Trigger], options| {
        Vec::from_iter(Scenario::new(triggers, options).workflow.chains_without_default(TARGET))
    };
    assert_eq!(
        without_default(&[on(OTHER, ORDER), on(BASE, ORDER), price_on(POLYGON, 2), orders()], json!({})),
        [OTHER]
    );
    assert_eq!(without_default(&[price_on(BASE, 2)], json!({})), [BASE]);
    assert_eq!(without_default(&[on(POLYGON, ORDER)], json!({ "overlap": true })), [POLYGON]);
    assert!(without_default(&[on(OTHER, ORDER)], json!({ "overlap": true, "finality_seconds": 0 })).is_empty());
}
