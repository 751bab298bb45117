//! Walks a sequence of items or calls: finds how many fit one operation, which of them fail, and whose fault that is.
//!
//! A failure may be skipped only if it is the item's own. Missing funds, a spent budget and a paused token would fail any
//! item, so the run waits for them. For tokens and ether, `ItemMeter` tells these cases apart. For other contracts, the
//! proof is another item that works.

use alloy::primitives::{Address, Bytes};
use ditto_chain::RpcError;
use ditto_chain::bindings::item_meter::ItemMeter::Outcome;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::{Breach, account};
use ditto_workflow::{Trial, with_margin};

use super::Evaluator;
use super::session::Session;
use super::simulator::{Script, Simulator, payer_of, redeems_grant};
use crate::limits::totals_after;
use crate::list::Key;
use crate::refusal::Refusal;
use crate::trailer::{Failure, Skipped, Spent};

/// The values of `Outcome::cause` in `ItemMeter`: the item itself fails, funds are missing, or the token refuses all transfers.
const ITEM: u8 = 1;
const FUNDS: u8 = 2;
const TOKEN: u8 = 3;
/// What an account's `execute` adds to a call: it decodes, copies and checks it.
const CALL_OVERHEAD_GAS: u64 = 2_000;
/// Most revert data that is recorded for a skipped item: a selector and a text of 32 bytes, or three numbers.
const RECORDED_DATA: usize = 4 + 3 * 32;
/// Most call data that is recorded for a skipped item. The account pays 40 gas for a byte.
const RECORDED_CALL_BYTES: usize = 2_048;

/// Whether an item failed for lack of funds. Its run then waits, and skips nothing.
#[must_use]
pub fn lacks_funds(outcome: &Outcome) -> bool {
    outcome.cause == FUNDS
}

/// Why calls cannot execute.
#[derive(Clone, Debug)]
pub(super) struct Fault {
    pub refusal: Refusal,
    pub blame: Blame,
}

/// Whose fault a failure is. That decides whether the item may be skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Blame {
    /// The item is certainly at fault.
    Item(Failure),
    /// The item is at fault if another item works.
    Unproven {
        failure: Failure,
        /// The contract whose call failed for an unknown cause. It may be paused.
        contract: Option<Address>,
    },
    /// Any item would fail.
    Run,
}

impl Fault {
    /// A fault that any item would have, so that skipping does not help.
    pub(super) fn blocking_run(refusal: Refusal) -> Self {
        Self { refusal, blame: Blame::Run }
    }

    fn certain(refusal: Refusal, failure: Failure) -> Self {
        Self { refusal, blame: Blame::Item(failure) }
    }

    pub(super) fn unproven(refusal: Refusal, failure: Failure) -> Self {
        Self { refusal, blame: Blame::Unproven { failure, contract: None } }
    }

    /// The same fault, for which an item is skipped only if another one works.
    pub(super) fn needing_witness(self) -> Self {
        match self.blame {
            Blame::Item(failure) => Self::unproven(self.refusal, failure),
            Blame::Unproven { .. } | Blame::Run => self,
        }
    }

    /// The contract that may be paused.
    pub(super) fn contract(&self) -> Option<Address> {
        match self.blame {
            Blame::Unproven { contract, .. } => contract,
            Blame::Item(_) | Blame::Run => None,
        }
    }

    pub(super) fn needs_witness(&self) -> bool {
        matches!(self.blame, Blame::Unproven { .. })
    }

    /// The failure for which the item may be skipped, given whether another item works.
    pub(super) fn failure(&self, another_works: bool) -> Option<Failure> {
        match self.blame {
            Blame::Item(failure) => Some(failure),
            Blame::Unproven { failure, .. } if another_works => Some(failure),
            Blame::Unproven { .. } | Blame::Run => None,
        }
    }

