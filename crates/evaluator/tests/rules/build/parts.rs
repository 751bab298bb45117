//! What an operation records of its run, and when an empty one is made.

use std::assert_matches;

use alloy::primitives::{Bytes, U256};
use alloy::sol_types::SolValue;
use ditto_evaluator::{Evaluation, Owed, Part, Refusal, read_call_data, without_script};
use ditto_protocol::task::{Occurrence, Share};
use ditto_sandbox_api::outcome::Outcome;
use serde_json::json;

use super::ledger::{TREASURY, failed_op, forbidden, person, save_state, send};
use super::run::{BLOCK, Run, SLOT, each, part, payments, threw};
use crate::fixtures::{cursor, keys};

fn share(run: Run) -> Share {
    run.built().task.terms.share
}

fn with_successor(mut run: Run) -> Run {
    run.progress.has_successor = true;
    run.begun()
}

/// Whether an empty operation ends the run.
fn ends_early(run: &Run) -> bool {
    let Evaluation::Operation(built) = run.evaluate() else { return false };
    assert_eq!((built.calls.len(), built.task.terms.share, built.reads[31]), (0, Share::Discarded, 1));
    assert!(run.owed.logs.iter().all(|log| !built.trailer.cursor.has_passed(log)), "it consumes an event");
    true
}

#[test]
fn only_a_runs_first_operation_with_calls_counts() {
    let paying = || Run::of_calls(payments(0..1)).with_events(1);
    assert_eq!(share(paying()), Share::Whole);
    assert_eq!(share(paying().with_more_events()), Share::Part);
    assert_eq!(share(paying().with_more_events().begun()), Share::Idle);
    assert_eq!(share(paying().begun()), Share::Discarded);
}

#[test]
fn saving_state_does_not_count() {
    let saving = |calls| Run::of_calls(calls).with_options(json!({ "state": true }));
    assert_eq!(share(saving(vec![save_state()])), Share::Discarded);
    assert_eq!(share(saving([payments(0..1), vec![save_state()]].concat())), Share::Whole);
    assert_eq!(share(Run::of_calls(vec![save_state()])), Share::Whole);
}

#[test]
fn a_whole_run_of_plain_calls_records_only_its_cursor() {
    assert!(Run::of_calls(payments(0..1)).built().trailer.encode().is_empty());
    let built = Run::of_events(each(payments(0..2))).built();
    let trailer = cursor(BLOCK + 1, 0).encode();
    assert_eq!(read_call_data(&built.task.op.call_data), Some((payments(0..2), &trailer[..])));
}

#[test]
fn a_first_operation_that_leaves_work_records_its_run() {
    let mut run = Run::of_events(each(payments(0..6)));
    run.progress.due = 2;
    let expected = Part { due: 2, first: SLOT, is_counted: true, end: cursor(BLOCK + 1, 0), ..Part::default() };
    assert_eq!(*part(&run.built()), expected);
}

#[test]
fn a_later_operation_carries_the_runs_record_forward() {
    let mut run = Run::of_items(each(payments(0..1))).begun();
    let previous = Some(Occurrence { workflow: 6, slot: 5 });
    run.progress.previous = previous;
    run.progress.spent.value = U256::from(8);
    let spent = run.progress.spent.clone();
    let built = run.built();
    assert_eq!(built.reads[31], 1);
    let expected = Part { first: 3, is_counted: true, previous, spent, executed: keys(&["0"]), ..Part::default() };
    assert_eq!(*part(&built), expected);
}

#[test]
fn every_operation_that_follows_a_part_keeps_the_runs_totals() {
    let mut skipping = Run::of_events(each(payments(0..1))).skipping();
    skipping.ledger.blocked.insert(person(0));
    let idle = Run::of_outcome(Outcome::NothingToDo);
    for run in [Run::of_calls(Vec::new()).with_events(1), idle.with_events(1).with_more_events(), skipping] {
        let mut run = run.begun();
        run.progress.spent.value = U256::from(8);
        let built = run.built();
        assert_eq!((part(&built).spent.value, part(&built).is_counted), (U256::from(8), true));
    }
}

