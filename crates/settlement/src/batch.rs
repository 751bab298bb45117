//! A batch in the pipeline: the proposal, its id, and its operations' hashes.

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::SolStruct;
use ditto_protocol::bls::Signature;
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::{SigningDomain, UserOpRejection, VerdictBatch};
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::Task;
use ditto_protocol::userop::UserOperation;
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_telemetry::spans;
use tracing::Span;

use crate::task_state::TaskState;

/// A proposed batch that passed its checks.
#[derive(Debug)]
pub struct Batch {
    pub id: BatchId,
    pub proposed: ProposedBatch,
    /// The userOpHash of every task, in order.
    pub hashes: Vec<B256>,
    /// The hashStruct of every task's consent, in order: part of what a vote signs.
    consents: Vec<B256>,
    /// When this node first saw it, in milliseconds since the Unix epoch.
    pub seen_ms: u64,
}

impl Batch {
    /// Creates a batch with this id, and computes its hashes.
    #[must_use]
    pub fn new(domain: &SigningDomain, id: BatchId, proposed: ProposedBatch, seen_ms: u64) -> Self {
        let hashes = proposed.tasks.iter().map(|task| domain.user_op_hash(task)).collect();
        Self::hashed(domain, id, proposed, hashes, seen_ms)
    }

    /// As [`Self::new`], from the known userOpHash of every task, in order.
    #[must_use]
    pub fn hashed(
        domain: &SigningDomain,
        id: BatchId,
        proposed: ProposedBatch,
        hashes: Vec<B256>,
        seen_ms: u64,
    ) -> Self {
        let tasks = proposed.tasks.iter().zip(&hashes);
        let consents = tasks.map(|(task, hash)| domain.consent_to(task, *hash).eip712_hash_struct()).collect();
        Self { id, proposed, hashes, consents, seen_ms }
    }

    #[must_use]
    pub fn slot(&self) -> Slot {
        self.proposed.proposal.slot
    }

    /// The operator set that must attest it.
    #[must_use]
    pub fn set_id(&self) -> u32 {
        self.proposed.proposal.setId
    }

    /// The context of its log lines.
    #[must_use]
    pub fn span(&self) -> Span {
        spans::batch(self.slot(), self.id)
    }

    /// The last second at which any of its operations is valid.
    #[must_use]
    pub fn valid_until(&self) -> u64 {
        self.proposed.tasks.iter().map(|task| task.terms.valid_until).max().unwrap_or_default()
    }

    /// The account nonces that its operations use, in order.
    pub fn nonces(&self) -> impl Iterator<Item = AccountNonce> + '_ {
        self.proposed.tasks.iter().map(AccountNonce::of)
    }

    /// The digest that a vote with these verdicts signs: [`SigningDomain::verdict_digest`], from precomputed
    /// hashes.
    #[must_use]
    pub fn digest(&self, domain: &SigningDomain, verdicts: &VerdictVector) -> B256 {
        let mut approved = Vec::new();
        let mut rejected = Vec::new();
        for (index, verdict) in verdicts.0.iter().enumerate().take(self.hashes.len()) {
            match verdict {
                Verdict::Approve => approved.extend_from_slice(self.consents[index].as_slice()),
                Verdict::Reject(reason) => {
                    let rejection = UserOpRejection {
                        userOpHash: self.hashes[index],
                        smartAccount: self.proposed.tasks[index].op.sender,
                        reason: *reason as u8,
                    };
                    rejected.extend_from_slice(rejection.eip712_hash_struct().as_slice());
                }
                Verdict::Abstain => {}
            }
        }
        let vote = VerdictBatch { proposal: self.id.proposal, approved: Vec::new(), rejected: Vec::new() };
        let fields = [vote.eip712_type_hash(), self.id.proposal, keccak256(approved), keccak256(rejected)];
        let signed = keccak256(fields.concat());
        keccak256([[0x19u8, 0x01].as_slice(), domain.eip712().separator().as_slice(), signed.as_slice()].concat())
    }
}

/// An EntryPoint nonce of an account. The chain executes one operation for it, even if several were certified:
/// several slots may decide on the same state of a workflow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct AccountNonce {
    pub account: Address,
    /// Key and sequence.
    pub nonce: U256,
}

