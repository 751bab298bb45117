//! Decodes the outcomes of operations from logs. Callers check which contract emitted a log.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolError, SolEvent};
use ditto_protocol::verdict::Verdict;

use crate::contracts::bindings::EntryPoint::{
    PostOpRevertReason, PostOpReverted, UserOperationEvent, UserOperationRevertReason,
};
use crate::contracts::bindings::attestation_center::AttestationCenter::TaskRejected;

/// An operation that the EntryPoint executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationOutcome {
    /// The operation's hash.
    pub operation: B256,
    pub sender: Address,
    pub nonce: U256,
    /// The gas payment, in wei.
    pub gas_cost: U256,
    /// `None` if it succeeded.
    pub failure: Option<OperationFailure>,
}

/// Why an executed operation failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OperationFailure {
    /// Its calls reverted with this data.
    Calls(Bytes),
    /// Its paymaster reverted with this data after the calls, which undid them.
    Paymaster(Bytes),
    /// The logs have no reason: it ran out of gas, reverted without data, or the filter left the reasons out.
    NoReason,
}

/// Decodes the EntryPoint's logs in the chain's order, in which a reason precedes the event that ends its operation.
#[derive(Debug, Default)]
pub struct OutcomeDecoder {
    reasons: BTreeMap<B256, OperationFailure>,
}

impl OutcomeDecoder {
    /// The events that make up an outcome. Each has the operation in topic 1 and the sender in topic 2.
    pub const EVENTS: [B256; 3] = [
        UserOperationEvent::SIGNATURE_HASH,
        UserOperationRevertReason::SIGNATURE_HASH,
        PostOpRevertReason::SIGNATURE_HASH,
    ];

    /// Takes the next log, and returns the outcome if that log ends an operation.
    pub fn decode(&mut self, topics: &[B256], data: &[u8]) -> Option<OperationOutcome> {
        if let Some(event) = decode::<UserOperationRevertReason>(topics, data) {
            self.reasons.insert(event.userOpHash, OperationFailure::Calls(event.revertReason));
        } else if let Some(event) = decode::<PostOpRevertReason>(topics, data) {
            let inner = PostOpReverted::abi_decode(&event.revertReason).map(|error| error.returnData);
            let failure = OperationFailure::Paymaster(inner.unwrap_or(event.revertReason));
            self.reasons.entry(event.userOpHash).or_insert(failure);
        }
        let event = decode::<UserOperationEvent>(topics, data)?;
        let reason = self.reasons.remove(&event.userOpHash).unwrap_or(OperationFailure::NoReason);
        Some(OperationOutcome {
            operation: event.userOpHash,
            sender: event.sender,
            nonce: event.nonce,
            gas_cost: event.actualGasCost,
            failure: (!event.success).then_some(reason),
        })
    }
}

/// A quorum's rejection of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    pub proposal: B256,
    /// The operation's hash.
    pub operation: B256,
    /// The reason's label, or `reason_N` for one that this release does not know.
    pub reason: String,
}

impl Rejection {
    /// Decodes a log of the AttestationCenter; `None` for other events.
    #[must_use]
    pub fn decode(topics: &[B256], data: &[u8]) -> Option<Self> {
        let event = decode::<TaskRejected>(topics, data)?;
        let reason = match Verdict::from_byte(event.reason) {
            Some(Verdict::Reject(reason)) => reason.label().to_owned(),
            _ => format!("reason_{}", event.reason),
        };
        Some(Self { proposal: event.proposal, operation: event.userOpHash, reason })
    }
}

fn decode<E: SolEvent>(topics: &[B256], data: &[u8]) -> Option<E> {
    if topics.first() != Some(&E::SIGNATURE_HASH) {
        return None;
    }
    E::decode_raw_log(topics.iter().copied(), data).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_has_the_reason_of_its_own_operation() {
        let (sender, nonce, hash) = (Address::ZERO, U256::ZERO, B256::repeat_byte);
        let ended = |operation, success| UserOperationEvent {
            userOpHash: hash(operation),
            sender,
            paymaster: sender,
            nonce,
            success,
            actualGasCost: U256::from(7),
            actualGasUsed: U256::ZERO,
        };
        let (of_calls, of_paymaster) = (Bytes::from_static(b"calls"), Bytes::from_static(b"paymaster"));
        let calls = UserOperationRevertReason { userOpHash: hash(1), sender, nonce, revertReason: of_calls.clone() };
        let wrapped = Bytes::from(PostOpReverted { returnData: of_paymaster.clone() }.abi_encode());
        let paymaster = |operation| PostOpRevertReason {
            userOpHash: hash(operation),
            sender,
            nonce,
            revertReason: wrapped.clone(),
        };
        let logs = [
            calls.encode_log_data(),
            paymaster(1).encode_log_data(),
            paymaster(2).encode_log_data(),
            ended(3, false).encode_log_data(),
            ended(1, false).encode_log_data(),
            ended(2, false).encode_log_data(),
            ended(4, true).encode_log_data(),
        ];
        let mut decoder = OutcomeDecoder::default();
        let outcomes = logs.iter().filter_map(|log| decoder.decode(log.topics(), &log.data));
        let expected = [
            (hash(3), Some(OperationFailure::NoReason)),
            (hash(1), Some(OperationFailure::Calls(of_calls))),
            (hash(2), Some(OperationFailure::Paymaster(of_paymaster))),
            (hash(4), None),
        ];
        assert_eq!(outcomes.map(|outcome| (outcome.operation, outcome.failure)).collect::<Vec<_>>(), expected);
    }
}
