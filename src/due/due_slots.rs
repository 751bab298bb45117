//! Finds the due times of a workflow's schedules.

use alloy::primitives::B256;
use ditto_daemon::cache::Cache;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

/// Most workflows whose last due time is cached, in some 40 MB.
const MAX_CACHED_WORKFLOWS: usize = 262_144;

/// For each workflow's triggers, the slots that were searched, and the last due time in them. The hash of the triggers
/// tells workflows apart when a reorganisation changes their ids.
#[derive(Default)]
pub(super) struct DueSlots(Cache<WorkflowId, Searched, MAX_CACHED_WORKFLOWS>);

#[derive(Clone, Copy)]
struct Searched {
    triggers: B256,
    first: Slot,
    last: Slot,
    found: Option<Slot>,
}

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
        let applies = |cached: &Searched| {
            cached.triggers == workflow.trigger_hash && cached.first <= earliest && cached.last <= slot
        };
        let cached = self.0.get(&workflow.id).filter(applies);
        let from = cached.map_or(earliest, |cached| earliest.max(cached.last.saturating_add(1)));
        let found = workflow.last_due_time(from, slot, schedule).or(cached.and_then(|cached| cached.found));
        self.0.insert(workflow.id, Searched { triggers: workflow.trigger_hash, first: earliest, last: slot, found });
        found.filter(|found| *found >= earliest)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_workflow::registry::triggers::Trigger;
    use proptest::prelude::*;

    use super::*;

    const SCHEDULE: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 2 };

    #[test]
    fn a_workflow_does_not_inherit_the_due_time_of_another_with_its_id() {
        let every = |every, hash| Workflow {
            triggers: Ok(vec![Trigger::Interval { every, phase: 0 }]),
            trigger_hash: B256::repeat_byte(hash),
            ..Workflow::bare(1)
        };
        let due_slots = DueSlots::default();
        assert_eq!(due_slots.last(&every(10, 1), 5, 10, &SCHEDULE), Some(10));
        assert_eq!(due_slots.last(&every(1_000, 2), 5, 11, &SCHEDULE), None);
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
