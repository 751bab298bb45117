//! Builds the proofs for the optional penalties from the votes on an expired batch. Pure, except for random weights.

use std::collections::BTreeSet;
use std::sync::Arc;

use alloy::primitives::Bytes;
use ditto_protocol::bls::{Bls12381, Purpose, Signature};
use ditto_protocol::committee::Electorate;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::operators::{Member, OperatorSet, signer_bitmap};
use ditto_protocol::verdict::{Verdict, VerdictVector};

use super::batch_votes::BatchVotes;
use super::bisect::{self, Candidates};
use super::messages::Sender;
use crate::batch::Batch;
use crate::evidence::SignedVote;
use crate::evidence::record::{Proof, Quorum, Record};
use crate::evidence::signed::signed_vote;
use crate::votes::SignedStatement;

/// The optional penalties that governance has enabled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Penalties {
    pub dissent: bool,
    pub rejected: bool,
}

/// The votes on a batch on which a quorum seems to contradict the performer or an attester. They are not verified yet.
pub struct Dispute {
    pub batch: Arc<Batch>,
    electorate: Arc<Electorate>,
    groups: Vec<(VerdictVector, Candidates<Bls12381, Sender>)>,
}

/// A penalty needs more than two thirds, also for a rejection.
fn is_quorum(electorate: &Electorate, weight: u128) -> bool {
    weight.saturating_mul(3) > electorate.total().saturating_mul(2) && electorate.suffices(false, weight)
}

fn rejects_any(verdicts: &VerdictVector) -> bool {
    verdicts.0.iter().any(|verdict| matches!(verdict, Verdict::Reject(_)))
}

impl Dispute {
    pub(super) fn find(votes: BatchVotes, electorate: Arc<Electorate>) -> Option<Self> {
        // Both faults need a rejection.
        if !votes.groups.keys().any(rejects_any) {
            return None;
        }
        let mut groups: Vec<_> =
            votes.groups.into_iter().map(|(verdicts, group)| (verdicts, group.candidates)).collect();
        groups.sort_by(|one, other| one.0.cmp(&other.0));
        let dispute = Self { batch: votes.batch, electorate, groups };
        dispute.is_punished(Penalties { dissent: true, rejected: true }).then_some(dispute)
    }

    /// Whether valid votes would prove a fault that has a penalty.
    pub fn is_punished(&self, penalties: Penalties) -> bool {
        self.groups.iter().any(|(verdicts, candidates)| self.accuses(verdicts, candidates, penalties))
    }

    /// Whether a group is a quorum that shows such a fault.
    fn accuses(
        &self,
        verdicts: &VerdictVector,
        candidates: &Candidates<Bls12381, Sender>,
        penalties: Penalties,
    ) -> bool {
        let is_opposed = || self.groups.iter().any(|(other, _)| other.opposes(verdicts));
        is_quorum(&self.electorate, self.electorate.weight_of(candidates.keys()))
            && (penalties.rejected && rejects_any(verdicts) || penalties.dissent && is_opposed())
    }

    /// Verifies the votes. Returns at most one record for the performer, and one for each dissenting attester.
    pub fn prove(&self, set: &OperatorSet, domain: &SigningDomain, penalties: Penalties, seen_ms: u64) -> Vec<Record> {
        let record = |accused: &Member, proof| Record {
            chain_id: domain.chain_id,
            attestation_center: domain.attestation_center,
            slot: self.batch.slot(),
            set_id: set.id,
            operator: accused.controller,
            seen_ms,
            proof,
        };
        let mut records = Vec::new();
        let performer = set.members.iter().find(|member| member.signer == self.batch.proposed.proposal.performer);
        let mut unaccused_performer = if penalties.rejected { performer } else { None };
        let mut dissenters = BTreeSet::new();
        for (verdicts, candidates) in &self.groups {
            if !self.accuses(verdicts, candidates, penalties) {
                continue;
            }
            let Some(quorum) = self.quorum(set, domain, verdicts, candidates.clone()) else { continue };
            if rejects_any(verdicts)
                && let Some(performer) = unaccused_performer.take()
            {
                let proposal = (&*self.batch).into();
                records.push(record(performer, Proof::Rejected { proposal, quorum: quorum.clone() }));
            }
            if !penalties.dissent {
                continue;
            }
            for (other, attesters) in self.groups.iter().filter(|(other, _)| other.opposes(verdicts)) {
                let digest = self.batch.digest(domain, other);
                for (index, votes) in attesters {
                    if dissenters.contains(index) {
                        continue;
                    }
                    let Some(member) = set.members.get(*index) else { continue };
                    let is_valid = |signature: &&Signature| signature.verify(&member.key, &digest.0, Purpose::Vote);
                    let Some(signature) = votes.iter().map(|(signature, _)| signature).find(is_valid) else { continue };
                    dissenters.insert(*index);
                    let key = Bytes::copy_from_slice(&member.key.to_bytes());
                    let vote = self.vote(domain, other, signature);
                    records.push(record(member, Proof::Dissent { key, vote, quorum: quorum.clone() }));
                }
            }
        }
        records
    }

    /// The sum of a group's valid votes, if they are a quorum. It has all of them, in case a signer is jailed later.
    fn quorum(
        &self,
        set: &OperatorSet,
        domain: &SigningDomain,
        verdicts: &VerdictVector,
        mut candidates: Candidates<Bls12381, Sender>,
    ) -> Option<Quorum> {
        candidates.retain(|member, _| self.electorate.weight(*member) > 0);
        let digest = self.batch.digest(domain, verdicts);
        let (signers, sum) =
            bisect::sift::<Bls12381, _>(set, &mut candidates, &digest.0, &mut rand::rng()).certificate?;
        is_quorum(&self.electorate, self.electorate.weight_of(&signers)).then(|| Quorum {
            vote: self.vote(domain, verdicts, &sum),
            signers: signer_bitmap(set.members.len(), signers).into(),
        })
    }

    fn vote(&self, domain: &SigningDomain, verdicts: &VerdictVector, signature: &Signature) -> SignedVote {
        let batch = self.batch.clone();
        signed_vote(domain, &SignedStatement { batch, verdicts: verdicts.clone(), signature: signature.to_bytes() })
    }
}

#[cfg(test)]
pub(crate) mod tests;
