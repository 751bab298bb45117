//! An owner's tip, spare call gas, and the operation after a pause.

use ditto_protocol::network::Edition;
use serde_json::{Value, json};

use super::full_gas::published_at;
use super::ledger::{BASE_FEE, OPERATION_GAS, work};
use super::run::{Run, each, payments};

/// The network's tip on Ethereum, and an owner's.
const USUAL: u128 = 10_000_000;
const TIP: u128 = 3_000_000_000;

/// A call of 100,000 gas, on a crowded pin.
fn with(options: Value) -> Run {
    let mut run = Run::of_calls(vec![work(100_000)]).with_options(options).in_edition(Edition::Six);
    run.ledger.is_crowded = Some(true);
    run
}

/// The operation's tip, and its highest fee.
fn fees(run: &Run) -> [u128; 2] {
    let op = run.built().task.op;
    [op.max_priority_fee, op.max_fee]
}

#[test]
fn a_tip_applies_only_while_the_pin_is_crowded() {
    let mut run = with(json!({ "tip_wei": TIP }));
    assert_eq!(fees(&run), [TIP, 2 * BASE_FEE + TIP]);
    run.ledger.is_crowded = Some(false);
    assert_eq!(fees(&run), [USUAL, 2 * BASE_FEE + USUAL]);
}

#[test]
fn a_publication_of_the_seventh_edition_always_offers_its_tip() {
    for (second, tip) in [(49, USUAL), (50, TIP)] {
        let mut run = published_at(second, with(json!({ "tip_wei": TIP })));
        run.ledger.is_crowded = Some(false);
        assert_eq!(fees(&run)[0], tip);
    }
}

#[test]
fn a_tip_stays_within_max_fee_per_gas() {
    let mut run = with(json!({ "tip_wei": TIP }));
    for (room, tip) in [(TIP + 1, TIP), (TIP - 1, TIP - 1), (USUAL, USUAL)] {
        run.ledger.policy.maxFeePerGas = BASE_FEE + room;
        assert_eq!(fees(&run), [tip, BASE_FEE + room]);
    }
}

#[test]
fn without_a_higher_tip_a_crowded_pin_costs_no_more_than_in_the_fifth_edition() {
    let fifth = with(json!({})).in_edition(Edition::Five).built().task;
    for options in [json!({}), json!({ "tip_wei": USUAL - 1 })] {
        assert_eq!(with(options).built().task, fifth);
    }
}

#[test]
fn an_unreadable_header_leaves_only_a_tipped_operation_unknown() {
    for (tip, is_known) in [(USUAL, true), (USUAL + 1, false)] {
        let mut run = with(json!({ "tip_wei": tip }));
        run.ledger.is_crowded = None;
        assert_eq!(run.try_evaluate().is_ok(), is_known);
    }
}

#[test]
fn spare_gas_is_added_to_the_margin_up_to_max_call_gas() {
    for (spare, gas) in [(1, 135_001), (564_999, 699_999), (565_001, OPERATION_GAS), (u64::MAX, OPERATION_GAS)] {
        assert_eq!(with(json!({ "spare_call_gas": spare })).built().task.op.call_gas, gas);
    }
}

#[test]
fn spare_gas_takes_no_items_place() {
    let run = Run::of_items(each(payments(0..12))).with_options(json!({ "spare_call_gas": 300_000 }));
    let built = run.in_edition(Edition::Six).built();
    assert_eq!((built.calls, built.task.op.call_gas), (payments(0..5), OPERATION_GAS));
}

#[test]
fn the_attempts_after_a_pause_skip_nobody() {
    let options = json!({ "skip_failures": true, "pause_after_reverts": true });
    let mut run = Run::of_items(each(payments(0..3))).with_options(options).in_edition(Edition::Six);
    run.progress.reverts = 5;
    assert_eq!(run.step().calls, payments(0..1));
    assert!(run.skipped.is_empty());
}
