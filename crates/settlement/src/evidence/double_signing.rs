//! Double signing: two signatures by one key that no honest node gives.

use alloy::primitives::Bytes;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::operators::{Member, OperatorSet};

use super::record::{Proof, Record};
use super::signed::{SignedProposal, signed_vote};
use crate::votes::Contradiction;

impl Record {
    /// Creates the record of two votes by a member.
    #[must_use]
    pub fn of_votes(domain: &SigningDomain, member: &Member, contradiction: &Contradiction, seen_ms: u64) -> Self {
        let header = &contradiction.first.batch.proposed.proposal;
        let key = Bytes::copy_from_slice(&member.key.to_bytes());
        let first = signed_vote(domain, &contradiction.first);
        let second = signed_vote(domain, &contradiction.second);
        let proof = Proof::Votes { key, first, second };
        Self {
            chain_id: domain.chain_id,
            attestation_center: domain.attestation_center,
            slot: header.slot,
            set_id: header.setId,
            operator: member.controller,
            seen_ms,
            proof,
        }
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
        let first = first.into();
        let second = second.into();
        let performer = first.proposal.performer;
        let member = set.members.iter().find(|member| member.signer == performer);
        let operator = member.map_or(performer, |member| member.controller);
        Self {
            chain_id: domain.chain_id,
            attestation_center: domain.attestation_center,
            slot: first.proposal.slot,
            set_id: first.proposal.set_id,
            operator,
            seen_ms,
            proof: Proof::Proposals { first, second },
        }
    }
}
