//! An operation's gas limits, and its dry runs.

use std::assert_matches;

use alloy::primitives::Address;
use ditto_chain::StoragePrice;
use ditto_evaluator::Refusal;
use ditto_protocol::network::NetworkConfig;
use ditto_workflow::policy::rule_of_paymaster;
use futures::executor::block_on;
use serde_json::json;

use super::ledger::{Behaviour, OPERATION_GAS, VAULT, call, failed_op, person, work};
use super::run::{Run, SLOT, each, payments, reverts};

/// The verification gas with which validation is measured.
const MEASURING_GAS: u64 = 8_000_000;

fn measures_first(run: &Run) -> bool {
    run.built();
    run.ledger.dry_runs.borrow()[0].verification_gas == MEASURING_GAS
}

#[test]
fn the_call_gas_is_the_measured_gas_with_a_margin_and_at_most_max_call_gas() {
    let built = Run::of_calls(vec![work(100_000)]).built();
    assert_eq!((built.call_gas_used, built.task.op.call_gas), (100_000, 135_000));
    for (gas, lacks_margin) in [(552_000, false), (552_001, true)] {
        let built = Run::of_calls(vec![work(gas)]).built();
        assert_eq!((built.task.op.call_gas, built.depends_on_gas), (OPERATION_GAS, lacks_margin));
    }
    assert_eq!(Run::of_calls(vec![work(700_001)]).refusal(), reverts(b"", OPERATION_GAS));
}

#[test]
fn calls_get_at_most_batch_gas_and_12_million_where_storage_is_dear() {
    for (storage, gas) in [(StoragePrice::CHEAP, 16_000_000), (StoragePrice(110_028), 12_000_000)] {
        let mut run = Run::of_calls(vec![work(20_000_000)]);
        run.ledger.policy.maxCallGas = u128::MAX;
        run.ledger.storage = storage;
        assert_eq!(run.refusal(), reverts(b"", gas));
    }
}

#[test]
fn calls_must_also_succeed_with_their_final_gas_limit_unless_that_is_known() {
    let mut run = Run::of_calls(vec![call(VAULT, 100_000, Behaviour::NeedsAllGas)]);
    for enough_gas in [None, Some(135_001)] {
        run.ledger.enough_gas = enough_gas;
        assert_eq!(run.built().task.op.call_gas, OPERATION_GAS);
    }
    run.ledger.enough_gas = Some(135_000);
    assert_eq!(run.built().task.op.call_gas, 135_000);
}

#[test]
fn an_expected_gas_limit_changes_no_result_and_costs_a_dry_run_only_if_it_is_wrong() {
    let expecting = |behaviour, gas| {
        let mut run = Run::of_calls(vec![call(VAULT, 100_000, behaviour)]);
        run.ledger.expected_call_gas = gas;
        run
    };
    let plain = expecting(Behaviour::Works, None).built().task;
    for (gas, dry_runs) in [(135_000, 1), (50_000, 2), (OPERATION_GAS, 2), (OPERATION_GAS + 1, 1)] {
        let run = expecting(Behaviour::Works, Some(gas));
        assert_eq!(run.built().task, plain);
        assert_eq!(run.ledger.dry_runs.borrow().len(), dry_runs, "{gas}");
        assert_eq!(expecting(Behaviour::NeedsAllGas, Some(gas)).built().task.op.call_gas, OPERATION_GAS);
    }
}

#[test]
fn an_operation_that_fits_no_batch_is_refused_for_that_before_a_revert() {
    for behaviour in [Behaviour::Works, Behaviour::NeedsAllGas] {
        let mut run = Run::of_calls(vec![call(VAULT, 100_000, behaviour)]);
        // Too little even if the calls get no gas.
        run.network.batch_gas = OPERATION_GAS;
        assert_matches!(run.refusal(), Refusal::Transaction { most: OPERATION_GAS, .. });
    }
}

#[test]
fn a_serial_operations_verification_gas_marks_its_slot_and_pays_for_a_trailer() {
    let verification_gas = |run: Run| run.built().task.op.verification_gas;
    assert_eq!(verification_gas(Run::of_calls(payments(0..1))), 49 * 4_096 + SLOT);
    assert_eq!(verification_gas(Run::of_calls(payments(0..1)).with_events(1)), 50 * 4_096 + SLOT);
    assert_eq!(verification_gas(Run::of_calls(payments(0..1)).with_options(json!({ "overlap": true }))), 200_000);
}

#[test]
fn validation_is_measured_first_for_more_than_four_calls_and_skipped_items() {
    assert!(!measures_first(&Run::of_calls(payments(0..4))));
    assert!(measures_first(&Run::of_calls(payments(0..5))));
    for count in [4, 5] {
        let mut run = Run::of_items(each(payments(0..count))).skipping();
        run.ledger.blocked.insert(person(0));
        assert_eq!(measures_first(&run), count == 5);
    }
}

