//! The votes on one batch, and which of its tasks have a certificate. Pure state.
//!
//! [`super::split_round`] decides when votes that disagree are requested again in parts.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Instant;

use ditto_protocol::bls::Signature;
use ditto_protocol::committee::Electorate;
use ditto_protocol::verdict::{Verdict, VerdictVector};

use super::gossiped_votes::GossipedVotes;
use super::messages::{Effect, ReadyGroup, Sender};
use super::tally::{self, Tally};
use super::task_set::TaskSet;
use super::vote_group::{GroupState, VoteGroup};
use crate::batch::Batch;

/// The votes on a batch.
pub struct BatchVotes {
    pub batch: Arc<Batch>,
    /// The votes, grouped by verdict vector.
    pub groups: HashMap<VerdictVector, VoteGroup>,
    /// The members whose votes were received.
    pub heard: BTreeSet<usize>,
    /// Gossiped votes that are not verified yet.
    pub gossiped: GossipedVotes,
    /// Number of members whose votes count; known from the first vote on.
    pub voters: usize,
    /// Tasks that have a certificate.
    pub certified: TaskSet,
    /// Whether part 0 has its certificate; see [`crate::batch::PartId`].
    pub has_base_certificate: bool,
    /// The progress of splitting the batch.
    pub split: SplitProgress,
}

/// The progress of splitting a batch.
#[derive(Default)]
pub struct SplitProgress {
    /// Votes arrived since the last check.
    pub changed: bool,
    /// Members whose own vote was invalid: the aggregator neither waits for their answers nor counts on them.
    pub distrusted: BTreeSet<usize>,
    /// When to check again without a new vote: by then a wait is over.
    pub check_at: Option<Instant>,
    /// Since when single tasks have a quorum although no group has one.
    pub since: Option<Instant>,
    /// Number of requests so far.
    pub round: u8,
    /// Tasks that were requested at least once.
    pub requested: TaskSet,
    /// Verdicts on tasks that were requested for the last time.
    pub finally_requested: BTreeSet<(usize, Verdict)>,
}

impl BatchVotes {
    pub fn new(batch: Arc<Batch>) -> Self {
        Self {
            batch,
            groups: HashMap::new(),
            heard: BTreeSet::new(),
            gossiped: GossipedVotes::default(),
            voters: usize::MAX,
            certified: TaskSet::default(),
            has_base_certificate: false,
            split: SplitProgress::default(),
        }
    }

    /// Adds votes for one vector to its group. They come from one sender, or are verified.
    pub fn add(
        &mut self,
        verdicts: &VerdictVector,
        decides: &TaskSet,
        votes: impl IntoIterator<Item = (usize, Signature)>,
        sender: Sender,
        electorate: &Electorate,
    ) -> Effect {
        if self.heard.is_empty() {
            self.voters = electorate.attesters();
        }
        let group = self.groups.entry(verdicts.clone()).or_default();
        for (attester, signature) in votes {
            self.heard.insert(attester);
            group.add(attester, signature, sender, electorate);
        }
        if self.certified.covers(decides) {
            return Effect::Late;
        }
        self.split.changed = true;
        let undecidable = self.certified.meets(decides) || !electorate.decides(verdicts, group.weight);
        if group.state == GroupState::Checking || undecidable {
            return Effect::Waits;
        }
        group.reach_quorum();
        let complete = match &group.expected {
            Some(_) => group.missing().all(|member| electorate.weight(member) == 0),
            None => self.heard.len() >= self.voters,
        };
        if !complete {
            return Effect::Waits;
        }
        self.check(verdicts).map_or(Effect::Waits, |ready| Effect::Ready(Box::new(ready)))
    }

    /// Drops gossiped votes of members whose direct vote is known, except for requested parts.
    pub fn forget_known_gossip(&mut self) {
        let Self { groups, gossiped, .. } = self;
        let unasked = groups.values().filter(|group| group.expected.is_none());
        let voted: BTreeSet<usize> = unasked.flat_map(|group| group.candidates.keys().copied()).collect();
        gossiped.retain(|verdicts, attester| match groups.get(verdicts) {
            Some(group) if group.expected.is_some() => !group.candidates.contains_key(&attester),
            _ => !voted.contains(&attester),
        });
    }

    /// Number of tasks in the batch.
    pub fn tasks(&self) -> usize {
        self.batch.hashes.len()
    }

    /// Whether every task has a certificate.
    pub fn is_over(&self) -> bool {
        self.certified.covers(&TaskSet::all(self.tasks()))
    }

    /// Whether no timeout is pending.
    pub fn is_idle(&self) -> bool {
        let waits = |group: &VoteGroup| matches!(group.state, GroupState::Quorum(_));
        let splits = self.split.changed || self.split.check_at.is_some();
        !splits && self.gossiped.is_empty() && !self.groups.values().any(waits)
    }

    /// Records that these tasks have a certificate, in this part.
    pub fn certify(&mut self, part: u16, decides: &TaskSet) {
        self.certified.add(decides);
        self.has_base_certificate |= part == 0;
        self.split.changed = true;
        for (verdicts, group) in &mut self.groups {
            if self.certified.meets(&TaskSet::decided_by(verdicts)) {
                group.stop_waiting();
            }
        }
    }

    /// How the votes on every task are divided.
    pub fn tally(&self, electorate: &Electorate) -> Vec<Tally> {
        let votes = self.groups.iter().map(|(verdicts, group)| (verdicts, group.candidates.keys().copied().collect()));
        tally::count(electorate, self.tasks(), &self.heard, votes)
    }

    /// Takes a group out for a check.
    pub fn check(&mut self, verdicts: &VerdictVector) -> Option<ReadyGroup> {
        let candidates = self.groups.get_mut(verdicts)?.check();
        Some(ReadyGroup { batch: self.batch.clone(), verdicts: verdicts.clone(), candidates })
    }
}
