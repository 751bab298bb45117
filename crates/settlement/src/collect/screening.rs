//! Cheap checks of votes, before any curve operation. Pure state without I/O.
//!
//! The connection proves the author of a direct vote; the first one counts. A gossiped vote names an author without
//! proof. So several gossiped votes may name one attester (up to a limit), and the attester's own direct vote is
//! always accepted: a faster forger cannot silence anybody.
//!
//! A second vote of an attester on a batch counts if the aggregator requested it: the same verdicts, in parts. A
//! vote that contradicts the first one, on this batch or on another with the same occurrence, is passed on for
//! verification, because two valid signatures are evidence of a fault.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_p2p::PeerId;
use ditto_protocol::bls::Signature;
use ditto_protocol::clock::Slot;
use ditto_protocol::committee::Eligibility;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::verdict::VerdictVector;
use ditto_protocol::wire::Vote;

use super::conflict::{Conflict, Twins, conflict};
use crate::bans::Bans;
use crate::batch::Batch;
use crate::config::CollectionConfig;
use crate::governance::Governance;
use crate::votes::{Contradiction, RequestedParts, ScreenedVote, SignedStatement, VoteOrigin, VoteRejection};

struct OpenBatch {
    batch: Arc<Batch>,
    received: HashMap<usize, ReceivedVotes>,
}

/// The votes received in an attester's name on one batch. Direct: one vote, plus one per requested part. Gossiped:
/// a few of each.
#[derive(Default)]
struct ReceivedVotes {
    direct: Vec<(VerdictVector, [u8; 96])>,
    gossiped: Vec<Gossiped>,
    /// The most serious conflict in the attester's direct votes that was reported.
    direct_conflict: Option<Conflict>,
    /// The same for gossiped votes in its name.
    gossiped_conflict: Option<Conflict>,
}

struct Gossiped {
    verdicts: VerdictVector,
    signature: [u8; 96],
    /// Whether it is for a requested part.
    is_requested: bool,
}

/// Most contradictions reported per sweep without proof of their sender: each check costs two pairings, and gossip can
/// be forged.
const MAX_UNPROVEN_CONTRADICTIONS: usize = 16;

struct Parked {
    vote: Vote,
    origin: VoteOrigin,
    sender: PeerId,
    until_ms: u64,
}

/// The batches that accept votes, and the votes received for each.
pub struct Screening {
    config: CollectionConfig,
    bans: Bans,
    requested: RequestedParts,
    batches: HashMap<BatchId, OpenBatch>,
    twins: Twins,
    contradictions: Vec<Contradiction>,
    contradictions_left: usize,
    /// In order of arrival, which is also the order of expiry.
    parked: VecDeque<Parked>,
    parked_by: HashMap<PeerId, usize>,
}

/// A vote that waited for its batch.
pub struct Waiting {
    pub vote: Vote,
    /// How it arrived.
    pub origin: VoteOrigin,
    /// The peer that sent it.
    pub sender: PeerId,
}

/// Why a valid batch is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdmissionError {
    /// Already known.
    Known,
    /// The performer already signed too many other proposals for this slot.
    Equivocation,
    /// Too many batches are open.
    Full,
}

impl Screening {
    #[must_use]
    pub fn new(config: CollectionConfig, bans: Bans, requested: RequestedParts) -> Self {
        Self {
            config,
            bans,
            requested,
            batches: HashMap::new(),
            twins: Twins::default(),
            contradictions: Vec::new(),
            contradictions_left: MAX_UNPROVEN_CONTRADICTIONS,
            parked: VecDeque::new(),
            parked_by: HashMap::new(),
        }
    }

    /// The contradictory votes that need verification.
    pub fn contradictions(&mut self) -> Vec<Contradiction> {
        std::mem::take(&mut self.contradictions)
    }

    /// Another proposal of the same performer for the same slot, if known.
    #[must_use]
    pub fn other_proposal(&self, batch: &Batch) -> Option<Arc<Batch>> {
        let slot = batch.slot();
        let performer = batch.proposed.proposal.performer;
        self.batches
            .values()
            .map(|open| &open.batch)
            .filter(|other| other.slot() == slot && other.proposed.proposal.performer == performer)
            .find(|other| other.id.proposal != batch.id.proposal)
            .cloned()
    }

    /// Whether this batch is known, whatever unsigned fields its message has.
    #[must_use]
    pub fn knows(&self, proposed: &ProposedBatch, id: BatchId) -> bool {
        self.batches.get(&id).is_some_and(|open| {
            let stored = &open.batch.proposed;
            stored.signature == proposed.signature
                && stored.pins == proposed.pins
                && stored.batch_hashes == proposed.batch_hashes
                && stored.tasks == proposed.tasks
        })
    }

