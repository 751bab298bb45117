//! The signed values of a slot, and the triggers that wait for a new one.

use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_workflow::registry::Workflow;

use super::Occurrences;
use crate::feeds::{Feeds, Inputs};

/// A slot's proposals are judged until the middle of the next one, when the one after that may be planned already.
const JUDGED_SLOTS: Slot = 2;

impl Occurrences {
    /// Takes signed values from this store.
    #[must_use]
    pub(crate) fn with_feeds(mut self, feeds: Arc<Feeds>) -> Self {
        self.feeds = feeds;
        self
    }

    /// Updates the store for a slot with these workflows.
    pub(crate) fn follow_feeds<'a>(&self, workflows: impl Iterator<Item = &'a Arc<Workflow>>, slot: Slot) {
        self.feeds.advance(self.feed_time(slot), self.feed_time(slot.saturating_sub(JUDGED_SLOTS)));
        self.feeds.declare(workflows);
    }

    pub(super) fn inputs(&self, workflow: &Workflow, slot: Slot) -> Inputs {
        self.feeds.inputs(workflow, self.feed_time(slot))
    }

    /// Whether every feed trigger has a value that no run has handled. `is_served` tells whether a run has succeeded in a slot
    /// or later.
    pub(super) fn has_new_values(&self, workflow: &Workflow, slot: Slot, is_served: impl Fn(Slot) -> bool) -> bool {
        workflow.feed_triggers().all(|feed| {
            let (schedule, time) = (self.network.schedule(), self.feed_time(slot));
            let Ok(value) = self.feeds.at(feed, time) else { return false };
            let first = slot.saturating_sub((time - value.from) / schedule.slot_seconds.max(1));
            !self.in_flight.is_over(workflow.id, first) && !is_served(first)
        })
    }

    /// Whether only new values decide when a workflow is checked. Such a value stays new while its other triggers do not fire.
    pub(super) fn follows_values(&self, workflow: &Workflow, due_slot: Slot) -> bool {
        workflow.feed_triggers().next().is_some() && workflow.schedule_names(due_slot + 1, &self.network.schedule())
    }

    /// The target chain's pin time. No operator plans a slot before it, so a value that is delivered by then is in time.
    fn feed_time(&self, slot: Slot) -> u64 {
        self.pin_times(self.network.target_chain).at(slot)
    }
}
