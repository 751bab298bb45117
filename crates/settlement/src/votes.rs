//! The messages about votes that the stages exchange.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_p2p::{PeerId, VoteRefusal};
use ditto_protocol::bls::Signature;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::verdict::VerdictVector;
use parking_lot::RwLock;

use crate::batch::Batch;

/// A vote that has passed all checks except that of its signature, with its batch.
#[derive(Clone, Debug)]
pub struct ScreenedVote {
    pub batch: Arc<Batch>,
    /// The claimed author: index in the batch's operator set.
    pub attester: usize,
    pub verdicts: VerdictVector,
    /// The signature, not yet verified.
    pub signature: Signature,
    /// The peer that sent it directly; `None` for a gossiped vote, whose author is not proven.
    pub sender: Option<PeerId>,
}

/// How a vote arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteOrigin {
    /// Directly from the operator with this address.
    Directly(Address),
    /// By gossip.
    ByGossip,
}

/// Why a vote is refused or postponed. Each variant is a label of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum VoteRejection {
    /// Kept until its batch arrives.
    Parked,
    /// Nobody proposed its batch here.
    UnknownBatch,
    /// Signed for another set than the batch's, or for one that is not accepted; or the task rule is unknown.
    WrongSet,
    /// The attester is not a member of the set, or has no power.
    Stranger,
    /// The member has less power than the task definition requires.
    BelowMinimum,
    /// The member has no seat in the slot's committee.
    NotInCommittee,
    /// The sender is not the attester that it names.
    Impostor,
    /// The attester is banned.
    Banned,
    /// It does not have one verdict per task.
    WrongLength,
    /// It abstains on every task.
    Abstains,
    /// Already received.
    Duplicate,
    /// It contradicts the attester's earlier vote.
    Equivocation,
    /// The attester already voted, and no [`SplitRequest`] has asked for this further vote.
    Unasked,
    /// The signature is not a point of the curve.
    NoPoint,
}

impl VoteRejection {
    pub const ALL: [Self; 14] = [
        Self::Parked,
        Self::UnknownBatch,
        Self::WrongSet,
        Self::Stranger,
        Self::BelowMinimum,
        Self::NotInCommittee,
        Self::Impostor,
        Self::Banned,
        Self::WrongLength,
        Self::Abstains,
        Self::Duplicate,
        Self::Equivocation,
        Self::Unasked,
        Self::NoPoint,
    ];

    #[must_use]
    pub fn label(self) -> &'static str {
        self.into()
    }

    /// The answer to a direct sender; `None` when its vote was accepted.
    #[must_use]
    pub fn refusal(self) -> Option<VoteRefusal> {
        match self {
            Self::Parked | Self::Duplicate => None,
            Self::UnknownBatch
            | Self::WrongSet
            | Self::Stranger
            | Self::BelowMinimum
            | Self::NotInCommittee
            | Self::Impostor
            | Self::Banned
            | Self::Unasked => Some(VoteRefusal::Unwanted),
            Self::WrongLength | Self::Abstains | Self::Equivocation | Self::NoPoint => Some(VoteRefusal::Malformed),
        }
    }
}

/// One attester's signed verdicts on a batch.
#[derive(Clone, Debug)]
pub struct SignedStatement {
    pub batch: Arc<Batch>,
    pub verdicts: VerdictVector,
    /// The signature, possibly not verified yet.
    pub signature: [u8; 96],
}

/// Two contradictory votes in one attester's name.
#[derive(Clone, Debug)]
pub struct Contradiction {
    /// The attester's index in the operator set of the batches.
    pub attester: usize,
    /// The vote that came first.
    pub first: SignedStatement,
    /// The vote that contradicts it.
    pub second: SignedStatement,
}

/// Asks again when attesters disagree about some of a batch's tasks. Each vector has verdicts for a part of the tasks,
/// and attesters sign every vector that matches their own verdicts.
#[derive(Clone, Debug)]
pub struct SplitRequest {
    pub batch: Arc<Batch>,
    /// Number of earlier requests.
    pub round: u8,
    /// The requested vectors; no two decide the same task.
    pub vectors: Vec<VerdictVector>,
}

/// The requested vectors by batch. The stage that asks limits them to two per task. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct RequestedParts(Arc<RwLock<HashMap<BatchId, HashSet<VerdictVector>>>>);

impl RequestedParts {
    /// Accepts votes for these vectors from now on.
    pub fn add(&self, request: &SplitRequest) {
        let mut requested = self.0.write();
        requested.entry(request.batch.id).or_default().extend(request.vectors.iter().cloned());
    }

    /// Whether this vector was requested.
    #[must_use]
    pub fn holds(&self, batch: BatchId, verdicts: &VerdictVector) -> bool {
        let requested = self.0.read();
        requested.get(&batch).is_some_and(|vectors| vectors.contains(verdicts))
    }

    /// Keeps only the requests about these batches.
    pub fn retain(&self, keep: impl Fn(&BatchId) -> bool) {
        let has_stale = {
            let requested = self.0.read();
            requested.keys().any(|batch| !keep(batch))
        };
        if has_stale {
            self.0.write().retain(|batch, _| keep(batch));
        }
    }
}
