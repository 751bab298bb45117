//! A fault and its proof.

use alloy::primitives::aliases::U48;
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolStruct;
use ditto_protocol::bls::{PublicKey, Purpose, Signature};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::{Proposal, SigningDomain, UserOpConsent, UserOpRejection, VerdictBatch};
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::proposal::{ProposedBatch, recover};
use ditto_protocol::verdict::Verdict;
use serde::{Deserialize, Serialize};

use crate::batch::Batch;
use crate::votes::{Contradiction, SignedStatement};

/// A fault, with everything needed to verify it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evidence {
    /// EIP-155 id of the target chain.
    pub chain_id: u64,
    /// The AttestationCenter: with the chain id it makes the EIP-712 domain.
    pub attestation_center: Address,
    pub slot: Slot,
    /// The operator set.
    pub set_id: u32,
    /// The faulty operator's controller. Not signed: the operator set links it to the proven key or signer.
    pub operator: Address,
    /// When it was detected, in milliseconds since the Unix epoch.
    pub seen_ms: u64,
    /// The fault and its signatures.
    #[serde(flatten)]
    pub fault: Fault,
}

/// The kind of a fault, with its proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "fault", rename_all = "snake_case")]
pub enum Fault {
    /// The operator signed two contradictory votes.
    Votes {
        /// The consensus key, compressed (96 bytes).
        key: Bytes,
        first: SignedVote,
        second: SignedVote,
    },
    /// The operator signed two proposals for one slot.
    Proposals { first: SignedProposal, second: SignedProposal },
}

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

impl Evidence {
    /// Creates the record of two votes by a member.
    #[must_use]
    pub fn of_votes(domain: &SigningDomain, member: &Member, contradiction: &Contradiction, seen_ms: u64) -> Self {
        let header = &contradiction.first.batch.proposed.proposal;
        let key = Bytes::copy_from_slice(&member.key.to_bytes());
        let (first, second) = (signed_vote(domain, &contradiction.first), signed_vote(domain, &contradiction.second));
        let fault = Fault::Votes { key, first, second };
        Self::new(domain, (header.slot, header.setId), member.controller, seen_ms, fault)
    }

    /// Creates the record of two proposals by a performer.
    #[must_use]
    pub fn of_proposals(
        domain: &SigningDomain,
        set: &OperatorSet,
        first: impl Into<SignedProposal>,
        second: impl Into<SignedProposal>,
        seen_ms: u64,
    ) -> Self {
        let (first, second) = (first.into(), second.into());
        let (at, performer) = ((first.proposal.slot, first.proposal.set_id), first.proposal.performer);
        let member = set.members.iter().find(|member| member.signer == performer);
        let operator = member.map_or(performer, |member| member.controller);
        Self::new(domain, at, operator, seen_ms, Fault::Proposals { first, second })
    }

    fn new(domain: &SigningDomain, at: (Slot, u32), operator: Address, seen_ms: u64, fault: Fault) -> Self {
        let (slot, set_id) = at;
        let (chain_id, attestation_center) = (domain.chain_id, domain.attestation_center);
        Self { chain_id, attestation_center, slot, set_id, operator, seen_ms, fault }
    }

    /// Verifies the proof, from the record alone.
    ///
    /// # Errors
    /// When the record proves nothing.
    pub fn verify(&self) -> Result<(), Unproven> {
        let (chain_id, attestation_center) = (self.chain_id, self.attestation_center);
        let domain = SigningDomain { chain_id, attestation_center, entry_point: Address::ZERO };
        match &self.fault {
            Fault::Votes { key, first, second } => {
                let key = PublicKey::from_bytes(key).map_err(|_cause| Unproven::Malformed)?;
                for vote in [first, second] {
                    let signature: &[u8; 96] = vote.signature.as_ref().try_into().map_err(|_| Unproven::Malformed)?;
                    let signature = Signature::from_bytes(signature).ok_or(Unproven::Malformed)?;
                    if !signature.verify(&key, &vote.digest(&domain).0, Purpose::Vote) {
                        return Err(Unproven::Signature);
                    }
                }
                let one_slot = first.proposal.slot == second.proposal.slot && first.proposal.slot == self.slot;
                if one_slot && contradict(first, second) { Ok(()) } else { Err(Unproven::NoConflict) }
            }
            Fault::Proposals { first, second } => {
                for signed in [first, second] {
                    let signature: &[u8; 65] = signed.signature.as_ref().try_into().map_err(|_| Unproven::Malformed)?;
                    let digest = domain.proposal_digest(&signed.proposal.signed());
                    if recover(signature, digest) != Some(signed.proposal.performer) {
                        return Err(Unproven::Signature);
                    }
                }
                let (one, other) = (&first.proposal, &second.proposal);
                let same = one.slot == other.slot && one.slot == self.slot && one.performer == other.performer;
                let target = one.target_chain_id == other.target_chain_id;
                if same && target && one != other { Ok(()) } else { Err(Unproven::NoConflict) }
            }
        }
    }

    /// The kind of fault, as a label.
    #[must_use]
    pub fn label(&self) -> &'static str {
        match self.fault {
            Fault::Votes { .. } => "votes",
            Fault::Proposals { .. } => "proposals",
        }
    }
}

fn contradict(one: &SignedVote, other: &SignedVote) -> bool {
    let both_ways = [(one, other), (other, one)];
    let turned = both_ways
        .iter()
        .any(|(a, b)| a.approved.iter().any(|yes| b.rejected.iter().any(|no| no.user_op_hash == yes.user_op_hash)));
    turned
        || one.approved.iter().any(|a| {
            other.approved.iter().any(|b| a.occurrence() == b.occurrence() && a.user_op_hash != b.user_op_hash)
        })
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

fn signed_vote(domain: &SigningDomain, stated: &SignedStatement) -> SignedVote {
    let (mut approved, mut rejected) = (Vec::new(), Vec::new());
    for ((task, hash), verdict) in stated.batch.proposed.tasks.iter().zip(&stated.batch.hashes).zip(&stated.verdicts.0)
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
    let signature = Bytes::copy_from_slice(&stated.signature);
    SignedVote { proposal: Header::from(&stated.batch.proposed.proposal), approved, rejected, signature }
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
