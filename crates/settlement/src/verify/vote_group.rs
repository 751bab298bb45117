//! The votes for one verdict vector of a batch, and the state of this group.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use ditto_protocol::bls::{Bls12381, Signature};
use ditto_protocol::committee::Electorate;

use super::bisect::Candidates;
use super::messages::Sender;

/// The state of a group; [`super`] lists the transitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GroupState {
    /// It has no quorum, or its tasks have a certificate.
    #[default]
    Collecting,
    /// It has had a quorum since this time, and more votes may join.
    Quorum(Instant),
    /// Its votes are being checked.
    Checking,
}

/// The votes for one verdict vector.
#[derive(Default)]
pub struct VoteGroup {
    pub state: GroupState,
    pub candidates: Candidates<Bls12381, Sender>,
    /// The weight of its votes.
    pub weight: u128,
    /// Members whose first vote was part of a valid sum.
    pub verified: BTreeSet<usize>,
    /// For a requested vector: the members who are expected to join.
    pub expected: Option<Expected>,
}

/// The members who were asked to vote for this vector.
pub struct Expected {
    /// The members that gave these verdicts in their earlier votes.
    pub members: BTreeSet<usize>,
    /// When they were asked.
    pub since: Instant,
}

impl VoteGroup {
    /// Whether it has had a quorum for this long.
    pub fn waited(&self, time: Duration) -> bool {
        matches!(self.state, GroupState::Quorum(since) if since.elapsed() >= time)
    }

    /// It has a quorum; the wait for more votes begins, unless it already has.
    pub fn reach_quorum(&mut self) {
        if self.state == GroupState::Collecting {
            self.wait_again();
        }
    }

    /// It has a quorum, and the wait for more votes begins now.
    pub fn wait_again(&mut self) {
        self.state = GroupState::Quorum(Instant::now());
    }

    /// Its tasks have a certificate: there is nothing to wait for. A check goes on.
    pub fn stop_waiting(&mut self) {
        if self.state != GroupState::Checking {
            self.state = GroupState::Collecting;
        }
    }

    /// Takes its votes out for a check.
    pub fn check(&mut self) -> Candidates<Bls12381, Sender> {
        self.state = GroupState::Checking;
        std::mem::take(&mut self.candidates)
    }

    /// The members who were asked and have not joined.
    pub fn missing(&self) -> impl Iterator<Item = usize> {
        let asked = self.expected.iter().flat_map(|expected| expected.members.iter().copied());
        asked.filter(|member| !self.candidates.contains_key(member))
    }

    /// Adds a vote; direct ones come before gossiped ones.
    pub fn add(&mut self, attester: usize, signature: Signature, sender: Sender, electorate: &Electorate) {
        // An honest attester has one vote.
        let votes = self.candidates.entry(attester).or_insert_with(|| Vec::with_capacity(1));
        if votes.iter().any(|(other, _)| *other == signature) {
            return;
        }
        if votes.is_empty() {
            self.weight = self.weight.saturating_add(electorate.weight(attester));
        }
        if sender.is_some() || votes.is_empty() {
            votes.insert(0, (signature, sender));
            self.verified.remove(&attester);
        } else {
            votes.push((signature, sender));
        }
    }

    /// Puts votes back after a check, before newer ones, and computes the weight again.
    pub fn put_back(&mut self, candidates: Candidates<Bls12381, Sender>, electorate: Option<&Electorate>) {
        self.state = GroupState::Collecting;
        for (attester, returned) in candidates {
            let votes = self.candidates.entry(attester).or_default();
            let newer = std::mem::replace(votes, returned);
            for (signature, sender) in newer {
                if votes.iter().any(|(other, _)| *other == signature) {
                    continue;
                }
                if sender.is_some() && !votes.first().is_some_and(|(_, first)| first.is_some()) {
                    votes.insert(0, (signature, sender));
                    self.verified.remove(&attester);
                } else {
                    votes.push((signature, sender));
                }
            }
        }
        self.candidates.retain(|_, votes| !votes.is_empty());
        self.verified.retain(|attester| self.candidates.contains_key(attester));
        if let Some(electorate) = electorate {
            self.weight = electorate.weight_of(self.candidates.keys());
        }
    }
}
