//! The fees that a submission offers, and whether the submitter can afford them.

use std::sync::atomic::Ordering;

use alloy::primitives::U256;
use ditto_chain::{Request, RpcError};
use ditto_protocol::terms::DataPrice;
use ditto_tx::{FeeRule, Fees};
use serde_json::json;

use super::trial::Trial;
use super::{Submit, SubmitError, worth};
use crate::batch::Certified;
use crate::block_space::BlockSpace;
use crate::config::SubmissionConfig;

/// Most times that one order raises its fee because the endpoint has another transaction with this nonce.
const BUMPS: usize = 7;
/// The share of its surplus that a submitter bids in crowded blocks, in percent. The rest pays for cancellations.
const BID_PERCENT: u64 = 75;

pub(super) fn tip_request() -> Request {
    Request::new("eth_maxPriorityFeePerGas", &json!([]))
}

/// Without the method, the lowest configured fee applies. An endpoint that is down is noticed when sending.
pub(super) fn suggested_tip(answer: Result<U256, RpcError>) -> u64 {
    answer.map_or(0, |tip| tip.saturating_to())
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
        let (earned, floor) = (self.earned_price(trial), self.config.min_priority_fee_wei);
        let Some(earned) = earned.filter(|_| space.is_contested()) else {
            // On a rollup, the surplus beyond the operations' own tip is for the data fee, which no trial measures.
            let own = certified.approved_operations().map(|op| op.max_priority_fee).max();
            let own = own.filter(|_| DataPrice::of(self.rpc.chain()).is_some()).and_then(|tip| u64::try_from(tip).ok());
            return Ok(self.fees_with(trial.gas, tip)?.within(earned, floor).within(own, floor));
        };
        let most = earned.saturating_mul(BID_PERCENT) / 100;
        Ok(self.fees_with(trial.gas, tip.max(space.sufficient_tip(most)))?.within(Some(most), floor))
    }

    /// Refuses operations whose fee limits the base fee has passed since their pin, if the submitter would pay the
    /// difference.
    pub(super) fn covers_base_fee(&self, certified: &Certified, trial: &Trial) -> Result<(), SubmitError> {
        let base = self.heads.latest().map_or(0, |head| head.base_fee);
        let (gas, offered) = certified.approved_operations().fold((0_u128, 0_u128), |(gas, offered), op| {
            (gas + u128::from(op.gas()), offered.saturating_add(op.max_fee.saturating_mul(op.gas().into())))
        });
        // The average, so that one operation with a low limit does not hold up its batch.
        let limit = offered / gas.max(1);
        let is_loss = self.earned_price(trial).is_none_or(|surplus| surplus == 0);
        if limit < base && is_loss { Err(SubmitError::FeeLimit { limit }) } else { Ok(()) }
    }

    /// The amount in wei that operations pay above the base fee for each unit of gas of their submission. `None` if
    /// no endpoint answers.
    pub(super) fn earned_price(&self, trial: &Trial) -> Option<u64> {
        let base = self.heads.latest().map_or(0, |head| head.base_fee);
        let price = trial.earned.checked_div(U256::from(trial.used))?;
        Some(u64::try_from(price.saturating_to::<u128>().saturating_sub(base)).unwrap_or(u64::MAX))
    }

    /// A submission that earns too little may wait for lower fees.
    pub(super) fn is_worth_it(&self, certified: &Certified, trial: &Trial, fees: Fees) -> Result<(), SubmitError> {
        let base = self.heads.latest().map_or(0, |head| head.base_fee);
        let cost = u128::from(trial.used).saturating_mul(base.saturating_add(u128::from(fees.priority)));
        // An endpoint that cannot try the submission cannot report its cost either.
        if cost == 0 {
            return Ok(());
        }
        let percent =
            u64::try_from(trial.earned.saturating_to::<u128>().saturating_mul(100) / cost).unwrap_or(u64::MAX);
        let slot_seconds = self.clock.schedule().slot_seconds;
        match worth::waits(&self.config, slot_seconds, &certified.batch, percent, self.clock.now_ms()) {
            Some(wait_ms) => Err(SubmitError::Small { percent, wait_ms }),
            None => Ok(()),
        }
    }

    /// The present fees for a transaction with this much gas.
    pub(super) async fn fees(&self, gas: u64) -> Result<Fees, SubmitError> {
        self.fees_from(gas, 0).await
    }

    /// The same, with at least this tip.
    pub(super) async fn fees_from(&self, gas: u64, least_tip: u64) -> Result<Fees, SubmitError> {
        let offered = self.offered.get(self.head(), self.rpc.ask_for(tip_request())).await;
        self.fees_with(gas, suggested_tip(offered).max(least_tip))
    }

    fn fees_with(&self, gas: u64, tip: u64) -> Result<Fees, SubmitError> {
        let (base, ceiling) = (self.heads.latest().map_or(0, |head| head.base_fee), self.config.max_fee_wei);
        // A fee below the base fee is not mined, and would only block a nonce.
        if base > u128::from(ceiling) {
            return Err(SubmitError::Fees { table: self.right_of_way.table(), base, ceiling });
        }
        let fees = Fees::now(base, tip, self.config.min_priority_fee_wei, ceiling).for_gas(gas, base);
        if self.capped.load(Ordering::Relaxed) && fees.are_too_dear_for(gas) {
            return Err(SubmitError::TooDear { gas, fee: fees.max });
        }
        Ok(fees)
    }

    pub(super) fn balance_request(&self) -> Request {
        Request::new("eth_getBalance", &json!([self.account.address(), "latest"]))
    }

    /// Checked before a nonce is taken: without funds, all further transactions would wait.
    pub(super) fn can_pay(&self, balance: U256, gas: u64, fees: Fees) -> Result<(), SubmitError> {
        let submitter = self.account.address();
        let needed = U256::from(gas).saturating_mul(U256::from(fees.max));
        if balance < needed { Err(SubmitError::Funds { submitter, balance, needed }) } else { Ok(()) }
    }

    pub(super) fn fee_rule(&self) -> FeeRule {
        let SubmissionConfig { fee_bump_percent, max_fee_wei, .. } = self.config;
        FeeRule { bump_percent: fee_bump_percent, ceiling: max_fee_wei, underpriced_retries: BUMPS }
    }
}
