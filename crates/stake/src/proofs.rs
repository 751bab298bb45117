//! Recovers and verifies the proof behind a conviction.
//!
//! A target chain's governance chooses the `ChallengeManager`, so its list of convictions proves nothing. Verification
//! relies only on the OBLS and the signing domain that the operator is configured with.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::{SolCall, SolEvent, SolInterface, SolStruct, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::taskDefinitionCall;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Batcher, LogFilter, Request, RpcError, Transaction};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::consent::{SigningDomain, VerdictBatch};
use ditto_protocol::proposal::recover;
use ditto_protocol::task::Share;

use crate::bindings::challenges::ChallengeManager::{
    CertifiedVote, ChallengeManagerCalls as Challenge, Convicted, Conviction, ProofLogged, Proposal, SignedProposal,
    SignedVote, UserOpConsent, UserOpRejection, challengeDissentCall, challengeProposalsCall, challengeRejectedCall,
    challengeVotesCall,
};
use crate::bindings::slasher::Slasher::slashVotesCall;
use crate::reads::{batched, none_if_reverted};
use crate::{ReadError, finalized_at};

/// Seconds for which a fault can be punished: EigenLayer's withdrawal delay, as in the `Slasher`.
pub const PROOF_LIFETIME: u64 = 14 * 86_400;
/// Most challenge calls that are examined in one transaction. A Safe's batch may hold several.
const MAX_CANDIDATES: usize = 8;
const SELECTORS: [[u8; 4]; 4] = [
    challengeVotesCall::SELECTOR,
    challengeProposalsCall::SELECTOR,
    challengeDissentCall::SELECTOR,
    challengeRejectedCall::SELECTOR,
];

/// A fault that this operator has verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum VerifiedFault {
    /// With the call that proves it to L1's `Slasher`.
    DoubleVote(Bytes),
    /// It only jails, because two proposals cannot cause a second execution.
    DoubleProposal,
    /// Dissent or a rejected proposal. Its proof relies on the target chain's operator set.
    Disagreement,
}

/// Converts a `ChallengeManager` call against the operator with this key (256 bytes) into the `Slasher`'s call; `None`
/// if it is not about contradictory votes.
#[must_use]
pub fn slasher_call(challenge: &[u8], center: Address, key: Bytes) -> Option<Bytes> {
    let call = challengeVotesCall::abi_decode(challenge).ok()?;
    let arguments = (center, key, call.first, call.second).abi_encode_params();
    Some([&slashVotesCall::SELECTOR[..], &arguments].concat().into())
}

/// Reads proofs from a target chain.
#[derive(Clone, Debug)]
pub struct ProofReader {
    pub chain: Batcher,
    pub obls: Address,
    pub domain: SigningDomain,
    pub schedule: SlotSchedule,
}

impl ProofReader {
    /// The fault that the conviction's event or transaction proves; `None` if it holds no valid proof against that operator.
    ///
    /// # Errors
    /// When the conviction's block is not final, or there is no answer.
    pub async fn verify(
        &self,
        manager: Address,
        number: u64,
        conviction: &Conviction,
        block: B256,
    ) -> Result<Option<VerifiedFault>, ReadError> {
        let rpc = self.chain.rpc();
        let before = finalized_at(rpc, conviction.convictedAt.saturating_sub(1)).await?;
        let last = finalized_at(rpc, conviction.convictedAt).await?;
        let topics =
            vec![vec![Convicted::SIGNATURE_HASH, ProofLogged::SIGNATURE_HASH], vec![U256::from(number).into()]];
        let filter = LogFilter { address: vec![manager], topics, from: before.number, to: last.number };
        let logs = self.chain.logs(BlockNumHash { number: last.number, hash: last.hash }, &filter).await?;
        let Some(log) = logs.last() else { return Ok(None) };
        let input = match ProofLogged::decode_raw_log(log.topics.iter().copied(), &log.data) {
            Ok(logged) => logged.proof,
            // Governance can name a manager that does not log it.
            Err(_) => batched::<Transaction>(&self.chain, Request::transaction(log.transaction_hash)).await?.input,
        };
        let is_challenge = |at: &usize| SELECTORS.iter().any(|selector| input[*at..].starts_with(selector));
        let starts: Vec<usize> = (0..input.len()).filter(is_challenge).take(MAX_CANDIDATES).collect();
        for at in starts {
            // OBLS reverts for an unknown set or a wrong signature.
            if let Some(fault) = none_if_reverted(self.check(&input[at..], conviction, block).await)?.flatten() {
                return Ok(Some(fault));
            }
        }
        Ok(None)
    }

