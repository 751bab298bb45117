//! The inputs and outputs of the state machine.

use std::sync::Arc;

use ditto_p2p::PeerId;
use ditto_protocol::bls::{Bls12381, Signature};
use ditto_protocol::verdict::VerdictVector;

use super::bisect::Candidates;
use super::task_set::TaskSet;
use crate::batch::Batch;
use crate::votes::{Contradiction, ScreenedVote, SplitRequest};

/// An item of the stage.
pub enum Job {
    /// A screened vote.
    Vote(Box<ScreenedVote>),
    /// A group to check.
    Group(Box<ReadyGroup>),
    /// A batch that no group can decide.
    Contested(Box<ContestedBatch>),
    /// Gossiped votes to check.
    Gossiped(Box<UnverifiedVotes>),
    /// Two contradictory votes of one attester, not verified yet.
    Contradiction(Box<Contradiction>),
}

/// An output of the stage.
pub enum VerifyOutput {
    /// Votes with a quorum.
    Certificate(Verified),
    /// A request for votes in parts.
    SplitRequest(SplitRequest),
}

/// Verified votes with a quorum.
#[derive(Clone, Debug)]
pub struct Verified {
    pub batch: Arc<Batch>,
    /// The part of the batch that they decide; see [`crate::batch::PartId`].
    pub part: u16,
    /// Their verdicts.
    pub verdicts: VerdictVector,
    /// Their authors, ascending.
    pub signers: Vec<usize>,
    /// Exactly the sum of their signatures.
    pub signature: Signature,
}

/// The sender of a direct vote; `None` for a gossiped one.
pub type Sender = Option<PeerId>;

/// A group whose votes were taken out for a check.
pub struct ReadyGroup {
    pub batch: Arc<Batch>,
    /// The group's verdicts.
    pub verdicts: VerdictVector,
    pub candidates: Candidates<Bls12381, Sender>,
}

/// The groups of a contested batch, taken out for separate checks.
pub struct ContestedBatch {
    pub batch: Arc<Batch>,
    pub groups: Vec<(VerdictVector, Candidates<Bls12381, Sender>)>,
    /// The tasks that may be requested.
    pub askable: TaskSet,
}

/// Gossiped votes for one vector, taken out for a check.
pub struct UnverifiedVotes {
    pub batch: Arc<Batch>,
    /// Their verdicts.
    pub verdicts: VerdictVector,
    /// The claimed author and the signature of each; several may name one author.
    pub votes: Vec<(usize, Signature)>,
    /// Most checks to spend on them now.
    pub checks: u64,
    /// Number of earlier attempts.
    pub tries: u32,
}

/// The effect of a new vote.
pub enum Effect {
    /// Its group waits for more votes.
    Waits,
    /// Its group must be checked now.
    Ready(Box<ReadyGroup>),
    /// Everybody has voted, and no group can decide.
    Contested(Box<ContestedBatch>),
    /// Its tasks already have a certificate. The vote is kept, in case the certificate loses its power.
    Late,
}
