//! Reading executions that an earlier edition or a predecessor's module has recorded.
//!
//! A test of an edition's first slot also reads its history on a new network, where that slot is 0. The result there is
//! what operators would get if they ignored the first slot.

use ditto_evaluator::{Cursor, NotDue, Part, Stop};
use ditto_protocol::clock::Slot;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::task::Share;
use futures::executor::block_on;
use serde_json::json;

use super::scenario::{ORDER, OTHER, Scenario, count, every, not_due, on, orders, price_below};
use crate::fixtures::{TARGET, cursor, network};

/// The last edition whose operations record nothing.
const WITHOUT_CURSORS: u32 = 3;
/// The edition of release 0.4, whose operations record only a cursor, and only if their workflow has event triggers.
const WITHOUT_PARTS: u32 = 4;

/// Lets the network follow an earlier edition until a hard fork in this slot.
fn forked(earlier: u32, fork: Slot, mut scenario: Scenario) -> Scenario {
    let first_slot = |edition| (edition <= EDITION).then_some(if edition <= earlier { 0 } else { fork });
    EditionStarts::from_fn(first_slot).configure(&mut scenario.network);
    scenario
}

fn on_new_network(scenario: Scenario) -> Scenario {
    Scenario { network: network(), ..scenario }
}

/// A workflow for orders, on a network whose operations record cursors from this slot on.
fn cursors_from(slot: Slot, late_hours: u64) -> Scenario {
    forked(WITHOUT_CURSORS, slot, Scenario::new(&[orders()], json!({ "late_hours": late_hours })))
}

/// Records a success that has left events, without a cursor.
fn leave_events(scenario: &mut Scenario, slot: Slot) {
    scenario.record(slot, Share::Part, true, None);
}

/// Reads the scenario as a successor does that was founded in this slot, and has had cursors from the start. Its
/// predecessor's module logs none.
fn inherited(founded: Slot, scenario: Scenario) -> Scenario {
    Scenario { founded, ..on_new_network(scenario) }
}

#[test]
fn events_count_from_the_pin_of_a_whole_run_before_cursors() {
    let mut scenario = cursors_from(115, 24);
    scenario.emit(1_100, 1);
    scenario.emit(1_101, 1);
    scenario.succeed(110);
    assert_eq!(scenario.blocks(120), [1_101]);
    assert_eq!(on_new_network(scenario).due(120), Err(Stop::Unknown), "they would wait for a cursor");
}

#[test]
fn a_run_in_the_first_slot_with_cursors_has_one() {
    let mut scenario = cursors_from(110, 24);
    scenario.emit(1_060, 1);
    scenario.succeed_with_cursor(110, Share::Whole, cursor(1_050, 0));
    assert_eq!(scenario.blocks(120), [1_060]);
}

#[test]
fn a_backlog_before_cursors_is_counted_from_its_first_event_even_before_valid_after() {
    let mut scenario = cursors_from(105, 24);
    scenario.workflow.valid_after = 1_006;
    scenario.emit(1_005, 100);
    scenario.emit(1_010, 402);
    scenario.emit(1_030, 1);
    leave_events(&mut scenario, 101);
    assert_eq!(scenario.blocks(110), [1_010, 1_010, 1_030]);
    assert_eq!(scenario.owed(110).cursor, cursor(1_101, 0));
    assert_eq!(inherited(105, scenario).blocks(110), [1_030], "two events would be dropped");
}

#[test]
fn a_backlog_before_cursors_is_counted_from_the_full_hour_at_which_events_had_expired() {
    let mut scenario = cursors_from(1_445, 2);
    scenario.emit(7_200, 1);
    scenario.emit(7_201, 501);
    leave_events(&mut scenario, 1_440);
    assert_eq!(scenario.blocks(1_450), [7_201]);
    assert_eq!(inherited(1_445, scenario).blocks(1_450), [7_201, 7_201], "an event would be paid again");
}