#[test]
fn a_script_with_nothing_to_do_consumes_its_events_only_if_more_wait() {
    let idle = || Run::of_outcome(Outcome::NothingToDo);
    assert!(idle().has_nothing_to_do() && idle().with_events(2).has_nothing_to_do());
    let built = idle().with_events(2).with_more_events().built();
    assert_eq!((built.trailer.cursor, built.task.terms.share), (cursor(BLOCK, 2), Share::Idle));
    assert!(built.trailer.part.is_none_or(|part| !part.is_counted));
}

#[test]
fn discard_consumes_the_events() {
    let discarding = || Run::of_calls(Vec::new());
    assert!(discarding().has_nothing_to_do());
    let built = discarding().with_events(2).built();
    let trailer = cursor(BLOCK + 1, 0).encode();
    assert_eq!(read_call_data(&built.task.op.call_data), Some((Vec::new(), &trailer[..])));
    assert_eq!((built.task.terms.share, built.reads[31]), (Share::Discarded, 1));
}

#[test]
fn a_scripts_failure_is_refused_unless_the_machine_may_have_caused_it() {
    assert_eq!(Run::of_outcome(threw()).refusal(), Refusal::Script("threw"));
    assert_matches!(Run::of_outcome(Outcome::TimedOut).evaluate(), Evaluation::Trouble("timed_out"));
}

#[test]
fn declared_calls_and_rearming_need_no_script() {
    let prefix = b"\0ditto/calls/1\0\0";
    let code = [&prefix[..], &vec![(TREASURY, U256::from(3), Bytes::new())].abi_encode()].concat();
    assert_eq!(without_script(&code, &Owed::default()), Some(Outcome::Calls(vec![send(3)])));
    assert_matches!(without_script(prefix, &Owed::default()), Some(Outcome::BadOutput { .. }));
    assert_eq!(without_script(b"export default {}", &Owed::default()), None);
    assert_eq!(without_script(&code, &Owed { rearms: true, ..Owed::default() }), Some(Outcome::Calls(Vec::new())));
}

#[test]
fn an_unfinished_run_with_nothing_to_do_ends_if_it_has_a_successor_or_no_events() {
    let idle = || Run::of_outcome(Outcome::NothingToDo);
    assert!(ends_early(&idle().begun()));
    assert!(!ends_early(&idle().with_events(1).begun()));
    assert!(ends_early(&with_successor(idle().with_events(1))));
}

#[test]
fn a_refused_run_with_events_ends_if_it_has_begun_and_has_a_successor() {
    for is_declared in [false, true] {
        let unfunded = || Run { is_declared, ..Run::of_events(each(payments(0..2))).with_balances(&[]) };
        assert!(!ends_early(&unfunded().begun()));
        let mut run = with_successor(unfunded());
        assert!(ends_early(&run));
        run.progress.first = None;
        assert!(!ends_early(&run));
    }
}

#[test]
fn a_refused_list_without_events_ends_only_at_its_limit_or_at_failures_that_it_would_skip() {
    let of_call = |call| with_successor(Run::of_items(each([call])));
    let mut spent = of_call(send(1));
    spent.ledger.ether = 1;
    spent.ledger.policy.maxValuePerOp = U256::ONE;
    spent.progress.spent.value = U256::ONE;
    assert!(ends_early(&spent));
    assert!(ends_early(&of_call(forbidden()).skipping()));
    assert!(!ends_early(&of_call(forbidden())));
    assert!(!ends_early(&with_successor(Run::of_outcome(threw()).skipping())));

    let paying = || of_call(payments(0..1).remove(0)).skipping();
    let mut paused = paying();
    paused.ledger.is_paused = true;
    let mut invalid = paying();
    invalid.ledger.refusal = Box::new(|op| (op.call_gas > 100_000).then(|| failed_op("AA21")));
    for run in [paying().with_balances(&[]), paused, invalid] {
        assert!(!ends_early(&run));
    }
}

#[test]
fn a_run_that_cannot_end_reports_its_first_refusal() {
    let mut run = with_successor(Run::of_outcome(threw()).with_events(1));
    run.ledger.standing.known = false;
    assert_eq!(run.refusal(), Refusal::Script("threw"));
}
