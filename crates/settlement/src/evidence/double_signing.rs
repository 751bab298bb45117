//! Double signing: two signatures by one key that no honest node gives.

use alloy::primitives::{Address, Bytes};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::operators::{Member, OperatorSet};
use serde::{Deserialize, Serialize};

use super::record::{Proof, Record};
use super::signed::{SignedProposal, SignedVote, Unproven, signed_vote};
use crate::votes::Contradiction;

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

impl Evidence {
    /// Creates the record of two votes by a member.
    #[must_use]
    pub fn of_votes(domain: &SigningDomain, member: &Member, contradiction: &Contradiction, seen_ms: u64) -> Self {
        let header = &contradiction.first.batch.proposed.proposal;
        let key = Bytes::copy_from_slice(&member.key.to_bytes());
        let first = signed_vote(domain, &contradiction.first);
        let second = signed_vote(domain, &contradiction.second);
        let fault = Fault::Votes { key, first, second };
        Self {
            chain_id: domain.chain_id,
            attestation_center: domain.attestation_center,
            slot: header.slot,
            set_id: header.setId,
            operator: member.controller,
            seen_ms,
            fault,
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
            fault: Fault::Proposals { first, second },
        }
    }

    /// Verifies the proof, from the record alone.
    ///
    /// # Errors
    /// When the record proves nothing.
    pub fn verify(&self) -> Result<(), Unproven> {
        Record::from(self.clone()).verify()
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

impl From<Evidence> for Record {
    fn from(evidence: Evidence) -> Self {
        let Evidence { chain_id, attestation_center, slot, set_id, operator, seen_ms, fault } = evidence;
        let proof = match fault {
            Fault::Votes { key, first, second } => Proof::Votes { key, first, second },
            Fault::Proposals { first, second } => Proof::Proposals { first, second },
        };
        Self { chain_id, attestation_center, slot, set_id, operator, seen_ms, proof }
    }
}

impl Record {
    /// The record in the released type; `None` if it is not about double signing.
    pub(super) fn into_evidence(self) -> Option<Evidence> {
        let Self { chain_id, attestation_center, slot, set_id, operator, seen_ms, proof } = self;
        let fault = match proof {
            Proof::Votes { key, first, second } => Fault::Votes { key, first, second },
            Proof::Proposals { first, second } => Fault::Proposals { first, second },
            Proof::Dissent { .. } | Proof::Rejected { .. } => return None,
        };
        Some(Evidence { chain_id, attestation_center, slot, set_id, operator, seen_ms, fault })
    }
}