    async fn check(
        &self,
        data: &[u8],
        conviction: &Conviction,
        block: B256,
    ) -> Result<Option<VerifiedFault>, RpcError> {
        let Ok(challenge) = Challenge::abi_decode(data) else { return Ok(None) };
        let Some(claim) = Claim::from_challenge(&challenge) else { return Ok(None) };
        let rpc = self.chain.rpc();
        let members = rpc.call(self.obls, &OBLS::membersOfCall { setId: claim.set }, block).await?;
        let superseded = rpc.call(self.obls, &OBLS::setOfCall { setId: claim.set }, block).await?.supersededAt;
        let index = usize::from(claim.member);
        let Some(member) = members.get(index) else { return Ok(None) };
        let is_recent = |time: u64| conviction.convictedAt <= time.saturating_add(PROOF_LIFETIME);
        // An old set's signer may have been replaced because it leaked.
        let is_signed = |signed: &&SignedProposal| {
            (superseded == 0 || is_recent(superseded)) && self.signer(signed) == Some(member.signer)
        };
        if keccak256(&member.key) != conviction.keyHash
            || !is_recent(self.schedule.start_seconds(claim.slot))
            || !claim.proposals.iter().all(is_signed)
        {
            return Ok(None);
        }
        // A bitmap of signers that has only the accused.
        let mut accused_only = vec![0u8; members.len().div_ceil(8)];
        accused_only[index / 8] = 1 << (index % 8);
        for vote in claim.votes {
            let message = self.digest(&vote.proposal, &vote.approved, &vote.rejected);
            let signers = accused_only.clone().into();
            let call = OBLS::verifyCall { setId: claim.set, message, signers, signature: vote.signature };
            rpc.call(self.obls, &call, block).await?;
        }
        Ok(match claim.quorum {
            Some(quorum) => self.is_quorum(quorum, block).await?.then_some(VerifiedFault::Disagreement),
            None if matches!(challenge, Challenge::challengeProposals(_)) => Some(VerifiedFault::DoubleProposal),
            None => {
                slasher_call(data, self.domain.attestation_center, member.key.clone()).map(VerifiedFault::DoubleVote)
            }
        })
    }

    async fn is_quorum(&self, quorum: &CertifiedVote, block: B256) -> Result<bool, RpcError> {
        let rpc = self.chain.rpc();
        let proposal = &quorum.proposal;
        let id = proposal.taskDefinitionId;
        let rule = rpc.call(self.domain.attestation_center, &taskDefinitionCall { id }, block).await?;
        let call = OBLS::verifyAmongCall {
            setId: proposal.setId,
            electorate: (proposal.slot, id, rule.maxAttesters, rule.minimumAttesterPower).into(),
            message: self.digest(proposal, &quorum.approved, &quorum.rejected),
            signers: quorum.certificate.signers.clone(),
            signature: quorum.certificate.signature,
        };
        let count = rpc.call(self.obls, &call, block).await?;
        Ok(count.signed * U256::from(3) > count.total * U256::from(2))
    }

    fn signer(&self, signed: &SignedProposal) -> Option<Address> {
        recover(signed.signature.as_ref().try_into().ok()?, signed.proposal.eip712_signing_hash(&self.domain.eip712()))
    }

