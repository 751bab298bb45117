//! The votes on all open batches. Pure state: every function is an event of [`super`]'s state machine, and returns its
//! effect.
//!
//! Votes are kept until their batch is over, including gossiped ones and those after a certificate: if its signers
//! lose power before it is on the chain, other votes can replace theirs.

use std::cmp::Reverse;
use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use ditto_protocol::bls::Bls12381;
use ditto_protocol::committee::Electorate;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::verdict::VerdictVector;

use super::batch_votes::BatchVotes;
use super::bisect::{Candidates, Found, Sorted};
use super::dispute::Dispute;
use super::gossiped_votes::Allowance;
use super::messages::{ContestedBatch, Effect, Job, ReadyGroup, Sender, UnverifiedVotes};
use super::split_round::Timeouts;
use super::tally::{Tallies, Tally};
use super::task_set::TaskSet;
use super::vote_group::GroupState;
use crate::batch::Batch;
use crate::vote_metrics;
use crate::votes::{ScreenedVote, SplitRequest};

/// Most disputes that wait for their proofs. One proof convicts, so further ones are only counted.
pub(super) const DISPUTES: usize = 64;

/// The votes on all batches that are not over.
#[derive(Default)]
pub struct VotePool {
    batches: HashMap<BatchId, BatchVotes>,
    /// How the votes on finished batches were divided.
    tallies: Tallies,
    /// The checks that gossiped votes may cost.
    allowance: Allowance,
    /// Expired batches on which a quorum contradicts the performer or an attester.
    pub(super) disputes: VecDeque<Dispute>,
}

impl VotePool {
    /// Adds a vote; returns the check that is now due, if any.
    pub fn add(&mut self, vote: ScreenedVote, electorate: &Electorate) -> Effect {
        let ScreenedVote { batch, attester, verdicts, signature, sender } = vote;
        let votes = self.batches.entry(batch.id).or_insert_with(|| BatchVotes::new(batch));
        let decides = TaskSet::decided_by(&verdicts);
        if sender.is_none() {
            // Checked when it is needed. It must be kept: screening refuses a repetition.
            votes.gossiped.add(verdicts, attester, signature);
            return if votes.certified.covers(&decides) { Effect::Late } else { Effect::Waits };
        }
        let effect = votes.add(&verdicts, &decides, [(attester, signature)], sender, electorate);
        votes.or_contested(effect, electorate)
    }

    /// Handles checked gossiped votes: valid ones join their group, undecided ones wait for another check.
    pub fn add_verified(
        &mut self,
        unverified: UnverifiedVotes,
        sorted: Sorted<Bls12381>,
        electorate: &Electorate,
    ) -> Effect {
        let Some(votes) = self.batches.get_mut(&unverified.batch.id) else { return Effect::Late };
        let decides = TaskSet::decided_by(&unverified.verdicts);
        votes.gossiped.put_back(unverified.verdicts.clone(), sorted.open, unverified.tries.saturating_add(1));
        if sorted.sound.is_empty() {
            return Effect::Waits;
        }
        let effect = votes.add(&unverified.verdicts, &decides, sorted.sound, None, electorate);
        votes.or_contested(effect, electorate)
    }

    /// The groups with a quorum whose wait is over, and the batches that were contested for long enough. Also
    /// gossiped votes, once direct ones had enough time, as many as the allowance permits.
    pub fn due(
        &mut self,
        timeouts: &Timeouts,
        now_ms: u64,
        electorates: impl Fn(&Batch) -> Option<Arc<Electorate>>,
    ) -> Vec<Job> {
        let mut due = self.due_gossip(timeouts.split, now_ms);
        for votes in self.batches.values_mut().filter(|votes| !votes.is_over()) {
            let ready: Vec<VerdictVector> = votes
                .groups
                .iter()
                .filter(|(_, group)| group.waited(timeouts.group))
                .map(|(verdicts, _)| verdicts.clone())
                .collect();
            due.extend(
                ready.iter().filter_map(|verdicts| votes.check(verdicts)).map(|group| Job::Group(Box::new(group))),
            );
            if !votes.may_be_contested() {
                continue;
            }
            let Some(electorate) = electorates(&votes.batch) else { continue };
            due.extend(votes.contest_in_time(timeouts, &electorate).map(|batch| Job::Contested(Box::new(batch))));
        }
        due
    }

