//! Tasks: the units that a performer proposes and attesters judge.
//!
//! A [`Task`] is the ERC-4337 operation for an [`Occurrence`], with the terms of its consent, the evidence that
//! triggered it, and the proof of the computation.

use alloy_core::primitives::{B256, Bytes, keccak256};
use serde::{Deserialize, Serialize};

use crate::evidence::{Observation, hash_evidence};
use crate::occurrence::{MARK, halves};
use crate::userop::{PackedUserOperation, UserOperation};

pub use crate::occurrence::{Occurrence, Region, Share, WorkflowId};
pub use crate::userop::ConsentTerms;

/// Most signed values of a task, and so most feeds of a workflow.
pub const MAX_INPUTS: usize = 4;
/// Most bytes of a signed value. A Pyth update with 19 signatures has about 1,700.
pub const MAX_INPUT_BYTES: usize = 4_096;

/// The proposed operation of one occurrence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    /// The executed occurrence.
    pub occurrence: Occurrence,
    /// The operation that executes it.
    pub op: UserOperation,
    /// The terms of the consent.
    pub terms: ConsentTerms,
    /// The observations on the chains that triggered it.
    pub evidence: Vec<Observation>,
    /// The signed values that its run used, ordered by the names of their feeds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inputs: Vec<Bytes>,
    /// Hash over all other inputs and results of the simulation; see [`ProofOfTask`].
    pub run: B256,
}

impl Task {
    /// The task's operation in the contracts' encoding.
    #[must_use]
    pub fn packed(&self) -> PackedUserOperation {
        self.op.packed(&self.terms, self.occurrence)
    }

    /// Whether the operation's nonce matches the occurrence: its own lane, or the workflow's lane with the slot's
    /// mark.
    #[must_use]
    pub fn is_of_its_occurrence(&self) -> bool {
        // The lowest limb is the sequence, and the other three are the key.
        let [_, key_low, _, key_high] = *self.op.nonce.as_limbs();
        let [last, _] = halves(key_low);
        let [_, first] = halves(key_high);
        // The lane is the key's last 32 bits, the first 24 before a zero byte, or the last 16 of a key that begins with
        // 0x0001 (`nonce_keys`).
        let is_in = |lane: u32| last == lane || first == lane << 8 || (first >> 16 == 1 && last << 16 == lane << 16);
        let marked = self.op.verification_gas % MARK == self.occurrence.slot % MARK;
        // The occurrence's own lane is a hash, so it is checked last.
        (marked && is_in(self.occurrence.workflow_lane())) || is_in(self.occurrence.lane())
    }

    /// The proof of task: keccak256 over [`Self::run`], the hash of the evidence, and the terms with the
    /// occurrence. The performer signs it together with the operation's hash, which does not cover terms and
    /// occurrence. So a peer that forwards a task cannot change any part of it. Without this, votes on changed terms
    /// would make honest attesters look like forgers.
    #[must_use]
    pub fn proof(&self) -> B256 {
        let terms = self.terms.encode(self.occurrence);
        keccak256([self.run.as_slice(), self.evidence_hash().as_slice(), &terms].concat())
    }

    /// The hash of the evidence, followed by the hashes of the signed values if there are any.
    #[must_use]
    pub fn evidence_hash(&self) -> B256 {
        let observed = hash_evidence(&self.evidence);
        if self.inputs.is_empty() {
            return observed;
        }
        let words: Vec<B256> = std::iter::once(observed).chain(self.inputs.iter().map(keccak256)).collect();
        keccak256(words.concat())
    }
}

/// The hashes by which a batch's hash covers a task ([`SigningDomain::hashes`](crate::consent::SigningDomain::hashes)).
/// Callers that need them repeatedly compute them once, from the task itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskHashes {
    /// The userOpHash.
    pub operation: B256,
    /// The proof of task.
    pub proof: B256,
}

impl TaskHashes {
    /// Identifies the task by everything that attesters compare: the operation, and the proof with the terms of its
    /// consent.
    #[must_use]
    pub fn id(&self) -> B256 {
        keccak256([self.operation, self.proof].concat())
    }
}

/// All inputs and results of a simulation, except the trigger's evidence. Hashed into [`Task::run`].
#[derive(Clone, Copy, Debug)]
pub struct ProofOfTask {
    /// The occurrence.
    pub occurrence: Occurrence,
    /// keccak256 of the published code.
    pub code_hash: B256,
    /// The engine that ran it.
    pub engine_id: B256,
    /// keccak256 of the published triggers.
    pub trigger: B256,
    /// Hash of the block pins.
    pub pins: B256,
    /// Hash of the reads and their answers, in the order of the requests.
    pub reads: B256,
    /// keccak256 of the operation's call data.
    pub call_data: B256,
    /// The operation.
    pub user_op_hash: B256,
}

impl ProofOfTask {
    /// keccak256 over [`Self::words`].
    #[must_use]
    pub fn hash(&self) -> B256 {
        keccak256(self.words())
    }

    /// The fields, each as a 32-byte word, in the order of their declaration.
    #[must_use]
    pub fn words(&self) -> [u8; 8 * 32] {
        let mut words = [0; 8 * 32];
        let number = B256::from(self.occurrence.number());
        let fields = [
            number,
            self.code_hash,
            self.engine_id,
            self.trigger,
            self.pins,
            self.reads,
            self.call_data,
            self.user_op_hash,
        ];
        for (word, field) in words.as_chunks_mut().0.iter_mut().zip(fields) {
            *word = field.0;
        }
        words
    }
}
