//! The order in which all operators work on a slot, so that overloaded operators do the same part of it.
//!
//! It follows from the slot, its pins and the published triggers. The part of a frequent workflow is known in advance, the order within
//! a part only with the pins. Every workflow is in each part equally often.
//!
//! Occurrences that are carried over come after all others. Otherwise they would displace new ones, which are then carried over in turn,
//! and a network near its limit would never recover from a burst.

use alloy::primitives::{B256, U256, keccak256};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::Occurrence;

use crate::pipeline::messages::SlotContext;
use ditto_workflow::registry::Workflow;

/// The order has this many parts. An operation shows at a pin up to this many slots after its own.
const PARTS: u64 = 3;
/// After this many slots the rotation skips a part, so that no schedule always falls into the same parts.
const SKIP: u64 = 64;

/// An occurrence's position in a slot's order. The smallest comes first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    is_carried: bool,
    part: u64,
    seed: B256,
}

impl Position {
    /// All positions are equal in the first edition.
    #[must_use]
    pub fn of(workflow: &Workflow, occurrence: Occurrence, context: &SlotContext, schedule: &SlotSchedule) -> Self {
        if !context.edition.rules().quotas {
            return Self::default();
        }
        let (slot, seed) = (context.slot, context.seed(workflow.id));
        // Work on a workflow whose last operation is in flight is wasted. So a workflow that may have been due
        // recently is first in every third slot, and last in the slot after that.
        let part = if workflow.is_serial(context.edition) && is_frequent(workflow, slot, schedule) {
            (part_of(keccak256(workflow.id.to_be_bytes())) + PARTS - (slot + slot / SKIP) % PARTS) % PARTS
        } else {
            part_of(seed)
        };
        Self { is_carried: occurrence.slot < slot, part, seed }
    }
}

fn part_of(hash: B256) -> u64 {
    (U256::from_be_bytes(hash.0) % U256::from(PARTS)).to()
}

fn is_frequent(workflow: &Workflow, slot: Slot, schedule: &SlotSchedule) -> bool {
    !workflow.is_scheduled()
        || (slot.saturating_sub(PARTS - 1)..slot).any(|slot| workflow.schedule_names(slot, schedule))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use ditto_protocol::network::Edition;

    use super::*;
    use ditto_workflow::registry::triggers::Trigger;

    const SCHEDULE: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 2 };

    /// The position, in `slot`, of an occurrence of slot `of`.
    fn position(id: u64, every: u64, slot: Slot, of: Slot) -> Position {
        let workflow = Workflow { triggers: Ok(vec![Trigger::Interval { every, phase: 0 }]), ..Workflow::bare(id) };
        let context = SlotContext { edition: Edition::Two, ..SlotContext::bare(slot) };
        Position::of(&workflow, Occurrence { workflow: id, slot: of }, &context, &SCHEDULE)
    }

    fn part(id: u64, every: u64, slot: Slot) -> u64 {
        position(id, every, slot, slot).part
    }

    proptest! {
        #[test]
        fn a_carried_over_occurrence_displaces_no_new_one(new in 1u64..10_000, old in 1u64..10_000, slot in 5u64..1_000) {
            prop_assert!(position(new, 1, slot, slot) < position(old, 1, slot, slot - 5));
        }

        #[test]
        fn a_workflow_of_every_slot_is_last_after_it_was_first(id in 1u64..10_000, period in 1u64..1_000, slot in 0..SKIP - 5) {
            let slots = (period * SKIP + slot..).take(5);
            let parts: Vec<u64> = slots.map(|slot| part(id, 1, slot)).skip_while(|part| *part != 0).take(3).collect();
            prop_assert_eq!(parts, [0, 2, 1]);
        }

        #[test]
        fn every_schedule_is_first_in_about_a_third_of_its_slots(id in 1u64..10_000, every in 1u64..13) {
            let first = (1..=900).filter(|due_slot| part(id, every, due_slot * every) == 0).count();
            prop_assert!((220..380).contains(&first), "{first} of 900");
        }
    }
}
