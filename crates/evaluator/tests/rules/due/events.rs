//! Which events wait, and the cursor that an operation records.

use ditto_evaluator::{Cursor, NotDue, Part, Position, Stop, Trailer};
use ditto_protocol::evidence::Observed;
use ditto_protocol::task::Share;
use futures::executor::block_on;
use serde_json::json;

use super::scenario::{ORDER, OTHER, REFUND, Scenario, every, not_due, on, orders};
use crate::fixtures::{TARGET, cursor};

/// A cursor at the beginning of a block on each chain.
fn on_both(target: u64, other: u64) -> Cursor {
    [(TARGET, target), (OTHER, other)].map(|(chain, block)| (chain, Position { block, index: 0 })).into_iter().collect()
}

fn with_orders(blocks: &[u64]) -> Scenario {
    let mut scenario = Scenario::of(&[orders()]);
    for block in blocks {
        scenario.emit(*block, 1);
    }
    scenario
}

#[test]
fn events_wait_from_after_the_publication_up_to_the_pin() {
    let scenario = with_orders(&[1_000, 1_001, 1_100, 1_101]);
    assert_eq!(scenario.due(100), not_due(NotDue::NoEvents));
    assert_eq!(scenario.blocks(110), [1_001, 1_100]);
    assert_eq!(scenario.owed(110).cursor, cursor(1_101, 0));
}

#[test]
fn events_before_valid_after_never_wait() {
    let mut scenario = with_orders(&[1_499, 1_500]);
    scenario.workflow.valid_after = 1_500;
    assert_eq!(scenario.blocks(160), [1_500]);
}

#[test]
fn the_due_time_is_the_slot_whose_window_contains_the_last_event() {
    assert_eq!(with_orders(&[1_001, 1_020]).due(110), Ok(102));
    assert_eq!(with_orders(&[1_001, 1_021]).due(110), Ok(103));
    for (on_target, on_other, expected) in [(1_020, 1_016, 103), (1_040, 1_016, 104)] {
        let mut scenario = Scenario::of(&[orders(), on(OTHER, ORDER)]);
        scenario.emit(on_target, 1);
        scenario.emit_on(OTHER, ORDER, on_other);
        assert_eq!(scenario.due(110), Ok(expected));
    }
}

#[test]
fn a_schedule_keeps_its_due_time_and_needs_an_event() {
    let mut scenario = Scenario::of(&[every(200), orders()]);
    assert_eq!(scenario.due(200), not_due(NotDue::NoEvents));
    scenario.emit(1_010, 1);
    assert_eq!(scenario.due(200), Ok(200));
    let waiting = scenario.at(150, |rules, workflow| block_on(rules.waiting_events(workflow, &Default::default())));
    assert_eq!(waiting, Ok(scenario.events));
}

#[test]
fn events_wait_from_the_cursor_of_the_last_success() {
    let mut scenario = with_orders(&[1_040, 1_050, 1_050, 1_050]);
    scenario.succeed_with_cursor(110, Share::Whole, cursor(1_050, 1));
    scenario.record(115, Share::Whole, false, Some(Trailer { cursor: cursor(1_151, 0), part: None }));
    assert_eq!(scenario.owed(120).logs[..], scenario.events[2..]);
}

#[test]
fn an_operator_abstains_without_the_last_trailer() {
    let mut scenario = with_orders(&[1_150]);
    scenario.succeed(110);
    assert_eq!(scenario.due(120), Err(Stop::Unknown));
}

#[test]
fn an_edit_neither_repeats_nor_skips_events() {
    let mut scenario = with_orders(&[1_040, 1_060, 1_150]);
    scenario.succeed_with_cursor(110, Share::Whole, cursor(1_050, 0));
    scenario.edit(1_200, &[orders()], json!({}));
    assert_eq!(scenario.blocks(130), [1_060, 1_150]);
}

