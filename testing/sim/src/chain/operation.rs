//! Reads an operation's call data, as the account and the module do.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::daily_budgets::DailyBudgets::chargeBudgetsCall;
use ditto_sandbox::Call;
use ditto_workflow::policy::account::{Execution, executeCall};

/// The module's `DailyBudgets`.
pub(super) const BUDGETS: Address = Address::repeat_byte(0x73);

/// What an operation's call data holds.
pub(super) struct Content {
    /// Without the charge.
    pub calls: Vec<Call>,
    /// The number with which its last call charges the daily budgets.
    pub charge: Option<U256>,
    pub trailer: Bytes,
}

pub(super) fn read(call_data: &[u8]) -> Content {
    let (mut calls, trailer) = split(call_data);
    let last = calls.pop_if(|last| last.to == BUDGETS.into_array());
    let charge = last.and_then(|call| chargeBudgetsCall::abi_decode(&call.data).ok()).map(|call| call.sessionNonce);
    Content { calls, charge, trailer }
}

/// The calls of `execute`, and the bytes that follow its arguments.
fn split(call_data: &[u8]) -> (Vec<Call>, Bytes) {
    let Ok(execute) = executeCall::abi_decode(call_data) else { return Default::default() };
    let rest = Bytes::copy_from_slice(call_data.get(4 + execute.abi_encoded_size()..).unwrap_or_default());
    let packed = &execute.executionCalldata;
    if execute.mode.is_zero() {
        let value = B256::from_slice(&packed[20..52]).0;
        let call = Call { to: Address::from_slice(&packed[..20]).into(), value, data: packed[52..].to_vec() };
        return (vec![call], rest);
    }
    let call =
        |one: Execution| Call { to: one.target.into(), value: one.value.to_be_bytes(), data: one.callData.to_vec() };
    (Vec::<Execution>::abi_decode(packed).unwrap_or_default().into_iter().map(call).collect(), rest)
}
