//! Finds the due times of a workflow's schedules, and the slots in which a missed due time is retried.

use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

use crate::cache::Cache;

/// Most workflows whose last due time is cached, in some 20 MB.
const MAX_CACHED_WORKFLOWS: usize = 262_144;
/// Retries of a due time back off, up to this many attempt periods between two: about ten minutes with two-second
/// slots, an hour with twelve-second ones.
pub(super) const MAX_BACKOFF_PERIODS: u64 = 64;

/// For each workflow, the last slot that was searched, and the last due time up to it.
#[derive(Default)]
pub(super) struct DueSlots(Cache<WorkflowId, (Slot, Option<Slot>), MAX_CACHED_WORKFLOWS>);

impl DueSlots {
    /// The last slot from `earliest` to `slot` that matches all of a workflow's schedules. Without a schedule every
    /// slot does.
    pub(super) fn last(
        &self,
        workflow: &Workflow,
        earliest: Slot,
        slot: Slot,
        schedule: &SlotSchedule,
    ) -> Option<Slot> {
        if !workflow.is_scheduled() {
            return Some(slot);
        }
        // After the clock was set back, compute it again.
        let known = self.0.get(&workflow.id).filter(|(until, _)| *until <= slot);
        let from = known.map_or(earliest, |(until, _)| earliest.max(until.saturating_add(1)));
        let last = workflow.last_due_time(from, slot, schedule).or(known.and_then(|(_, last)| last));
        self.0.insert(workflow.id, (slot, last));
        last.filter(|last| *last >= earliest)
    }
}

/// Whether a due time is attempted in a slot: in its own, then once in each of the first 64 periods, then once in 64. The slot depends on the
/// workflow, so the retries of a burst use all slots.
pub(super) fn is_staggered_attempt(workflow: WorkflowId, due_slot: Slot, slot: Slot, every: u64) -> bool {
    let Some(behind) = slot.checked_sub(due_slot) else { return false };
    let longest = every.saturating_mul(MAX_BACKOFF_PERIODS);
    let pause = if behind <= longest { every } else { longest };
    behind == 0 || (behind >= every && behind.wrapping_add(workflow).is_multiple_of(pause))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use proptest::prelude::*;

    use super::super::earlier::is_attempt;
    use super::*;
    use ditto_workflow::registry::triggers::Trigger;

    const SCHEDULE: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 2 };

    #[test]
    fn attempts_back_off_and_never_end() {
        let attempts: Vec<Slot> = (7..2_000).filter(|slot| is_attempt(7, *slot, 5)).map(|slot| slot - 7).collect();
        assert_eq!(attempts, [0, 5, 10, 20, 40, 80, 160, 320, 640, 960, 1_280, 1_600, 1_920]);
        assert!(!is_attempt(8, 7, 5));
    }

    #[test]
    fn staggered_retries_spread_a_burst_evenly_and_never_overlap() {
        let attempted = |behind: u64| (0..640).filter(|id| is_staggered_attempt(*id, 7, 7 + behind, 5)).count();
        assert_eq!([0, 1, 4, 5, 6, 320, 321, 9_999].map(attempted), [640, 0, 0, 128, 128, 128, 2, 2]);
        for id in 0..640 {
            let slots: Vec<Slot> = (0..1_000).filter(|slot| is_staggered_attempt(id, 7, *slot, 5)).collect();
            assert!(slots.windows(2).all(|pair| (5..=320).contains(&(pair[1] - pair[0]))), "{slots:?}");
        }
    }

    #[test]
    fn a_workflow_without_a_schedule_has_a_due_time_in_every_slot() {
        assert_eq!(DueSlots::default().last(&Workflow::bare(1), 0, 9, &SCHEDULE), Some(9));
    }

    proptest! {
        /// The cache does not change results: an operator that followed every slot finds the same due time as one
        /// that just started.
        #[test]
        fn a_restart_finds_the_same_due_time(every in 1u64..40, phase in 0u64..40, slots in proptest::collection::vec(1u64..200, 1..20)) {
            let triggers = Ok(vec![Trigger::Interval { every, phase: phase % every }]);
            let workflow = Workflow { triggers, ..Workflow::bare(1) };
            let following = DueSlots::default();
            let mut slot = 0;
            for step in slots {
                slot += step;
                let earliest = slot.saturating_sub(100);
                let expected = (earliest..=slot).rev().find(|slot| slot % every == phase % every);
                prop_assert_eq!(following.last(&workflow, earliest, slot, &SCHEDULE), expected);
                prop_assert_eq!(DueSlots::default().last(&workflow, earliest, slot, &SCHEDULE), expected);
            }
        }
    }
}