#[test]
fn a_backlog_before_cursors_is_dropped_if_it_precedes_the_start() {
    for (valid_after, expected) in [(1_011, vec![1_030]), (1_010, vec![1_010, 1_030])] {
        let mut scenario = cursors_from(105, 24);
        scenario.workflow.valid_after = valid_after;
        scenario.emit(1_010, 501);
        scenario.emit(1_030, 1);
        leave_events(&mut scenario, 101);
        assert_eq!(scenario.blocks(110), expected);
    }
}

#[test]
fn each_success_without_a_cursor_has_consumed_the_next_part_of_the_range_up_to_the_first_ones_pin() {
    for mut scenario in [cursors_from(110, 24), inherited(110, Scenario::of(&[orders()]))] {
        scenario.emit(1_010, 1_100);
        scenario.emit(1_011, 7);
        leave_events(&mut scenario, 101);
        assert_eq!(scenario.owed(110).logs[..], scenario.events[500..1_000]);
        assert!(scenario.owed(110).follows_backlog);
        leave_events(&mut scenario, 103);
        assert_eq!(scenario.owed(110).logs[..], scenario.events[1_000..]);
        leave_events(&mut scenario, 105);
        assert_eq!(scenario.owed(110).logs[..], scenario.events[1_100..]);
        scenario.succeed(107);
        assert_eq!(scenario.due(110), not_due(NotDue::NoEvents));
    }
}

#[test]
fn the_next_range_begins_where_the_last_one_ended() {
    let mut scenario = cursors_from(110, 24);
    scenario.emit(1_010, 501);
    scenario.emit(1_025, 502);
    scenario.emit(1_055, 1);
    for slot in [101, 103, 105] {
        leave_events(&mut scenario, slot);
    }
    assert_eq!(scenario.blocks(110), [1_025, 1_025, 1_055]);
}

#[test]
fn a_range_ends_at_each_chains_own_pin() {
    let mut scenario = forked(WITHOUT_CURSORS, 110, Scenario::of(&[on(OTHER, ORDER)]));
    (0..501).for_each(|_| scenario.emit_on(OTHER, ORDER, 1_015));
    scenario.emit_on(OTHER, ORDER, 1_016);
    leave_events(&mut scenario, 102);
    leave_events(&mut scenario, 104);
    assert_eq!(scenario.blocks(110), [1_016]);
}

#[test]
fn a_backlog_without_a_cursor_was_given_up_after_64_parts() {
    for (parts, first) in [(63, 2_000), (64, 2_001)] {
        let mut scenario = cursors_from(205, 24);
        // The earlier parts have no events, as after a reorganisation.
        (201 - parts..=200).for_each(|slot| leave_events(&mut scenario, slot));
        scenario.emit(2_000, 501);
        scenario.emit(2_001, 501);
        assert_eq!(scenario.blocks(210)[0], first);
    }
}

#[test]
fn a_backlog_without_a_cursor_expires_with_its_last_part() {
    let mut scenario = cursors_from(1_000, 1);
    scenario.emit(7_195, 501);
    leave_events(&mut scenario, 720);
    assert_eq!(scenario.blocks(1_109), [7_195]);
    assert_eq!(scenario.due(1_110), not_due(NotDue::NoEvents));
}

/// A backlog of release 0.4 that an edit without event triggers has ended, with a success in slot 200.
fn backlog_ended_by_an_edit(fork: Slot) -> Scenario {
    let mut scenario = forked(WITHOUT_PARTS, fork, Scenario::of(&[orders()]));
    scenario.succeed_with_cursor(110, Share::Part, cursor(1_010, 500));
    scenario.edit(1_200, &[every(100)], json!({}));
    scenario.succeed(200);
    scenario
}

#[test]
fn a_success_before_parts_needs_no_trailer() {
    let scenario = backlog_ended_by_an_edit(201);
    assert_eq!([210, 300].map(|slot| scenario.due(slot)), [not_due(NotDue::Served), Ok(300)]);
    assert_eq!(on_new_network(scenario).due(300), Err(Stop::Unknown), "they would wait for a trailer");
}

