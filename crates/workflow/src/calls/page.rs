//! One request to `CallsInOrder`, and its answer.

use alloy::primitives::{Address, Bytes, U256, address};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::calls_in_order::CallsInOrder;
use ditto_chain::{CALL_GAS, DRY_RUN_ORIGIN};
use ditto_sandbox_api::Read;
use ditto_sandbox_api::calls::{Calls, OneCall};

/// Where the contract expects the sender's own code.
const DISPLACED: Address = address!("d17700000000000000000000000000000000000c");
/// The flags of a result.
const SUCCEEDED: u8 = 1;
const LITTLE_GAS_LEFT: u8 = 2;
const DATA_LEFT_OUT: u8 = 4;

/// The gas of a request, and the part of it that its calls share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Gas {
    pub request: u64,
    pub calls: u64,
}

/// The local EVM executes this much under every fork.
pub(super) const USUAL_GAS: Gas = Gas { request: 1 << 24, calls: 12_000_000 };
pub(super) const FULL_GAS: Gas = Gas { request: CALL_GAS.as_limbs()[0], calls: 25_000_000 };

/// How a call has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Returned {
    pub has_succeeded: bool,
    pub data: Bytes,
    pub gas: u64,
    /// Whether it used nearly all its gas, and so may end differently with more.
    pub is_short_of_gas: bool,
    /// Whether its data did not fit the answer.
    pub is_too_long: bool,
}

/// The bytes that a call takes in a request.
pub(super) fn size(call: &OneCall) -> usize {
    56 + call.data.len()
}

/// The read that executes some of the calls. `sender_code` is the code that the contract displaces.
pub(super) fn request<'a>(all: &Calls, page: impl Iterator<Item = &'a OneCall>, sender_code: &Bytes, gas: Gas) -> Read {
    let mut packed = Vec::new();
    for call in page {
        packed.extend(call.to);
        packed.extend(call.value.unwrap_or_default().to_be_bytes::<32>());
        packed.extend((call.data.len() as u32).to_be_bytes());
        packed.extend_from_slice(&call.data);
    }
    let call = CallsInOrder::callInOrderCall { calls: packed.into(), gasForAll: U256::from(gas.calls) };
    Read::CallWith {
        from: all.origin.unwrap_or(DRY_RUN_ORIGIN),
        to: all.sender,
        data: call.abi_encode().into(),
        gas: gas.request,
        codes: vec![(all.sender, CallsInOrder::DEPLOYED_BYTECODE.clone()), (DISPLACED, sender_code.clone())],
    }
}

/// The results in an answer: those of the request's first calls. `None` if it is malformed.
pub(super) fn results(mut answer: &[u8]) -> Option<Vec<Returned>> {
    let mut results = Vec::new();
    while let Some((flags, rest)) = answer.split_first() {
        let (gas, rest) = rest.split_first_chunk::<4>()?;
        let (length, rest) = rest.split_first_chunk::<4>()?;
        let (data, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        results.push(Returned {
            has_succeeded: flags & SUCCEEDED != 0,
            data: Bytes::copy_from_slice(data),
            gas: u32::from_be_bytes(*gas).into(),
            is_short_of_gas: flags & LITTLE_GAS_LEFT != 0,
            is_too_long: flags & DATA_LEFT_OUT != 0,
        });
        answer = rest;
    }
    Some(results)
}
