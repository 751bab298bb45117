//! Proposals: a slot's tasks, cut into batches.
//!
//! A performer signs one proposal per slot and target chain. Its `tasks` field commits to the list of batch hashes,
//! so a slot with more tasks than one transaction can execute still has one proposal: two different proposals of
//! one performer for one slot are a fault, however many batches they have. Each batch is gossiped, voted on and
//! submitted separately, with the proposal's header and the hashes of all batches.

use alloy_core::primitives::{B256, U256, keccak256};
use serde::{Deserialize, Serialize};

use crate::consent::{Proposal, SigningDomain};
use crate::signers::has_signed;
pub use crate::signers::recover;
use crate::task::{Task, TaskHashes};

/// Most tasks in a batch: the AttestationCenter keeps one bit per task in one word.
pub const MAX_TASKS: usize = 256;
/// Most batches in a proposal.
pub const MAX_BATCHES: usize = 64;
/// Most bytes of an operation's call data. Two such operations fit into a gossiped message, so a large one never
/// blocks a batch of others.
pub const MAX_CALL_DATA: usize = 64 * 1024;
/// Most chains in a slot's pins.
pub const MAX_PINS: usize = 32;

/// The block at which a slot reads a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Pin {
    /// EIP-155 chain id.
    pub chain_id: u64,
    pub number: u64,
    pub hash: B256,
}

/// keccak256 over (chain id, number, hash), each a 32-byte word, in ascending order of the chain id.
#[must_use]
pub fn hash_pins(pins: &[Pin]) -> B256 {
    let mut sorted = pins.to_vec();
    sorted.sort_unstable();
    let mut bytes = Vec::with_capacity(sorted.len() * 96);
    for pin in sorted {
        bytes.extend_from_slice(&U256::from(pin.chain_id).to_be_bytes::<32>());
        bytes.extend_from_slice(&U256::from(pin.number).to_be_bytes::<32>());
        bytes.extend_from_slice(pin.hash.as_slice());
    }
    keccak256(bytes)
}

/// keccak256 over (userOpHash, proof of task) of every task, in order.
#[must_use]
pub fn hash_batch(domain: &SigningDomain, tasks: &[Task]) -> B256 {
    hash_tasks(tasks.iter().map(|task| domain.hashes(task)))
}

/// As [`hash_batch`], from the tasks' known hashes.
#[must_use]
pub fn hash_tasks(tasks: impl IntoIterator<Item = TaskHashes>) -> B256 {
    let words: Vec<B256> = tasks.into_iter().flat_map(|task| [task.operation, task.proof]).collect();
    keccak256(words.concat())
}

/// keccak256 over the batch hashes: the value of a proposal's `tasks`.
#[must_use]
pub fn hash_batches(hashes: &[B256]) -> B256 {
    keccak256(hashes.concat())
}

/// One batch of a signed proposal: the unit of gossip, votes and submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProposedBatch {
    /// The signed message.
    pub proposal: Proposal,
    /// The performer's signature over the proposal's digest.
    pub signature: [u8; 65],
    /// The engine that the performer simulated with.
    pub engine_id: B256,
    /// The blocks at which the slot was simulated.
    pub pins: Vec<Pin>,
    /// The hashes of all the proposal's batches.
    pub batch_hashes: Vec<B256>,
    /// This batch's index among them.
    pub index: u16,
    pub tasks: Vec<Task>,
}

/// Identifies a batch permanently: the proposal's digest and the batch's index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BatchId {
    /// EIP-712 digest of the proposal.
    pub proposal: B256,
    /// The batch's index in the proposal.
    pub index: u16,
}

impl std::fmt::Display for BatchId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [a, b, c, d, ..] = self.proposal.0;
        write!(f, "{a:02x}{b:02x}{c:02x}{d:02x}/{}", self.index)
    }
}

/// Why a proposed batch is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// No task, or more than a transaction takes.
    #[error("a batch holds 1 to {MAX_TASKS} tasks")]
    TaskCount,
    /// The batch's hash is not in the list of batch hashes at its index.
    #[error("the batch's hash differs from the one listed at its index")]
    BatchHash,
    /// The proposal commits to other batch hashes.
    #[error("the proposal commits to other batch hashes")]
    TasksHash,
    /// The proposal commits to other pins.
    #[error("the proposal commits to other pins")]
    PinsHash,
    /// The proposal is for another chain.
    #[error("the proposal is for another chain")]
    TargetChain,
    /// The signature is invalid, or not the performer's.
    #[error("the signature is not the performer's")]
    Signature,
    /// The batch has two tasks of one occurrence.
    #[error("the batch contains an occurrence twice")]
    Duplicate,
}

impl ProposedBatch {
    /// The batch's id.
    #[must_use]
    pub fn id(&self, domain: &SigningDomain) -> BatchId {
        BatchId { proposal: domain.proposal_digest(&self.proposal), index: self.index }
    }

    /// Checks everything that needs no further knowledge: counts, hashes, chain and signature. Cheap checks come
    /// first.
    ///
    /// # Errors
    /// When the batch is invalid.
    pub fn check(&self, domain: &SigningDomain) -> Result<BatchId, Malformed> {
        self.check_and_hash(domain).map(|(id, _)| id)
    }

    /// As [`Self::check`]. Also returns the hashes of the tasks, which the check has to compute.
    ///
    /// # Errors
    /// When the batch is invalid.
    pub fn check_and_hash(&self, domain: &SigningDomain) -> Result<(BatchId, Vec<TaskHashes>), Malformed> {
        if self.tasks.is_empty() || self.tasks.len() > MAX_TASKS {
            return Err(Malformed::TaskCount);
        }
        if self.proposal.targetChainId != U256::from(domain.chain_id) {
            return Err(Malformed::TargetChain);
        }
        let mut occurrences: Vec<_> = self.tasks.iter().map(|task| task.occurrence).collect();
        occurrences.sort_unstable();
        if occurrences.windows(2).any(|pair| pair[0] == pair[1]) {
            return Err(Malformed::Duplicate);
        }
        if hash_batches(&self.batch_hashes) != self.proposal.tasks {
            return Err(Malformed::TasksHash);
        }
        let pins = hash_pins(&self.pins);
        if pins != self.proposal.pins && checked_pins(&self.pins, pins, domain.chain_id) != self.proposal.pins {
            return Err(Malformed::PinsHash);
        }
        let tasks: Vec<TaskHashes> = self.tasks.iter().map(|task| domain.hashes(task)).collect();
        if self.batch_hashes.get(usize::from(self.index)) != Some(&hash_tasks(tasks.iter().copied())) {
            return Err(Malformed::BatchHash);
        }
        let id = self.id(domain);
        if !has_signed(self.proposal.performer, id.proposal, &self.signature) {
            return Err(Malformed::Signature);
        }
        Ok((id, tasks))
    }
}

/// The pins' `hash` in the form that the AttestationCenter checks. Without a pin of the target chain, the hash itself.
#[must_use]
pub fn checked_pins(pins: &[Pin], hash: B256, target_chain: u64) -> B256 {
    let target = pins.iter().find(|pin| pin.chain_id == target_chain);
    target.map_or(hash, |pin| crate::target_pin::pack(pin.number, pin.hash, hash))
}