#[test]
fn the_measurement_has_no_call_gas_no_fees_and_no_paymaster() {
    let address = Address::repeat_byte(0x9a);
    let options = json!({ "paymaster": { "address": address, "verification_gas": 1 } });
    let mut run = Run::of_calls(payments(0..5)).with_options(options);
    run.ledger.policy.rules.push(rule_of_paymaster(address));
    assert!(measures_first(&run));
    let op = run.ledger.dry_runs.take().remove(0);
    assert_eq!((op.call_gas, op.max_fee, op.max_priority_fee, op.paymaster), (0, 0, 0, None));
}

#[test]
fn measured_verification_gas_has_a_margin_and_40_000_more_but_is_at_least_the_terms() {
    // 300,000 gas give 425,000.
    for (calls, used, expected) in [(5, 300_000, 104 * 4_096), (1, 300_000, 104 * 4_096), (5, 50_000, 49 * 4_096)] {
        let mut run = Run::of_calls(payments(0..calls));
        run.ledger.validation_gas = used;
        assert_eq!(run.built().task.op.verification_gas, expected + SLOT);
    }
}

#[test]
fn a_refused_operation_is_not_tried_again_without_more_verification_gas() {
    for (calls, is_measured_last) in [(1, true), (5, false)] {
        let mut run = Run::of_calls(payments(0..calls));
        run.ledger.refusal = Box::new(|op| (op.max_fee > 0).then(|| failed_op("AA21 didn't pay prefund")));
        assert_eq!(run.refusal(), Refusal::Validation { data: failed_op("AA21 didn't pay prefund") });
        let last = run.ledger.dry_runs.take().pop().unwrap();
        assert_eq!(last.verification_gas == MEASURING_GAS, is_measured_last);
    }
}

#[test]
fn an_operation_pays_the_surcharge_of_a_small_batch_and_gets_the_discount_of_a_large_one() {
    let built = Run::of_calls(payments(0..1)).built();
    let usual = built.task.op.pre_verification_gas;
    assert!(built.certificate.price(usual, 1) > usual);
    assert!(!built.certificate.allows(usual, usual, 1));
    assert_eq!(built.certificate.discount(24), 47_400);
}

#[test]
fn an_operation_whose_payer_cannot_afford_the_surcharge_is_refused() {
    let mut run = Run::of_calls(payments(0..1));
    let most = run.built().task.op.pre_verification_gas;
    run.ledger.refusal = Box::new(move |op| (op.pre_verification_gas > most).then(|| failed_op("AA21")));
    assert_eq!(run.refusal(), Refusal::Validation { data: failed_op("AA21") });
}

#[test]
fn the_surcharge_has_to_fit_the_transaction() {
    // With their margin, the calls leave 100,000 gas of a transaction.
    let mut run = Run::of_calls(vec![work(11_850_000)]);
    run.ledger.policy.maxCallGas = u128::MAX;
    run.network.batch_gas = NetworkConfig::TRANSACTION_GAS;
    assert_matches!(run.refusal(), Refusal::Transaction { .. });
}

#[test]
fn an_endpoints_failure_is_no_refusal() {
    let calls = Run::of_calls(payments(0..2));
    let limited = Run::of_calls(vec![call(VAULT, 1, Behaviour::NeedsAllGas)]);
    for mut run in [calls, limited, Run::of_items(each(payments(0..2))), Run::of_events(each(payments(0..2)))] {
        run.ledger.answers_dry_runs = false;
        assert!(run.try_evaluate().is_err());
    }
}

#[test]
fn authors_learn_how_many_atomic_calls_would_fit() {
    let mut run = Run::of_calls(Vec::new());
    let fitting = |run: &Run, count| run.with_evaluator(|evaluator| block_on(evaluator.fitting(&payments(0..count))));
    assert_eq!([0, 1, 7, 8, 20].map(|count| fitting(&run, count).unwrap()), [0, 1, 7, 7, 7]);
    run.ledger.answers_dry_runs = false;
    assert!(fitting(&run, 2).is_err());
}

#[test]
fn a_revert_may_be_due_to_the_number_of_calls_only_without_revert_data() {
    let of_size =
        [reverts(b"", 1), Refusal::Validation { data: failed_op("AA26") }, Refusal::CallData { bytes: 70_000 }];
    assert!(of_size.iter().all(Refusal::may_be_of_size));
    assert!(![reverts(b"paused", 1), Refusal::NoSession].iter().any(Refusal::may_be_of_size));
}
