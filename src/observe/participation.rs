//! Compares this operator's votes with the batches that the chain certified. That reveals lost votes whatever their cause.
//!
//! A certificate needs only a quorum, so a healthy operator is often not among its signers. It is enough that the
//! operator delivered a vote on the batch. Whether its verdicts match is the concern of [`super::agreement`].

use std::collections::{BTreeMap, BTreeSet};

use ditto_daemon::stage::Outcome;
use ditto_protocol::clock::Slot;
use ditto_protocol::committee::Eligibility;
use ditto_protocol::proposal::BatchId;
use parking_lot::Mutex;

use super::agreement::{DISAGREEMENTS, TAKEN, keys_to_compare};

/// Remembered slots. A slot is judged a few slots after its operations have expired.
pub(crate) const RETAINED_SLOTS: u64 = 256;
/// Votes must be lost in this many slots with work in a row, and for this long. A busy machine loses fewer.
const LOST_SLOTS: u64 = 8;
const LOST_SECONDS: u64 = 60;

/// What this operator did in recent slots.
#[derive(Debug, Default)]
pub(crate) struct Participation(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    slots: BTreeMap<Slot, Record>,
    /// As of the last plan.
    eligibility: Option<Eligibility>,
    streak: Option<Streak>,
}

/// What this operator did in one slot.
#[derive(Debug, Default)]
pub(crate) struct Record {
    /// `None` if the slot had no plan.
    eligibility: Option<Eligibility>,
    /// An abstention was intended, or concerns only the workflows that read another chain.
    pub may_abstain: bool,
    /// A condition needed older state than the endpoint has. Operators with archive nodes may still execute it.
    pub lacks_old_state: bool,
    /// Another readiness check failed, and named the cause.
    pub is_explained: bool,
    pub has_operation: bool,
    /// It accepted another operator's proposal.
    has_accepted: bool,
    /// Why it refused another operator's proposal.
    refusal: Option<Outcome>,
    pub delivered: BTreeSet<BatchId>,
    pub has_undelivered: bool,
}

/// The slots with lost votes since a vote last counted.
#[derive(Debug)]
struct Streak {
    first: Slot,
    last: Slot,
    slots: u64,
    cause: Loss,
}

/// The step at which a slot's votes were lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum Loss {
    #[error("it had no plan for the slot. Check the log, the clock and the machine's load")]
    Unplanned,
    #[error("it refused the others' proposals as {reason}. Compare with another operator's settings: {}", keys_to_compare(.reason))]
    Refused { reason: Outcome },
    #[error("the aggregator refused its vote, or the vote reached nobody. The log has the reason")]
    Undelivered,
    #[error("it abstained, or had no verdict in time. `ditto-operator trace` shows why for a workflow")]
    Abstained,
    #[error("it did not receive the certified proposal in time. Check the clock, the peers and the release")]
    Unheard,
}

impl Record {
    fn has_counted(&self, certified: &BTreeSet<BatchId>) -> bool {
        if certified.is_empty() {
            // Other operators, or the submitter, may be the reason why nothing was certified.
            return self.has_accepted && !self.delivered.is_empty();
        }
        !self.delivered.is_disjoint(certified)
    }

    /// Why no vote counted; `None` if none was expected.
    fn loss(&self, is_certified: bool) -> Option<Loss> {
        if self.is_explained || self.eligibility.is_some_and(|eligibility| eligibility != Eligibility::Attests) {
            return None;
        }
        if self.has_undelivered {
            return Some(Loss::Undelivered);
        }
        if !self.has_accepted
            && let Some(reason) = self.refusal
        {
            // Nothing is certified if the quorum needs this operator. Its own operation then shows that there was work.
            let had_work = is_certified || self.has_operation;
            return had_work.then_some(Loss::Refused { reason });
        }
        if !is_certified || self.may_abstain || (self.lacks_old_state && self.has_accepted) {
            return None;
        }
        Some(match self.eligibility {
            None => Loss::Unplanned,
            Some(_) if self.has_accepted => Loss::Abstained,
            Some(_) => Loss::Unheard,
        })
    }
}

impl Participation {
    pub(crate) fn note(&self, slot: Slot, change: impl FnOnce(&mut Record)) {
        let slots = &mut self.0.lock().slots;
        change(slots.entry(slot).or_default());
        if slots.len() as u64 > RETAINED_SLOTS {
            // Drop the slot furthest from this one. After the clock was set back, that is a future slot.
            let furthest = slots.keys().copied().max_by_key(|other| other.abs_diff(slot));
            slots.retain(|other, _| Some(*other) != furthest);
        }
    }

    /// Records a slot's plan. An `unpinned` chain affects only the workflows that read it.
    pub(crate) fn planned(&self, slot: Slot, eligibility: Eligibility, unpinned: Option<u64>) {
        self.0.lock().eligibility = Some(eligibility);
        self.note(slot, |record| {
            record.eligibility = Some(eligibility);
            record.may_abstain |= unpinned.is_some();
        });
    }

    /// Records the outcome of another member's proposal.
    pub(crate) fn proposal(&self, slot: Slot, outcome: Outcome) {
        if outcome == TAKEN {
            self.note(slot, |record| record.has_accepted = true);
        } else if DISAGREEMENTS.contains(&outcome) {
            self.note(slot, |record| record.refusal = Some(outcome));
        }
    }

    pub(crate) fn eligibility(&self) -> Option<Eligibility> {
        self.0.lock().eligibility
    }

