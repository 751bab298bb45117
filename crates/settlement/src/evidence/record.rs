//! A fault of any kind, with its proof.

use alloy::primitives::{Address, Bytes};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use serde::{Deserialize, Serialize};

use super::signed::{SignedProposal, SignedVote, Unproven};

/// The content of a record's file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// EIP-155 id of the target chain.
    pub chain_id: u64,
    pub attestation_center: Address,
    pub slot: Slot,
    pub set_id: u32,
    /// The accused's controller. It is not signed: the operator set links it to the proven key or signer.
    pub operator: Address,
    /// When the fault was detected, in milliseconds since the Unix epoch.
    pub seen_ms: u64,
    #[serde(flatten)]
    pub(crate) proof: Proof,
}

/// The signatures that show a fault. A `key` is the accused's consensus key, compressed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "fault", rename_all = "snake_case")]
pub(crate) enum Proof {
    /// Two contradictory votes.
    Votes { key: Bytes, first: SignedVote, second: SignedVote },
    /// Two proposals for one slot.
    Proposals { first: SignedProposal, second: SignedProposal },
    /// A vote with the opposite of a quorum's verdict on the same proposal.
    ///
    /// The contract also accepts the approval of another proposal's operation for the same occurrence. An honest
    /// attester gives that when two ranks propose, so no record can express it.
    Dissent { key: Bytes, vote: SignedVote, quorum: Quorum },
    /// A proposal with an operation that a quorum rejected.
    Rejected { proposal: SignedProposal, quorum: Quorum },
}

/// A vote that more than two thirds have signed. Only the chain can verify it, because that needs the operator set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Quorum {
    /// Its signature is the sum of the signers'.
    pub vote: SignedVote,
    /// One bit for each member of the set.
    pub signers: Bytes,
}

/// The kinds of records, from the least to the most serious.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// An approval and a rejection of one operation. No contract convicts for this.
    OppositeVotes,
    /// A vote against a quorum.
    Dissent,
    /// A proposal that a quorum rejected.
    Rejected,
    /// Two proposals for one slot, which jail.
    DoubleProposal,
    /// Two approved operations for one occurrence, which jail and slash.
    DoubleApproval,
}

impl Kind {
    /// Whether it convicts without an optional penalty.
    #[must_use]
    pub fn is_double_signing(self) -> bool {
        self >= Self::DoubleProposal
    }
}

impl Record {
    #[must_use]
    pub fn kind(&self) -> Kind {
        match &self.proof {
            Proof::Votes { first, second, .. } if first.double_approval(second).is_some() => Kind::DoubleApproval,
            Proof::Votes { .. } => Kind::OppositeVotes,
            Proof::Proposals { .. } => Kind::DoubleProposal,
            Proof::Dissent { .. } => Kind::Dissent,
            Proof::Rejected { .. } => Kind::Rejected,
        }
    }

    /// The value of its field `fault`.
    #[must_use]
    pub fn label(&self) -> &'static str {
        match self.proof {
            Proof::Votes { .. } => "votes",
            Proof::Proposals { .. } => "proposals",
            Proof::Dissent { .. } => "dissent",
            Proof::Rejected { .. } => "rejected",
        }
    }

    /// Verifies the accused's signatures, and that the signed contents are a fault.
    ///
    /// # Errors
    /// When the record proves nothing.
    pub fn verify(&self) -> Result<(), Unproven> {
        let domain = SigningDomain {
            chain_id: self.chain_id,
            attestation_center: self.attestation_center,
            entry_point: Address::ZERO,
        };
        let is_fault = match &self.proof {
            Proof::Votes { key, first, second } => {
                first.verify(&domain, key)?;
                second.verify(&domain, key)?;
                let is_one_slot = first.proposal.slot == self.slot && second.proposal.slot == self.slot;
                is_one_slot && first.double_approval(second).or_else(|| first.opposite_verdicts(second)).is_some()
            }
            Proof::Proposals { first, second } => {
                first.verify(&domain)?;
                second.verify(&domain)?;
                let one = &first.proposal;
                let other = &second.proposal;
                let is_one_turn = one.slot == self.slot && other.slot == self.slot && one.performer == other.performer;
                is_one_turn && one.target_chain_id == other.target_chain_id && one != other
            }
            Proof::Dissent { key, vote, quorum } => {
                vote.verify(&domain, key)?;
                let is_one_proposal = vote.proposal == quorum.vote.proposal && vote.proposal.slot == self.slot;
                is_one_proposal && vote.opposite_verdicts(&quorum.vote).is_some()
            }
            Proof::Rejected { proposal, quorum } => {
                proposal.verify(&domain)?;
                let is_one_proposal = proposal.proposal == quorum.vote.proposal && proposal.proposal.slot == self.slot;
                is_one_proposal && !quorum.vote.rejected.is_empty()
            }
        };
        if is_fault { Ok(()) } else { Err(Unproven::NoConflict) }
    }

    /// The last second at which one of its approved operations is valid; 0 without any.
    pub(super) fn valid_until(&self) -> u64 {
        let votes = match &self.proof {
            Proof::Votes { first, second, .. } => vec![first, second],
            Proof::Proposals { .. } => vec![],
            Proof::Dissent { vote, quorum, .. } => vec![vote, &quorum.vote],
            Proof::Rejected { quorum, .. } => vec![&quorum.vote],
        };
        votes.iter().flat_map(|vote| &vote.approved).map(|consent| consent.valid_until).max().unwrap_or_default()
    }
}