    fn digest(&self, proposal: &Proposal, approved: &[UserOpConsent], rejected: &[UserOpRejection]) -> B256 {
        let domain = self.domain.eip712();
        // The bindings repeat the protocol's types.
        let approved = approved.iter().map(|one| <(_, _, _, _, _, _, _)>::from(one.clone()).into()).collect();
        let rejected = rejected.iter().map(|one| <(_, _, _)>::from(one.clone()).into()).collect();
        VerdictBatch { proposal: proposal.eip712_signing_hash(&domain), approved, rejected }
            .eip712_signing_hash(&domain)
    }
}

/// The signatures that a challenge attributes to a member and to a quorum.
struct Claim<'a> {
    set: u32,
    member: u16,
    slot: u64,
    votes: Vec<&'a SignedVote>,
    proposals: Vec<&'a SignedProposal>,
    quorum: Option<&'a CertifiedVote>,
}

impl<'a> Claim<'a> {
    /// `None` if an honest operator could have signed the contents. Mirrors `ChallengeManager.sol`.
    fn from_challenge(challenge: &'a Challenge) -> Option<Self> {
        let against = |set, member, slot| Self { set, member, slot, votes: vec![], proposals: vec![], quorum: None };
        let member_verdict = |vote: &SignedVote| Verdict::at(&vote.approved, &vote.rejected, vote.index);
        let quorum_verdict = |vote: &CertifiedVote| Verdict::at(&vote.approved, &vote.rejected, vote.index);
        match challenge {
            Challenge::challengeVotes(challengeVotesCall { setId, member, first, second }) => {
                let slot = first.proposal.slot;
                (slot == second.proposal.slot && member_verdict(first)?.approves_another(&member_verdict(second)?))
                    .then(|| Self { votes: vec![first, second], ..against(*setId, *member, slot) })
            }
            Challenge::challengeProposals(challengeProposalsCall { setId, member, first, second }) => {
                let one = &first.proposal;
                let other = &second.proposal;
                (one.slot == other.slot && one.targetChainId == other.targetChainId && one != other)
                    .then(|| Self { proposals: vec![first, second], ..against(*setId, *member, one.slot) })
            }
            Challenge::challengeDissent(challengeDissentCall { setId, member, vote, quorum }) => {
                let own = member_verdict(vote)?;
                let common = quorum_verdict(quorum)?;
                let slot = vote.proposal.slot;
                // An operation is rightly rejected in a proposal that names a wrong occurrence for it.
                let opposite = vote.proposal == quorum.proposal
                    && own.operation == common.operation
                    && own.approved_for.is_some() != common.approved_for.is_some();
                let is_same_slot_and_definition =
                    slot == quorum.proposal.slot && vote.proposal.taskDefinitionId == quorum.proposal.taskDefinitionId;
                (is_same_slot_and_definition && (opposite || own.approves_another(&common))).then(|| Self {
                    votes: vec![vote],
                    quorum: Some(quorum),
                    ..against(*setId, *member, slot)
                })
            }
            Challenge::challengeRejected(challengeRejectedCall { setId, member, proposal, quorum }) => {
                let slot = quorum.proposal.slot;
                (quorum_verdict(quorum)?.approved_for.is_none() && proposal.proposal == quorum.proposal).then(|| Self {
                    proposals: vec![proposal],
                    quorum: Some(quorum),
                    ..against(*setId, *member, slot)
                })
            }
            _ => None,
        }
    }
}

/// One verdict of a signed vote.
struct Verdict {
    operation: B256,
    /// Workflow and slot; `None` for a rejection.
    approved_for: Option<(U256, u64)>,
}

impl Verdict {
    fn at(approved: &[UserOpConsent], rejected: &[UserOpRejection], index: u16) -> Option<Self> {
        let index = usize::from(index);
        let Some(consent) = approved.get(index) else {
            return Some(Self { operation: rejected.get(index - approved.len())?.userOpHash, approved_for: None });
        };
        let occurrence = (consent.sessionNonce >> 64, Share::read(consent.sessionNonce.as_limbs()[0]).0);
        Some(Self { operation: consent.userOpHash, approved_for: Some(occurrence) })
    }

    fn approves_another(&self, other: &Self) -> bool {
        self.approved_for.is_some() && self.approved_for == other.approved_for && self.operation != other.operation
    }
}
