//! When waiting events expire.

use alloy::primitives::Address;
use ditto_evaluator::{NotDue, waits_long};
use ditto_protocol::task::Share;
use futures::executor::block_on;
use serde_json::json;

use super::scenario::{REFUND, Scenario, every, interval, not_due, on, orders, price_below};
use crate::fixtures::{TARGET, cursor};

const HOUR: u64 = 3_600;
const DAY: u64 = 24 * HOUR;

/// The expiry at a pin time.
fn expiry(scenario: &Scenario, time: u64) -> u64 {
    scenario.at(time / 10, |rules, workflow| rules.expired(workflow, &block_on(rules.past(workflow)).unwrap(), TARGET))
}

/// The blocks of the events that `status` reports as expired.
fn expired(scenario: &Scenario, slot: u64) -> Vec<u64> {
    let events = scenario.at(slot, |rules, workflow| {
        let past = block_on(rules.past(workflow)).unwrap();
        block_on(rules.expired_events(workflow, &past)).unwrap()
    });
    events.iter().map(|event| event.block_number).collect()
}

#[test]
fn events_expire_by_the_minute_after_late_hours_five_minutes_and_their_confirmation() {
    let plain = Scenario::new(&[orders()], json!({ "late_hours": 2 }));
    assert_eq!([67_490, 67_500, 67_550].map(|time| expiry(&plain, time)), [59_940, 60_000, 60_000]);
    let confirmed = Scenario::new(&[orders()], json!({ "late_hours": 2, "confirmation_seconds": 120 }));
    assert_eq!(expiry(&confirmed, 67_500), 59_880);
}

#[test]
fn events_in_blocks_up_to_the_expiry_have_expired() {
    let mut scenario = Scenario::new(&[orders()], json!({ "late_hours": 0 }));
    scenario.emit(1_200, 1);
    scenario.emit(1_201, 1);
    assert_eq!((scenario.blocks(149), expired(&scenario, 149)), (vec![1_200, 1_201], vec![]));
    assert_eq!((scenario.blocks(150), expired(&scenario, 150)), (vec![1_201], vec![1_200]));
}

#[test]
fn the_events_that_a_success_left_expire_together_with_it() {
    let mut scenario = Scenario::new(&[orders()], json!({ "late_hours": 0 }));
    scenario.emit(1_005, 1);
    scenario.emit(1_010, 1);
    scenario.succeed_with_cursor(132, Share::Whole, cursor(1_010, 0));
    assert_eq!((scenario.blocks(161), expired(&scenario, 161)), (vec![1_010], vec![]));
    assert_eq!((scenario.due(162), expired(&scenario, 162)), (not_due(NotDue::NoEvents), vec![1_010]));
}

#[test]
fn a_schedules_events_expire_late_hours_and_an_hour_after_the_due_time_that_missed_them() {
    let daily = [every(DAY / 10), orders()];
    let times = [3 * DAY + 2 * HOUR + 50, 3 * DAY + 2 * HOUR + 60];
    let plain = Scenario::new(&daily, json!({ "late_hours": 1 }));
    assert_eq!(times.map(|time| expiry(&plain, time)), [2 * DAY, 3 * DAY]);
    let confirmed = Scenario::new(&daily, json!({ "late_hours": 1, "confirmation_seconds": 120 }));
    assert_eq!(times.map(|time| expiry(&confirmed, time)), [2 * DAY - 120, 3 * DAY - 120]);
}

#[test]
fn events_wait_100_days_for_a_trigger_whose_time_is_unknown() {
    let feed = json!({ "feeds": { "a": { "signer": Address::repeat_byte(1) } }, "feed_triggers": ["a"] });
    for scenario in [
        Scenario::of(&[orders(), price_below(2)]),
        Scenario::of(&[orders(), on(TARGET, REFUND)]),
        Scenario::of(&[orders(), every(100), interval(60)]),
        Scenario::new(&[orders()], feed),
    ] {
        assert_eq!([50 * DAY, 150 * DAY - 10, 150 * DAY].map(|time| expiry(&scenario, time)), [0, 49 * DAY, 50 * DAY]);
    }
    let confirmed = Scenario::new(&[orders(), price_below(2)], json!({ "confirmation_seconds": 120 }));
    assert_eq!([150 * DAY + 110, 150 * DAY + 120].map(|time| expiry(&confirmed, time)), [49 * DAY, 50 * DAY]);
}

#[test]
fn with_any_event_events_do_not_wait_for_a_second_trigger() {
    let scenario = Scenario::new(&[orders(), on(TARGET, REFUND)], json!({ "any_event": true }));
    assert_eq!(expiry(&scenario, 50 * DAY), 49 * DAY - 300);
    assert!(!waits_long(&scenario.workflow));
}

#[test]
fn events_do_not_expire_until_the_intervals_end_is_late() {
    let triggers = [orders(), interval(DAY)];
    let mut own = Scenario::new(&triggers, json!({ "late_hours": 0 }));
    assert_eq!(expiry(&own, 60_300), 60_000);
    own.succeed(1_200);
    let earlier = Scenario::new(&triggers, json!({ "late_hours": 0, "earlier": { "count": 1, "last": 12_000 } }));
    for scenario in [own, earlier] {
        // The publication less the lateness is 700.
        assert_eq!([DAY + 12_290, DAY + 12_300].map(|time| expiry(&scenario, time)), [700, DAY + 12_000]);
    }
}

#[test]
fn an_edit_does_not_bring_back_expired_events() {
    for (options, expected) in [
        (json!({ "late_hours": 0 }), 49_700),
        (json!({ "late_hours": 0, "unexpired_since": 20_000 }), 20_000),
        (json!({ "late_hours": 0, "unexpired_since": 60_000 }), 49_700),
    ] {
        let mut scenario = Scenario::of(&[orders()]);
        scenario.edit(50_000, &[orders(), price_below(2)], options);
        assert_eq!(expiry(&scenario, 90_000), expected);
    }
}
