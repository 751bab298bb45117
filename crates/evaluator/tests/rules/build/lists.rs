//! Lists: each item executes at most once in a run.

use ditto_evaluator::{Item, Key, List, Refusal};
use ditto_protocol::task::Share;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use serde_json::json;

use super::ledger::{TREASURY, pay, person, save_state};
use super::run::{BLOCK, Run, each, executed, list, part, payments};
use crate::fixtures::{cursor, keys};

/// A list of this many items as the SDK returns it, with the first one only.
fn sdk_list(open: usize, has_handled: bool) -> Vec<Call> {
    List { items: vec![Item { key: Key::new("new"), calls: payments(0..1) }], further: open - 1, has_handled }.calls()
}

#[test]
fn the_lists_own_calls_come_first_and_each_item_executes_once() {
    let mut run = Run::of_calls(list(vec![pay(TREASURY, 1)], each(payments(0..11))));
    for (keys, left) in [(" 0 1 2 3", 7), ("4 5 6 7 8", 2), ("9 10", 0)] {
        let built = run.step();
        assert_eq!((executed(&built).as_str(), part(&built).left), (keys, left));
    }
    assert!((0..11).map(person).chain([TREASURY]).all(|payee| run.ledger.balance(payee) == 1));
}

#[test]
fn the_items_that_the_sdk_has_left_out_stay_open() {
    let built = Run::of_calls(sdk_list(600, false)).built();
    assert_eq!((part(&built).left, built.task.terms.share), (599, Share::Part));
}

#[test]
fn a_list_needs_a_run_that_can_have_several_operations() {
    let run = Run::of_items(each(payments(0..1))).with_options(json!({ "overlap": true }));
    assert_eq!(run.refusal(), Refusal::ItemsUnknown);
}

#[test]
fn a_malformed_list_or_one_that_withholds_its_open_items_is_bad_output() {
    assert_eq!(Run::of_items(vec![Vec::new()]).refusal(), Refusal::Script("bad_output"));
    assert_eq!(Run::of_calls(List { further: 1, ..List::default() }.calls()).refusal(), Refusal::Script("bad_output"));
}

#[test]
fn a_list_whose_open_items_have_disappeared_ends_with_an_empty_operation() {
    let mut run = Run::of_calls(List::default().calls()).begun();
    run.progress.handled = keys(&["a"]);
    let built = run.built();
    assert_eq!((built.calls.len(), built.task.terms.share), (0, Share::Discarded));
}

#[test]
fn plain_calls_other_than_saving_state_cannot_follow_a_handled_key() {
    for events in [0, 1] {
        let after_item = |calls| {
            let mut run = Run::of_calls(calls).with_options(json!({ "state": true })).with_events(events).begun();
            run.progress.handled = keys(&["a"]);
            run
        };
        assert_eq!(after_item(payments(0..1)).refusal(), Refusal::ItemsExpected);
        assert_eq!(after_item(vec![save_state()]).built().calls, [save_state()]);
    }
}

#[test]
fn a_list_without_a_handled_item_must_be_shorter_than_before() {
    let after = |handled: Key, calls| {
        let mut run = Run::of_calls(calls).begun();
        run.progress.handled = [Key::default(), handled].into();
        run.progress.open_before = 5;
        run
    };
    assert_eq!(after(Key::new("a"), sdk_list(5, false)).refusal(), Refusal::KeysChanged);
    assert!(after(Key::new("a"), sdk_list(4, false)).is_built());
    assert!(after(Key::new("a"), sdk_list(5, true)).is_built());
    assert!(after(Key::default(), sdk_list(5, false)).is_built());
}

#[test]
fn no_item_follows_more_than_10_000_handled_keys() {
    let mut run = Run::of_calls(sdk_list(1, true)).begun();
    run.progress.handled = (0..10_000).map(|index| Key::new(&index.to_string())).collect();
    assert!(run.is_built());
    run.progress.handled.insert(Key::default());
    assert_eq!(run.refusal(), Refusal::TooManyItems);
    run.progress.has_successor = true;
    assert_eq!(run.built().task.terms.share, Share::Discarded);
}

#[test]
fn the_operation_that_finishes_a_list_saves_the_state() {
    let calls = [list(Vec::new(), each(payments(0..6))), vec![save_state()]].concat();
    let mut run = Run::of_calls(calls).with_options(json!({ "state": true }));
    assert_eq!(run.step().calls, payments(0..5));
    assert_eq!(run.step().calls, [pay(person(5), 1), save_state()]);
}

#[test]
fn the_operation_that_finishes_a_list_consumes_its_events() {
    let mut run = Run::of_items(each(payments(0..6))).with_events(3).with_more_events();
    let first = run.step();
    assert_eq!((&first.trailer.cursor, &part(&first).listed_until), (&cursor(BLOCK, 0), &cursor(BLOCK, 3)));
    let last = run.step();
    assert_eq!((&last.trailer.cursor, last.task.terms.share), (&cursor(BLOCK, 3), Share::Idle));
    assert!(part(&last).listed_until.is_empty());
}

#[test]
fn a_list_for_fewer_events_stands_only_for_those() {
    let script = |events: std::ops::Range<u64>| match events.end - events.start {
        ..=4 => Outcome::Calls(list(Vec::new(), each(payments(0..6)))),
        _ => Outcome::TooManyReads,
    };
    let built = Run::of_script(script).with_events(8).built();
    assert_eq!((part(&built).listed_until.clone(), built.reads[31]), (cursor(BLOCK, 4), 2));
}

#[test]
fn the_end_of_a_lists_events_is_kept_until_the_cursor_reaches_it() {
    for (until, expected) in [(3, Default::default()), (4, cursor(BLOCK, 4))] {
        let mut run = Run::of_items(each(payments(0..1))).with_events(3).with_more_events().begun();
        run.progress.listed_until = cursor(BLOCK, until);
        assert_eq!(part(&run.built()).listed_until, expected);
    }
}

#[test]
fn reverts_reduce_the_items_of_an_operation_but_not_the_events_of_its_list() {
    let mut run = Run::of_script(|events| Outcome::Calls(list(Vec::new(), each(payments(events))))).with_events(3);
    run.progress.reverts = 3;
    let built = run.built();
    assert_eq!((executed(&built).as_str(), part(&built).left), ("0", 2));
    assert_eq!(part(&built).listed_until, cursor(BLOCK + 1, 0));
}
