//! What a transaction offers.

use alloy::primitives::U256;
use ditto_settlement::tx::Fees;

use crate::config::ExecutorConfig;
use crate::situation::Situation;

/// How much more a replacement offers, in percent. Nodes want ten.
pub const MORE: u64 = 12;

/// The fees for the next block: enough for a base fee that has risen by a quarter, which takes two full blocks. `None`
/// while the chain is dearer than configured.
#[must_use]
pub fn fees(now: &Situation, config: &ExecutorConfig) -> Option<Fees> {
    asked(now, config).filter(|fees| fees.max <= config.max_fee_wei)
}

/// The same, whatever they are. `None` if the chain's base fee is out of range.
#[must_use]
pub fn asked(now: &Situation, config: &ExecutorConfig) -> Option<Fees> {
    // What is above the contract's limit is not paid back.
    with_tip(now, now.tip.min(now.terms.maxPriorityFee).max(config.min_priority_fee_wei))
}

/// What every executor can be expected to offer for the next block: all that the contract pays back. This follows from the
/// chain alone, so that all who watch another one's turn ask the same. `None` while a success would earn nothing.
#[must_use]
pub fn expected(now: &Situation) -> Option<Fees> {
    with_tip(now, now.terms.maxPriorityFee).filter(|fees| earns(now, fees))
}

/// Whether a success earns something at these fees.
#[must_use]
pub fn earns(now: &Situation, fees: &Fees) -> bool {
    U256::from(now.terms.fixedFee) > U256::from(now.terms.uncompensatedGas) * U256::from(fees.max)
}

fn with_tip(now: &Situation, priority: u64) -> Option<Fees> {
    let base = u64::try_from(now.head.base_fee).ok()?;
    Some(Fees { max: base.saturating_add(base / 4).saturating_add(priority), priority })
}
