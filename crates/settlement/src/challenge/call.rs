//! Encodes a record as the call that convicts the operator.

use alloy::primitives::aliases::U48;
use alloy::primitives::{B256, U256};
use alloy::sol_types::SolCall;
use ditto_protocol::bls::PublicKey;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_stake::bindings::challenges::ChallengeManager::{
    Certificate, CertifiedVote, Proposal, SignedProposal, SignedVote, UserOpConsent, UserOpRejection,
    challengeDissentCall, challengeProposalsCall, challengeRejectedCall, challengeVotesCall,
};

use crate::evidence::record::{Proof, Quorum, Record};
use crate::evidence::{self, Header};

/// Why a record convicts nobody.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    #[error("it is about another network")]
    Elsewhere,
    #[error("an approval and a rejection of one operation are no fault for the contract")]
    NoFault,
    #[error("operator set {0} does not have this operator")]
    NoMember(u32),
    #[error("it is too old")]
    TooOld,
    #[error("the operator is jailed already")]
    Jailed,
    #[error("the contract refuses the proof")]
    Refused,
}

/// The member whose signatures a record holds, with its index. The record's own `operator` is not signed.
pub(super) fn accused<'a>(record: &Record, set: &'a OperatorSet) -> Option<(usize, &'a Member)> {
    match &record.proof {
        Proof::Votes { key, .. } | Proof::Dissent { key, .. } => set.by_key(&PublicKey::from_bytes(key).ok()?),
        Proof::Proposals { first: signed, .. } | Proof::Rejected { proposal: signed, .. } => {
            set.members.iter().enumerate().find(|(_, member)| member.signer == signed.proposal.performer)
        }
    }
}

/// The call, for a member of the set that the record names.
pub(super) fn encode(record: &Record, set: &OperatorSet) -> Result<Vec<u8>, Reason> {
    let member = accused(record, set).and_then(|(index, _)| u16::try_from(index).ok());
    let member = member.ok_or(Reason::NoMember(set.id))?;
    let chain_id = record.chain_id;
    Ok(match &record.proof {
        Proof::Votes { first, second, .. } => {
            let (one, other) = first.double_approval(second).ok_or(Reason::NoFault)?;
            let first = vote(first, one, chain_id)?;
            let second = vote(second, other, chain_id)?;
            challengeVotesCall { setId: set.id, member, first, second }.abi_encode()
        }
        Proof::Proposals { first, second } => {
            challengeProposalsCall { setId: set.id, member, first: proposal(first), second: proposal(second) }
                .abi_encode()
        }
        Proof::Dissent { vote: dissenting, quorum, .. } => {
            let (index, quorum_index) = dissenting.opposite_verdicts(&quorum.vote).ok_or(Reason::Refused)?;
            let quorum = certified_vote(quorum, quorum_index, chain_id)?;
            challengeDissentCall { setId: set.id, member, vote: vote(dissenting, index, chain_id)?, quorum }
                .abi_encode()
        }
        Proof::Rejected { proposal: signed, quorum } => {
            let first_rejection = quorum.vote.approved.len();
            let quorum = certified_vote(quorum, first_rejection, chain_id)?;
            challengeRejectedCall { setId: set.id, member, proposal: proposal(signed), quorum }.abi_encode()
        }
    })
}

fn certified_vote(quorum: &Quorum, index: usize, chain_id: u64) -> Result<CertifiedVote, Reason> {
    let SignedVote { proposal, approved, rejected, index, signature } = vote(&quorum.vote, index, chain_id)?;
    let certificate = Certificate { signers: quorum.signers.clone(), signature };
    Ok(CertifiedVote { proposal, approved, rejected, index, certificate })
}

/// `index` is that of the verdict in question.
fn vote(signed: &evidence::SignedVote, index: usize, chain_id: u64) -> Result<SignedVote, Reason> {
    let point = signed.point().ok_or(Reason::Refused)?.to_eip2537();
    let approved = signed.approved.iter().map(|consent| UserOpConsent {
        userOpHash: consent.user_op_hash,
        smartAccount: consent.smart_account,
        sessionKey: consent.session_key,
        sessionNonce: consent.session_nonce,
        validAfter: U48::saturating_from(consent.valid_after),
        validUntil: U48::saturating_from(consent.valid_until),
        targetChainId: U256::from(chain_id),
    });
    let rejected = signed.rejected.iter().map(|rejection| UserOpRejection {
        userOpHash: rejection.user_op_hash,
        smartAccount: rejection.smart_account,
        reason: rejection.reason,
    });
    Ok(SignedVote {
        proposal: header(&signed.proposal),
        approved: approved.collect(),
        rejected: rejected.collect(),
        index: u16::try_from(index).map_err(|_| Reason::Refused)?,
        signature: std::array::from_fn(|word| B256::from_slice(&point[word * 32..(word + 1) * 32])),
    })
}

fn proposal(signed: &evidence::SignedProposal) -> SignedProposal {
    SignedProposal { proposal: header(&signed.proposal), signature: signed.signature.clone() }
}

fn header(header: &Header) -> Proposal {
    Proposal {
        slot: header.slot,
        setId: header.set_id,
        taskDefinitionId: header.task_definition_id,
        performer: header.performer,
        aggregator: header.aggregator,
        pins: header.pins,
        tasks: header.tasks,
        targetChainId: header.target_chain_id,
    }
}

#[cfg(test)]
mod tests;
