//! Transaction fees.

use alloy::primitives::U256;
use ditto_tx::{FeeRule, Fees};

use crate::config::ExecutorConfig;
use crate::packing::Success;
use crate::situation::Situation;

/// Fee increase of a replacement, in percent. Nodes require at least ten.
pub const MORE: u64 = 12;

/// Gas that a run sent alone costs beyond its simulation: the transaction's base cost.
const TRANSACTION_GAS: u64 = 21_000;
/// Gas for the entry point's cold state, which only the first run of a simulation includes.
const COLD_GAS: u64 = 19_000;
/// Upper bound of the gas that only the simulation of a run uses. The contracts' tests check it.
const METER_GAS: u64 = 20_000;

/// The rule for replacements. An underpriced run is replaced at a later block, with a new list of workflows.
pub(crate) fn rule(config: &ExecutorConfig) -> FeeRule {
    FeeRule { bump_percent: MORE, ceiling: config.max_fee_wei, underpriced_retries: 0 }
}

/// The fees for the next block: enough for a base fee that has risen by a quarter, which takes two full blocks. `None`
/// if they exceed the configured maximum.
#[must_use]
pub fn fees(now: &Situation, config: &ExecutorConfig) -> Option<Fees> {
    asked(now, config).filter(|fees| fees.max <= config.max_fee_wei)
}

/// The same fees, ignoring the configured maximum. `None` if the chain's base fee is out of range.
#[must_use]
pub fn asked(now: &Situation, config: &ExecutorConfig) -> Option<Fees> {
    // The contract does not reimburse a tip above its limit.
    with_tip(now, now.tip.min(now.terms.maxPriorityFee).max(config.min_priority_fee_wei))
}

/// The fees that any executor can be expected to offer for the next block: the most that the contract reimburses. They
/// depend only on the chain, so all observers of a turn use the same. `None` if a successful run would earn nothing.
#[must_use]
pub fn expected(now: &Situation) -> Option<Fees> {
    with_tip(now, now.terms.maxPriorityFee).filter(|fees| earns(now, fees))
}

/// Whether a successful run is profitable at these fees.
#[must_use]
pub fn earns(now: &Situation, fees: &Fees) -> bool {
    U256::from(now.terms.fixedFee) > U256::from(now.terms.uncompensatedGas) * U256::from(fees.max)
}

/// Whether a run pays for its gas, even if it is sent alone. The entry point reimburses at most the vault's limit plus
/// the fixed gas, and a vault can use more than that by working in `payPrefund`. It can also burn gas in its refund,
/// after its payment was computed.
pub(crate) fn covers_its_gas(now: &Situation, fees: &Fees, run: &Success, paid: U256, is_first: bool) -> bool {
    let reimbursed = run.gas_limit.saturating_add(now.terms.fixedGas.into());
    let unmeasured = TRANSACTION_GAS + if is_first { 0 } else { COLD_GAS };
    let excess = run.gas_used.saturating_add(unmeasured).saturating_sub(reimbursed);
    let unpaid = U256::from(excess) + U256::from(now.terms.uncompensatedGas);
    unpaid * U256::from(fees.max) <= U256::from(now.terms.fixedFee)
        && U256::from(run.gas_used.saturating_sub(METER_GAS)) * U256::from(fees.max) <= paid
}

fn with_tip(now: &Situation, priority: u64) -> Option<Fees> {
    let base = u64::try_from(now.head.base_fee).ok()?;
    Some(Fees { max: base.saturating_add(base / 4).saturating_add(priority), priority })
}