    /// Checks that there is room for this batch.
    ///
    /// # Errors
    /// When there is none.
    pub fn room_for(&self, id: BatchId, performer: Address, slot: Slot) -> Result<(), AdmissionError> {
        if self.batches.contains_key(&id) {
            return Err(AdmissionError::Known);
        }
        let mut others: Vec<_> = self
            .batches
            .values()
            .filter(|open| open.batch.slot() == slot && open.batch.proposed.proposal.performer == performer)
            .map(|open| open.batch.id.proposal)
            .filter(|proposal| *proposal != id.proposal)
            .collect();
        others.sort_unstable();
        others.dedup();
        if others.len() >= self.config.max_proposals_per_performer {
            return Err(AdmissionError::Equivocation);
        }
        if self.batches.len() >= self.config.max_batches {
            return Err(AdmissionError::Full);
        }
        Ok(())
    }

    /// Accepts votes for this batch from now on, and returns those that waited for it.
    pub fn open(&mut self, batch: Arc<Batch>) -> Vec<Waiting> {
        let id = batch.id;
        if !self.batches.contains_key(&id) {
            self.twins.open(&batch);
            self.batches.insert(id, OpenBatch { batch, received: HashMap::new() });
        }
        let mut waiting = Vec::new();
        for parked in std::mem::take(&mut self.parked) {
            if parked.vote.batch == id {
                self.unpark(parked.sender);
                waiting.push(Waiting { vote: parked.vote, origin: parked.origin, sender: parked.sender });
            } else {
                self.parked.push_back(parked);
            }
        }
        waiting
    }

    /// Checks a vote.
    ///
    /// # Errors
    /// When the vote is refused.
    pub fn screen(
        &mut self,
        vote: Vote,
        origin: VoteOrigin,
        sender: PeerId,
        governance: &Governance,
        now_ms: u64,
    ) -> Result<ScreenedVote, VoteRejection> {
        // Only the author can be checked before the batch is known, and an unknown peer cannot name a valid one.
        let Some(open) = self.batches.get(&vote.batch) else { return Err(self.park(vote, origin, sender, now_ms)) };
        if vote.set_id != open.batch.set_id() {
            return Err(VoteRejection::WrongSet);
        }
        let (set, electorate) = governance.electorate(vote.set_id, open.batch.slot()).ok_or(VoteRejection::WrongSet)?;
        let attester = usize::try_from(vote.attester).map_err(|_| VoteRejection::Stranger)?;
        let member = set.members.get(attester).ok_or(VoteRejection::Stranger)?;
        match electorate.eligibility(attester) {
            Eligibility::Attests => {}
            Eligibility::Powerless => return Err(VoteRejection::Stranger),
            Eligibility::BelowMinimum => return Err(VoteRejection::BelowMinimum),
            Eligibility::Unseated => return Err(VoteRejection::NotInCommittee),
        }
        if let VoteOrigin::Directly(operator) = origin
            && operator != member.controller
        {
            return Err(VoteRejection::Impostor);
        }
        if self.bans.holds(member.controller, now_ms) {
            return Err(VoteRejection::Banned);
        }
        if vote.verdicts.0.len() != open.batch.hashes.len() {
            return Err(VoteRejection::WrongLength);
        }
        if vote.verdicts.abstains_wholly() {
            return Err(VoteRejection::Abstains);
        }
        let direct = matches!(origin, VoteOrigin::Directly(_));
        let is_requested = self.requested.holds(vote.batch, &vote.verdicts);
        if let Some(received) = open.received.get(&attester) {
            received.admits(&vote, direct, is_requested, usize::from(self.config.gossiped_votes_per_attester))?;
        }
        if self.contradicts(attester, &vote, direct) {
            return Err(VoteRejection::Equivocation);
        }
        let signature = Signature::from_bytes(&vote.signature).ok_or(VoteRejection::NoPoint)?;
        let open = self.batches.get_mut(&vote.batch).ok_or(VoteRejection::UnknownBatch)?;
        let batch = open.batch.clone();
        let received = open.received.entry(attester).or_default();
        if !received.direct.is_empty() && !is_requested {
            return Err(if direct { VoteRejection::Unasked } else { VoteRejection::Duplicate });
        }
        if direct {
            // One vote, except for requested parts, whose number is not known in advance.
            received.direct.reserve_exact(1);
            received.direct.push((vote.verdicts.clone(), vote.signature));
        } else {
            received.gossiped.push(Gossiped {
                verdicts: vote.verdicts.clone(),
                signature: vote.signature,
                is_requested,
            });
        }
        Ok(ScreenedVote { batch, attester, verdicts: vote.verdicts, signature, sender: direct.then_some(sender) })
    }

