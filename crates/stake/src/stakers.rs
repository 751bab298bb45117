//! Pay for stakers, whose stake the operators work with.
//!
//! Operators are paid on the target chains ([`crate::rewards`]), and stakers are on L1. Where governance there wants it, stakers are
//! paid for the same work: operators pass on the certified sums as a message for L1 ([`crate::Message::OnL1`]), and
//! `StakerPayments` gives EigenLayer a token for what is new in them. Sums are since the beginning, so a message that is lost,
//! or comes late, costs nobody anything. Reasons: `docs/decisions/0025-stakers-are-paid-on-l1.md`.

use alloy::eips::BlockNumHash;
use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;

use crate::ReadError;
use crate::bindings::governance::AvsGovernance::stakerPaymentsCall;
use crate::bindings::messages::MessageHandler::Message as L1Message;
use crate::bindings::payments::StakerPayments::{Work, costOfCall, dueFromCall, fundsForCall, payCall};
use crate::bindings::treasury::Rewards::lastCertifiedCall;
use crate::convictions::{Court, known};
use crate::rewards::{Books, Earned};

/// The pay for the work that one contract `Rewards` knows, at a block of L1.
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
    /// What governance still gives.
    pub available: U256,
    /// What a payment takes: the one that is due, or else the last one.
    pub payment: U256,
}

impl Funds {
    /// How many payments there is money for; `None` before the first one, as long as there is some.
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
        let named = known(l1.call(governance, &stakerPaymentsCall {}, block).await)?;
        let source = keccak256((U256::from(chain), rewards).abi_encode());
        Ok(named.filter(|named| !named.is_zero()).map(|contract| Self { l1, block, contract, source }))
    }

    /// The Unix time from which the next payment is due.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn due(&self) -> Result<u64, RpcError> {
        self.l1.call(self.contract, &dueFromCall { source: self.source }, self.block).await
    }

    /// What there is, and what the last payment took.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn funds(&self) -> Result<Funds, RpcError> {
        let funds = self.l1.call(self.contract, &fundsForCall { source: self.source }, self.block).await?;
        Ok(Funds { available: funds.available, payment: funds.last })
    }

    /// What operators had certified on the target chain at block `now`, by their addresses on L1, and the Unix time up to which it
    /// counts; `None` as long as that is before the payment is due. `obls` is the target chain's.
    ///
    /// # Errors
    /// When there is no answer, or the event does not show what the contract has.
    pub async fn work(
        &self,
        due: u64,
        books: &Books,
        (obls, now): (Address, BlockNumHash),
        court: &Court,
    ) -> Result<Option<(u64, Vec<Work>)>, ReadError> {
        let target = books.chain.rpc();
        let epoch = target.call(books.rewards, &lastCertifiedCall {}, now.hash).await?.epoch;
        let until = books.epochs().await?.end(epoch);
        if epoch == 0 || until < due {
            return Ok(None);
        }
        let one = |earned: Earned| async move {
            // Who submits is paid for its gas, and needs no stake.
            let wei = earned.as_performer.saturating_add(earned.as_attester);
            let call = OBLS::operatorOfCall { controller: earned.account };
            let key = target.call(obls, &call, now.hash).await?.member.key;
            if wei == 0 || key.is_empty() {
                return Ok::<_, RpcError>(None);
            }
            let operator = court.operator(self.l1, keccak256(key)).await?;
            Ok((!operator.is_zero()).then(|| Work { operator, earned: U96::saturating_from(wei) }))
        };
        let all = books.standing_at(now).await?.sums.list();
        let mut work: Vec<Work> = try_join_all(all.into_iter().map(one)).await?.into_iter().flatten().collect();
        work.sort_unstable_by_key(|work| work.operator);
        Ok(Some((until, work)))
    }

    /// What the payment for this work takes.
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
