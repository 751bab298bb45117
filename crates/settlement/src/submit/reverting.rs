//! Holds back a batch whose calls would all revert at the latest block, because its accounts would pay for nothing.
//!
//! A list skips an item that fails only on the chain after it has reverted there. So an operation's nonce is held back
//! for a few retry periods only, and then sent.

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::{CallSequence, EthCall, LATEST, Request, RpcError, StateOverrides, StepResult};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::network::PAUSE_SLOTS;
use ditto_protocol::verdict::Verdict;
use parking_lot::Mutex;

use super::error::SubmitError;
use super::gas::GAS_CAP;
use crate::batch::Certified;

/// The number of retry periods in which operations with one nonce are held back, however often they are attempted.
const HELD_PERIODS: usize = 3;
/// A nonce's attempts are forgotten after this many slots: more than the longest pause between two retries.
const REMEMBERED_SLOTS: Slot = 2_048;
/// Most nonces that are remembered, in a few megabytes. Further batches are sent.
const MAX_NONCES: usize = 32_768;

/// The accounts' nonces that were held back.
#[derive(Debug, Default)]
pub(super) struct Reverting(Mutex<HashMap<(Address, U256), Held>>);

#[derive(Debug, Default)]
struct Held {
    periods: usize,
    /// The first slot after the last of them.
    until: Slot,
}

/// Simulates the approved operations' calls until one succeeds.
pub(super) fn request(certified: &Certified, entry_point: Address) -> Request {
    let steps = certified.approved_operations().map(CallSequence::Step::from).collect();
    let data = Bytes::from(CallSequence::runCall { steps, untilSuccess: true }.abi_encode());
    let code = StateOverrides::default().with_code(entry_point, &CallSequence::DEPLOYED_BYTECODE);
    Request::execute_with(&EthCall::new(entry_point, data).with_gas(GAS_CAP), LATEST, &code)
}

impl Reverting {
    /// Takes the answer to [`request`]. Without a complete one, as from an endpoint without overrides, nothing is held.
    pub fn check(
        &self,
        certified: &Certified,
        schedule: SlotSchedule,
        answer: Result<Bytes, RpcError>,
    ) -> Result<(), SubmitError> {
        let returned = answer.ok().and_then(|answer| CallSequence::runCall::abi_decode_returns(&answer).ok());
        let results = StepResult::read(&returned.unwrap_or_default());
        if results.len() != certified.approved_operations().count() || results.contains(&StepResult::Succeeds) {
            return Ok(());
        }
        let reverting =
            certified.approved_operations().zip(results).filter(|(_, result)| *result == StepResult::Reverts);
        let nonces: Vec<_> = reverting.map(|(op, _)| (op.sender, op.nonce)).collect();
        let slot = certified.batch.slot();
        let expiry = schedule.slot_at_ms(certified.batch.valid_until().saturating_mul(1_000)).unwrap_or(slot);
        if !self.holds(&nonces, slot..expiry.saturating_add(PAUSE_SLOTS)) {
            return Ok(());
        }
        let approved = (0_u16..).zip(&certified.verdicts.0).filter(|(_, verdict)| **verdict == Verdict::Approve);
        let reasons = approved.map(|(index, _)| (index, "held back, because its calls would revert".to_owned()));
        Err(SubmitError::SettlesNothing(BTreeMap::from_iter(reasons)))
    }

    /// Whether any of these nonces is held back in the first slot of `period`.
    fn holds(&self, nonces: &[(Address, U256)], period: Range<Slot>) -> bool {
        let slot = period.start;
        let mut all = self.0.lock();
        all.retain(|_, held| held.until.abs_diff(slot) < REMEMBERED_SLOTS);
        if all.len() + nonces.len() > MAX_NONCES {
            return false;
        }
        let mut holds = false;
        for nonce in nonces {
            let held = all.entry(*nonce).or_default();
            if slot >= held.until && held.periods < HELD_PERIODS {
                *held = Held { periods: held.periods + 1, until: period.end };
            }
            holds |= slot < held.until;
        }
        holds
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nonce_is_held_back_in_three_periods_and_then_sent() {
        let reverting = Reverting::default();
        let nonce = |sequence: u64| (Address::ZERO, U256::from(sequence));
        let holds = |slot| reverting.holds(&[nonce(0)], slot..slot + 5);
        assert_eq!([10, 10, 12, 14, 15, 100, 104].map(holds), [true; 7]);
        assert!(!holds(105));
        assert!(reverting.holds(&[nonce(0), nonce(1)], 110..115), "another operation would pay too");
        assert!(holds(105 + REMEMBERED_SLOTS));
        assert!(!reverting.holds(&[], 110..115));
    }
}
