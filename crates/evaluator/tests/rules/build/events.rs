//! How many events an operation takes, if the script returns plain calls.

use std::assert_matches;
use std::ops::Range;

use alloy::primitives::{Bytes, U256};
use alloy::sol_types::SolError;
use ditto_chain::bindings::EntryPoint::FailedOpWithRevert;
use ditto_evaluator::{Evaluation, Failure, Refusal};
use ditto_protocol::task::Share;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::policy::Breach;
use serde_json::json;

use super::ledger::{
    Behaviour, OPERATION_GAS, VAULT, call, failed_op, forbidden, padded, pay, person, save_state, send, work,
};
use super::run::{BLOCK, Run, assert_skips, at, each, list, part, payments, reverts, threw};
use crate::fixtures::cursor;

/// A script that pays for each event, but ends like this if it receives event `bad`.
fn failing_on(bad: u64, outcome: Outcome) -> Run {
    Run::of_script(move |events| if events.contains(&bad) { outcome.clone() } else { Outcome::Calls(payments(events)) })
}

/// A run of `count` events, of which only some have a call.
fn sparse(count: usize, calls: &[(usize, Call)]) -> Run {
    let mut all = vec![Vec::new(); count];
    for (index, call) in calls {
        all[*index].push(call.clone());
    }
    Run::of_events(all)
}

/// The numbers of events in the trials.
fn counts(run: &Run) -> Vec<u64> {
    run.tried().iter().map(|events| events.end - events.start).collect()
}

#[test]
fn an_operation_takes_the_events_whose_calls_fit_and_proves_that_runs_reads() {
    let mut run = Run::of_events(each(payments(0..12)));
    let built = run.step();
    assert_eq!(run.trials.take(), [(0..12, false), (0..5, true)]);
    assert_eq!((built.calls, built.trailer.cursor, built.reads[31]), (payments(0..5), cursor(BLOCK, 5), 2));
    run.finish();
    assert!((0..12).all(|index| run.ledger.balance(person(index)) == 1));
}

#[test]
fn the_next_trial_has_the_share_of_the_events_that_the_good_calls_have() {
    let run = Run::of_events(vec![payments(0..2); 9]);
    assert_eq!((run.built().calls.len(), counts(&run)), (4, vec![9, 2]));
    // The estimate of the third call includes 2,000 gas for each.
    for (gas, expected) in [(346_000, 3), (346_001, 2)] {
        let run = Run::of_events(each([work(100_000), work(100_000), work(gas), work(100_000)]));
        assert_eq!((run.built().calls.len(), counts(&run)), (expected, vec![4, expected as u64]));
    }
}

#[test]
fn a_first_call_that_fails_leads_to_one_event_unless_it_may_stand_for_many() {
    let run = Run::of_events(vec![vec![forbidden()]; 8]);
    run.refusal();
    assert_eq!(counts(&run), [8, 1]);
    let run = Run::of_calls(vec![forbidden()]).with_events(8);
    run.refusal();
    assert_eq!(counts(&run), [8, 4, 2, 1]);
    let run = sparse(8, &[(0, work(1)), (1, work(1)), (2, work(1)), (7, forbidden())]);
    assert_eq!((run.built().calls.len(), counts(&run)), (3, vec![8, 6]));
}

#[test]
fn calls_that_exceed_the_call_data_lead_to_95_percent_of_the_events_that_would_fit() {
    // The 100 calls have about 118,600 bytes, so 55 would fit.
    let run = Run::of_events(vec![vec![padded(work(1), 1_024)]; 100]);
    assert_eq!((run.built().calls.len(), counts(&run)), (52, vec![100, 52]));
}

#[test]
fn the_search_bisects_between_events_with_nothing_to_do_and_a_failure() {
    let run = sparse(16, &[(10, forbidden())]);
    assert_matches!(run.refusal(), Refusal::At { key, .. } if key.to_string() == "1:5:10");
    assert_eq!(counts(&run), [16, 8, 12, 10, 11]);
}

#[test]
fn without_a_failure_the_search_doubles_the_events_with_nothing_to_do() {
    let mut run = sparse(20, &[(17, work(1))]);
    run.progress.reverts = 3;
    assert_eq!((run.built().calls.len(), counts(&run)), (1, vec![20, 1, 2, 4, 8, 16, 20]));
    let mut run = sparse(20, &[]).with_more_events();
    run.progress.reverts = 3;
    assert_eq!((run.built().trailer.cursor, counts(&run)), (cursor(BLOCK, 20), vec![20]));
}

