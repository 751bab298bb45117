//! How a run's parts shrink at high base fees. A transaction with one payment has 1.24 million gas, and each further
//! payment adds 0.14 million.

use ditto_evaluator::{Failure, read_call_data};
use serde_json::json;

use super::ledger::person;
use super::run::{BLOCK, Run, assert_skips, each, executed, payments};
use crate::fixtures::cursor;

const GWEI: u64 = 1_000_000_000;

fn at_fee(gwei: u64, mut run: Run) -> Run {
    run.ledger.base_fee = (gwei * GWEI).into();
    run
}

/// Twelve payments, as a list and as events.
fn jobs(gwei: u64) -> [Run; 2] {
    [Run::of_items, Run::of_events].map(|of| at_fee(gwei, of(each(payments(0..12)))))
}

#[test]
fn at_ordinary_fees_no_smaller_operation_is_tried() {
    for run in [1, 400].into_iter().flat_map(jobs) {
        assert_eq!(run.built().calls, payments(0..5));
        let dry_runs = run.ledger.dry_runs.take();
        assert!(dry_runs.iter().all(|op| read_call_data(&op.call_data).unwrap().0.len() >= 5));
    }
}

#[test]
fn a_part_fits_one_ether_after_the_base_fee_has_risen_by_a_quarter() {
    for (gwei, count) in [(430, 5), (460, 4), (500, 3), (560, 2), (620, 1)] {
        for run in jobs(gwei) {
            assert_eq!(run.built().calls, payments(0..count), "{gwei} gwei");
        }
    }
}

#[test]
fn one_payment_needs_to_fit_only_at_the_pins_fee_and_otherwise_nothing_shrinks() {
    for (gwei, count) in [(790, 1), (820, 5)] {
        assert_eq!(jobs(gwei).map(|run| run.built().calls.len()), [count; 2], "{gwei} gwei");
    }
    let both_fit = at_fee(700, Run::of_items(each(payments(0..2))));
    assert_eq!(both_fit.built().calls, payments(0..2));
}

#[test]
fn the_tip_counts_towards_the_cap() {
    for run in jobs(400) {
        let run = run.with_options(json!({ "tip_wei": 125 * GWEI }));
        assert_eq!(run.built().calls, payments(0..3));
    }
}

#[test]
fn everybody_is_paid_once_and_nobody_is_skipped_while_the_fee_changes() {
    for mut run in jobs(1).map(Run::skipping) {
        for gwei in [500, 700, 5_000, 620] {
            run = at_fee(gwei, run);
            run.step();
        }
        run.finish();
        assert!((0..12).all(|index| run.ledger.balance(person(index)) == 1));
        assert!(run.skipped.is_empty());
    }
}

#[test]
fn a_smaller_part_records_only_the_skips_that_it_has_reached() {
    let mut run = at_fee(500, Run::of_items(each(payments(0..12))).skipping());
    run.ledger.blocked.extend([person(0), person(5)]);
    let built = run.step();
    assert_eq!(executed(&built), "1 2 3");
    assert_skips(&built, &[("0", Failure::Reverted)]);
    run.finish();
    assert_eq!(run.skipped, ["0", "5"]);
}

#[test]
fn calls_that_do_not_shrink_keep_their_operation_and_all_of_its_events() {
    for events in [0, 1, 8, 500] {
        let run = at_fee(620, Run::of_calls(payments(0..5)).with_events(events).skipping());
        let built = run.built();
        assert!(run.tried().len() <= 13, "at most twelve smaller operations are tried");
        let ordinary = at_fee(1, run).built();
        assert_eq!(built.task.op.call_data, ordinary.task.op.call_data);
        assert_eq!((built.task.terms, built.reads), (ordinary.task.terms, ordinary.reads));
    }
}

#[test]
fn the_search_passes_first_events_with_nothing_to_do() {
    for (idle, gwei) in [(20, 620), (495, 620), (1, 700), (20, 700)] {
        let mut run = at_fee(gwei, Run::of_events([vec![Vec::new(); idle], each(payments(0..5))].concat()));
        let built = run.step();
        assert_eq!(built.calls.len(), 1, "{idle} idle events at {gwei} gwei");
        assert_eq!(built.trailer.cursor, cursor(BLOCK, idle as u32 + 1));
        run.finish();
        assert!((0..5).all(|index| run.ledger.balance(person(index)) == 1));
    }
}
