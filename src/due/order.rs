//! The order in which all operators work on a slot, so that overloaded operators do the same part of it.
//!
//! It follows from the slot, its pins and the published triggers. The part of a frequent workflow is known in advance, the order within
//! a part only with the pins. Every workflow is in each part equally often.
//!
//! Occurrences that are carried over come after all others. Otherwise they would displace new ones, which are then carried over in turn,
//! and a network near its limit would never recover from a burst.
//!
//! Payers take turns: every payer's first occurrence comes before any payer's second one.

use std::collections::HashMap;

use alloy::primitives::{B256, U256, keccak256};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::paymaster::Payer;
use ditto_protocol::task::{Occurrence, WorkflowId};

use crate::load::costs::Costs;
use crate::slot_state::context::SlotContext;
use ditto_workflow::registry::Workflow;

/// The order has this many parts. An operation shows at a pin up to this many slots after its own.
const PARTS: u64 = 3;
/// After this many slots the rotation skips a part, so that no schedule always falls into the same parts.
const SKIP: u64 = 64;

/// An occurrence's position in a slot's order. The smallest comes first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    is_carried: bool,
    part: u64,
    seed: B256,
}

impl Position {
    fn of(workflow: &Workflow, occurrence: Occurrence, context: &SlotContext, schedule: &SlotSchedule) -> Self {
        let slot = context.slot;
        let seed = context.seed(workflow.id);
        // Work on a workflow whose last operation is in flight is wasted. So a workflow that may have been due
        // recently is first in every third slot, and last in the slot after that.
        let part = if workflow.is_serial() && is_frequent(workflow, slot, schedule) {
            (part_of(keccak256(workflow.id.to_be_bytes())) + PARTS - (slot + slot / SKIP) % PARTS) % PARTS
        } else {
            part_of(seed)
        };
        Self { is_carried: occurrence.slot < slot, part, seed }
    }

    /// The position within one round of turns, from 0 to 1.
    fn fraction(self) -> f64 {
        (self.part as f64 + fraction(self.seed)) / PARTS as f64
    }
}

/// An item with its sort keys.
struct Ranked<T> {
    /// Its turn among the payers.
    turn: f64,
    position: Position,
    occurrence: Occurrence,
    item: T,
}

/// One payer's turns in a slot.
#[derive(Default)]
struct PayerTurns {
    /// `None` if the payer has several workflows in the slot.
    only_workflow: Option<WorkflowId>,
    /// The turns that its cheap and its slow workflows have used. They are counted separately, because a sponsor's users
    /// may be strangers, whose slow scripts must not delay the others.
    cheap: f64,
    slow: f64,
}

/// Puts items in the slot's order. `describe` returns an item's workflow, its occurrence, and whether it takes any work.
pub fn sort<T>(
    items: &mut Vec<T>,
    describe: impl Fn(&T) -> (&Workflow, Occurrence, bool),
    costs: &Costs,
    context: &SlotContext,
    schedule: &SlotSchedule,
) {
    let rank = |item: T| {
        let (workflow, occurrence, _) = describe(&item);
        let position = Position::of(workflow, occurrence, context, schedule);
        Ranked { turn: 0.0, position, occurrence, item }
    };
    let mut sorted: Vec<Ranked<T>> = items.drain(..).map(rank).collect();
    sorted.sort_unstable_by_key(|ranked| (ranked.position, ranked.occurrence));
    let mut payers: HashMap<Payer, PayerTurns> = HashMap::new();
    for ranked in &sorted {
        let (workflow, ..) = describe(&ranked.item);
        let first = PayerTurns { only_workflow: Some(workflow.id), ..PayerTurns::default() };
        let turns = payers.entry(context.payer(workflow)).or_insert(first);
        if turns.only_workflow != Some(workflow.id) {
            turns.only_workflow = None;
        }
    }
    // On a full chain, processor time is not what payers compete for.
    let is_weighted = !context.room.is_scarce();
    for Ranked { turn, position, item, .. } in &mut sorted {
        let (workflow, _, takes_work) = describe(item);
        let payer = context.payer(workflow);
        let turns = payers.entry(payer).or_default();
        // One draw for each payer: the best of many workflows' positions would always come first.
        let draw = if turns.only_workflow.is_some() { position.fraction() } else { draw(payer, context) };
        let weight = if is_weighted { costs.weight(workflow.account, workflow.id) as f64 } else { 1.0 };
        let used = if weight > 1.0 { &mut turns.slow } else { &mut turns.cheap };
        *turn = used.max(f64::from(position.is_carried)) + weight * draw;
        if takes_work {
            *used += weight;
        }
    }
    sorted.sort_by(|one, other| one.turn.total_cmp(&other.turn));
    items.extend(sorted.into_iter().map(|ranked| ranked.item));
}

/// A payer's pseudo-random number from 0 to 1 in a slot.
fn draw(payer: Payer, context: &SlotContext) -> f64 {
    let (Payer::Account(address) | Payer::Paymaster(address)) = payer;
    fraction(keccak256([&context.slot.to_be_bytes()[..], address.as_slice(), context.pins_hash.as_slice()].concat()))
}