#[test]
fn the_search_passes_over_a_skipped_event_and_those_before_it() {
    let mut run = sparse(6, &[(2, pay(person(2), 1)), (4, work(1))]).skipping();
    run.ledger.blocked.insert(person(2));
    let built = run.built();
    assert_eq!(
        run.trials.take(),
        [(0..6, false), (0..3, true), (0..1, true), (0..2, true), (2..3, true), (3..6, false)]
    );
    assert_skips(&built, &[("1:5:2", Failure::Reverted)]);
    assert_eq!(part(&built).skipped[0].calls, payments(2..3));
    assert_eq!((built.calls, built.trailer.cursor), (vec![work(1)], cursor(BLOCK + 1, 0)));
}

#[test]
fn an_event_is_not_skipped_if_the_failing_calls_may_belong_to_earlier_ones() {
    for alone in [Outcome::NothingToDo, Outcome::Calls(vec![pay(person(0), 2)])] {
        // It waits for a second event, and then pays for both.
        let script = move |events: Range<u64>| match (events.start, events.end) {
            (0, 1) => Outcome::NothingToDo,
            (0, _) => Outcome::Calls(payments(0..1)),
            _ => alone.clone(),
        };
        let mut run = Run::of_script(script).with_events(2).skipping();
        run.ledger.blocked.insert(person(0));
        assert_eq!(run.refusal(), at("1:5:1", reverts(b"blocked", OPERATION_GAS)));
    }
}

#[test]
fn the_search_makes_at_most_16_trials() {
    let mut run = Run::of_events(each(payments(0..20))).skipping();
    run.ledger.blocked = (0..20).map(person).collect();
    let built = run.built();
    assert_eq!((run.tried().len(), part(&built).skipped.len(), built.reads[31]), (16, 8, 1));
    assert_eq!(built.trailer.cursor, cursor(BLOCK, 8));
}

#[test]
fn a_distant_operator_skips_the_same_events_if_skip_records_change_a_refusal() {
    for longest in (200..4_000).step_by(100) {
        let mut run = Run::of_events((0..6).map(|index| vec![pay(person(index), 1)]).collect()).skipping();
        run.ledger.blocked = [0, 1].map(person).into();
        run.ledger.declined = [2, 3].map(person).into();
        run.ledger.refusal = Box::new(move |op| (op.call_data.len() > longest).then(Default::default));
        // This compares the near result with the distant one.
        assert!(!run.has_nothing_to_do());
    }
}

#[test]
fn skipped_events_are_consumed_without_the_later_ones_that_give_nothing_to_do() {
    let mut run = sparse(3, &[(0, pay(person(0), 1))]).skipping();
    run.ledger.blocked.insert(person(0));
    let built = run.built();
    assert_skips(&built, &[("1:5:0", Failure::Reverted)]);
    assert_eq!((built.trailer.cursor, run.tried()), (cursor(BLOCK, 1), vec![0..3, 0..1, 1..3]));
}

#[test]
fn too_many_reads_or_too_much_output_lead_to_fewer_events() {
    for outcome in [Outcome::TooManyReads, Outcome::OutputTooLarge] {
        let mut run = failing_on(2, outcome.clone()).with_events(4);
        assert_eq!(run.step().calls, payments(0..2));
        assert_eq!(run.refusal(), at("1:5:2", Refusal::Script(outcome.kind())));
    }
}

#[test]
fn an_exception_or_bad_output_is_an_events_failure_only_with_skip_failures() {
    for outcome in [threw(), Outcome::BadOutput { message: String::new() }] {
        let run = failing_on(0, outcome.clone()).with_events(2);
        assert_eq!((run.refusal(), counts(&run)), (Refusal::Script(outcome.kind()), vec![2]));
        let run = run.skipping();
        let built = run.built();
        assert_eq!(run.trials.take(), [(0..2, false), (0..1, true), (1..2, false)]);
        assert_skips(&built, &[("1:5:0", Failure::ScriptFailed)]);
        assert_eq!(built.calls, payments(1..2));
    }
}

#[test]
fn any_other_failure_of_the_script_ends_the_search() {
    let run = failing_on(1, Outcome::CodeTooLarge).with_events(2).skipping();
    assert_eq!((run.refusal(), counts(&run)), (Refusal::Script("code_too_large"), vec![2]));
    let script = |events: Range<u64>| if events.end == 2 { Outcome::TooManyReads } else { Outcome::TimedOut };
    assert_matches!(Run::of_script(script).with_events(2).evaluate(), Evaluation::Trouble("timed_out"));
}

#[test]
fn an_operation_without_calls_does_not_prove_that_another_event_works() {
    for later in [Vec::new(), vec![save_state()]] {
        let script = move |events: Range<u64>| if events.start == 0 { threw() } else { Outcome::Calls(later.clone()) };
        let run = Run::of_script(script).with_events(2).with_options(json!({ "skip_failures": true, "state": true }));
        assert_eq!(run.refusal(), at("1:5:0", Refusal::Script("threw")));
    }
}

