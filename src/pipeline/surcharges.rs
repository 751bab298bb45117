//! Applies and recognises the [`Surcharge`] of a small batch. It is the only part of an operation that does not follow
//! from the pins, so operators build the operation without it.

use alloy::primitives::{B256, keccak256};
use ditto_protocol::internal::Surcharge;
use ditto_protocol::proposal::ProposedBatch;
use ditto_protocol::task::{Task, TaskHashes};

/// The task with more `preVerificationGas`.
pub(super) fn added(task: &Task, gas: u64) -> Task {
    let mut task = task.clone();
    task.op.pre_verification_gas = task.op.pre_verification_gas.saturating_add(gas);
    task
}

/// The number of operations that share a batch's certificate, if it may have a surcharge. A proposal with several
/// batches has none, so a performer gains nothing by splitting one.
pub(super) fn sharers(batch: &ProposedBatch) -> Option<usize> {
    Some(batch.tasks.len()).filter(|count| batch.batch_hashes.len() == 1 && *count <= Surcharge::MOST_OPERATIONS)
}

/// Identifies a task in a batch of this size.
pub(super) fn id_among(hashes: &TaskHashes, sharers: usize) -> B256 {
    keccak256([&hashes.id()[..], &(sharers as u64).to_be_bytes()].concat())
}