#[test]
fn events_between_a_cancellation_and_the_next_publication_never_wait() {
    let mut scenario = with_orders(&[1_060, 1_200, 1_201]);
    scenario.succeed_with_cursor(110, Share::Whole, cursor(1_050, 0));
    scenario.republish(1_200, &[orders()], json!({}));
    assert_eq!(scenario.blocks(130), [1_201]);
}

#[test]
fn events_count_from_the_last_successs_pin_on_a_chain_that_its_cursor_does_not_name() {
    let mut scenario = Scenario::of(&[orders()]);
    scenario.succeed_with_cursor(110, Share::Whole, cursor(1_050, 0));
    scenario.edit(1_200, &[on(OTHER, ORDER)], json!({}));
    scenario.emit_on(OTHER, ORDER, 1_095);
    scenario.emit_on(OTHER, ORDER, 1_096);
    assert_eq!(scenario.blocks(130), [1_096]);
}

#[test]
fn a_version_without_events_or_with_overlap_leaves_no_cursor() {
    for mut scenario in [Scenario::of(&[every(10)]), Scenario::new(&[orders()], json!({ "overlap": true }))] {
        scenario.succeed(110);
        scenario.edit(1_200, &[orders()], json!({}));
        scenario.emit(1_100, 1);
        scenario.emit(1_101, 1);
        assert_eq!(scenario.blocks(130), [1_101]);
    }
}

#[test]
fn after_a_list_without_events_they_count_from_its_last_operations_pin() {
    let mut scenario = Scenario::of(&[every(100)]);
    let part = Part { due: 100, first: 105, ..Part::default() };
    scenario.succeed_with_part(105, Share::Part, Cursor::default(), part.clone());
    scenario.succeed_with_part(110, Share::Discarded, Cursor::default(), part);
    scenario.edit(1_200, &[orders()], json!({}));
    scenario.emit(1_100, 1);
    scenario.emit(1_101, 1);
    assert_eq!(scenario.blocks(130), [1_101]);
}

#[test]
fn a_later_valid_after_passes_the_cursor_however_far_that_is_behind_its_pin() {
    let ended = Some(Part { first: 9_000, ..Part::default() });
    for (slot, share, part, options) in [
        (110, Share::Whole, None, json!({})),
        (10_000, Share::Whole, None, json!({ "finality_seconds": 1 })),
        (10_000, Share::Discarded, ended, json!({})),
        (10_000, Share::Part, None, json!({})),
    ] {
        let mut scenario = with_orders(&[1_059, 1_060]);
        scenario.record(slot - 1, Share::Part, true, None);
        scenario.record(slot, share, true, Some(Trailer { cursor: cursor(1_050, 0), part }));
        scenario.edit(slot * 10 + 50, &[orders()], options);
        scenario.workflow.valid_after = 1_060;
        assert_eq!(scenario.blocks(slot + 20), [1_060], "{share:?} in slot {slot}");
    }
}

#[test]
fn a_preceding_networks_cursor_counts_if_its_module_logged_one() {
    for (is_logged, expected) in [(true, vec![1_060, 1_150]), (false, vec![1_150])] {
        let mut scenario = Scenario { founded: 120, ..with_orders(&[1_040, 1_060, 1_150]) };
        scenario.record(110, Share::Whole, true, is_logged.then(|| Trailer { cursor: cursor(1_050, 0), part: None }));
        assert_eq!(scenario.blocks(130), expected);
    }
}

#[test]
fn a_script_receives_at_most_500_events_and_the_cursor_names_the_first_one_left() {
    let mut scenario = Scenario::of(&[orders()]);
    scenario.emit(1_010, 500);
    let all = scenario.owed(110);
    assert_eq!((all.logs.len(), all.more, all.part, all.cursor), (500, false, false, cursor(1_101, 0)));
    scenario.emit(1_010, 1);
    let some = scenario.owed(110);
    assert_eq!((some.logs.len(), some.more, some.part, some.cursor), (500, true, true, cursor(1_010, 500)));
    assert_eq!(some.end, cursor(1_101, 0));
    assert_eq!(scenario.due(110), Ok(110));
}

