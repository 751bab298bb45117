//! The fees that a submission offers, and whether the submitter can afford them.
//!
//! A first transaction passes on the tip of its operations. Except on rollups, it follows a higher
//! `eth_maxPriorityFeePerGas` with up to three quarters of what the operations pay above the base fee. Crowded blocks
//! can raise the tip as far on any chain, and a replacement there may offer all of that amount.
//!
//! A replacement raises both fees by `fee_bump_percent`, or to the current fees if those are higher. The last one
//! offers the maximum, provided that this is the 10 percent more that nodes require. After that, the transaction is
//! only rebroadcast. The pool's cap on fees also limits replacements, unless the base fee has overtaken the offered
//! fee. A batch above that cap is still offered once, because a node may allow more. After a refusal, such batches wait
//! until fees fall.

use std::sync::atomic::Ordering;

use alloy::primitives::U256;
use ditto_protocol::terms::DataPrice;
use ditto_tx::{FeeRule, Fees, Pool, Submission};

use super::backlog::ChainView;
use super::trial::Trial;
use super::{Submit, SubmitError, worth};
use crate::batch::Certified;
use crate::block_space::BlockSpace;

/// Most times that one order raises its fee because the endpoint has another transaction with this nonce.
const MAX_FEE_BUMPS: usize = 7;
/// The share of its surplus that a submitter bids in crowded blocks, in percent. The rest pays for cancellations.
const BID_PERCENT: u64 = 75;

/// A transaction's fees, and the highest total fee to which they may be raised.
#[derive(Clone, Copy, Debug)]
pub(super) struct Offer {
    pub fees: Fees,
    pub ceiling: u64,
}

impl Submit {
    /// The fees of a certificate's first transaction. In crowded blocks it outbids others as far as its operations pay.
    pub(super) fn first_fees(
        &self,
        certified: &Certified,
        trial: &Trial,
        space: &BlockSpace,
        tip: u64,
    ) -> Result<Fees, SubmitError> {
        let floor = self.config.min_priority_fee_wei;
        let operations_tip = u64::try_from(certified.operations_tip()).unwrap_or(u64::MAX);
        // The operations' own tip is passed on whole, because an owner may have raised it.
        let max_tip = self
            .surplus_per_gas(trial)
            .map(|earned| (earned.saturating_mul(BID_PERCENT) / 100).max(operations_tip.min(earned)));
        let tip = match max_tip {
            Some(max_tip) if space.is_contested() => tip.max(space.sufficient_tip(max_tip)),
            // On a rollup, the surplus beyond the operations' own tip is for the data fee, which no trial measures.
            _ if DataPrice::of(self.rpc.chain()).is_some() => operations_tip,
            _ => tip,
        };
        Ok(self.fees_with(trial.gas, tip.max(operations_tip), self.ceiling(trial))?.within(max_tip, floor))
    }

    /// Refuses operations whose fee limits the base fee has passed since their pin, if the submitter would pay the
    /// difference.
    pub(super) fn ensure_covers_base_fee(&self, certified: &Certified, trial: &Trial) -> Result<(), SubmitError> {
        let base = self.base_fee();
        let mut gas = 0_u128;
        let mut offered = 0_u128;
        for op in certified.approved_operations() {
            gas += u128::from(op.gas());
            offered = offered.saturating_add(op.max_fee.saturating_mul(op.gas().into()));
        }
        // The average, so that one operation with a low limit does not hold up its batch.
        let limit = offered / gas.max(1);
        let is_loss = self.surplus_per_gas(trial).is_none_or(|surplus| surplus == 0);
        if limit < base && is_loss { Err(SubmitError::FeeLimit { limit }) } else { Ok(()) }
    }

    /// The amount in wei that operations pay above the base fee for each unit of gas of their submission. `None` if
    /// the dry run could not measure the gas.
    pub(super) fn surplus_per_gas(&self, trial: &Trial) -> Option<u64> {
        let base = self.base_fee();
        let price = trial.earned.checked_div(U256::from(trial.used))?;
        Some(u64::try_from(price.saturating_to::<u128>().saturating_sub(base)).unwrap_or(u64::MAX))
    }

