//! Gossiped votes that are not verified yet. They name an author without proof, so they count only after a
//! signature check. Pure state that takes the time as a parameter.
//!
//! An invalid direct vote gets its sender banned, but an invalid gossiped vote costs nobody anything: one peer may
//! send thousands in everybody's name. So gossiped votes are checked only when direct ones have not decided for a
//! while, and within an allowance. Votes for one vector are checked together, which is a single check if all are
//! honest. A failed group is tried again later, after all new ones, and sorted a little further each time.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::bls::Signature;
use ditto_protocol::verdict::VerdictVector;

use super::messages::UnverifiedVotes;
use crate::batch::Batch;

/// Period of the allowance, in milliseconds.
pub const SWEEP_MS: u64 = 250;
/// Checks of gossiped votes per period, for all batches together: a third of one core.
pub const CHECKS: u64 = 128;
/// Checks per attempt for votes whose sum failed before: enough to find one invalid vote among 256.
const RETRY_CHECKS: u64 = 16;
/// Votes that can be multiplied by their weight in the time of one check.
const WEIGHTED_PER_CHECK: u64 = 16;

/// The unverified gossiped votes on one batch. Screening bounds their number.
#[derive(Default)]
pub struct GossipedVotes {
    votes: HashMap<VerdictVector, ForVector>,
    since: Option<Instant>,
}

/// The votes for one vector.
#[derive(Default)]
struct ForVector {
    votes: Vec<(usize, Signature)>,
    tries: u32,
}

impl GossipedVotes {
    pub fn add(&mut self, verdicts: VerdictVector, attester: usize, signature: Signature) {
        self.since.get_or_insert_with(Instant::now);
        self.votes.entry(verdicts).or_default().votes.push((attester, signature));
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.votes.is_empty()
    }

    /// Whether a vote has waited this long.
    pub fn waited(&self, time: Duration) -> bool {
        !self.votes.is_empty() && self.since.is_some_and(|since| since.elapsed() >= time)
    }

    /// Keeps only the votes that `keep` selects.
    pub fn retain(&mut self, keep: impl Fn(&VerdictVector, usize) -> bool) {
        self.votes.retain(|verdicts, entry| {
            entry.votes.retain(|(attester, _)| keep(verdicts, *attester));
            !entry.votes.is_empty()
        });
    }

    /// The vectors, each with its number of attempts and of votes.
    pub fn vectors(&self) -> impl Iterator<Item = (&VerdictVector, u32, usize)> {
        self.votes.iter().map(|(verdicts, entry)| (verdicts, entry.tries, entry.votes.len()))
    }

    /// Takes out the votes for a vector.
    pub fn take(
        &mut self,
        batch: &Arc<Batch>,
        verdicts: VerdictVector,
        allowance: &mut Allowance,
    ) -> Option<UnverifiedVotes> {
        let ForVector { votes, tries } = self.votes.get(&verdicts)?;
        // The first time, one check is enough to accept all of them.
        let checks = allowance.take(if *tries == 0 { 1 } else { RETRY_CHECKS }, votes.len())?;
        let ForVector { votes, tries } = self.votes.remove(&verdicts)?;
        Some(UnverifiedVotes { batch: batch.clone(), verdicts, votes, checks, tries })
    }

    /// Puts undecided votes back, before newer ones.
    pub fn put_back(&mut self, verdicts: VerdictVector, votes: Vec<(usize, Signature)>, tries: u32) {
        if !votes.is_empty() {
            let entry = self.votes.entry(verdicts).or_default();
            entry.tries = tries;
            entry.votes.splice(..0, votes);
        }
    }
}

/// The checks that gossiped votes may still cost in this period.
#[derive(Default)]
pub struct Allowance {
    sweep: u64,
    spent: u64,
}

impl Allowance {
    /// Updates the time: a new period starts with the full allowance.
    pub fn at(&mut self, now_ms: u64) -> &mut Self {
        let sweep = now_ms / SWEEP_MS;
        if self.sweep != sweep {
            *self = Self { sweep, spent: 0 };
        }
        self
    }

    /// Whether the allowance is used up.
    pub fn is_spent(&self) -> bool {
        self.spent >= CHECKS
    }

    /// Takes this many checks for this many votes, or as many as are left.
    fn take(&mut self, wanted: u64, votes: usize) -> Option<u64> {
        let checks = wanted.min(CHECKS.saturating_sub(self.spent));
        self.spent += checks + votes as u64 / WEIGHTED_PER_CHECK;
        (checks > 0).then_some(checks)
    }
}

#[cfg(test)]
mod tests;
