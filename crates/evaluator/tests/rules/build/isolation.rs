//! Failing items and events neither stop nor suspend a workflow that skips.

use std::assert_matches;

use ditto_evaluator::{Failure, Narrowing, Refusal};
use ditto_sandbox_api::Call;

use super::ledger::{Behaviour, POOL, VAULT, call, oversized, work};
use super::run::{Run, assert_skips, each, list, part};

/// Lapsed customers, and then solvent ones.
fn customers(lapsed: usize, solvent: usize) -> Vec<Vec<Call>> {
    each([vec![call(VAULT, 1, Behaviour::Reverts); lapsed], vec![work(1); solvent]].concat())
}

#[derive(Debug, Default, PartialEq)]
struct Totals {
    calls: usize,
    operations: usize,
    reverts: usize,
}

/// Attempts a run in every slot until it ends. An operation with one of the `bad` calls reverts.
fn play(run: &mut Run, bad: &[Call]) -> Totals {
    let mut totals = Totals::default();
    for slot in 0..200 {
        run.slot = slot;
        if !run.is_built() {
            continue;
        }
        let tried = run.built();
        if tried.calls.iter().any(|call| bad.contains(call)) {
            run.progress.reverted_items = tried.trailer.part.map_or_default(|part| part.executed);
            totals.reverts += 1;
            run.progress.reverts += 1;
            assert!(run.progress.reverts < 5, "it is suspended");
            continue;
        }
        let built = run.step();
        run.progress.reverts = 0;
        totals.calls += built.calls.len();
        totals.operations += 1;
        if !built.task.terms.share.leaves_events() {
            return totals;
        }
    }
    panic!("the run does not end: {totals:?}");
}

#[test]
fn lapsed_customers_are_skipped_across_pages_and_if_each_trial_ends_after_five() {
    for most_outcomes in [usize::MAX, 5] {
        let mut run = Run { page: Some(100), ..Run::of_items(customers(256, 4)).skipping() };
        run.ledger.most_outcomes = most_outcomes;
        let totals = play(&mut run, &[]);
        assert_eq!((totals.calls, run.skipped.len()), (4, 256));
        assert!(totals.operations <= 5, "{totals:?}");
    }
}

#[test]
fn more_failing_events_than_one_search_passes_are_skipped() {
    let mut run = Run::of_events(customers(40, 3)).skipping();
    assert_eq!((play(&mut run, &[]).calls, run.skipped.len()), (3, 40));
}

#[test]
fn a_paused_contract_skips_nobody() {
    for run in [
        Run { page: Some(100), ..Run::of_items(customers(256, 0)) },
        Run::of_events(customers(40, 0)),
        Run::of_calls(list(vec![work(1)], customers(100, 0))),
    ] {
        assert_matches!(run.skipping().refusal().cause(), Refusal::Reverts { .. });
    }
}

#[test]
fn a_customer_with_a_contract_of_its_own_is_skipped() {
    let built = Run::of_items(each([call(POOL, 1, Behaviour::Reverts), work(1)])).skipping().built();
    assert_skips(&built, &[("0", Failure::Reverted)]);
}

#[test]
fn an_oversized_item_is_not_its_own_proof() {
    let mut run = Run::of_items(each([oversized(600_000), oversized(600_000)])).skipping();
    run.ledger.most_outcomes = 1;
    assert!(!run.is_built());
}

#[test]
fn each_customer_who_fails_only_on_the_chain_costs_four_reverts() {
    for positions in [&[0][..], &[7], &[8], &[39], &[0, 1, 2], &[22, 23], &[5, 17, 38]] {
        let calls = each((0..40).map(work));
        let bad = Vec::from_iter(positions.iter().copied().map(work));
        for run in [Run::of_items(calls.clone()), Run::of_events(calls)] {
            let totals = play(&mut run.skipping(), &bad);
            assert_eq!((totals.calls, totals.reverts), (40 - bad.len(), 4 * bad.len()), "{positions:?}");
        }
    }
}

#[test]
fn operations_grow_again_once_all_suspects_have_executed() {
    let mut run = Run::of_items(customers(0, 20)).skipping();
    run.progress.reverts = 3;
    assert_eq!(part(&run.step()).narrowing, Some(Narrowing { reverts: 3, within: 7 }));
    run.progress.reverts = 0;
    assert_eq!(play(&mut run, &[]), Totals { calls: 19, operations: 8, reverts: 0 });
}

#[test]
fn a_run_that_does_not_skip_records_no_search() {
    let mut run = Run::of_items(customers(0, 20));
    run.progress.reverts = 2;
    assert_eq!(part(&run.built()).narrowing, None);
}
