//! Checks in every round whether a payment to stakers is due on L1, and whether governance can fund it.

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::Address;
use ditto_chain::Rpc;
use ditto_stake::bindings::slasher::Slasher::Message as L1Message;
use ditto_stake::convictions::L1Contracts;
use ditto_stake::rewards::RewardsReader;
use ditto_stake::stakers::{Funds, StakerPay};
use ditto_stake::{L1Block, ReadError, unlisted_strategies};

use super::Report;

/// Computes the payments to stakers on L1, from their operators' earnings on the target chain.
pub struct Stakers {
    l1: Arc<Rpc>,
    /// `AvsGovernance`.
    governance: Address,
    /// The target chain's OBLS.
    obls: Address,
    report: Report,
}

impl Stakers {
    #[must_use]
    pub fn new(l1: Arc<Rpc>, governance: Address, obls: Address, report: Report) -> Self {
        Self { l1, governance, obls, report }
    }

    /// The payment that follows from the certified earnings on the target chain at a block, and from L1's state; `None`
    /// when none is due, or governance cannot fund it.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn look(
        &self,
        books: &RewardsReader,
        now: BlockNumHash,
        block: L1Block,
    ) -> Result<Option<L1Message>, ReadError> {
        // Only a report: the contract decides whether a payment passes.
        match unlisted_strategies(&self.l1, self.governance, block.hash).await {
            Ok(strategies) => self.report.unlisted(strategies),
            Err(error) => tracing::debug!(%error, "EigenLayer's whitelist is read in a later round"),
        }
        let rewards = (books.chain.rpc().chain(), books.rewards);
        let Some(pay) = StakerPay::find(&self.l1, self.governance, block.hash, rewards).await? else {
            self.report.funds(None);
            return Ok(None);
        };
        let (due, funds) = futures::try_join!(pay.due(), pay.funds())?;
        self.report.funds(Some(funds));
        // Earnings cannot be certified up to a future time.
        if due > block.timestamp {
            return Ok(None);
        }
        let Some(contracts) = L1Contracts::find(&self.l1, self.governance, block).await? else { return Ok(None) };
        let Some((until, work)) = pay.work(due, books, (self.obls, now), &contracts).await? else { return Ok(None) };
        let payment = pay.cost(work.clone()).await?;
        if payment.is_zero() {
            return Ok(Some(pay.call(due, until, work)));
        }
        let funds = Funds { payment, ..funds };
        self.report.funds(Some(funds));
        Ok(funds.suffice().then(|| pay.call(due, until, work)))
    }
}

#[cfg(test)]
mod tests;
