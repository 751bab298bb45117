//! The signed values of a slot, and the triggers that wait for a new one.

use std::sync::Arc;
use std::time::Instant;

use alloy::primitives::Bytes;
use ditto_protocol::clock::Slot;
use ditto_workflow::registry::Workflow;

use super::Occurrences;
use crate::feeds::{Feeds, Inputs};
use crate::slot_state::context::SlotContext;

/// A slot's proposals are judged until the middle of the next one, when the one after that may be planned already.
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

    /// Updates the store for a slot with these workflows.
    pub(crate) fn follow_feeds<'a>(&self, workflows: impl Iterator<Item = &'a Arc<Workflow>>, context: &SlotContext) {
        let slot = context.slot;
        self.feeds.advance(self.feed_time(slot), self.feed_time(slot.saturating_sub(JUDGED_SLOTS)));
        self.feeds.declare_for(workflows.map(|workflow| (&**workflow, context.payer(workflow))));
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
            let first = self.pin_times(self.network.target_chain).first_showing(value.from);
            !self.in_flight.is_over(workflow.id, first) && !is_served(first)
        })
    }

    /// Whether only new values decide when a workflow is checked. Such a value stays new while its other triggers do not fire.
    pub(super) fn follows_values(&self, workflow: &Workflow, due_slot: Slot) -> bool {
        workflow.feed_triggers().next().is_some() && self.is_continuous(workflow, due_slot)
    }

    /// The target chain's pin time. No operator plans a slot before it, so a value that is delivered by then is in time.
    fn feed_time(&self, slot: Slot) -> u64 {
        self.pin_times(self.network.target_chain).at(slot)
    }
}
