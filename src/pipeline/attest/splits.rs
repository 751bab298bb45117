//! Finds batches that their performer has cut wrongly. Attesters abstain from them, and the next rank proposes their tasks.
//!
//! Each batch costs a certificate, which its accounts or its submitter pay. So a small batch must not fit into one
//! transaction with a neighbour of the same tip. Owners who tip pay for their place, so a batch has only one tip.

use std::collections::HashMap;

use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::{BatchId, ProposedBatch};
use ditto_protocol::task::Task;

use crate::pipeline::batch_limits::Load;
use crate::pipeline::messages::SlotContext;

/// This many operations pay for their certificate at the usual price.
const ECONOMIC_TASKS: usize = 5;
/// Every performer is expected to send messages of this size: a quarter of the default.
const MESSAGE_BYTES: usize = 64 * 1024;
/// The limits on gas and on compressed bytes are divided by this when checking whether two batches would fit into one,
/// because operators' estimates of those limits differ.
const ESTIMATE_MARGIN: u16 = 2;

/// The accepted batches of a slot.
#[derive(Default)]
pub(super) struct Splits(HashMap<BatchId, Shape>);

struct Shape {
    load: Load,
    limits: Load,
    /// The tip of its operations; `None` if they have different tips.
    tip: Option<u128>,
    /// Whether it is the last batch of its proposal.
    is_last: bool,
}

impl Splits {
    pub fn add(&mut self, rules: &NetworkConfig, context: &SlotContext, id: BatchId, batch: &ProposedBatch) {
        let is_last = usize::from(id.index) + 1 >= batch.batch_hashes.len();
        if let Some(shape) = Shape::new(rules, context, &batch.tasks, is_last) {
            self.0.insert(id, shape);
        }
    }

    /// Whether a batch is cut correctly; `None` while that depends on a neighbour that has not arrived.
    pub fn is_sound(&self, id: BatchId) -> Option<bool> {
        let Some(own) = self.0.get(&id) else { return Some(true) };
        if own.tip.is_none() {
            return Some(false);
        }
        if own.load.tasks >= ECONOMIC_TASKS.min(own.limits.tasks) {
            return Some(true);
        }
        let neighbour = |index| self.0.get(&BatchId { index, ..id });
        if id.index > 0 && !neighbour(id.index - 1)?.may_precede(own) {
            return Some(false);
        }
        Some(own.is_last || own.may_precede(neighbour(id.index + 1)?))
    }
}

impl Shape {
    /// `None` for an empty batch.
    fn new(rules: &NetworkConfig, context: &SlotContext, tasks: &[Task], is_last: bool) -> Option<Self> {
        let first = tasks.first()?;
        let limits = Load::limits(rules, context, first, MESSAGE_BYTES);
        let tip = first.op.max_priority_fee;
        let compressed_bytes = limits.compressed_bytes / usize::from(ESTIMATE_MARGIN);
        Some(Self {
            load: tasks.iter().fold(Load::empty(), |load, task| load.with(rules, task)),
            limits: Load { gas: limits.gas / u64::from(ESTIMATE_MARGIN), compressed_bytes, ..limits },
            tip: tasks.iter().all(|task| task.op.max_priority_fee == tip).then_some(tip),
            is_last,
        })
    }

    /// Whether the next batch is justified: it has a lower tip, or the same tip and would not fit into this one.
    fn may_precede(&self, next: &Self) -> bool {
        self.tip > next.tip || (self.tip == next.tip && !self.load.merged(next.load).is_within(self.limits))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{Address, B256};

    use super::*;

    /// Judges the batches that have arrived. Each is a list of tips; an empty one is missing.
    fn judged(base_fee_gwei: u128, batches: &[&[u128]]) -> Vec<Option<bool>> {
        let rules = serde_json::json!({
            "name": "test", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2,
            "aggregator": Address::ZERO, "batch_tasks": 8,
        });
        let rules: NetworkConfig = serde_json::from_value(rules).unwrap();
        let mut context = SlotContext::bare(1);
        context.head.base_fee = base_fee_gwei * 1_000_000_000;
        let id = |index: usize| BatchId { proposal: B256::ZERO, index: index as u16 };
        let task = |tip: &u128| {
            let mut task = ditto_fixtures::task(1, 1);
            task.op.max_priority_fee = *tip;
            task
        };
        let mut splits = Splits::default();
        for (index, tips) in batches.iter().enumerate() {
            let shape =
                Shape::new(&rules, &context, &Vec::from_iter(tips.iter().map(task)), index + 1 == batches.len());
            splits.0.extend(shape.map(|shape| (id(index), shape)));
        }
        (0..batches.len()).filter(|index| !batches[*index].is_empty()).map(|index| splits.is_sound(id(index))).collect()
    }

    #[test]
    fn small_batches_that_fit_together_get_no_vote() {
        let split: &[&[u128]] = &[&[1], &[1], &[1]];
        assert_eq!(judged(1, split), [Some(false); 3]);
        assert_eq!(judged(700, split), [Some(true); 3], "the cap on fees requires it");
    }

    #[test]
    fn a_full_neighbour_or_a_falling_tip_justifies_a_small_batch() {
        assert_eq!(judged(1, &[&[3], &[1; 8], &[1]]), [Some(true); 3]);
        assert_eq!(judged(1, &[&[1], &[3]]), [Some(false); 2]);
        assert_eq!(judged(1, &[&[3, 1, 1, 1, 1, 1]]), [Some(false)]);
    }

    #[test]
    fn only_a_small_batch_waits_for_its_neighbour() {
        assert_eq!(judged(1, &[&[1; 5], &[], &[1]]), [Some(true), None]);
    }
}
