//! An owner's tip, spare call gas, and the operation after a pause.

use serde_json::{Value, json};

use super::ledger::{BASE_FEE, OPERATION_GAS, work};
use super::run::{Run, each, payments};

/// The network's tip on Ethereum, and an owner's.
const USUAL: u128 = 10_000_000;
const TIP: u128 = 3_000_000_000;

/// A call of 100,000 gas.
fn with(options: Value) -> Run {
    Run::of_calls(vec![work(100_000)]).with_options(options)
}

/// The operation's tip, and its highest fee.
fn fees(run: &Run) -> [u128; 2] {
    let op = run.built().task.op;
    [op.max_priority_fee, op.max_fee]
}

#[test]
fn a_tip_replaces_the_networks() {
    assert_eq!(fees(&with(json!({ "tip_wei": TIP }))), [TIP, 2 * BASE_FEE + TIP]);
    assert_eq!(fees(&with(json!({}))), [USUAL, 2 * BASE_FEE + USUAL]);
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
fn a_tip_below_the_networks_changes_nothing() {
    assert_eq!(with(json!({ "tip_wei": USUAL - 1 })).built().task, with(json!({})).built().task);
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
    let built = run.built();
    assert_eq!((built.calls, built.task.op.call_gas), (payments(0..5), OPERATION_GAS));
}

#[test]
fn the_attempts_after_a_pause_skip_nobody() {
    let options = json!({ "skip_failures": true, "pause_after_reverts": true });
    let mut run = Run::of_items(each(payments(0..3))).with_options(options);
    run.progress.reverts = 5;
    assert_eq!(run.step().calls, payments(0..1));
    assert!(run.skipped.is_empty());
}
