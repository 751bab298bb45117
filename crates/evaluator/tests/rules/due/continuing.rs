//! Runs in several operations.

use alloy::primitives::U256;
use ditto_evaluator::{Cursor, Failure, Key, NotDue, Part, Position, Skipped, Spent, Stop};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Share;
use ditto_workflow::registry::Trigger;
use futures::executor::block_on;
use serde_json::{Value, json};

use super::scenario::{ORDER, OTHER, REFUND, Scenario, count, every, interval, not_due, on, orders, price_below};
use crate::fixtures::{TARGET, cursor, keys};

/// The first operation of a run that was due in slot 200.
fn first_part() -> Part {
    Part { due: 200, first: 202, is_counted: true, ..Part::default() }
}

/// A list whose first operation has paid item `a` in slot 202.
fn list(triggers: &[Trigger], options: Value) -> Scenario {
    let mut scenario = Scenario::new(triggers, options);
    let spent = Spent { value: U256::from(9), ..Spent::default() };
    let part = Part { executed: keys(&["a"]), left: 5, spent, ..first_part() };
    scenario.succeed_with_part(202, Share::Part, Cursor::default(), part);
    scenario
}

/// Adds a later operation of that list.
fn add(scenario: &mut Scenario, slot: Slot, share: Share, part: Part) {
    let previous = scenario.records.last().map(|record| record.occurrence);
    scenario.succeed_with_part(slot, share, Cursor::default(), Part { previous, ..part });
}

/// A run of three orders up to block 2,020, whose first operation has paid one in slot 202.
fn events(triggers: &[Trigger], options: Value) -> Scenario {
    let mut scenario = Scenario::new(triggers, options);
    for block in [1_990, 1_995, 2_020] {
        scenario.emit(block, 1);
    }
    scenario.succeed_with_part(202, Share::Part, cursor(1_995, 0), Part { end: cursor(2_021, 0), ..first_part() });
    scenario
}

fn last_part(scenario: &mut Scenario) -> &mut Part {
    scenario.records.last_mut().unwrap().trailer.as_mut().unwrap().part.as_mut().unwrap()
}

fn continues(scenario: &Scenario, slot: Slot) -> bool {
    scenario.decide(slot).is_ok_and(|decided| decided.owed.progress.is_some_and(|progress| progress.first.is_some()))
}

#[test]
fn an_unfinished_run_goes_before_new_due_times_and_keeps_its_progress() {
    let scenario = list(&[every(100)], json!({}));
    assert_eq!(scenario.due(300), Ok(200));
    let progress = scenario.progress(300);
    assert_eq!((progress.due, progress.first, progress.is_counted), (200, Some(202), true));
    assert_eq!(progress.spent.value, U256::from(9));
    assert!(scenario.owed(300).follows_backlog);
}

#[test]
fn count_and_interval_do_not_apply_again() {
    for limit in [count(1), interval(9_000)] {
        assert!(continues(&list(&[every(100), limit], json!({})), 205));
    }
}

#[test]
fn suspension_and_operations_in_flight_stop_an_unfinished_run() {
    let mut scenario = list(&[every(100)], json!({}));
    scenario.revert(203..207);
    assert_eq!(scenario.progress(210).reverts, 4);
    scenario.is_in_flight = true;
    assert_eq!(scenario.due(210), Err(Stop::InFlight));
    scenario.revert([207]);
    assert_eq!(scenario.due(210), not_due(NotDue::Ended));
}

#[test]
fn the_handled_keys_are_those_of_all_operations_of_the_list() {
    let mut scenario = list(&[every(100)], json!({}));
    let skipped = Skipped { key: Key::new("c"), failure: Failure::Reverted, data: Default::default(), calls: vec![] };
    let second = Part { executed: keys(&["b", "d"]), skipped: vec![skipped], left: 2, ..first_part() };
    add(&mut scenario, 204, Share::Idle, second);
    let progress = scenario.progress(206);
    assert_eq!(progress.handled, keys(&["a", "b", "c", "d"]));
    assert_eq!((progress.previous, progress.open_before), (Some(scenario.occurrence(204)), 5));
    scenario.records[0].trailer = None;
    assert_eq!(scenario.due(206), Err(Stop::Unknown));
}