#[test]
fn if_the_script_returns_a_list_after_passed_events_the_operation_only_skips_those() {
    let items = list(Vec::new(), each(payments(0..2)));
    let script = move |events: Range<u64>| if events.start == 0 { threw() } else { Outcome::Calls(items.clone()) };
    let built = Run::of_script(script).with_events(2).skipping().built();
    assert_skips(&built, &[("1:5:0", Failure::ScriptFailed)]);
    assert_eq!((built.calls.len(), built.trailer.cursor, built.reads[31]), (0, cursor(BLOCK, 1), 3));
}

#[test]
fn only_the_operations_own_dry_runs_decide_about_a_revert() {
    let needs_account = Run::of_events(vec![vec![call(VAULT, 1, Behaviour::NeedsAccount)]; 2]);
    assert_eq!(needs_account.built().calls.len(), 2);
    // `ItemMeter` finds no fault, so it is not known to be the event's.
    let run = Run::of_events(each([call(VAULT, 1, Behaviour::RevertsOnAccount), work(1)])).skipping();
    assert_eq!(run.refusal(), at("1:5:0", reverts(&[0xee; 120], OPERATION_GAS)));
}

#[test]
fn a_failure_after_calls_that_do_not_fit_is_not_the_cause() {
    let mut run = Run::of_events(vec![vec![work(560_000), pay(person(0), 1)], vec![work(1)]]).skipping();
    run.ledger.blocked.insert(person(0));
    assert_skips(&run.built(), &[("1:5:0", Failure::TooLarge)]);
}

#[test]
fn only_a_refusal_that_may_depend_on_the_calls_runs_the_script_again() {
    let with_revert = FailedOpWithRevert { opIndex: U256::ZERO, reason: "AA33 reverted".into(), inner: Bytes::new() };
    for (data, is_repeated) in [
        (failed_op("AA30 paymaster not deployed"), false),
        (with_revert.abi_encode().into(), false),
        (failed_op("AA34 signature error"), false),
        (Bytes::new(), false),
        (failed_op("AA21 didn't pay prefund"), true),
    ] {
        let mut run = Run::of_events(each(payments(0..4))).skipping();
        let refusal = Refusal::Validation { data: data.clone() };
        run.ledger.refusal = Box::new(move |_| Some(data.clone()));
        assert_eq!(*run.refusal().cause(), refusal);
        assert_eq!(counts(&run), if is_repeated { vec![4, 2, 1] } else { vec![4] });
    }
    let fee_cap = Refusal::FeeCap { cap: 1, needed: 2 };
    assert!(![fee_cap, Refusal::Policy(Breach::Unreadable), Refusal::NoSession].iter().any(Refusal::depends_on_calls));
}

#[test]
fn a_paymasters_refusal_blocks_the_run_also_if_an_event_fails() {
    let mut run = Run::of_events(each(payments(0..2))).skipping();
    run.ledger.declined.insert(person(0));
    run.ledger.refusal = Box::new(|_| Some(failed_op("AA33 reverted")));
    assert_eq!(*run.refusal().cause(), Refusal::Validation { data: failed_op("AA33 reverted") });
    assert_eq!(counts(&run), [2, 1, 1]);
}

#[test]
fn item_meter_is_not_needed_for_a_single_event_whose_calls_cannot_return_false() {
    let unfunded = |count| Run::of_events(vec![vec![send(1)]; count]);
    assert_eq!(unfunded(1).refusal(), at("1:5:0", reverts(b"", OPERATION_GAS)));
    let lacks_ether = Refusal::LacksFunds { token: None, payer: None };
    assert_eq!(unfunded(1).skipping().refusal(), at("1:5:0", lacks_ether));
}

#[test]
fn declared_calls_execute_once_for_all_waiting_events() {
    let run = Run { is_declared: true, ..Run::of_calls(payments(0..1)).with_events(3).with_more_events() };
    let built = run.built();
    assert_eq!((built.trailer.cursor, built.task.terms.share), (cursor(BLOCK + 1, 0), Share::Whole));
    let run = Run { is_declared: true, ..Run::of_calls(payments(0..8)).with_events(3) };
    assert_eq!(run.refusal(), reverts(b"", OPERATION_GAS));
}

#[test]
fn with_overlap_the_calls_for_all_events_must_fit_one_operation() {
    let overlapping = |count| Run::of_events(each(payments(0..count))).with_options(json!({ "overlap": true }));
    assert_eq!(overlapping(7).built().calls, payments(0..7));
    assert_eq!(overlapping(8).refusal(), reverts(b"", OPERATION_GAS));
}
