//! Payments to the stakers who delegate to the operators.
//!
//! Operators are paid on the target chains ([`crate::rewards`]), and stakers are on L1. If L1 governance enables it,
//! stakers are paid for the same work: operators relay the certified sums as a message for L1
//! ([`crate::Message::OnL1`]), and `StakerPayments` pays EigenLayer a token for their increase. Sums are cumulative, so
//! a lost or late message loses no payment. Reasons: `docs/spec/decisions/0025-stakers-are-paid-through-eigenlayer.md`.

use alloy::eips::BlockNumHash;
use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;

use crate::ReadError;
use crate::bindings::governance::AvsGovernance::stakerPaymentsCall;
use crate::bindings::payments::StakerPayments::{Work, costOfCall, dueFromCall, fundsForCall, payCall};
use crate::bindings::slasher::Slasher::Message as L1Message;
use crate::bindings::treasury::Rewards::lastCertifiedCall;
use crate::convictions::L1Contracts;
use crate::rewards::{Earned, RewardsReader};

/// The staker payments for the work recorded in one `Rewards` contract, at an L1 block.
#[derive(Clone, Copy, Debug)]
pub struct StakerPay<'a> {
    l1: &'a Rpc,
    block: B256,
    /// `StakerPayments`.
    contract: Address,
    /// The name by which L1 knows the contract `Rewards`.
    source: B256,
}

/// Tokens for stakers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Funds {
    /// The remaining amount that governance provides.
    pub available: U256,
    /// The cost of a payment: the one that is due, or else the last one.
    pub payment: U256,
}

impl Funds {
    /// How many payments the funds cover; `None` if there are funds but no payment has a known cost yet.
    #[must_use]
    pub fn payments(&self) -> Option<f64> {
        if self.available.is_zero() {
            return Some(0.0);
        }
        (!self.payment.is_zero()).then(|| f64::from(self.available) / f64::from(self.payment))
    }

    /// Whether the payment can be made.
    #[must_use]
    pub fn suffice(&self) -> bool {
        self.payment <= self.available
    }
}

impl<'a> StakerPay<'a> {
    /// Finds the contract that `AvsGovernance` names; `None` where stakers are not paid. `rewards` is the target chain's id and its
    /// contract.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn find(
        l1: &'a Rpc,
        governance: Address,
        block: B256,
        (chain, rewards): (u64, Address),
    ) -> Result<Option<Self>, RpcError> {
        let contract = l1.call(governance, &stakerPaymentsCall {}, block).await?;
        let source = keccak256((U256::from(chain), rewards).abi_encode());
        Ok((!contract.is_zero()).then_some(Self { l1, block, contract, source }))
    }

    /// The Unix time from which the next payment is due.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn due(&self) -> Result<u64, RpcError> {
        self.l1.call(self.contract, &dueFromCall { source: self.source }, self.block).await
    }

    /// The available funds, and the cost of the last payment.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn funds(&self) -> Result<Funds, RpcError> {
        let funds = self.l1.call(self.contract, &fundsForCall { source: self.source }, self.block).await?;
        Ok(Funds { available: funds.available, payment: funds.last })
    }

    /// The work certified on the target chain at block `now`, by the operators' L1 addresses, and the Unix time up to
    /// which it counts; `None` while that time is before the payment is due. `obls` is the target chain's.
    ///
    /// # Errors
    /// When there is no answer, or the event does not match the contract's state.
    pub async fn work(
        &self,
        due: u64,
        reader: &RewardsReader,
        (obls, now): (Address, BlockNumHash),
        l1_contracts: &L1Contracts,
    ) -> Result<Option<(u64, Vec<Work>)>, ReadError> {
        let target = reader.chain.rpc();
        let epoch = target.call(reader.rewards, &lastCertifiedCall {}, now.hash).await?.epoch;
        let until = reader.epochs().await?.end(epoch);
        if epoch == 0 || until < due {
            return Ok(None);
        }
        let work_of = |earned: Earned| async move {
            // A submitter is paid for its gas, and needs no stake.
            let wei = earned.as_performer.saturating_add(earned.as_attester);
            let call = OBLS::operatorOfCall { controller: earned.account };
            let key = target.call(obls, &call, now.hash).await?.member.key;
            if wei == 0 || key.is_empty() {
                return Ok::<_, RpcError>(None);
            }
            let operator = l1_contracts.operator(self.l1, keccak256(key)).await?;
            Ok((!operator.is_zero()).then(|| Work { operator, earned: U96::saturating_from(wei) }))
        };
        let all = reader.standing_at(now).await?.sums.list();
        let mut work: Vec<Work> = try_join_all(all.into_iter().map(work_of)).await?.into_iter().flatten().collect();
        work.sort_unstable_by_key(|work| work.operator);
        Ok(Some((until, work)))
    }

    /// The cost of the payment for this work.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn cost(&self, work: Vec<Work>) -> Result<U256, RpcError> {
        self.l1.call(self.contract, &costOfCall { source: self.source, work }, self.block).await
    }

    /// The call that pays for work up to `until`, when it was `due`.
    #[must_use]
    pub fn call(&self, due: u64, until: u64, work: Vec<Work>) -> L1Message {
        // Sums may have grown since others signed them. L1 takes one message for each payment.
        let id = keccak256((self.contract, self.source, due).abi_encode());
        L1Message { id, to: self.contract, data: payCall { source: self.source, until, work }.abi_encode().into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn funds_last_for_some_payments() {
        let funds = |available, payment| Funds { available: U256::from(available), payment: U256::from(payment) };
        assert_eq!(funds(0, 0).payments(), Some(0.0), "governance has not allowed any yet");
        assert_eq!(funds(9, 0).payments(), None);
        assert_eq!(funds(9, 4).payments(), Some(2.25));
        assert!(funds(4, 4).suffice() && !funds(3, 4).suffice());
    }
}
