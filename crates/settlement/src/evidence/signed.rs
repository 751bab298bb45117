//! Signed votes and proposals, in the fields of the signed types.

use alloy::primitives::aliases::U48;
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolStruct;
use ditto_protocol::bls::{PublicKey, Purpose, Signature};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::{Proposal, SigningDomain, UserOpConsent, UserOpRejection, VerdictBatch};
use ditto_protocol::proposal::{ProposedBatch, recover};
use ditto_protocol::verdict::Verdict;
use serde::{Deserialize, Serialize};

use crate::batch::Batch;
use crate::votes::SignedStatement;

/// The content of a vote, with its signature.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedVote {
    /// The proposal that it judges.
    pub proposal: Header,
    /// The consents, in the batch's order.
    pub approved: Vec<Consent>,
    /// The rejections, in the batch's order.
    pub rejected: Vec<Rejection>,
    /// BLS signature over the `VerdictBatch`'s digest, 96 bytes, uncompressed.
    pub signature: Bytes,
}

/// A proposal and its performer's signature.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedProposal {
    pub proposal: Header,
    /// ECDSA signature, 65 bytes.
    pub signature: Bytes,
}

/// The fields of a `Proposal`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "named and meant as in the signed type")]
pub struct Header {
    pub slot: Slot,
    pub set_id: u32,
    pub task_definition_id: u16,
    pub performer: Address,
    pub aggregator: Address,
    pub pins: B256,
    pub tasks: B256,
    pub target_chain_id: U256,
}

/// The fields of a `UserOpConsent`, except the chain, which is in the record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "named and meant as in the signed type")]
pub struct Consent {
    pub user_op_hash: B256,
    pub smart_account: Address,
    pub session_key: Address,
    pub session_nonce: U256,
    pub valid_after: u64,
    pub valid_until: u64,
}

/// The fields of a `UserOpRejection`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "named and meant as in the signed type")]
pub struct Rejection {
    pub user_op_hash: B256,
    pub smart_account: Address,
    pub reason: u8,
}

/// Why a record proves nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unproven {
    /// A key or signature is malformed.
    #[error("a key or a signature is malformed")]
    Malformed,
    /// A signature is for other content, or by another key.
    #[error("a signature is not the operator's")]
    Signature,
    /// An honest node may sign both.
    #[error("the two do not contradict each other")]
    NoConflict,
}

impl Consent {
    /// Workflow and slot of the occurrence. Its operations may spend different numbers ([`ditto_protocol::task::Share`]).
    #[must_use]
    pub fn occurrence(&self) -> (U256, Slot) {
        let [low, ..] = *self.session_nonce.as_limbs();
        (self.session_nonce >> 64, ditto_protocol::task::Share::read(low).0)
    }
}

impl SignedVote {
    /// Checks that the holder of this compressed key signed it.
    pub(super) fn verify(&self, domain: &SigningDomain, key: &[u8]) -> Result<(), Unproven> {
        let key = PublicKey::from_bytes(key).map_err(|_cause| Unproven::Malformed)?;
        let signature = self.point().ok_or(Unproven::Malformed)?;
        if signature.verify(&key, &self.digest(domain).0, Purpose::Vote) { Ok(()) } else { Err(Unproven::Signature) }
    }

    /// The signature; `None` if it is no point of the curve.
    pub(crate) fn point(&self) -> Option<Signature> {
        Signature::from_bytes(self.signature.as_ref().try_into().ok()?)
    }

    /// The indices in both votes of two approved operations for one occurrence.
    pub(crate) fn double_approval(&self, other: &Self) -> Option<(usize, usize)> {
        self.approved.iter().enumerate().find_map(|(index, own)| {
            let is_rival =
                |theirs: &Consent| theirs.occurrence() == own.occurrence() && theirs.user_op_hash != own.user_op_hash;
            Some((index, other.approved.iter().position(is_rival)?))
        })
    }

    /// The indices in both votes of an operation that one approves and the other rejects. As in the contracts, the
    /// rejections count after all approvals.
    pub(crate) fn opposite_verdicts(&self, other: &Self) -> Option<(usize, usize)> {
        self.rejected_by(other).or_else(|| other.rejected_by(self).map(|(theirs, own)| (own, theirs)))
    }