    /// Judges a slot that can get no more certificates.
    pub(crate) fn close(&self, slot: Slot, certified: &BTreeSet<BatchId>) {
        let mut state = self.0.lock();
        let record = state.slots.remove(&slot).unwrap_or_default();
        if record.has_counted(certified) {
            state.streak = None;
        } else if let Some(cause) = record.loss(!certified.is_empty()) {
            let streak = state.streak.get_or_insert(Streak { first: slot, last: slot, slots: 0, cause });
            streak.last = slot;
            streak.slots += 1;
            streak.cause = cause;
        }
    }

    /// Describes the problem, if this operator keeps losing its votes.
    pub(crate) fn problem(&self, slot_seconds: u64) -> Option<String> {
        let state = self.0.lock();
        let Streak { first, last, slots, cause } = state.streak.as_ref()?;
        let seconds = last.saturating_sub(*first).saturating_mul(slot_seconds);
        (*slots >= LOST_SLOTS && seconds >= LOST_SECONDS).then(|| {
            format!("no vote of this operator counted in the last {slots} slots with work. In slot {last}, {cause}")
        })
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;

    const BATCH: BatchId = BatchId { proposal: B256::ZERO, index: 0 };
    const SLOT_SECONDS: u64 = 12;

    /// The reported cause after many equal slots.
    fn cause(certified: &[BatchId], change: impl Fn(&mut Record)) -> Option<Loss> {
        let participation = Participation::default();
        for slot in 0..LOST_SLOTS {
            participation.planned(slot, Eligibility::Attests, None);
            participation.note(slot, &change);
            participation.close(slot, &certified.iter().copied().collect());
        }
        participation.problem(SLOT_SECONDS)?;
        participation.0.into_inner().streak.map(|streak| streak.cause)
    }

    #[test]
    fn certificates_without_a_vote_name_the_step_that_failed() {
        assert_eq!(cause(&[BATCH], |_| {}), Some(Loss::Unheard));
        assert_eq!(cause(&[BATCH], |record| record.eligibility = None), Some(Loss::Unplanned));
        assert_eq!(cause(&[BATCH], |record| record.has_accepted = true), Some(Loss::Abstained));
        assert_eq!(cause(&[BATCH], |record| record.has_undelivered = true), Some(Loss::Undelivered));
        let own_batch = BatchId { index: 1, ..BATCH };
        assert_eq!(cause(&[BATCH], |record| record.delivered = [own_batch].into()), Some(Loss::Unheard));
        assert_eq!(cause(&[BATCH], |record| record.delivered = [BATCH].into()), None);
    }

    #[test]
    fn slots_in_which_no_vote_is_expected_are_not_lost() {
        assert_eq!(cause(&[], |_| {}), None);
        assert_eq!(cause(&[BATCH], |record| record.eligibility = Some(Eligibility::Unseated)), None);
        assert_eq!(cause(&[BATCH], |record| record.may_abstain = true), None);
        assert_eq!(cause(&[BATCH], |record| record.is_explained = true), None);
        assert_eq!(cause(&[], |record| record.refusal = Some("wrong_pin")), None, "one faulty performer, and no work");
    }

    #[test]
    fn missing_old_state_excuses_only_an_abstention() {
        for (has_accepted, expected) in [(true, None), (false, Some(Loss::Unheard))] {
            let found = cause(&[BATCH], |record| {
                record.lacks_old_state = true;
                record.has_accepted = has_accepted;
            });
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn a_disagreement_that_halts_the_network_is_reported_without_certificates() {
        let halted = cause(&[], |record| {
            record.has_operation = true;
            record.delivered = [BATCH].into();
            record.refusal = Some("wrong_pin");
        });
        assert_eq!(halted, Some(Loss::Refused { reason: "wrong_pin" }));
    }

    #[test]
    fn an_outage_of_a_separate_chain_is_not_a_loss() {
        for unpinned in [None, Some(10)] {
            let participation = Participation::default();
            for slot in 0..LOST_SLOTS {
                participation.planned(slot, Eligibility::Attests, unpinned);
                participation.close(slot, &[BATCH].into());
            }
            assert_eq!(participation.problem(SLOT_SECONDS).is_none(), unpinned.is_some());
        }
    }

    #[test]
    fn a_short_loss_is_tolerated_and_one_vote_ends_a_long_one() {
        let participation = Participation::default();
        for slot in 0..LOST_SLOTS {
            assert_eq!(participation.problem(SLOT_SECONDS), None);
            participation.close(slot, &[BATCH].into());
        }
        assert_eq!(participation.problem(2), None, "less than a minute");
        participation.close(20, &BTreeSet::new());
        assert!(participation.problem(SLOT_SECONDS).is_some(), "an idle slot proves nothing");
        participation.note(21, |record| record.delivered = [BATCH].into());
        participation.close(21, &[BATCH].into());
        assert_eq!(participation.problem(SLOT_SECONDS), None);
    }

    #[test]
    fn records_are_bounded_and_survive_a_clock_that_was_ahead() {
        let participation = Participation::default();
        for slot in (9_000..10_000).chain([7, 8]) {
            participation.note(slot, |_| {});
        }
        let slots = participation.0.into_inner().slots;
        assert_eq!(slots.len() as u64, RETAINED_SLOTS);
        assert!(slots.contains_key(&7) && slots.contains_key(&8));
    }
}
