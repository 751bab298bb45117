//! An operation's call data: the account's `execute` with the run's calls and the charge of its daily budgets, followed by
//! the trailer.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::daily_budgets::DailyBudgets::chargeBudgetsCall;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account::{self, Execution, executeCall};

/// The call that charges an operation's daily budgets. It comes last, so that a revert undoes it with the payments.
pub(crate) fn charge(target: Address, session_nonce: U256) -> Call {
    let data = chargeBudgetsCall { sessionNonce: session_nonce }.abi_encode();
    Call { to: target.into(), value: [0; 32], data }
}

/// An operation without calls takes nothing from a budget, and gets no `charge`.
pub(crate) fn call_data(calls: &[Call], charge: Option<Call>, trailer: &Bytes, is_kernel: bool) -> Bytes {
    let execute = match (calls, charge) {
        ([], _) if is_kernel || !trailer.is_empty() => account::empty_batch(),
        ([], _) | (_, None) => account::execute(calls),
        (_, Some(charge)) => account::execute(&[calls, &[charge]].concat()),
    };
    if trailer.is_empty() { execute } else { [&execute[..], trailer].concat().into() }
}

/// The run's own calls and the trailer in an operation's call data; `None` if it has another form.
#[must_use]
pub fn read_call_data(call_data: &[u8]) -> Option<(Vec<Call>, &[u8])> {
    if call_data.is_empty() {
        return Some((Vec::new(), &[]));
    }
    let execute = executeCall::abi_decode(call_data).ok()?;
    let trailer = call_data.get(executeCall::SELECTOR.len() + execute.abi_encoded_size()..)?;
    let packed = &execute.executionCalldata[..];
    if execute.mode.is_zero() {
        let (to, rest) = packed.split_first_chunk()?;
        let (value, data) = rest.split_first_chunk()?;
        return Some((vec![Call { to: *to, value: *value, data: data.to_vec() }], trailer));
    }
    let call =
        |one: Execution| Call { to: one.target.into(), value: one.value.to_be_bytes(), data: one.callData.into() };
    let mut calls: Vec<Call> = Vec::<Execution>::abi_decode(packed).ok()?.into_iter().map(call).collect();
    calls.pop_if(|last| last.data.starts_with(&chargeBudgetsCall::SELECTOR));
    Some((calls, trailer))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn calls_and_trailer_survive_their_encoding(
            calls in prop::collection::vec(any::<([u8; 20], [u8; 32], Vec<u8>)>(), 0..4),
            trailer: Vec<u8>,
            is_kernel: bool,
            session_nonce: Option<u64>,
        ) {
            let calls: Vec<Call> = calls.into_iter().map(|(to, value, data)| Call { to, value, data }).collect();
            let charge = session_nonce.map(|number| charge(Address::repeat_byte(1), U256::from(number)));
            let encoded = call_data(&calls, charge, &trailer.clone().into(), is_kernel);
            prop_assert_eq!(read_call_data(&encoded), Some((calls, &trailer[..])));
        }
    }
}