/// Maps a hash to a number from 0 to 1.
fn fraction(hash: B256) -> f64 {
    f64::from(u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]])) / f64::from(u32::MAX)
}

fn part_of(hash: B256) -> u64 {
    (U256::from_be_bytes(hash.0) % U256::from(PARTS)).to()
}

/// Whether a workflow may have been due so recently that its operation is still in flight.
fn is_frequent(workflow: &Workflow, slot: Slot, schedule: &SlotSchedule) -> bool {
    !workflow.is_scheduled()
        || (slot.saturating_sub(PARTS - 1)..slot).any(|slot| workflow.schedule_names(slot, schedule))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use alloy::primitives::Address;
    use proptest::prelude::*;

    use ditto_protocol::paymaster::Paymaster;
    use ditto_workflow::registry::options::Options;

    use super::*;
    use ditto_workflow::registry::triggers::Trigger;

    const SCHEDULE: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 2 };

    fn scheduled(id: u64, every: u64) -> Workflow {
        Workflow { triggers: Ok(vec![Trigger::Interval { every, phase: 0 }]), ..Workflow::bare(id) }
    }

    /// The position, in `slot`, of an occurrence of slot `of`.
    fn position(id: u64, every: u64, slot: Slot, of: Slot) -> Position {
        Position::of(&scheduled(id, every), Occurrence { workflow: id, slot: of }, &SlotContext::bare(slot), &SCHEDULE)
    }

    fn part(id: u64, every: u64, slot: Slot) -> u64 {
        position(id, every, slot, slot).part
    }

    fn of_payer(id: u64, payer: u64) -> Workflow {
        Workflow { account: Address::left_padding_from(&payer.to_be_bytes()), ..Workflow::bare(id) }
    }

    /// The workflows' ids in a slot's order.
    fn order(workflows: &[Workflow], costs: &Costs, slot: Slot) -> Vec<u64> {
        let context = SlotContext::bare(slot);
        let mut items: Vec<&Workflow> = workflows.iter().collect();
        sort(
            &mut items,
            |workflow| (workflow, Occurrence { workflow: workflow.id, slot }, true),
            costs,
            &context,
            &SCHEDULE,
        );
        items.iter().map(|workflow| workflow.id).collect()
    }

    #[test]
    fn a_payer_with_many_workflows_gets_one_share_and_each_of_them_a_turn() {
        let workflows: Vec<Workflow> = (0..30).map(|id| of_payer(id, id.min(9))).collect();
        let orders: Vec<Vec<u64>> = (0..600).map(|slot| order(&workflows, &Costs::new(1), slot)).collect();
        assert!(orders.iter().all(|order| (0..9).all(|id| order[..10].contains(&id))));
        let large = orders.iter().filter(|order| order[..5].iter().any(|id| *id >= 9)).count();
        assert!((240..360).contains(&large), "it is in the first half in {large} of 600 slots");
        assert!((0..30).all(|id| orders.iter().any(|order| order[..5].contains(&id))));
    }

    #[test]
    fn heavy_scripts_of_a_thousand_payers_hardly_delay_cheap_ones() {
        let heavy = (0..10_000).map(|id| of_payer(id, id % 1_000));
        let workflows: Vec<Workflow> = heavy.chain((10_000..10_050).map(|id| of_payer(id, id))).collect();
        let costs = Costs::new(1);
        for workflow in &workflows[..1_000] {
            costs.charge(workflow.account, workflow.id, Duration::from_millis(70), true);
        }
        for slot in 0..5 {
            assert_eq!(order(&workflows, &costs, slot)[..60].iter().filter(|id| **id >= 10_000).count(), 50);
        }
    }

    #[test]
    fn slow_scripts_that_name_a_sponsor_do_not_delay_its_other_accounts() {
        let paymaster =
            Some(Paymaster { address: Address::repeat_byte(9), verification_gas: 0, post_op_gas: 0, data: [].into() });
        let options = Ok(Options { paymaster, ..Options::default() });
        let sponsored = |id: u64| Workflow { options: options.clone(), ..of_payer(id, id.min(3)) };
        let (workflows, costs) = ((0..100).map(sponsored).collect::<Vec<_>>(), Costs::new(1));
        costs.charge(workflows[3].account, 3, Duration::from_millis(70), true);
        for slot in 0..20 {
            assert_eq!(order(&workflows, &costs, slot)[..4].iter().filter(|id| **id < 3).count(), 3);
        }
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
            let workflow = scheduled(id, every);
            // Creating a context takes far longer than finding a position.
            let mut context = SlotContext::bare(0);
            let is_first = |slot: &Slot| {
                context.slot = *slot;
                Position::of(&workflow, Occurrence { workflow: id, slot: *slot }, &context, &SCHEDULE).part == 0
            };
            let first = (1..=900).map(|due_slot| due_slot * every).filter(is_first).count();
            prop_assert!((220..380).contains(&first), "{first} of 900");
        }
    }
}