#[test]
fn a_run_that_began_in_the_first_slot_with_parts_continues() {
    let mut scenario = forked(WITHOUT_PARTS, 202, Scenario::of(&[every(100)]));
    let part = Part { due: 200, first: 202, is_counted: true, left: 5, ..Part::default() };
    scenario.succeed_with_part(202, Share::Part, Cursor::default(), part);
    assert_eq!(scenario.progress(210).first, Some(202));
}

#[test]
fn events_that_expired_before_long_waits_stay_expired() {
    let waiting = Scenario::new(&[orders(), price_below(2)], json!({ "late_hours": 0 }));
    let mut scenario = forked(WITHOUT_PARTS, 6_030, waiting);
    scenario.emit(60_000, 1);
    scenario.emit(60_001, 1);
    let expiry = |slot| {
        scenario.at(slot, |rules, workflow| rules.expired(workflow, &block_on(rules.past(workflow)).unwrap(), TARGET))
    };
    assert_eq!([3_030, 6_030, 9_030].map(expiry), [30_000, 60_000, 60_000]);
    assert_eq!(scenario.blocks(9_030), [60_001]);
    assert_eq!(on_new_network(scenario).blocks(9_030), [60_000, 60_001], "an expired event would be paid");
}

/// Operators of release 0.4 that upgrade late keep executing their own edition's operations after the fork.
mod late_upgrade {
    use super::*;

    #[test]
    fn a_scheduled_run_is_served_and_counted() {
        let mut scenario = forked(WITHOUT_PARTS, 198, Scenario::of(&[every(100), count(2)]));
        scenario.succeed(200);
        assert_eq!([210, 300].map(|slot| scenario.due(slot)), [not_due(NotDue::Served), Ok(300)]);
        scenario.succeed(300);
        assert_eq!(scenario.due(400), not_due(NotDue::Ended));
    }

    #[test]
    fn a_backlog_continues_from_its_cursor() {
        let mut scenario = forked(WITHOUT_PARTS, 102, Scenario::of(&[orders()]));
        scenario.emit(1_010, 1_001);
        scenario.succeed_with_cursor(101, Share::Part, cursor(1_010, 500));
        scenario.succeed_with_cursor(103, Share::Part, cursor(1_010, 1_000));
        assert_eq!(scenario.owed(110).logs[..], scenario.events[1_000..]);
        scenario.succeed_with_cursor(105, Share::Whole, cursor(1_051, 0));
        assert_eq!(scenario.due(110), not_due(NotDue::NoEvents));
        scenario.emit(1_051, 1);
        assert_eq!(scenario.blocks(110), [1_051]);
    }

    /// A known limit: a missing trailer cannot be told from an endpoint's missing log, so operators abstain.
    #[test]
    fn a_success_without_events_that_ends_a_backlog_stops_the_workflow_and_its_later_versions() {
        let mut scenario = backlog_ended_by_an_edit(198);
        assert_eq!([300, 1_000_000].map(|slot| scenario.due(slot)), [Err(Stop::Unknown); 2]);
        scenario.republish(3_050, &[every(100)], json!({}));
        assert_eq!(scenario.due(400), Err(Stop::Unknown));
    }

    /// The same limit, if they still follow an edition without cursors.
    #[test]
    fn a_whole_run_without_a_cursor_stops_the_workflow_until_it_has_expired() {
        let mut scenario = cursors_from(108, 1);
        scenario.emit(1_100, 1);
        scenario.succeed(110);
        scenario.emit(1_200, 1);
        assert_eq!(scenario.due(503), Err(Stop::Unknown));
        assert_eq!(scenario.blocks(504), [1_200]);
    }

    #[test]
    fn a_part_without_a_cursor_stops_the_workflow() {
        let mut scenario = cursors_from(108, 1);
        scenario.emit(1_100, 501);
        leave_events(&mut scenario, 110);
        assert_eq!([120, 1_000_000].map(|slot| scenario.due(slot)), [Err(Stop::Unknown); 2]);
    }
}
