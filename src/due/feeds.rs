//! The signed values of a slot, and the triggers that wait for a new one.

use std::sync::Arc;
use std::time::Instant;

use alloy::primitives::Bytes;
use ditto_protocol::clock::Slot;
use ditto_workflow::registry::Workflow;

use super::Occurrences;
use crate::feeds::{Feeds, Inputs};
use crate::slot_state::context::SlotContext;

/// Values are kept for this many earlier slots. While slot `n + 2` is planned, proposals of slot `n` may still be judged.
const JUDGED_SLOTS: Slot = 2;

impl Occurrences {
    /// Takes signed values from this store.
    #[must_use]
    pub(crate) fn with_feeds(mut self, feeds: Arc<Feeds>) -> Self {
        self.feeds = feeds;
        self
    }

    /// Treats every feed as if it had a new value.
    #[must_use]
    pub(crate) fn assuming_values(mut self) -> Self {
        self.assumes_values = true;
        self
    }

    /// Drops the values that are too old for this slot, and tells the store which feeds its workflows read, and who pays for each.
    pub(crate) fn follow_feeds<'a>(&self, workflows: impl Iterator<Item = &'a Arc<Workflow>>, context: &SlotContext) {
        let slot = context.slot;
        self.feeds.advance(self.feed_time(slot), self.feed_time(slot.saturating_sub(JUDGED_SLOTS)));
        self.feeds.declare(workflows.map(|workflow| (&**workflow, context.payer(workflow))));
    }

    /// Stores the valid values of a proposed task, which may make its workflow due.
    pub(crate) fn learn_values(&self, workflow: &Workflow, carried: &[Bytes], slot: Slot) {
        self.feeds.proposed(workflow, self.feed_time(slot), carried, Instant::now());
    }

    pub(super) fn inputs(&self, workflow: &Workflow, slot: Slot) -> Inputs {
        self.feeds.inputs(workflow, self.feed_time(slot))
    }

    /// Whether every feed trigger has a value that no run has handled. `is_served` tells whether a run has succeeded in a slot
    /// or later.
    pub(super) fn has_new_values(&self, workflow: &Workflow, slot: Slot, is_served: impl Fn(Slot) -> bool) -> bool {
        if self.assumes_values {
            return true;
        }
        workflow.feed_triggers().all(|feed| {
            let Ok(value) = self.feeds.at(feed, self.feed_time(slot)) else { return false };
            let first_slot = self.pin_times(self.network.target_chain).first_showing(value.from);
            !self.in_flight.had_nothing_to_do(workflow.id, first_slot) && !is_served(first_slot)
        })
    }

    /// Whether only new values decide when a workflow is checked. A value then stays unhandled until the workflow's other
    /// triggers fire too.
    pub(super) fn follows_values(&self, workflow: &Workflow, due_slot: Slot) -> bool {
        workflow.feed_triggers().next().is_some() && self.is_continuous(workflow, due_slot)
    }

    /// The time that selects the slot's reference block on the target chain. No operator plans a slot before it, so a value that is delivered by then is in time.
    fn feed_time(&self, slot: Slot) -> u64 {
        self.pin_times(self.network.target_chain).at(slot)
    }
}
