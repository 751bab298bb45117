//! A list skips an item only on evidence against it, and pays nothing while it waits.

use std::assert_matches;
use std::ops::Range;

use ditto_evaluator::{Failure, Item, Key, List, Refusal};
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, Event};

use super::ledger::{Behaviour, POOL, VAULT, call, redeem, work};
use super::run::{BLOCK, Run, assert_skips, each, executed, list, part};
use crate::fixtures::{TARGET, cursor};

fn paused() -> Call {
    call(VAULT, 1, Behaviour::Reverts)
}

fn elsewhere() -> Call {
    call(POOL, 1, Behaviour::Works)
}

#[track_caller]
fn assert_waits_at(run: &Run, expected: &str) {
    assert_matches!(run.refusal(), Refusal::At { key, .. } if key == Key::new(expected));
}

/// The rest of a list for two events. Each later event is an order too.
fn orders(calls: Vec<Call>) -> Run {
    let count = calls.len() as u64;
    let code = move |events: Range<u64>| {
        let item = |index: u64| Item { key: Key::new(&index.to_string()), calls: vec![calls[index as usize].clone()] };
        Outcome::Calls(List { items: events.map(item).collect(), further: 0, has_handled: true }.calls())
    };
    let mut run = Run::of_script(code).with_events(2).begun().with_more_events();
    let event = |log_index| Event { chain_id: TARGET, block_number: BLOCK, log_index, ..Event::default() };
    run.owed.later = (2..count).map(event).collect();
    run.progress.listed_until = cursor(BLOCK, 2);
    run.progress.has_successor = true;
    run
}

#[test]
fn an_item_at_another_contract_is_no_witness() {
    let run = Run::of_items(each([paused(), paused(), elsewhere()])).skipping();
    assert_waits_at(&run, "0");
}

#[test]
fn any_item_is_a_witness_if_no_other_calls_the_contract() {
    let built = Run::of_items(each([paused(), elsewhere()])).skipping().built();
    assert_skips(&built, &[("0", Failure::Reverted)]);
    let mut items = vec![paused()];
    items.extend(vec![elsewhere(); 30]);
    items.push(paused());
    assert_waits_at(&Run { page: Some(10), ..Run::of_items(each(items)).skipping() }, "0");
}

#[test]
fn the_witness_may_be_on_a_later_page() {
    let items = [vec![paused(); 25], vec![elsewhere(); 10], vec![work(1)]].concat();
    let mut run = Run { page: Some(10), ..Run::of_items(each(items)).skipping() };
    run.finish();
    assert_eq!(run.skipped.len(), 25);
}

#[test]
fn later_events_prove_a_failure_only_if_one_of_them_works() {
    let run = orders(vec![paused(); 1_200]).skipping();
    assert_waits_at(&run, "0");
    let run = orders([vec![paused(); 1_200], vec![work(1)]].concat()).skipping();
    assert_skips(&run.built(), &[("0", Failure::Reverted), ("1", Failure::Reverted)]);
}

#[test]
fn the_shared_calls_do_not_execute_before_an_item_that_waits() {
    for skips in [false, true] {
        let run = Run::of_calls(list(vec![redeem()], each([paused(), paused()])));
        let run = if skips { run.skipping() } else { run };
        assert_waits_at(&run, "0");
    }
}

#[test]
fn only_a_complete_search_ends_a_run_for_the_next_one() {
    let mut run = Run::of_items(each(vec![paused(); 10])).skipping().begun();
    run.progress.has_successor = true;
    assert!(run.built().calls.is_empty() && !run.built().task.terms.share.leaves_events());
    run.ledger.most_outcomes = 3;
    assert_waits_at(&run, "0");
}

#[test]
fn reverts_on_the_chain_skip_only_the_item_that_caused_them() {
    let mut run = Run::of_items(each([work(1), work(2)])).skipping();
    run.progress.reverts = 4;
    run.progress.reverted_items = vec![Key::new("0")];
    assert_skips(&run.built(), &[("0", Failure::RevertedOnChain)]);

    run.progress.reverted_items = vec![Key::new("1")];
    assert_skips(&run.built(), &[("1", Failure::RevertedOnChain)]);

    run.progress.reverted_items = vec![Key::new("another")];
    run.progress.follows_restart = true;
    assert_eq!(executed(&run.built()), "0", "a second restart could repeat for ever");
    run.progress.follows_restart = false;
    let restart = run.step();
    assert!(restart.calls.is_empty() && part(&restart).skipped.is_empty());
    run.progress.reverts = 0;
    assert_eq!(executed(&run.built()), "0 1");
}
