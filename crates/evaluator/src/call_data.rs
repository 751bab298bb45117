//! An operation's call data: the account's `execute` with the run's calls, followed by the trailer.

use alloy::primitives::Bytes;
use alloy::sol_types::{SolCall, SolValue};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account::{self, Execution, executeCall};

pub(crate) fn call_data(calls: &[Call], trailer: &Bytes, is_kernel: bool) -> Bytes {
    let needs_selector = is_kernel || !trailer.is_empty();
    let execute = if calls.is_empty() && needs_selector { account::empty_batch() } else { account::execute(calls) };
    if trailer.is_empty() { execute } else { [&execute[..], trailer].concat().into() }
}

/// The calls and the trailer in an operation's call data; `None` if it has another form.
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
    Some((Vec::<Execution>::abi_decode(packed).ok()?.into_iter().map(call).collect(), trailer))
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
        ) {
            let calls: Vec<Call> = calls.into_iter().map(|(to, value, data)| Call { to, value, data }).collect();
            let encoded = call_data(&calls, &trailer.clone().into(), is_kernel);
            prop_assert_eq!(read_call_data(&encoded), Some((calls, &trailer[..])));
        }
    }
}
