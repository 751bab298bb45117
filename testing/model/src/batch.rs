//! The terms on which a batch executes: tips, gas limits, sizes, and what its submitter earns. Fees are in wei per gas.

use crate::history::Urgency;
use crate::price::fair_prices;
use crate::violation::BatchViolation;

/// Nodes refuse a transaction that offers more wei in fees.
const FEE_CAP: u128 = 1_000_000_000_000_000_000;
/// What a transaction's gas limit needs besides the limits of its operations.
const TRANSACTION_GAS: u64 = 500_000;
/// Smaller batches do not pay for their certificate at the usual price.
const ECONOMIC_OPERATIONS: u64 = 5;
/// The highest gas limit of a transaction.
const MOST_GAS: u64 = 16_000_000;
/// Operators' estimates differ, so two batches must be one only if they would fit a transaction this many times.
const LEEWAY: u64 = 4;

/// The operations of one proposed batch that one transaction executed.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    pub pin: Pin,
    /// As it was proposed.
    pub shape: Shape,
    /// The batches before and after it in its proposal.
    pub neighbours: Vec<Shape>,
    /// Whether a transaction of the aggregator was recently cancelled or has reverted. Batches may be smaller then.
    pub follows_cancellation: bool,
    pub executed: Vec<Operation>,
    pub receipt: Receipt,
}

/// The block on which a batch was computed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pin {
    pub base_fee: u128,
    /// The network's tip.
    pub usual_tip: u128,
    /// Whether it and the blocks just before it had room for the largest transaction.
    pub has_room: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Shape {
    pub operations: u64,
    /// The sum of their gas limits.
    pub gas: u64,
    /// That of the first one.
    pub tip: u128,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Operation {
    /// The id of its version.
    pub id: u64,
    pub urgency: Urgency,
    /// The limits of its policy.
    pub allowed_fee: u128,
    pub allowed_call_gas: u64,
    /// The number of events or items that it pays one by one.
    pub payments: usize,
    /// The gas of its calls at the pin; `None` without calls.
    pub measured_gas: Option<u64>,
    /// Whether its calls do less work with little gas.
    pub depends_on_gas: bool,
    pub call_gas: u64,
    /// Its `preVerificationGas`, without that for its call data.
    pub price: u64,
    /// The sum of its gas limits.
    pub gas: u64,
    pub tip: u128,
    pub max_fee: u128,
}

/// A submitter's transaction.
#[derive(Clone, Copy, Debug, Default)]
pub struct Receipt {
    /// That of its block.
    pub base_fee: u128,
    pub gas_used: u64,
    /// The payments of its operations, in wei.
    pub earned: u128,
}

impl Batch {
    /// Checks its terms.
    ///
    /// # Errors
    /// Its first violation.
    pub fn judge(&self) -> Result<(), BatchViolation> {
        self.executed.iter().try_for_each(|operation| self.check_operation(operation))?;
        if self.executed.iter().any(|operation| operation.tip != self.shape.tip) {
            return Err(BatchViolation::MixedTips);
        }
        if !self.follows_cancellation && self.neighbours.iter().any(|neighbour| self.should_join(*neighbour)) {
            return Err(BatchViolation::NeedlessSplit);
        }
        let Receipt { base_fee, gas_used, earned } = self.receipt;
        let cost = u128::from(gas_used) * base_fee;
        // The base fee may pass an operation's limit after its transaction was sent.
        let repays = |operation: &Operation| operation.max_fee >= base_fee;
        let is_whole = self.executed.len() as u64 == self.shape.operations;
        if is_whole && self.executed.iter().all(repays) && earned < cost {
            return Err(BatchViolation::NotRepaid { earned, cost });
        }
        Ok(())
    }

    fn check_operation(&self, operation: &Operation) -> Result<(), BatchViolation> {
        let Operation { id, tip, call_gas, price, .. } = *operation;
        let owed = operation.owed_tip(self.pin);
        if tip != owed {
            return Err(BatchViolation::WrongTip { id, paid: tip, owed });
        }
        let fee = self.pin.base_fee + tip;
        if !(fee..=operation.allowed_fee).contains(&operation.max_fee) {
            return Err(BatchViolation::WrongMaxFee { id });
        }
        if let Some(owed) = operation.owed_call_gas().filter(|owed| *owed != call_gas) {
            return Err(BatchViolation::WrongCallGas { id, given: call_gas, owed });
        }
        if !fair_prices(self.shape.operations).contains(&price) {
            return Err(BatchViolation::WrongPrice { id, paid: price });
        }
        // This assumes a fee at which a single payment fits.
        if operation.payments > 1 && u128::from(TRANSACTION_GAS + operation.gas) * fee > FEE_CAP {
            return Err(BatchViolation::OverFeeCap { id });
        }
        Ok(())
    }

    fn should_join(&self, neighbour: Shape) -> bool {
        let gas = LEEWAY * (TRANSACTION_GAS + self.shape.gas + neighbour.gas);
        let fits = gas <= MOST_GAS && u128::from(gas) * (self.pin.base_fee + neighbour.tip) <= FEE_CAP;
        self.shape.operations < ECONOMIC_OPERATIONS && self.shape.tip == neighbour.tip && fits && self.pin.has_room
    }
}

impl Operation {
    fn owed_tip(&self, pin: Pin) -> u128 {
        u128::from(self.urgency.tip).min(self.allowed_fee.saturating_sub(pin.base_fee)).max(pin.usual_tip)
    }

    /// The usual margin is a quarter and 10,000 gas, rounded up to 5,000.
    fn owed_call_gas(&self) -> Option<u64> {
        if self.depends_on_gas {
            return Some(self.allowed_call_gas);
        }
        let usual = (self.measured_gas? * 5 / 4 + 10_000).next_multiple_of(5_000);
        Some((usual + self.urgency.spare_gas).min(self.allowed_call_gas))
    }
}

#[cfg(test)]
mod tests;
