//! Encodes a fault's record as the call that convicts the operator.

use alloy::primitives::aliases::U48;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolCall;
use ditto_protocol::bls::{PublicKey, Signature};
use ditto_protocol::operators::OperatorSet;
use ditto_settlement::evidence::{self, Consent, Evidence, Fault, Header};
use ditto_stake::bindings::challenges::ChallengeManager::{
    Proposal, SignedProposal, SignedVote, UserOpConsent, UserOpRejection, challengeProposalsCall, challengeVotesCall,
};

use super::Reason;

/// The call, for a member of the set that the record names.
pub(super) fn call(evidence: &Evidence, set: &OperatorSet) -> Result<Vec<u8>, Reason> {
    let is_accused = |index: Option<usize>| {
        let member = index.and_then(|index| u16::try_from(index).ok());
        member.ok_or(Reason::NoMember(set.id))
    };
    match &evidence.fault {
        Fault::Votes { key, first, second } => {
            let key = PublicKey::from_bytes(key).ok();
            let member = is_accused(key.and_then(|key| set.by_key(&key)).map(|(index, _)| index))?;
            let (one, other) = twice(&first.approved, &second.approved).ok_or(Reason::NoFault)?;
            let vote = |signed_vote: &evidence::SignedVote, index| vote(signed_vote, index, evidence.chain_id);
            let (first, second) = vote(first, one).zip(vote(second, other)).ok_or(Reason::Refused)?;
            Ok(challengeVotesCall { setId: set.id, member, first, second }.abi_encode())
        }
        Fault::Proposals { first, second } => {
            let performer = first.proposal.performer;
            let member = is_accused(set.members.iter().position(|member| member.signer == performer))?;
            let signed = |signed_vote: &evidence::SignedProposal| SignedProposal {
                proposal: proposal(&signed_vote.proposal),
                signature: signed_vote.signature.clone(),
            };
            let (first, second) = (signed(first), signed(second));
            Ok(challengeProposalsCall { setId: set.id, member, first, second }.abi_encode())
        }
    }
}

/// A signer's rank among the senders of a proof. The accused and operators without power have none.
pub(super) fn rank(evidence: &Evidence, set: &OperatorSet, signer: Address) -> Option<usize> {
    let accused = set.members.iter().find(|member| member.controller == evidence.operator);
    let is_other = accused.is_none_or(|accused| accused.signer != signer);
    set.standby_rank(evidence.slot, signer).filter(|_| is_other)
}

/// The indices of two approved operations for one occurrence.
fn twice(first: &[Consent], second: &[Consent]) -> Option<(u16, u16)> {
    let pairs = first.iter().enumerate().flat_map(|one| second.iter().enumerate().map(move |other| (one, other)));
    let mut twice = pairs
        .filter(|((_, a), (_, b))| a.occurrence() == b.occurrence() && a.user_op_hash != b.user_op_hash)
        .map(|((one, _), (other, _))| Some((u16::try_from(one).ok()?, u16::try_from(other).ok()?)));
    twice.next()?
}

fn vote(signed_vote: &evidence::SignedVote, index: u16, chain_id: u64) -> Option<SignedVote> {
    let plain: &[u8; 96] = signed_vote.signature.as_ref().try_into().ok()?;
    let point = Signature::from_bytes(plain)?.to_eip2537();
    let approved = signed_vote.approved.iter().map(|consent| UserOpConsent {
        userOpHash: consent.user_op_hash,
        smartAccount: consent.smart_account,
        sessionKey: consent.session_key,
        sessionNonce: consent.session_nonce,
        validAfter: U48::saturating_from(consent.valid_after),
        validUntil: U48::saturating_from(consent.valid_until),
        targetChainId: U256::from(chain_id),
    });
    let rejected = signed_vote.rejected.iter().map(|rejection| UserOpRejection {
        userOpHash: rejection.user_op_hash,
        smartAccount: rejection.smart_account,
        reason: rejection.reason,
    });
    Some(SignedVote {
        proposal: proposal(&signed_vote.proposal),
        approved: approved.collect(),
        rejected: rejected.collect(),
        index,
        signature: std::array::from_fn(|word| B256::from_slice(&point[word * 32..(word + 1) * 32])),
    })
}

fn proposal(header: &Header) -> Proposal {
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
