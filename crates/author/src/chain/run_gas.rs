//! The gas that a run needs from its payer and from a transaction, whatever the fee.

use alloy::primitives::U256;
use ditto_evaluator::{Built, lone_gas};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::{Chain, FeeCap};

use crate::chain::block::Block;
use crate::chain::cost;

/// The hook's reserve in a transaction with one operation, by a new network's gas terms.
const RESERVE_GAS: u64 = 90_000;

/// Measured in a dry run, for a run that is alone in its batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RunGas {
    /// The gas limits of its smallest operation, for which the EntryPoint takes a prefund.
    pub(crate) prefunded: u64,
    /// The gas that all of its operations pay for; zero if only the prefund is known.
    pub(crate) charged: u64,
    /// The gas limit of the smallest transaction that operators build for it.
    pub(crate) transaction: u64,
    /// The ether that its calls send, in wei.
    pub(crate) sent: U256,
    pub(crate) parts: Option<Parts>,
    /// Its prefund in wei, if its calls get the policy's whole limit because their work depends on the gas that is left.
    pub full_prefund: Option<U256>,
}

/// How a run splits into more operations as fees rise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Parts {
    /// The run's items, and those in the measured operation.
    items: u64,
    measured_items: u64,
    /// The transaction's gas with one item, and for each further one.
    first_gas: u64,
    item_gas: u64,
    /// The gas that each operation pays for besides its items.
    overhead: u64,
}

impl Parts {
    fn new(built: &Built, measured_items: u64, first_gas: u64, block: &Block) -> Self {
        Self {
            items: built.trailer.part.as_ref().map_or(0, |part| part.open_before()).max(measured_items),
            measured_items,
            first_gas,
            item_gas: lone_gas(built).saturating_sub(first_gas) / measured_items.saturating_sub(1).max(1),
            overhead: block.rules.terms.pre_verification_gas + built.certificate.surcharge(1) + cost::OVERHEAD_GAS,
        }
    }

    /// The gas of the further operations that this fee causes.
    fn further_gas(&self, fee: u128) -> u64 {
        let room = FeeCap::DEFAULT.planned_gas(fee, 0).saturating_sub(self.first_gas);
        let fitting = (1 + room / self.item_gas.max(1)).min(self.measured_items);
        (self.items.div_ceil(fitting) - self.items.div_ceil(self.measured_items)).saturating_mul(self.overhead)
    }
}

impl RunGas {
    /// Estimates it for an operation with this many separable items or events, which are assumed to be alike.
    pub(crate) fn estimate(built: &Built, items: usize, block: &Block) -> Self {
        let operation = &built.task.op;
        let usual_validation = cost::operation(block, 0, &[], None).verification_gas;
        let items_gas = operation.call_gas
            + NetworkConfig::calldata_gas(&operation.call_data)
            + operation.verification_gas.saturating_sub(usual_validation);
        let other_items_gas = items_gas - items_gas / items.max(1) as u64;
        let prefunded = cost::prefunded_gas(built).saturating_sub(other_items_gas);
        let mut transaction = measured_limit(built, block).min(lone_gas(built));
        let mut parts = None;
        if items > 1 {
            let first_gas = with_one_item(built, other_items_gas, block);
            transaction = transaction.min(first_gas);
            parts = Some(Parts::new(built, items as u64, first_gas, block));
        }
        let sent =
            built.calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(U256::ZERO, U256::saturating_add);
        Self { prefunded, charged: 0, transaction, sent, parts, full_prefund: None }
    }

    /// The whole run's cost in wei, at this fee per gas.
    pub(crate) fn cost_at(&self, fee: u128) -> U256 {
        let further = self.parts.map_or(0, |parts| parts.further_gas(fee));
        U256::from(self.charged.saturating_add(further)) * U256::from(fee)
    }

    /// Adds the whole run's cost at the block's fee.
    pub(crate) fn with_cost(self, run_wei: U256, built: &Built, block: &Block) -> Self {
        Self {
            charged: run_wei.checked_div(cost::effective_fee(built, block)).unwrap_or_default().saturating_to(),
            ..self
        }
    }
}

/// Estimates the limit that a submitter measures: the gas that is used, the calls' limit, the reserve, and a fifteenth more.
fn measured_limit(built: &Built, block: &Block) -> u64 {
    let operation = &built.task.op;
    let certificate = Chain::for_terms(block.rules.chain).certificate_gas;
    // The certificate and the reserve each include a new storage slot.
    let overhead = certificate + RESERVE_GAS + block.rules.storage.validation_gas(0, false);
    let sum = overhead + built.gas_used + NetworkConfig::calldata_gas(&operation.call_data) + operation.call_gas;
    sum + sum / 15
}

/// The gas by which operators decide whether a part of one item fits the cap on fees.
fn with_one_item(built: &Built, other_items_gas: u64, block: &Block) -> u64 {
    let whole = lone_gas(built);
    let data = NetworkConfig::calldata_gas(&built.task.op.call_data);
    let average = whole.saturating_sub(other_items_gas + other_items_gas / 15 + data);
    let fitting = FeeCap::DEFAULT.most_gas(cost::effective_fee(built, block).saturating_to());
    // The evaluator would have built a smaller part, so not even the first item fits now.
    if whole > fitting { average.max(fitting + 1) } else { average }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_pays_for_more_operations_as_fees_rise() {
        let parts =
            Parts { items: 200, measured_items: 100, first_gas: 1_050_000, item_gas: 50_000, overhead: 350_000 };
        let further_operations = |gwei: u128| parts.further_gas(gwei * 1_000_000_000) / parts.overhead;
        assert_eq!([0, 100, 400, 900].map(further_operations), [0, 0, 8, 198]);
    }
}
