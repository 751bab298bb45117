//! The limits on the size of a batch's transaction.

use super::NetworkConfig;
use crate::chains::Chain;

/// The compressed size of a batch's transaction without its operations.
pub const COMPRESSED_BATCH_BYTES: usize = 480;
/// If a sequencer skips a batch of at most this size, the size is hardly the cause.
pub const SMALL_BATCH_BYTES: usize = 1_000;
/// The compressed size of an operation without its call data.
const COMPRESSED_OPERATION_BYTES: usize = 65;
/// The OP stack estimates a compressed size as this part of the size after FastLZ.
const FAST_LZ_PER_MILLE: usize = 837;

/// An estimate of what an operation with this call data adds to the compressed size of a transaction. Similar operations
/// add less.
#[must_use]
pub fn compressed_bytes(call_data: &[u8]) -> usize {
    COMPRESSED_OPERATION_BYTES + op_alloy_flz::flz_compress_len(call_data) as usize * FAST_LZ_PER_MILLE / 1_000
}

/// An estimate of the compressed size of a batch whose only operation has this call data.
#[must_use]
pub fn compressed_bytes_alone(call_data: &[u8]) -> usize {
    COMPRESSED_BATCH_BYTES + compressed_bytes(call_data)
}

/// The largest transaction that the target chain accepts.
#[must_use]
pub fn largest_transaction(network: &NetworkConfig) -> usize {
    let chain_limit = Chain::by_id(network.target_chain).and_then(|chain| chain.transaction_bytes);
    chain_limit.unwrap_or(NetworkConfig::TRANSACTION_BYTES)
}
