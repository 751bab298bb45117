//! This operator's verdicts on the other operators' last turns as performers.
//!
//! Operators certify a performer's suspension ([`crate::duties::stake`]) when most of them rejected most of its
//! proposals. Each decides from its own verdicts, and they need not have seen the same turns: all of them reject the
//! proposals of a performer with a faulty node, and none rejects those of a correct one.
//!
//! Only rank 0 proposes a whole slot, so only its turns count. Later ranks propose only missing or differing
//! operations, and would be judged by a single wrong one.
//!
//! A task that is not due does not count. It delays no other, and an operator that missed a due time with nothing to do
//! has to propose its retry.

use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_protocol::clock::Slot;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::verdict::{Reason, Verdict, VerdictVector};
use parking_lot::Mutex;

/// Number of a performer's last turns that count.
const RETAINED_TURNS: usize = 5;
/// Bad turns among them that make a performer bad: one or two may be a brief fault of its node, or of ours.
const MIN_BAD_TURNS: usize = 3;

/// The last turns of each performer, by its controller.
#[derive(Debug, Default)]
pub struct Performances(Mutex<BTreeMap<Address, BTreeMap<Slot, TurnVerdicts>>>);

/// This operator's verdicts on a performer's proposals in one turn. Abstentions do not count.
#[derive(Clone, Copy, Debug, Default)]
struct TurnVerdicts {
    approved: usize,
    rejected: usize,
}

impl Performances {
    /// Adds the verdicts on a batch of a slot's first performer.
    pub fn judged(&self, performer: Address, slot: Slot, verdicts: &VerdictVector) {
        let count = |wanted: fn(&Verdict) -> bool| verdicts.0.iter().filter(|verdict| wanted(verdict)).count();
        let approved = count(|verdict| *verdict == Verdict::Approve);
        let rejected = count(|verdict| matches!(verdict, Verdict::Reject(reason) if *reason != Reason::NotDue));
        if approved + rejected == 0 {
            return;
        }
        let mut all = self.0.lock();
        let turns = all.entry(performer).or_default();
        let turn = turns.entry(slot).or_default();
        turn.approved += approved;
        turn.rejected += rejected;
        if turns.len() > RETAINED_TURNS {
            turns.pop_first();
        }
    }

    /// Forgets suspended performers, so that they start with a clean record, and former members.
    pub fn follow(&self, set: &OperatorSet) {
        let mut all = self.0.lock();
        if !all.is_empty() {
            let members = set.members.iter().enumerate().filter(|(index, _)| !set.resting().contains_key(index));
            let members: Vec<Address> = members.map(|(_, member)| member.controller).collect();
            all.retain(|performer, _| members.contains(performer));
        }
    }

    /// The controllers of the performers whose last turns were mostly bad.
    #[must_use]
    pub fn bad(&self) -> Vec<Address> {
        let is_bad = |turns: &BTreeMap<Slot, TurnVerdicts>| {
            turns.values().filter(|turn| turn.rejected > turn.approved).count() >= MIN_BAD_TURNS
        };
        self.0.lock().iter().filter(|(_, turns)| is_bad(turns)).map(|(performer, _)| *performer).collect()
    }
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::{controller, operator_set};

    use super::*;

    const YES: Verdict = Verdict::Approve;
    const NO: Verdict = Verdict::Reject(Reason::OtherOperation);

    #[test]
    fn most_of_the_last_turns_decide_and_most_of_each_turn() {
        let performances = Performances::default();
        let one = controller(0);
        let mut slot = 0;
        let mut judge = |verdicts: &[Verdict]| {
            slot += 1;
            performances.judged(one, slot, &VerdictVector(verdicts.to_vec()));
            !performances.bad().is_empty()
        };
        assert!(!judge(&[NO, NO, YES]) && !judge(&[NO]), "two bad turns may be an accident");
        assert!(!judge(&[NO, YES]) && !judge(&[Verdict::Abstain]), "half is not most, and no verdict is no turn");
        assert!(judge(&[NO, Verdict::Abstain]));
        assert!(judge(&[YES]) && !judge(&[YES]), "only the last turns count");
        assert_eq!(performances.0.lock()[&one].len(), RETAINED_TURNS);
    }

    #[test]
    fn retries_of_a_closed_due_time_are_no_fault() {
        let performances = Performances::default();
        (0..9).for_each(|slot| {
            performances.judged(controller(0), slot, &VerdictVector(vec![Verdict::Reject(Reason::NotDue)]))
        });
        assert!(performances.bad().is_empty());
    }

    /// A slot may have several batches.
    #[test]
    fn a_turn_is_judged_as_a_whole() {
        let performances = Performances::default();
        for slot in 0..9 {
            performances.judged(controller(0), slot, &VerdictVector(vec![NO]));
            performances.judged(controller(0), slot, &VerdictVector(vec![YES]));
            performances.judged(controller(1), slot, &VerdictVector(vec![NO]));
        }
        assert_eq!(performances.bad(), [controller(1)]);
    }

    #[test]
    fn a_suspended_or_departed_performer_gets_a_clean_record() {
        let performances = Performances::default();
        let set = operator_set(&[1; 3]);
        for slot in 0..9 {
            for performer in [0, 1, 7] {
                performances.judged(controller(performer), slot, &VerdictVector(vec![NO]));
            }
        }
        performances.follow(&set);
        assert_eq!(performances.bad(), [controller(0), controller(1)]);
        performances.follow(&set.with_resting(&[(controller(0), 9)].into()));
        assert_eq!(performances.bad(), [controller(1)]);
        performances.follow(&set);
        assert_eq!(performances.bad(), [controller(1)]);
    }
}