#[test]
fn a_trailer_that_names_no_earlier_operation_ends_the_search_for_keys() {
    let mut scenario = list(&[every(100)], json!({}));
    last_part(&mut scenario).previous = Some(scenario.occurrence(202));
    assert_eq!(scenario.progress(206).handled, keys(&["a"]));
}

#[test]
fn a_finished_run_serves_the_due_times_up_to_its_first_operation() {
    let mut scenario = list(&[every(100)], json!({}));
    add(&mut scenario, 204, Share::Discarded, first_part());
    assert_eq!(scenario.due(206), not_due(NotDue::Served));

    let mut scenario = list(&[every(100)], json!({}));
    add(&mut scenario, 290, Share::Idle, first_part());
    add(&mut scenario, 301, Share::Discarded, Part { executed: keys(&["b"]), ..first_part() });
    let next = scenario.progress(320);
    assert_eq!((next.due, next.first, next.is_counted, next.handled.len()), (300, None, false, 0));
    assert!(!scenario.owed(320).follows_backlog);
    scenario.succeed(320);
    assert_eq!(scenario.due(330), not_due(NotDue::Served));
}

#[test]
fn a_run_that_counts_in_its_last_operation_serves_no_later_due_time() {
    let mut scenario = Scenario::of(&[every(100), count(2)]);
    scenario.succeed_with_part(202, Share::Idle, Cursor::default(), Part { is_counted: false, ..first_part() });
    assert!(!scenario.progress(205).is_counted);
    add(&mut scenario, 301, Share::Whole, first_part());
    assert_eq!(scenario.due(320), Ok(300));
}

#[test]
fn a_run_is_given_up_five_minutes_and_late_hours_after_its_last_operation() {
    let options = json!({ "late_hours": 0 });
    for scenario in [list(&[every(200)], options.clone()), events(&[every(200), orders()], options.clone())] {
        assert!(continues(&scenario, 232));
        assert_eq!(scenario.due(233), not_due(NotDue::Served));
    }
    let polled = list(&[price_below(2)], options);
    assert_eq!([232, 233].map(|slot| continues(&polled, slot)), [true, false]);
}

#[test]
fn a_run_with_events_and_no_schedule_continues_until_they_expire() {
    let mut scenario = events(&[orders()], json!({ "late_hours": 0 }));
    scenario.emit(2_100, 1);
    assert!(continues(&scenario, 233));
    assert!(!continues(&scenario, 234));
    assert_eq!(scenario.blocks(234), [2_100]);
}

#[test]
fn a_run_waits_for_its_attempts_unless_it_has_conditions_and_no_schedule() {
    for (triggers, expected, could_act) in [
        (vec![orders()], not_due(NotDue::BetweenAttempts), Some(202)),
        (vec![orders(), every(100)], not_due(NotDue::BetweenAttempts), Some(200)),
        (vec![orders(), price_below(2)], Ok(200), None),
    ] {
        let scenario = Scenario { is_attempted: false, ..events(&triggers, json!({})) };
        assert_eq!((scenario.due(220), scenario.could_act.get()), (expected, could_act));
    }
}

#[test]
fn a_run_pauses_while_its_conditions_do_not_hold() {
    for (triggers, why) in
        [(vec![price_below(2)], NotDue::Idle), (vec![price_below(2), count(1)], NotDue::BetweenAttempts)]
    {
        let mut scenario = list(&triggers, json!({}));
        scenario.prices.extend([(2_050, 2), (2_100, 1)]);
        assert_eq!(scenario.due(205), not_due(why));
        assert!(continues(&scenario, 210));
    }
}

#[test]
fn a_crossing_can_be_rearmed_while_its_run_pauses() {
    let mut scenario = list(&[price_below(2)], json!({ "crossing": { "trigger": 0 } }));
    scenario.prices.insert(2_050, 2);
    assert!(scenario.owed(205).rearms);
}

#[test]
fn a_runs_events_end_where_its_first_operation_saw_them_end_and_one_trigger_suffices() {
    let mut scenario = events(&[orders(), on(TARGET, REFUND)], json!({}));
    scenario.emit(2_021, 1);
    assert_eq!(scenario.blocks(210), [1_995, 2_020]);
    let owed = scenario.owed(210);
    assert_eq!((owed.more, owed.cursor, owed.end), (false, cursor(2_021, 0), cursor(2_021, 0)));
}

