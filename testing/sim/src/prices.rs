//! Checks an executed operation's `preVerificationGas` against the model's bounds.

use ditto_model::PricedBatch;
use ditto_protocol::proposal::ProposedBatch;

/// The chain's price of a byte of call data.
const BYTE_GAS: u64 = 16;

/// What is wrong with the price of a batch's operation.
pub(crate) fn wrong_price(batch: &ProposedBatch, index: usize) -> Option<String> {
    let operation = &batch.tasks.get(index)?.op;
    let paid = operation.pre_verification_gas.saturating_sub(BYTE_GAS * operation.call_data.len() as u64);
    let size = PricedBatch { operations: batch.tasks.len() as u64, is_only_batch: batch.batch_hashes.len() == 1 };
    (!size.fair_prices().contains(&paid)).then(|| format!("paid {paid} gas in {size:?}"))
}