    /// Postpones a submission that earns too little, and one that is outbid, so that batches with higher tips go first.
    pub(super) fn ensure_worthwhile(
        &self,
        certified: &Certified,
        trial: &Trial,
        fees: Fees,
        view: &ChainView,
    ) -> Result<(), SubmitError> {
        let base = self.base_fee();
        let cost = u128::from(trial.used).saturating_mul(base.saturating_add(u128::from(fees.priority)));
        // An endpoint that cannot try the submission cannot report its cost either.
        if cost == 0 {
            return Ok(());
        }
        let percent =
            u64::try_from(trial.earned.saturating_to::<u128>().saturating_mul(100) / cost).unwrap_or(u64::MAX);
        let slot_seconds = self.clock.schedule().slot_seconds;
        let now_ms = self.clock.now_ms();
        let outbid_wait_ms = Some(view.yields_for(fees.priority, now_ms)).filter(|wait_ms| *wait_ms > 0);
        match worth::waits(&self.config, slot_seconds, &certified.batch, percent, now_ms).or(outbid_wait_ms) {
            Some(wait_ms) => Err(SubmitError::Small { percent, wait_ms }),
            None => Ok(()),
        }
    }

    /// The present fees for a transaction with this much gas, with at least this tip.
    pub(super) async fn fees(&self, gas: u64, min_tip: u64, ceiling: u64) -> Result<Fees, SubmitError> {
        self.fees_with(gas, self.suggested_tip().await.max(min_tip), ceiling)
    }

    /// The endpoint's suggested tip. If the request fails it is 0, so the lowest configured fee applies: not every
    /// endpoint has the method, and one that is down is noticed when sending.
    pub(super) async fn suggested_tip(&self) -> u64 {
        let request = async {
            let answer = self.rpc.suggested_tip().await;
            Ok::<U256, !>(answer.unwrap_or_default())
        };
        let Ok(tip) = self.offered.get(self.head(), request).await;
        tip.saturating_to()
    }

    fn fees_with(&self, gas: u64, tip: u64, ceiling: u64) -> Result<Fees, SubmitError> {
        let base = self.base_fee();
        // A fee below the base fee is not mined, and would only block a nonce.
        if base > u128::from(ceiling) {
            return Err(SubmitError::Fees { table: self.right_of_way.table(), base, ceiling: self.config.max_fee_wei });
        }
        let pool = Pool::new(&self.rpc);
        let fees = pool.trim(Fees::now(base, tip, self.config.min_priority_fee_wei, ceiling), gas, base);
        // A certificate cannot be split, so it is offered until an endpoint has shown that it enforces a cap.
        if self.capped.load(Ordering::Relaxed) && fees.max > pool.cap.most_fee(gas) {
            return Err(SubmitError::TooDear { gas, fee: fees.max });
        }
        Ok(fees)
    }

    /// The highest fee for a submission. Without a measurement, its operations are assumed to repay the base fee.
    pub(super) fn ceiling(&self, trial: &Trial) -> u64 {
        let repaid = trial.earned.checked_div(U256::from(trial.used));
        self.config.ceiling(repaid.map_or(self.base_fee(), |repaid| repaid.saturating_to()))
    }

    /// The highest fee for using up a nonce. Repaid submissions wait behind it, so the default ceiling lets it outbid both
    /// the base fee and the transaction that it cancels.
    pub(super) fn cancel_ceiling(&self, submission: &Submission) -> u64 {
        let calls = submission.signed.iter().filter(|signed| !signed.cancels);
        let outbid = calls.map(|signed| u128::from(signed.max_fee)).fold(self.base_fee(), u128::max);
        self.config.ceiling(outbid.saturating_add(outbid.saturating_mul(self.config.fee_bump_percent.into()) / 100))
    }

    /// The gas limit that the cap on fees allows at present.
    pub(super) fn gas_within_fee_cap(&self, certified: &Certified) -> u64 {
        let tip = certified.approved_operations().map(|op| op.max_priority_fee).max().unwrap_or_default();
        Pool::new(&self.rpc).cap.planned_gas(self.base_fee(), tip)
    }

    pub(super) fn fee_rule(&self, ceiling: u64) -> FeeRule {
        FeeRule { bump_percent: self.config.fee_bump_percent, ceiling, underpriced_retries: MAX_FEE_BUMPS }
    }

    fn base_fee(&self) -> u128 {
        self.heads.latest().map_or(0, |head| head.base_fee)
    }
}
