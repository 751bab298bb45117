//! The ledger's records of tasks and batches.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{B256, Bytes};
use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Verdict;
use ditto_tx::Submission;
use serde::{Deserialize, Serialize};

use crate::batch::{Batch, Certified, PartId};

pub use crate::task_state::TaskState;

/// A task's entry in the ledger.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskRecord {
    /// The batch in which it was proposed.
    pub batch: BatchId,
    /// Its index in the batch.
    pub place: u16,
    /// The part of the batch to which it belongs; 0 until another part takes it.
    #[serde(default)]
    pub part: u16,
    /// The slot in which it was proposed.
    pub slot: Slot,
    /// The occurrence that it executes.
    pub occurrence: Occurrence,
    /// The hash of its operation.
    pub user_op_hash: B256,
    /// When it was first seen, in milliseconds since the Unix epoch.
    pub proposed_ms: u64,
    /// When it ended, in milliseconds since the Unix epoch; 0 before.
    pub ended_ms: u64,
    #[serde(flatten)]
    pub state: TaskState,
}

/// The certificate of a batch or part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateRecord {
    /// The verdicts, one byte per task.
    pub verdicts: Bytes,
    /// Indices in the operator set.
    pub signers: Vec<u32>,
    /// Number of members in that set.
    pub members: u32,
    /// The sum of their signatures, uncompressed.
    pub signature: Bytes,
}

impl CertificateRecord {
    /// Whether it approves or rejects the task at this index.
    #[must_use]
    pub fn decides(&self, index: u16) -> bool {
        self.verdicts.get(usize::from(index)).is_some_and(|byte| *byte != Verdict::Abstain.byte())
    }
}

/// A batch, or a part of it, with open tasks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BatchRecord {
    /// The batch's message, as gossiped.
    pub wire: Bytes,
    /// The last second of its validity.
    pub valid_until: u64,
    /// The chain's head when it was proposed; none of its operations can be in an earlier block.
    pub since_block: u64,
    /// When it was first seen, in milliseconds since the Unix epoch.
    pub seen_ms: u64,
    /// Its certificate, once there is one.
    pub certificate: Option<CertificateRecord>,
    /// The chain refused the certificate at the last attempt, because its signers lost power: another may replace
    /// it.
    #[serde(default)]
    pub powerless: bool,
    /// Its transaction, once there is one.
    pub submission: Option<Submission>,
    /// Why tasks (by index) have not executed so far: the reason of their end, if nothing better happens.
    pub notes: BTreeMap<u16, String>,
}

/// A batch, or a part of it, to resume after a restart.
#[derive(Clone, Debug)]
pub struct Unfinished {
    pub batch: Arc<Batch>,
    pub part: u16,
    pub certified: Option<Arc<Certified>>,
    /// The chain refused the certificate because its signers lost power.
    pub powerless: bool,
    pub submission: Option<Submission>,
    /// The chain's head when it was proposed.
    pub since_block: u64,
    /// Why tasks (by index) have not executed so far.
    pub notes: BTreeMap<u16, String>,
}

impl Unfinished {
    #[must_use]
    pub fn id(&self) -> PartId {
        PartId { batch: self.batch.id, part: self.part }
    }
}
