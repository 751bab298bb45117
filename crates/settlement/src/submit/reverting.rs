//! Holds back a batch whose calls would all revert at the latest block, because its accounts would pay for nothing.
//!
//! A list skips an item that fails only on the chain after it has reverted there. So an operation's nonce is held back
//! in a few attempts only, and then sent.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use alloy::primitives::{Address, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use ditto_chain::internal::{CallSequence, StepResult};
use ditto_chain::{Request, RpcError};
use ditto_protocol::clock::Slot;
use ditto_protocol::verdict::Verdict;
use parking_lot::Mutex;
use serde_json::json;

use super::error::SubmitError;
use super::gas::GAS_CAP;
use crate::batch::Certified;

/// The number of slots whose operations with one nonce are held back.
const HELD_ATTEMPTS: usize = 3;
/// A nonce's attempts are forgotten after this many slots: more than the longest pause between two retries.
const REMEMBERED_SLOTS: Slot = 2_048;
/// Most nonces that are remembered, in a few megabytes. Further batches are sent.
const MOST_NONCES: usize = 32_768;

/// The slots in which each account's nonce was held back.
#[derive(Debug, Default)]
pub(super) struct Reverting(Mutex<HashMap<(Address, U256), BTreeSet<Slot>>>);

/// Simulates the approved operations' calls until one succeeds.
pub(super) fn request(certified: &Certified, entry_point: Address) -> Request {
    let steps = certified.approved_operations().map(CallSequence::Step::from).collect();
    let data = Bytes::from(CallSequence::runCall { steps, untilSuccess: true }.abi_encode());
    let code = json!({ entry_point.to_string(): { "code": CallSequence::DEPLOYED_BYTECODE } });
    Request::new("eth_call", &json!([{ "to": entry_point, "data": data, "gas": U64::from(GAS_CAP) }, "latest", code]))
}

impl Reverting {
    /// Takes the answer to [`request`]. Without a complete one, as from an endpoint without overrides, nothing is held.
    pub fn check(&self, certified: &Certified, answer: Result<Bytes, RpcError>) -> Result<(), SubmitError> {
        let returned = answer.ok().and_then(|answer| CallSequence::runCall::abi_decode_returns(&answer).ok());
        let results = StepResult::read(&returned.unwrap_or_default());
        if results.len() != certified.approved_operations().count() || results.contains(&StepResult::Succeeds) {
            return Ok(());
        }
        let reverting =
            certified.approved_operations().zip(results).filter(|(_, result)| *result == StepResult::Reverts);
        let nonces: Vec<_> = reverting.map(|(op, _)| (op.sender, op.nonce)).collect();
        if !self.holds(&nonces, certified.batch.slot()) {
            return Ok(());
        }
        let approved = (0_u16..).zip(&certified.verdicts.0).filter(|(_, verdict)| **verdict == Verdict::Approve);
        let reasons = approved.map(|(index, _)| (index, "held back, because its calls would revert".to_owned()));
        Err(SubmitError::SettlesNothing(BTreeMap::from_iter(reasons)))
    }

    /// Whether any of these nonces still has an attempt to be held back in.
    fn holds(&self, nonces: &[(Address, U256)], slot: Slot) -> bool {
        let mut held = self.0.lock();
        held.retain(|_, slots| slots.last().is_some_and(|last| last.abs_diff(slot) < REMEMBERED_SLOTS));
        if held.len() + nonces.len() > MOST_NONCES {
            return false;
        }
        let mut holds = false;
        for nonce in nonces {
            let slots = held.entry(*nonce).or_default();
            if slots.len() < HELD_ATTEMPTS {
                slots.insert(slot);
            }
            holds |= slots.contains(&slot);
        }
        holds
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nonce_is_held_back_in_three_slots_and_then_sent() {
        let reverting = Reverting::default();
        let nonce = |sequence: u64| (Address::ZERO, U256::from(sequence));
        let holds = |slot| reverting.holds(&[nonce(0)], slot);
        assert_eq!([10, 10, 15, 20, 20, 25].map(holds), [true, true, true, true, true, false]);
        assert!(reverting.holds(&[nonce(0), nonce(1)], 30), "another operation would pay too");
        assert!(holds(20 + REMEMBERED_SLOTS));
        assert!(!reverting.holds(&[], 30));
    }
}