#[test]
fn the_events_of_a_chain_that_an_edit_adds_wait_for_the_next_run() {
    let mut scenario = events(&[orders()], json!({}));
    scenario.edit(2_050, &[orders(), on(OTHER, ORDER)], json!({}));
    scenario.emit_on(OTHER, ORDER, 2_030);
    assert_eq!(scenario.blocks(220), [1_995, 2_020]);
    assert_eq!(scenario.owed(220).cursor.on(OTHER), Some(Position { block: 2_016, index: 0 }));
}

#[test]
fn a_new_run_needs_all_triggers_again_after_a_run_was_given_up() {
    let mut scenario = events(&[every(100), orders(), on(TARGET, REFUND)], json!({ "late_hours": 0 }));
    assert_eq!(scenario.due(300), not_due(NotDue::NoEvents));
    scenario.emit_on(TARGET, REFUND, 2_500);
    assert_eq!(scenario.blocks(300), [1_995, 2_020, 2_500]);
}

#[test]
fn a_script_receives_only_the_events_of_its_unfinished_list_even_in_a_later_run() {
    let mut scenario = events(&[every(100), orders()], json!({ "late_hours": 0 }));
    last_part(&mut scenario).listed_until = cursor(2_000, 0);
    last_part(&mut scenario).executed = keys(&["a"]);
    for (slot, first) in [(210, Some(202)), (300, None)] {
        let owed = scenario.owed(slot);
        assert_eq!((scenario.blocks(slot), owed.more, owed.cursor), (vec![1_995], true, cursor(2_020, 0)));
        let progress = scenario.progress(slot);
        assert_eq!((progress.first, &progress.listed_until), (first, &cursor(2_000, 0)));
        assert_eq!(progress.handled, keys(&["a"]));
    }
}

#[test]
fn later_events_get_a_new_list_without_handled_keys() {
    let mut scenario = events(&[every(100), orders()], json!({ "late_hours": 0 }));
    last_part(&mut scenario).listed_until = cursor(1_995, 0);
    last_part(&mut scenario).executed = keys(&["a"]);
    for slot in [210, 300] {
        assert_eq!(scenario.blocks(slot), [1_995, 2_020]);
        let progress = scenario.progress(slot);
        assert!(progress.handled.is_empty() && progress.listed_until.is_empty() && progress.previous.is_none());
    }
}

#[test]
fn an_edit_continues_a_run_if_both_versions_have_events_or_neither_has() {
    for (has_events, gets_events) in [(false, false), (false, true), (true, false), (true, true)] {
        let triggers = |has_events| if has_events { vec![every(100), orders()] } else { vec![every(100)] };
        let begin = if has_events { events } else { list };
        let mut scenario = begin(&triggers(has_events), json!({}));
        scenario.emit(2_030, 1);
        scenario.edit(2_050, &triggers(gets_events), json!({}));
        assert_eq!(continues(&scenario, 220), has_events == gets_events);
    }
}

#[test]
fn a_new_version_continues_a_run_only_if_its_first_due_time_is_not_after_the_runs() {
    for (due_since, expected) in [(2_000, true), (2_001, false)] {
        let options = json!({ "takes_over": { "due_since": due_since, "events_since": 1_000 } });
        let mut scenario = list(&[every(100)], json!({}));
        scenario.republish(2_050, &[every(100)], options.clone());
        assert_eq!(continues(&scenario, 220), expected);
        let mut scenario = events(&[every(100), orders()], json!({}));
        scenario.republish(2_050, &[every(100), orders()], options);
        assert_eq!(continues(&scenario, 220), expected);
    }
}

#[test]
fn a_new_version_continues_a_runs_events_only_if_its_start_precedes_the_first_operations_pin() {
    for (events_since, expected) in [(2_019, true), (2_020, false), (2_021, false)] {
        let mut scenario = events(&[orders()], json!({}));
        scenario.republish(2_050, &[orders()], json!({ "takes_over": { "events_since": events_since } }));
        let is_unfinished = scenario
            .at(220, |rules, workflow| rules.unfinished(workflow, &block_on(rules.past(workflow)).unwrap()).is_some());
        assert_eq!((is_unfinished, continues(&scenario, 220)), (expected, expected));
    }
}