    /// Whether nothing is due before the next event, however much time passes.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.batches.values().all(|votes| votes.is_over() || votes.is_idle())
    }

    /// The gossiped votes to check: new ones before those that failed, the most votes for one vector first.
    fn due_gossip(&mut self, wait: Duration, now_ms: u64) -> Vec<Job> {
        let Self { batches, allowance, .. } = self;
        if allowance.at(now_ms).is_spent() {
            return Vec::new();
        }
        let mut wanted = Vec::new();
        for (id, votes) in batches.iter_mut().filter(|(_, votes)| !votes.is_over() && votes.gossiped.waited(wait)) {
            votes.forget_known_gossip();
            // Votes on tasks that have a certificate are kept in case it loses its power.
            let open = |verdicts: &VerdictVector| !votes.certified.covers(&TaskSet::decided_by(verdicts));
            let vectors = votes.gossiped.vectors().filter(|(verdicts, ..)| open(verdicts));
            wanted.extend(vectors.map(|(verdicts, tries, count)| (tries, Reverse(count), *id, verdicts.clone())));
        }
        wanted.sort_by_key(|(tries, count, ..)| (*tries, *count));
        let unverified = wanted.into_iter().map_while(|(_, _, id, verdicts)| {
            let votes = batches.get_mut(&id)?;
            votes.gossiped.take(&votes.batch, verdicts, allowance)
        });
        unverified.map(|unverified| Job::Gossiped(Box::new(unverified))).collect()
    }

    /// Puts a group back that could not be checked; it is due again after the timer.
    pub fn put_back(&mut self, ready: ReadyGroup, electorate: Option<&Electorate>) {
        let group = self.batches.get_mut(&ready.batch.id).and_then(|votes| votes.groups.get_mut(&ready.verdicts));
        if let Some(group) = group {
            group.put_back(ready.candidates, electorate);
            group.wait_again();
        }
    }

    /// Puts the groups of a contested batch back that could not be checked.
    pub fn put_back_contested(&mut self, contested: ContestedBatch) {
        for (verdicts, candidates) in contested.groups {
            self.put_back(ReadyGroup { batch: contested.batch.clone(), verdicts, candidates }, None);
        }
    }

    /// Puts gossiped votes back that could not be checked.
    pub fn put_back_gossip(&mut self, unverified: UnverifiedVotes) {
        if let Some(votes) = self.batches.get_mut(&unverified.batch.id) {
            votes.gossiped.put_back(unverified.verdicts, unverified.votes, unverified.tries);
        }
    }

    /// Records that a member's own vote on a batch was invalid.
    pub fn distrust(&mut self, id: BatchId, member: usize) {
        if let Some(votes) = self.batches.get_mut(&id) {
            votes.split.distrusted.insert(member);
        }
    }

    /// Puts a checked group back. Returns the part of the batch that its certificate decides, if none of its tasks
    /// has a certificate yet.
    pub fn finish_check(
        &mut self,
        id: BatchId,
        verdicts: &VerdictVector,
        remaining: Candidates<Bls12381, Sender>,
        found: &Found<Bls12381, Sender>,
        electorate: &Electorate,
    ) -> Option<u16> {
        let votes = self.batches.get_mut(&id)?;
        let decides = TaskSet::decided_by(verdicts);
        let is_uncertified = !votes.certified.meets(&decides);
        if let Some(group) = votes.groups.get_mut(verdicts) {
            group.put_back(remaining, Some(electorate));
            if let Some((signers, _)) = &found.certificate {
                group.verified.extend(signers);
            } else if is_uncertified && electorate.decides(verdicts, group.weight) {
                // Newer votes may replace the invalid ones.
                group.wait_again();
            } else {
                votes.split.changed = true;
            }
        }
        if found.certificate.is_none() || !is_uncertified {
            return None;
        }
        let is_requested = votes.groups.get(verdicts).is_some_and(|group| group.expected.is_some());
        let part = if is_requested || votes.has_base_certificate { part_number(&decides)? } else { 0 };
        votes.certify(part, &decides);
        Some(part)
    }

    /// Records a certificate from before a restart.
    pub fn certified(&mut self, batch: &Arc<Batch>, part: u16, verdicts: &VerdictVector) {
        let votes = self.batches.entry(batch.id).or_insert_with(|| BatchVotes::new(batch.clone()));
        votes.certify(part, &TaskSet::decided_by(verdicts));
    }

    /// Reopens the tasks of a certificate whose signers lost power. Groups that have a quorum now are due after the
    /// timer, others when enough votes have arrived.
    pub fn reopen(&mut self, id: BatchId, part: u16, verdicts: &VerdictVector, electorate: Option<&Electorate>) {
        let Some(votes) = self.batches.get_mut(&id) else { return };
        votes.certified.remove(&TaskSet::decided_by(verdicts));
        if part == 0 {
            votes.has_base_certificate = false;
        }
        votes.split.changed = true;
        for (group_verdicts, group) in votes.groups.iter_mut().filter(|(_, group)| group.state != GroupState::Checking)
        {
            if let Some(electorate) = electorate {
                group.weight = electorate.weight_of(group.candidates.keys());
            }
            let decides = electorate
                .map_or(group_verdicts == verdicts, |electorate| electorate.decides(group_verdicts, group.weight));
            if decides && !votes.certified.meets(&TaskSet::decided_by(group_verdicts)) {
                group.wait_again();
            }
        }
    }

    /// Puts the checked groups of a contested batch back. Returns the votes to request, if any.
    pub fn finish_contested(&mut self, contested: ContestedBatch, electorate: &Electorate) -> Option<SplitRequest> {
        let votes = self.batches.get_mut(&contested.batch.id)?;
        for (verdicts, candidates) in contested.groups {
            let Some(group) = votes.groups.get_mut(&verdicts) else { continue };
            group.verified = candidates.keys().copied().collect();
            group.put_back(candidates, Some(electorate));
            if electorate.decides(&verdicts, group.weight) && !votes.certified.meets(&TaskSet::decided_by(&verdicts)) {
                group.wait_again();
            }
        }
        votes.ask(&contested.askable, electorate)
    }

    /// Forgets batches that are over, but keeps for a while how their votes were divided, and any dispute.
    pub fn forget(&mut self, now_ms: u64, electorates: impl Fn(&Batch) -> Option<Arc<Electorate>>) {
        let expired = self.batches.extract_if(|_, votes| votes.batch.valid_until().saturating_mul(1000) <= now_ms);
        for (id, votes) in expired {
            let Some(electorate) = electorates(&votes.batch) else { continue };
            if !votes.is_over() {
                self.tallies.keep(id, votes.tally(&electorate));
            }
            match Dispute::find(votes, electorate) {
                Some(dispute) if self.disputes.len() < DISPUTES => self.disputes.push_back(dispute),
                Some(_) => vote_metrics::count_dispute("dropped"),
                None => {}
            }
        }
    }

    /// How the votes on a task are or were divided; `None` when none was received.
    #[must_use]
    pub fn tally(&self, id: BatchId, index: u16, electorate: Option<&Electorate>) -> Option<Tally> {
        match (self.batches.get(&id), electorate) {
            (Some(votes), Some(electorate)) if !votes.heard.is_empty() => {
                votes.tally(electorate).get(usize::from(index)).copied()
            }
            _ => self.tallies.get(id, index),
        }
    }
}

/// One more than the first task's index, so that no part is called 0.
fn part_number(decides: &TaskSet) -> Option<u16> {
    u16::try_from(decides.iter().next()?).ok()?.checked_add(1)
}

#[cfg(test)]
mod tests;
