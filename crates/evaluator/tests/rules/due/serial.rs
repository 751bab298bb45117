//! When a run begins: due times, the limit and suspension.

use ditto_evaluator::{NotDue, Stop};
use ditto_protocol::task::Share;
use serde_json::json;

use super::scenario::{Scenario, count, every, interval, not_due, price_below};

#[test]
fn only_the_latest_due_time_counts() {
    let scenario = Scenario::of(&[every(100)]);
    assert_eq!([299, 300, 399].map(|slot| scenario.due(slot)), [Ok(200), Ok(300), Ok(300)]);
    assert_eq!(scenario.progress(399).due, 300);
}

#[test]
fn a_due_time_stays_open_for_late_hours_or_below_attempt_every() {
    for (late_hours, last) in [(1, 1_360), (0, 1_004)] {
        let scenario = Scenario::new(&[every(1_000)], json!({ "late_hours": late_hours }));
        assert_eq!(scenario.due(last), Ok(1_000));
        assert_eq!(scenario.due(last + 1), not_due(NotDue::Served));
    }
}

#[test]
fn a_success_serves_the_due_times_up_to_its_slot() {
    for (success, expected) in [(199, Ok(200)), (200, not_due(NotDue::Served)), (201, not_due(NotDue::Served))] {
        for share in [Share::Whole, Share::Discarded] {
            let mut scenario = Scenario::of(&[every(100)]);
            scenario.record(success, share, true, None);
            assert_eq!(scenario.due(210), expected);
            assert_eq!(scenario.due(300), Ok(300));
        }
    }
}

#[test]
fn a_revert_serves_no_due_time() {
    let mut scenario = Scenario::of(&[every(100)]);
    scenario.revert([200]);
    assert_eq!(scenario.due(205), Ok(200));
}

#[test]
fn a_replaced_versions_success_serves_the_due_time() {
    let mut scenario = Scenario::of(&[every(100)]);
    scenario.succeed(200);
    scenario.edit(2_050, &[every(100)], json!({}));
    assert_eq!(scenario.due(220), not_due(NotDue::Served));
}

#[test]
fn a_workflow_ends_with_count_successes() {
    let mut scenario = Scenario::of(&[every(100), count(2)]);
    scenario.succeed(100);
    assert_eq!(scenario.due(200), Ok(200));
    scenario.succeed(200);
    assert_eq!(scenario.due(300), not_due(NotDue::Ended));
}

#[test]
fn reverts_and_empty_operations_do_not_count() {
    let mut scenario = Scenario::of(&[every(100), count(3)]);
    scenario.revert([100, 105]);
    scenario.succeed(110);
    scenario.record(200, Share::Discarded, true, None);
    scenario.succeed(300);
    scenario.record(400, Share::Discarded, false, None);
    assert_eq!(scenario.due(500), Ok(500));
    scenario.succeed(500);
    assert_eq!(scenario.due(600), not_due(NotDue::Ended));
}

#[test]
fn count_includes_replaced_versions_and_earlier_deployments() {
    for (limit, expected) in [(4, not_due(NotDue::Ended)), (5, Ok(300))] {
        let mut scenario = Scenario::of(&[every(100)]);
        scenario.succeed(100);
        scenario.edit(1_500, &[every(100), count(limit)], json!({ "earlier": { "count": 2 } }));
        scenario.succeed(200);
        assert_eq!(scenario.due(300), expected);
    }
}

#[test]
fn interval_counts_from_the_last_success_with_calls() {
    let mut scenario = Scenario::of(&[price_below(2), interval(200)]);
    scenario.succeed(150);
    scenario.succeed(200);
    scenario.record(205, Share::Discarded, true, None);
    scenario.record(210, Share::Discarded, true, None);
    scenario.revert([215]);
    assert_eq!(scenario.due(219), not_due(NotDue::Limited(Some(215))));
    assert_eq!(scenario.due(220), Ok(220));
}

#[test]
fn a_late_run_does_not_delay_a_schedules_interval() {
    let mut scenario = Scenario::of(&[every(100), interval(1_000)]);
    scenario.succeed(203);
    assert_eq!(scenario.due(300), Ok(300));
}

#[test]
fn five_consecutive_reverts_suspend_a_workflow_until_it_is_published_again() {
    let mut scenario = Scenario::of(&[every(100)]);
    scenario.revert(100..104);
    assert_eq!(scenario.progress(200).reverts, 4);
    scenario.revert([200]);
    assert_eq!(scenario.due(300), not_due(NotDue::Ended));
    scenario.edit(2_500, &[every(100)], json!({}));
    assert_eq!(scenario.progress(300).reverts, 0);
}

#[test]
fn a_success_ends_a_series_of_reverts() {
    let mut scenario = Scenario::of(&[every(100), count(2)]);
    scenario.revert(100..104);
    scenario.succeed(104);
    scenario.revert(200..202);
    assert_eq!(scenario.progress(300).reverts, 2);
}

#[test]
fn no_run_begins_while_an_operation_is_in_flight() {
    let scenario = Scenario { is_in_flight: true, ..Scenario::of(&[every(100)]) };
    assert_eq!(scenario.due(200), Err(Stop::InFlight));
}

#[test]
fn no_run_begins_without_new_values_of_its_feed_triggers() {
    let scenario = Scenario { has_new_values: false, ..Scenario::of(&[every(100)]) };
    assert_eq!(scenario.due(200), not_due(NotDue::Served));
}
