//! Events without cursors: before the fourth edition, or with a module that logs none.

use ditto_evaluator::NotDue;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::Edition;
use ditto_protocol::task::Share;
use serde_json::json;

use super::scenario::{ORDER, OTHER, Scenario, not_due, on, orders};
use crate::fixtures::cursor;

fn third_edition(late_hours: u64) -> Scenario {
    Scenario::new(&[orders()], json!({ "late_hours": late_hours })).in_edition(Edition::Three)
}

fn leave_events(scenario: &mut Scenario, slot: Slot) {
    scenario.record(slot, Share::Part, true, None);
}

/// The number of events that the script receives, whether more wait, and whether its operation is a part.
fn share(scenario: &Scenario, slot: Slot) -> (usize, bool, bool) {
    let owed = scenario.owed(slot);
    (owed.logs.len(), owed.more, owed.part)
}

#[test]
fn events_count_from_the_last_successs_pin() {
    let without_logs = Scenario { logs_trailers: false, ..Scenario::of(&[orders()]) };
    for mut scenario in [third_edition(24), without_logs] {
        for block in [1_000, 1_100, 1_101] {
            scenario.emit(block, 1);
        }
        assert_eq!(scenario.blocks(120), [1_100, 1_101]);
        scenario.succeed(110);
        assert_eq!(scenario.blocks(120), [1_101]);
        let owed = scenario.owed(120);
        assert!(owed.cursor.is_empty() && !owed.follows_backlog);
    }
}

#[test]
fn events_before_valid_after_count_only_before_the_fourth_edition() {
    let without_logs = Scenario { logs_trailers: false, ..Scenario::of(&[orders()]) };
    for (mut scenario, expected) in [(third_edition(24), vec![1_499, 1_500]), (without_logs, vec![1_500])] {
        scenario.workflow.valid_after = 1_500;
        scenario.emit(1_499, 1);
        scenario.emit(1_500, 1);
        assert_eq!(scenario.blocks(160), expected);
    }
}

#[test]
fn without_cursors_events_cannot_wait_for_confirmation() {
    let confirmed = Scenario::new(&[orders()], json!({ "confirmation_seconds": 10 }));
    let mut scenario = Scenario { logs_trailers: false, ..confirmed };
    scenario.emit(1_010, 1);
    assert_eq!(scenario.due(120), not_due(NotDue::NoEvents));
}

#[test]
fn events_expire_at_full_hours_without_grace() {
    let mut scenario = third_edition(2);
    scenario.emit(7_200, 1);
    scenario.emit(7_201, 1);
    assert_eq!(scenario.blocks(1_439), [7_200, 7_201]);
    assert_eq!(scenario.blocks(1_440), [7_201]);
}

#[test]
fn from_the_fourth_edition_on_events_expire_as_with_cursors() {
    let mut scenario = Scenario { logs_trailers: false, ..Scenario::new(&[orders()], json!({ "late_hours": 0 })) };
    scenario.emit(1_200, 1);
    scenario.emit(1_201, 1);
    assert_eq!(scenario.blocks(150), [1_201]);
}

#[test]
fn each_success_consumes_the_next_part_of_the_range_up_to_the_first_ones_pin() {
    let mut scenario = third_edition(24);
    scenario.emit(1_010, 1_100);
    scenario.emit(1_011, 7);
    assert_eq!(share(&scenario, 101), (500, true, true));
    leave_events(&mut scenario, 101);
    assert_eq!(scenario.owed(103).logs[..], scenario.events[500..1_000]);
    assert!(scenario.owed(103).follows_backlog);
    leave_events(&mut scenario, 103);
    assert_eq!(share(&scenario, 105), (100, true, true));
    leave_events(&mut scenario, 105);
    assert_eq!(share(&scenario, 107), (7, false, false));
    scenario.succeed(107);
    assert_eq!(scenario.due(109), not_due(NotDue::NoEvents));
}

#[test]
fn the_rest_of_a_range_is_a_part_and_the_next_range_begins_where_it_ended() {
    let mut scenario = third_edition(24);
    scenario.emit(1_010, 501);
    leave_events(&mut scenario, 101);
    assert_eq!(share(&scenario, 103), (1, false, true));
    leave_events(&mut scenario, 103);
    scenario.emit(1_025, 502);
    scenario.emit(1_055, 1);
    leave_events(&mut scenario, 105);
    assert_eq!(scenario.blocks(107), [1_025, 1_025]);
}

#[test]
fn a_range_ends_at_each_chains_own_pin() {
    let mut scenario = Scenario::of(&[on(OTHER, ORDER)]).in_edition(Edition::Three);
    (0..501).for_each(|_| scenario.emit_on(OTHER, ORDER, 1_015));
    scenario.emit_on(OTHER, ORDER, 1_016);
    leave_events(&mut scenario, 102);
    assert_eq!(scenario.blocks(104), [1_015]);
}

#[test]
fn a_backlog_is_given_up_after_64_parts() {
    for (parts, expected) in [(63, (1, true, true)), (64, (500, true, false))] {
        let mut scenario = third_edition(24);
        // The earlier parts have no events, as after a reorganisation.
        (201 - parts..=200).for_each(|slot| leave_events(&mut scenario, slot));
        scenario.emit(2_000, 501);
        scenario.emit(2_001, 501);
        assert_eq!(share(&scenario, 210), expected);
    }
}

#[test]
fn a_backlog_expires_with_its_last_part() {
    let mut scenario = third_edition(1);
    scenario.emit(7_195, 501);
    leave_events(&mut scenario, 720);
    assert_eq!(scenario.blocks(1_439), [7_195]);
    assert_eq!(scenario.due(1_440), not_due(NotDue::NoEvents));
}

#[test]
fn the_fourth_edition_continues_a_backlog_of_the_third_from_a_cursor() {
    let mut scenario = third_edition(24);
    scenario.network.edition_4_from = Some(105);
    // The backlog began before `valid_after`, and must be counted from the same event.
    scenario.workflow.valid_after = 1_006;
    scenario.emit(1_005, 100);
    scenario.emit(1_010, 402);
    scenario.emit(1_030, 1);
    leave_events(&mut scenario, 101);
    assert_eq!(scenario.blocks(110), [1_010, 1_010, 1_030]);
    assert_eq!(scenario.owed(110).cursor, cursor(1_101, 0));
}

#[test]
fn the_fourth_edition_drops_a_backlog_of_the_third_that_precedes_the_start() {
    for (valid_after, first, more) in [(1_011, 1_030, false), (1_010, 1_010, true)] {
        let mut scenario = Scenario { logs_trailers: false, ..third_edition(24) };
        scenario.network.edition_4_from = Some(105);
        scenario.workflow.valid_after = valid_after;
        scenario.emit(1_010, 501);
        scenario.emit(1_030, 1);
        leave_events(&mut scenario, 101);
        assert_eq!((scenario.blocks(110), scenario.owed(110).more), (vec![first], more));
    }
}

#[test]
fn a_whole_run_of_the_third_edition_leaves_no_cursor() {
    let mut scenario = third_edition(24);
    scenario.network.edition_4_from = Some(115);
    scenario.emit(1_100, 1);
    scenario.emit(1_101, 1);
    scenario.succeed(110);
    assert_eq!(scenario.blocks(120), [1_101]);
}