    /// Whether a vote contradicts the attester's own earlier votes, on this batch or on one with the same
    /// occurrences. Such a contradiction, or one to a gossiped vote in its name, is queued for verification, unless
    /// one that is at least as serious was reported before.
    fn contradicts(&mut self, attester: usize, vote: &Vote, direct: bool) -> bool {
        let Some(open) = self.batches.get(&vote.batch) else { return false };
        // The common case: the attester's first vote on a batch without twins.
        if !open.received.contains_key(&attester) && !self.twins.has(vote.batch) {
            return false;
        }
        let new =
            SignedStatement { batch: open.batch.clone(), verdicts: vote.verdicts.clone(), signature: vote.signature };
        let ids = std::iter::once(vote.batch).chain(self.twins.get(vote.batch));
        let related: Vec<&OpenBatch> = ids.filter_map(|id| self.batches.get(&id)).collect();
        let earlier = || related.iter().filter_map(|other| Some((&other.batch, other.received.get(&attester)?)));
        let compare = |batch: &Arc<Batch>, verdicts: &VerdictVector, signature: [u8; 96]| {
            let statement = SignedStatement { batch: batch.clone(), verdicts: verdicts.clone(), signature };
            conflict(&statement, &new).map(|conflict| (conflict, statement))
        };
        let with_direct = earlier()
            .flat_map(|(batch, received)| received.direct.iter().map(move |vote| (batch, vote)))
            .filter_map(|(batch, (verdicts, signature))| compare(batch, verdicts, *signature))
            .max_by_key(|(conflict, _)| *conflict);
        let with_gossiped = earlier()
            .flat_map(|(batch, received)| received.gossiped.iter().map(move |vote| (batch, vote)))
            .filter_map(|(batch, vote)| compare(batch, &vote.verdicts, vote.signature))
            .max_by_key(|(conflict, _)| *conflict)
            .filter(|(conflict, _)| with_direct.as_ref().is_none_or(|(other, _)| conflict > other));
        let refused = with_direct.is_some();
        // Two direct votes prove their sender; gossip may be forged, and counts against the budget.
        let found = [(with_direct, direct), (with_gossiped, false)];
        let Some(open) = self.batches.get_mut(&vote.batch) else { return refused };
        for (found, proven) in found {
            let Some((conflict, first)) = found else { continue };
            let received = open.received.entry(attester).or_default();
            let reported = if proven { &mut received.direct_conflict } else { &mut received.gossiped_conflict };
            if *reported < Some(conflict) && (proven || self.contradictions_left > 0) {
                *reported = Some(conflict);
                if !proven {
                    self.contradictions_left = self.contradictions_left.saturating_sub(1);
                }
                self.contradictions.push(Contradiction { attester, first, second: new.clone() });
            }
        }
        refused
    }

    fn park(&mut self, vote: Vote, origin: VoteOrigin, sender: PeerId, now_ms: u64) -> VoteRejection {
        let from_peer = self.parked_by.get(&sender).copied().unwrap_or_default();
        if self.parked.len() >= self.config.parked_votes || from_peer >= self.config.parked_votes_per_peer {
            return VoteRejection::UnknownBatch;
        }
        *self.parked_by.entry(sender).or_default() += 1;
        self.parked.push_back(Parked { vote, origin, sender, until_ms: now_ms.saturating_add(self.config.park_ms) });
        VoteRejection::Parked
    }

    fn unpark(&mut self, sender: PeerId) {
        if let Some(count) = self.parked_by.get_mut(&sender) {
            *count = count.saturating_sub(1);
            if *count == 0 {
                self.parked_by.remove(&sender);
            }
        }
    }

    /// Forgets expired batches; returns how many waiting votes expired without their batch.
    pub fn forget(&mut self, now_ms: u64) -> u64 {
        self.contradictions_left = MAX_UNPROVEN_CONTRADICTIONS;
        self.batches.retain(|_, open| open.batch.valid_until().saturating_mul(1000) > now_ms);
        self.twins.retain(|batch| self.batches.contains_key(batch));
        self.requested.retain(|batch| self.batches.contains_key(batch));
        let mut expired = 0;
        while self.parked.front().is_some_and(|parked| parked.until_ms <= now_ms) {
            let Some(parked) = self.parked.pop_front() else { break };
            self.unpark(parked.sender);
            expired += 1;
        }
        expired
    }
}

impl ReceivedVotes {
    /// Whether such a vote may be added, given those already received.
    fn admits(&self, vote: &Vote, direct: bool, is_requested: bool, max_gossiped: usize) -> Result<(), VoteRejection> {
        // The attester already sent these verdicts directly; gossip adds nothing.
        if self.direct.iter().any(|(verdicts, _)| *verdicts == vote.verdicts) {
            return Err(VoteRejection::Duplicate);
        }
        if direct {
            return Ok(());
        }
        // The limit applies to each requested part, and to all other votes together.
        let shares_limit = |other: &&Gossiped| {
            other.is_requested == is_requested && (!is_requested || other.verdicts == vote.verdicts)
        };
        let is_full = self.gossiped.iter().filter(shares_limit).count() >= max_gossiped;
        let is_repeated = self.gossiped.iter().any(|other| other.signature == vote.signature);
        if is_repeated || is_full { Err(VoteRejection::Duplicate) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests;