    fn rejected_by(&self, other: &Self) -> Option<(usize, usize)> {
        self.approved.iter().enumerate().find_map(|(index, own)| {
            let position = other.rejected.iter().position(|theirs| theirs.user_op_hash == own.user_op_hash)?;
            Some((index, other.approved.len() + position))
        })
    }

    fn digest(&self, domain: &SigningDomain) -> B256 {
        let approved = self.approved.iter().map(|consent| UserOpConsent {
            userOpHash: consent.user_op_hash,
            smartAccount: consent.smart_account,
            sessionKey: consent.session_key,
            sessionNonce: consent.session_nonce,
            validAfter: U48::saturating_from(consent.valid_after),
            validUntil: U48::saturating_from(consent.valid_until),
            targetChainId: U256::from(domain.chain_id),
        });
        let rejected = self.rejected.iter().map(|rejection| UserOpRejection {
            userOpHash: rejection.user_op_hash,
            smartAccount: rejection.smart_account,
            reason: rejection.reason,
        });
        let proposal = domain.proposal_digest(&self.proposal.signed());
        let vote = VerdictBatch { proposal, approved: approved.collect(), rejected: rejected.collect() };
        vote.eip712_signing_hash(&domain.eip712())
    }
}

pub(crate) fn signed_vote(domain: &SigningDomain, statement: &SignedStatement) -> SignedVote {
    let mut approved = Vec::new();
    let mut rejected = Vec::new();
    for ((task, hash), verdict) in
        statement.batch.proposed.tasks.iter().zip(&statement.batch.hashes).zip(&statement.verdicts.0)
    {
        match verdict {
            Verdict::Approve => {
                let consent = domain.consent(task);
                approved.push(Consent {
                    user_op_hash: consent.userOpHash,
                    smart_account: consent.smartAccount,
                    session_key: consent.sessionKey,
                    session_nonce: consent.sessionNonce,
                    valid_after: task.terms.valid_after,
                    valid_until: task.terms.valid_until,
                });
            }
            Verdict::Reject(reason) => {
                rejected.push(Rejection { user_op_hash: *hash, smart_account: task.op.sender, reason: *reason as u8 });
            }
            Verdict::Abstain => {}
        }
    }
    let signature = Bytes::copy_from_slice(&statement.signature);
    SignedVote { proposal: Header::from(&statement.batch.proposed.proposal), approved, rejected, signature }
}

impl SignedProposal {
    /// Checks that its performer signed it.
    pub(super) fn verify(&self, domain: &SigningDomain) -> Result<(), Unproven> {
        let signature: &[u8; 65] = self.signature.as_ref().try_into().map_err(|_| Unproven::Malformed)?;
        let signer = recover(signature, domain.proposal_digest(&self.proposal.signed()));
        if signer == Some(self.proposal.performer) { Ok(()) } else { Err(Unproven::Signature) }
    }
}

impl From<&ProposedBatch> for SignedProposal {
    fn from(batch: &ProposedBatch) -> Self {
        let signature = Bytes::copy_from_slice(&batch.signature);
        Self { proposal: Header::from(&batch.proposal), signature }
    }
}

impl From<&Batch> for SignedProposal {
    fn from(batch: &Batch) -> Self {
        Self::from(&batch.proposed)
    }
}

impl From<&Proposal> for Header {
    fn from(proposal: &Proposal) -> Self {
        Self {
            slot: proposal.slot,
            set_id: proposal.setId,
            task_definition_id: proposal.taskDefinitionId,
            performer: proposal.performer,
            aggregator: proposal.aggregator,
            pins: proposal.pins,
            tasks: proposal.tasks,
            target_chain_id: proposal.targetChainId,
        }
    }
}

impl Header {
    fn signed(&self) -> Proposal {
        Proposal {
            slot: self.slot,
            setId: self.set_id,
            taskDefinitionId: self.task_definition_id,
            performer: self.performer,
            aggregator: self.aggregator,
            pins: self.pins,
            tasks: self.tasks,
            targetChainId: self.target_chain_id,
        }
    }
}
