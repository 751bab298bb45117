//! Finds contradictory votes of one attester, which no honest signing journal allows.
//!
//! Two votes contradict each other if one approves and the other rejects an operation, or if they approve two
//! operations for one occurrence in one slot. Two batches are *twins* if they contain the same occurrence of the
//! same slot: a performer's second proposal, or a fallback's.

use std::collections::{BTreeSet, HashMap};

use alloy::primitives::B256;
use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Verdict;

use crate::batch::Batch;
use crate::votes::SignedStatement;

/// How two votes contradict each other. The greater one is the more serious.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Conflict {
    /// One approves an operation that the other rejects. No contract convicts for this.
    Opposite,
    /// They approve two operations for one occurrence.
    DoubleApproval,
}

/// Whether two votes contradict each other, so that no honest attester signs both.
#[must_use]
pub fn contradict(one: &SignedStatement, other: &SignedStatement) -> bool {
    conflict(one, other).is_some()
}

/// The most serious conflict between two votes.
pub(super) fn conflict(one: &SignedStatement, other: &SignedStatement) -> Option<Conflict> {
    if one.batch.slot() != other.batch.slot() || one.batch.set_id() != other.batch.set_id() {
        return None;
    }
    if one.batch.id == other.batch.id {
        return one.verdicts.opposes(&other.verdicts).then_some(Conflict::Opposite);
    }
    let mut stated: HashMap<Occurrence, (B256, Verdict)> = HashMap::new();
    for (occurrence, hash, verdict) in decided_tasks(one) {
        stated.insert(occurrence, (hash, verdict));
    }
    let conflicts = decided_tasks(other).filter_map(|(occurrence, hash, verdict)| {
        let (first_hash, first_verdict) = stated.get(&occurrence)?;
        if *first_hash == hash {
            first_verdict.opposes(verdict).then_some(Conflict::Opposite)
        } else {
            (*first_verdict == Verdict::Approve && verdict == Verdict::Approve).then_some(Conflict::DoubleApproval)
        }
    });
    conflicts.max()
}

/// The tasks on which a vote does not abstain: occurrence, operation hash and verdict.
fn decided_tasks(stated: &SignedStatement) -> impl Iterator<Item = (Occurrence, B256, Verdict)> + '_ {
    let tasks = stated.batch.proposed.tasks.iter().zip(&stated.batch.hashes).zip(&stated.verdicts.0);
    tasks
        .filter(|(_, verdict)| **verdict != Verdict::Abstain)
        .map(|((task, hash), verdict)| (task.occurrence, *hash, *verdict))
}

/// Finds known batches that contain the same occurrence of the same slot.
#[derive(Debug, Default)]
pub struct Twins {
    by_occurrence: HashMap<(Slot, Occurrence), Vec<BatchId>>,
    twins: HashMap<BatchId, BTreeSet<BatchId>>,
}

impl Twins {
    /// Adds a batch.
    pub fn open(&mut self, batch: &Batch) {
        for task in &batch.proposed.tasks {
            let holders = self.by_occurrence.entry((batch.slot(), task.occurrence)).or_default();
            for other in holders.iter() {
                self.twins.entry(*other).or_default().insert(batch.id);
                self.twins.entry(batch.id).or_default().insert(*other);
            }
            holders.push(batch.id);
        }
    }

    /// Whether a batch has twins.
    #[must_use]
    pub fn has(&self, batch: BatchId) -> bool {
        self.twins.contains_key(&batch)
    }

    /// The twins of a batch.
    pub fn get(&self, batch: BatchId) -> impl Iterator<Item = BatchId> + '_ {
        self.twins.get(&batch).into_iter().flatten().copied()
    }

    /// Forgets the batches that `keep` does not select.
    pub fn retain(&mut self, keep: impl Fn(&BatchId) -> bool) {
        self.twins.retain(|batch, twins| {
            twins.retain(|twin| keep(twin));
            keep(batch)
        });
        self.by_occurrence.retain(|_, holders| {
            holders.retain(|batch| keep(batch));
            !holders.is_empty()
        });
    }
}