#[test]
fn each_event_trigger_needs_an_event_unless_any_event_is_set() {
    for any_event in [false, true] {
        let mut scenario = Scenario::new(&[orders(), on(TARGET, REFUND)], json!({ "any_event": any_event }));
        scenario.emit(1_010, 1);
        assert_eq!(scenario.due(110), if any_event { Ok(101) } else { not_due(NotDue::NoEvents) });
        scenario.emit_on(TARGET, REFUND, 1_005);
        assert_eq!(scenario.blocks(110), [1_005, 1_010]);
    }
}

#[test]
fn one_trigger_suffices_for_a_versions_own_backlog_that_recorded_only_a_cursor() {
    let triggers = [orders(), on(TARGET, REFUND)];
    let after = |share| {
        let mut scenario = Scenario::of(&triggers);
        scenario.emit(1_060, 1);
        scenario.succeed_with_cursor(110, share, cursor(1_050, 0));
        scenario
    };
    assert_eq!(after(Share::Whole).due(130), not_due(NotDue::NoEvents));
    let mut scenario = after(Share::Part);
    assert_eq!(scenario.due(130), Ok(130));
    assert!(scenario.owed(130).follows_backlog);
    scenario.edit(1_200, &triggers, json!({}));
    assert_eq!(scenario.due(130), not_due(NotDue::NoEvents));
}

#[test]
fn events_are_ordered_by_chain_and_a_log_that_matches_two_triggers_is_received_once() {
    let mut scenario = Scenario::of(&[on(OTHER, ORDER), orders(), orders()]);
    scenario.emit(1_020, 1);
    scenario.emit_on(OTHER, ORDER, 1_010);
    assert_eq!(scenario.blocks(110), [1_020, 1_010]);
    assert_eq!(scenario.owed(110).cursor, on_both(1_101, 1_096));
}

#[test]
fn the_evidence_has_the_first_four_logs_of_each_trigger() {
    let mut scenario = Scenario::of(&[on(OTHER, ORDER), on(TARGET, REFUND), orders()]);
    scenario.emit(1_010, 5);
    scenario.emit_on(TARGET, REFUND, 1_020);
    scenario.emit_on(OTHER, ORDER, 1_030);
    let evidence = scenario.decide(110).unwrap().evidence;
    let seen: Vec<_> = evidence.iter().map(|seen| (seen.trigger, seen.block_number, seen.observed)).collect();
    let expected = [(0, 1_030, 0), (1, 1_020, 0), (2, 1_010, 0), (2, 1_010, 1), (2, 1_010, 2), (2, 1_010, 3)];
    assert_eq!(seen, expected.map(|(trigger, block, index)| (trigger, block, Observed::Log(index))));
}

#[test]
fn a_cursor_never_moves_back_when_an_edit_adds_confirmation_seconds() {
    let triggers = [orders(), on(OTHER, ORDER)];
    let mut scenario = Scenario::of(&triggers);
    scenario.succeed_with_cursor(110, Share::Whole, on_both(1_101, 1_010));
    scenario.edit(1_110, &triggers, json!({ "any_event": true, "confirmation_seconds": 150 }));
    scenario.emit_on(OTHER, ORDER, 1_020);
    assert_eq!(scenario.owed(120).cursor, on_both(1_101, 1_046));
}

#[test]
fn a_cursor_never_lies_before_the_first_waiting_position() {
    let options = json!({ "any_event": true, "confirmation_seconds": 59 });
    let mut scenario = Scenario::new(&[orders(), on(OTHER, ORDER)], options);
    scenario.emit(1_001, 1);
    assert_eq!(scenario.owed(106).cursor, on_both(1_002, 1_001));
}
