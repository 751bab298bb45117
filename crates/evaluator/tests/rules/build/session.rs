//! The session, its policy, and the fields that follow from them.

use std::assert_matches;

use alloy::primitives::aliases::U48;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::daily_budgets::DailyBudgets::chargeBudgetsCall;
use ditto_evaluator::Refusal;
use ditto_protocol::userop::{kernel_key, nonce_keys};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::{Breach, Rule, account, rule_of_paymaster};
use serde_json::json;

use super::ledger::{BASE_FEE, MODULE, forbidden, padded, save_state, send, work};
use super::run::{ENTRY_POINT, HOOK, Run, payments};
use crate::fixtures::{ACCOUNT, SESSION_KEY};

fn payment() -> Run {
    Run::of_calls(payments(0..1))
}

#[test]
fn an_operation_has_the_accounts_nonce_and_is_valid_from_the_pin_for_validity_slots() {
    let mut run = payment();
    run.ledger.standing.nonce = U256::from(41);
    let task = run.built().task;
    assert_eq!((task.op.sender, task.op.nonce), (ACCOUNT, U256::from(41)));
    assert_eq!(task.op.call_data, account::execute(&payments(0..1)));
    assert_eq!((task.terms.session_key, task.terms.valid_after, task.terms.valid_until), (SESSION_KEY, 90, 120));
}

#[test]
fn the_sequence_number_follows_the_history_under_the_accounts_key() {
    let mut run = payment();
    run.progress.sequences = Some([3, 4, 5]);
    for (key, sequence) in nonce_keys(MODULE, run.workflow.id as u32).into_iter().zip(3..) {
        run.ledger.standing.nonce = (key << 64) | U256::from(41);
        assert_eq!(run.built().task.op.nonce, (key << 64) | U256::from(sequence));
    }
}

#[test]
fn the_last_call_charges_the_daily_budgets_with_the_operations_number_and_needs_no_rule() {
    let mut run = payment();
    let budgets = Address::repeat_byte(0xdb);
    run.ledger.standing.chargeTarget = budgets;
    let built = run.built();
    let charge = chargeBudgetsCall { sessionNonce: built.task.terms.number(built.task.occurrence) };
    let charge = Call { to: budgets.into(), value: [0; 32], data: charge.abi_encode() };
    assert_eq!(built.task.op.call_data, account::execute(&[payments(0..1), vec![charge]].concat()));
    assert_eq!(built.calls, payments(0..1));
}

#[test]
fn the_session_must_be_enabled() {
    let mut run = payment();
    run.ledger.standing.session.sessionKey = Address::ZERO;
    assert_eq!(run.refusal(), Refusal::SessionClosed);
    run.ledger.standing.known = false;
    assert_eq!(run.refusal(), Refusal::NoSession);
}

#[test]
fn the_session_must_be_valid_at_the_pin_and_last_as_long_as_the_operation() {
    for (after, until, is_open) in [(90, 120, true), (91, 120, false), (90, 119, false), (90, 0, true)] {
        let mut run = payment();
        run.ledger.standing.session.validAfter = U48::from(after);
        run.ledger.standing.session.validUntil = U48::from(until);
        assert_eq!(run.is_built(), is_open, "from {after} to {until}");
    }
}

#[test]
fn the_fee_is_twice_the_base_fee_and_the_tip_within_a_cap_that_covers_both_once() {
    let mut run = payment();
    let op = run.built().task.op;
    assert_eq!(op.max_fee, 2 * BASE_FEE + op.max_priority_fee);
    let needed = BASE_FEE + op.max_priority_fee;
    run.ledger.policy.maxFeePerGas = needed;
    assert_eq!(run.built().task.op.max_fee, needed);
    run.ledger.policy.maxFeePerGas = needed - 1;
    assert_eq!(run.refusal(), Refusal::FeeCap { cap: needed - 1, needed });
}

#[test]
fn every_call_needs_a_rule() {
    let refusal = Run::of_calls(vec![work(1), forbidden()]).refusal();
    assert_matches!(refusal, Refusal::Policy(Breach::NotAllowed { index: 1, .. }), "{refusal}");
}

#[test]
fn no_rule_allows_a_call_that_could_change_who_controls_the_account() {
    for target in [ACCOUNT, Address::ZERO, ENTRY_POINT, MODULE, HOOK] {
        let mut run = Run::of_calls(vec![Call { to: target.into(), ..send(0) }]);
        run.ledger.policy.rules.push(Rule { target, selector: Default::default(), maxValue: U256::ZERO });
        assert_eq!(run.refusal(), Refusal::Policy(Breach::Privileged { index: 0, target }));
    }
}

#[test]
fn only_the_last_call_may_save_state() {
    let run = Run::of_calls(vec![save_state(), work(1)]);
    assert_matches!(run.refusal(), Refusal::SavesState(_));
}

#[test]
fn the_policy_must_name_the_paymaster() {
    let address = Address::repeat_byte(0x9a);
    let mut run = payment().with_options(json!({ "paymaster": { "address": address, "verification_gas": 1 } }));
    assert_eq!(run.refusal(), Refusal::Policy(Breach::Paymaster(address)));
    run.ledger.policy.rules.push(rule_of_paymaster(address));
    assert_eq!(run.built().task.op.paymaster.unwrap().address, address);
}

#[test]
fn an_operation_has_at_most_65_536_bytes_of_call_data() {
    // `execute` takes 100 bytes, target and value 52, and a cursor with three chains 60.
    let with_data = |bytes| {
        let mut run = Run::of_calls(vec![padded(work(1), bytes)]);
        run.owed.cursor = (1..=3).map(|chain| (chain, Default::default())).collect();
        run
    };
    assert_eq!(with_data(65_324).built().task.op.call_data.len(), 65_536);
    assert_eq!(with_data(65_325).refusal(), Refusal::CallData { bytes: 65_568 });
}

#[test]
fn a_kernel_account_needs_an_empty_batch_in_place_of_no_calls() {
    let mut run = Run::of_calls(Vec::new());
    run.owed.rearms = true;
    assert!(run.built().task.op.call_data.is_empty());
    run.ledger.standing.nonce = (kernel_key(MODULE, 7) << 64) + U256::ONE;
    assert_eq!(run.built().task.op.call_data, account::empty_batch());
}