impl AccountNonce {
    /// The nonce of a task's operation.
    #[must_use]
    pub fn of(task: &Task) -> Self {
        Self { account: task.op.sender, nonce: task.op.nonce }
    }
}

/// Identifies the tasks that one certificate decides.
///
/// Part 0 is the batch itself: all tasks that no other part decides. If the vote on a batch is split, it has
/// further parts, each with its own certificate and transaction; no two parts share a task. On the chain they are
/// the same batch: the contract keeps one bit per task, and accepts a certificate for the open ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PartId {
    pub batch: BatchId,
    /// 0, or one more than the index of the first task that the part decides.
    pub part: u16,
}

impl From<BatchId> for PartId {
    fn from(batch: BatchId) -> Self {
        Self { batch, part: 0 }
    }
}

impl std::fmt::Display for PartId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.part {
            0 => write!(f, "{}", self.batch),
            part => write!(f, "{}.{part}", self.batch),
        }
    }
}

/// A batch, or a part of it, whose verdict vector has a quorum.
#[derive(Clone, Debug)]
pub struct Certified {
    pub batch: Arc<Batch>,
    /// The part that this certificate decides; see [`PartId`].
    pub part: u16,
    /// The verdicts that were signed.
    pub verdicts: VerdictVector,
    /// The signers: indices in the batch's operator set, ascending. Exactly their sum was verified.
    pub signers: Vec<usize>,
    /// Number of members in that set.
    pub members: usize,
    /// The sum of their signatures.
    pub signature: Signature,
}

impl Certified {
    /// Records that it has reached a step. Its operations are valid from their pin's timestamp on.
    pub(crate) fn record_step(&self, step: &'static str, now_ms: u64) {
        let Some(task) = self.batch.proposed.tasks.first() else { return };
        let since =
            std::time::Duration::from_millis(now_ms.saturating_sub(task.terms.valid_after.saturating_mul(1_000)));
        metrics::histogram!("ditto_aggregator_reaction_seconds", "step" => step).record(since);
    }

    /// The operations that it approves.
    pub(crate) fn approved_operations(&self) -> impl Iterator<Item = &UserOperation> {
        let tasks = self.batch.proposed.tasks.iter().zip(&self.verdicts.0);
        tasks.filter(|(_, verdict)| **verdict == Verdict::Approve).map(|(task, _)| &task.op)
    }

    /// The lowest tip of those operations, in wei per gas.
    pub(crate) fn operations_tip(&self) -> u128 {
        self.approved_operations().map(|op| op.max_priority_fee).min().unwrap_or_default()
    }

    #[must_use]
    pub fn id(&self) -> PartId {
        PartId { batch: self.batch.id, part: self.part }
    }

    /// Whether it approves anything; otherwise it need not be submitted.
    #[must_use]
    pub fn approves(&self) -> bool {
        self.verdicts.0.contains(&Verdict::Approve)
    }

    /// The final states of the tasks that it rejects, by index.
    #[must_use]
    pub fn rejected(&self) -> Vec<(u16, TaskState)> {
        let indices = (0u16..).zip(&self.verdicts.0);
        let rejected = indices.filter_map(|(index, verdict)| match verdict {
            Verdict::Reject(reason) => Some((index, TaskState::Rejected { reason: reason.label().to_owned() })),
            Verdict::Approve | Verdict::Abstain => None,
        });
        rejected.collect()
    }

    /// The context of its log lines.
    #[must_use]
    pub fn span(&self) -> Span {
        spans::batch(self.batch.slot(), self.id())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use proptest::prelude::*;

    use super::*;
    use crate::testing::{batch, domain};

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]
        #[test]
        fn a_digest_from_known_hashes_is_the_digest(
            bytes in proptest::collection::vec(prop_oneof![Just(0u8), Just(3u8), Just(9u8), Just(255u8)], 5),
        ) {
            let (batch, verdicts) = (batch(0, 5), VerdictVector::from_bytes(&bytes).unwrap());
            let plain = domain().verdict_digest(batch.id.proposal, &batch.proposed.tasks, &verdicts);
            prop_assert_eq!(batch.digest(&domain(), &verdicts), plain);
        }
    }
}