#[test]
fn a_run_continues_across_an_accounts_move_if_the_old_module_logged_its_trailer() {
    let mut scenario = Scenario { founded: 205, ..list(&[every(100)], json!({})) };
    assert_eq!(scenario.progress(210).handled, keys(&["a"]));
    scenario.records[0].trailer = None;
    assert_eq!(scenario.progress(300).first, None);
}

#[test]
fn a_backlog_that_recorded_no_part_is_no_unfinished_run() {
    let inherited = Scenario { founded: 205, ..Scenario::of(&[every(100)]) };
    let overlapping = Scenario::new(&[every(100)], json!({ "overlap": true }));
    for mut scenario in [inherited, overlapping] {
        scenario.record(202, Share::Part, true, None);
        scenario.edit(2_050, &[every(100)], json!({}));
        assert_eq!(scenario.due(300), Ok(300));
    }
}

#[test]
fn a_run_has_a_successor_once_there_is_a_due_time_after_its_first_operation() {
    let scenario = list(&[every(100)], json!({}));
    assert_eq!([299, 300].map(|slot| scenario.progress(slot).has_successor), [false, true]);
    let scenario = events(&[every(100), orders()], json!({}));
    assert_eq!([299, 300].map(|slot| scenario.progress(slot).has_successor), [false, true]);
    assert!(!list(&[every(202)], json!({})).progress(210).has_successor);
    assert!(list(&[every(203)], json!({})).progress(210).has_successor);
}

#[test]
fn a_run_has_no_successor_that_its_limit_crossing_or_feeds_forbid() {
    for scenario in [
        list(&[every(100), count(1)], json!({})),
        list(&[every(100), interval(1_001)], json!({})),
        list(&[price_below(2)], json!({ "crossing": { "trigger": 0 } })),
        Scenario { has_new_values: false, ..list(&[every(100)], json!({})) },
    ] {
        assert!(!scenario.progress(300).has_successor);
    }
}

#[test]
fn without_a_schedule_a_runs_successor_needs_a_later_event() {
    let mut scenario = events(&[orders()], json!({}));
    // More than one operation receives.
    scenario.emit(2_020, 600);
    assert!(!scenario.progress(210).has_successor);
    scenario.emit(2_021, 1);
    assert!(scenario.progress(210).has_successor);
}

#[test]
fn with_draining_it_needs_only_the_end_of_the_interval() {
    let draining = json!({ "drain_events": true });
    assert!(events(&[orders()], draining.clone()).progress(210).has_successor);
    let scenario = events(&[orders(), interval(1_000)], draining);
    assert_eq!([301, 302].map(|slot| scenario.progress(slot).has_successor), [false, true]);
}

#[test]
fn a_due_time_that_passed_during_a_run_is_attempted_for_two_periods_after_it_whatever_late_hours() {
    let ended = |slot| {
        let mut scenario = list(&[every(100)], json!({ "late_hours": 0 }));
        add(&mut scenario, slot, Share::Discarded, first_part());
        scenario
    };
    let scenario = ended(320);
    assert_eq!((scenario.due(330), scenario.could_act.get()), (Ok(300), Some(330)));
    assert_eq!(scenario.due(331), not_due(NotDue::Served));
    assert_eq!(ended(295).due(305), Ok(300));
    let scenario = ended(294);
    assert_eq!((scenario.due(304), scenario.could_act.get()), (Ok(300), Some(300)));
}

#[test]
fn a_due_time_before_the_counting_operation_of_the_last_run_stays_open() {
    for triggers in [vec![every(100)], vec![every(100), interval(1_000)]] {
        let mut scenario = Scenario::of(&triggers);
        scenario.succeed_with_part(202, Share::Idle, Cursor::default(), Part { is_counted: false, ..first_part() });
        add(&mut scenario, 301, Share::Whole, first_part());
        assert_eq!([305, 320, 399].map(|slot| scenario.due(slot)), [Ok(300); 3]);
    }
}
