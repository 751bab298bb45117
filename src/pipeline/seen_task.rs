//! What the performer learns about a task in another performer's proposal.

use alloy::primitives::B256;

/// A task in another performer's proposal. It is `pub` only because a public message contains it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SeenTask {
    /// Its `SigningDomain::task_id`.
    pub(crate) id: B256,
    pub(crate) pre_verification_gas: u64,
    /// The number of tasks in its batch.
    pub(crate) batch_tasks: usize,
}