    /// The record of skipping these calls, given whether another item works; `None` if they may not be skipped.
    pub(super) fn skipped(&self, key: Key, calls: &[Call], another_works: bool) -> Option<Skipped> {
        let failure = self.failure(another_works)?;
        let data = match &self.refusal {
            Refusal::Reverts { data, .. } => Bytes::copy_from_slice(&data[..data.len().min(RECORDED_DATA)]),
            _ => Bytes::new(),
        };
        let bytes: usize = calls.iter().map(|call| 52 + call.data.len()).sum();
        let calls = if bytes <= RECORDED_CALL_BYTES { calls.to_vec() } else { Vec::new() };
        Some(Skipped { key, failure, data, calls })
    }

    /// The fault of the first item or event once operations with it alone have reverted, although their dry runs succeeded.
    pub(super) fn reverted_on_chain() -> Self {
        Self::certain(Refusal::Reverts { data: Bytes::new(), gas: 0 }, Failure::RevertedOnChain)
    }

    /// The fault in a failed trial of these calls.
    pub(super) fn from_outcome(outcome: &Outcome, calls: &[Call], gas: u64) -> Self {
        let call = calls.get(outcome.call.saturating_to::<usize>());
        let token = call.map_or_default(|call| Address::from(call.to));
        let sends_ether = call.is_some_and(|call| call.value != [0; 32]);
        let (refusal, failure) = if outcome.returnedFalse {
            (Refusal::ReturnsFalse { token }, Failure::ReturnedFalse)
        } else {
            (Refusal::Reverts { data: outcome.reason.clone(), gas }, Failure::Reverted)
        };
        match outcome.cause {
            FUNDS => Self::blocking_run(Refusal::LacksFunds {
                token: (!sends_ether).then_some(token),
                payer: call.and_then(payer_of),
            }),
            TOKEN => Self::blocking_run(Refusal::TokenStopped { token }),
            ITEM => Self::certain(refusal, failure),
            _ => Self { refusal, blame: Blame::Unproven { failure, contract: call.map(|call| call.to.into()) } },
        }
    }

    /// The fault of calls that need more gas than an operation has.
    pub(super) fn too_large(gas: u64, cap: u64) -> Self {
        let refusal = Refusal::Policy(Breach::Gas { gas, cap: cap.into() });
        Self::unproven(refusal, Failure::TooLarge)
    }
}

/// The gas limit for an operation whose calls used this much in `ItemMeter`.
pub(super) fn estimated_limit(gas: u64, calls: usize) -> u64 {
    with_margin(gas.saturating_add(CALL_OVERHEAD_GAS * calls as u64))
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    pub(super) fn skips_failures(&self) -> bool {
        self.run.workflow.skips_failures()
    }

    /// What the run has spent after these calls.
    #[expect(clippy::result_large_err, reason = "callers keep the fault by value, as an item's result")]
    pub(super) fn spend(&self, session: &Session, spent: &Spent, calls: &[Call]) -> Result<Spent, Fault> {
        let not_allowed = |refusal| Fault::unproven(refusal, Failure::NotAllowed);
        self.permit(session, calls).map_err(not_allowed)?;
        match totals_after(&session.policy, &session.limits, spent, calls) {
            Ok(after) => Ok(Spent { has_redeemed: spent.has_redeemed || calls.iter().any(redeems_grant), ..after }),
            Err(refusal @ Refusal::RunLimit { fits_new_run: true, .. }) => Err(Fault::blocking_run(refusal)),
            Err(refusal) => Err(not_allowed(refusal)),
        }
    }

    /// Tries items in order. Items beyond an operation's gas get no outcome.
    pub(super) async fn try_items(&self, session: &Session, items: &[&[Call]]) -> Result<Vec<Outcome>, RpcError> {
        if items.is_empty() {
            return Ok(Vec::new());
        }
        self.chain.try_items(self.account(), &session.item_trial(items, session.gas)).await
    }

    /// The gas of calls if the real account makes them alone; `None` if they revert.
    pub(super) async fn gas_alone(&self, calls: &[Call], limit: u64) -> Result<Option<u64>, RpcError> {
        Ok(match self.meter(&account::execute(calls), limit).await?.trial {
            Trial::Works { gas } => Some(gas),
            Trial::Fails(_) => None,
        })
    }
}
