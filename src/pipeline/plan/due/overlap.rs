//! Lets workflows with `overlap`, and those of the first edition, sleep while they have no events.

use std::sync::Arc;
use std::time::Duration;

use ditto_workflow::registry::Workflow;

use super::{Occurrences, Unknown, pin_of};
use crate::pipeline::hints::Hint;
use crate::pipeline::messages::SlotContext;

/// Workflows that wait for the index at the same time: half of the checks in progress, so that due ones get through.
pub(super) const INDEXING: usize = 128;
/// Each waits during this part of a slot, because the result of its check waits too.
const WAIT_PERCENT: u64 = 20;

impl Occurrences {
    /// Tells the scheduler if a workflow can sleep until its next event.
    pub(super) async fn sleep_without_events(&self, workflow: &Arc<Workflow>, context: &SlotContext) {
        let Ok(_permit) = self.indexing.try_acquire() else { return };
        let wait = Duration::from_millis(self.network.slot_seconds * 10 * WAIT_PERCENT);
        if tokio::time::timeout(wait, self.lacks_events(workflow, context)).await == Ok(Ok(true)) {
            context.hints.add(workflow, Hint::NoEvents);
        }
    }

    /// Adds a workflow's triggers to the event index. Returns whether one of them has no event in any window that is still
    /// attempted, so that only a new log can make the workflow due.
    async fn lacks_events(&self, workflow: &Arc<Workflow>, context: &SlotContext) -> Result<bool, Unknown> {
        // One period more than the attempts, because the periods of a limit are irregular after a change of the validity.
        let attempts = self.network.attempts_in(context.slot, true);
        let oldest = (0..=attempts).fold(context.slot, |slot, _| self.network.first_retried_from(slot));
        if oldest == 0 {
            // The first slot's window begins with the chain.
            return Ok(false);
        }
        let triggers = workflow.events().map(|(at, event)| async move {
            let (pin, index) = pin_of(context, event.chain_id).zip(self.events.get(&event.chain_id)).ok_or(Unknown)?;
            let before = self.blocks.at(pin, self.pin_times(pin.chain_id).at(oldest - 1)).await?;
            let after = before.map_or(0, |block| block.number);
            index.since(workflow, (at, event), (after, pin), 0).await.map_err(|_| Unknown)
        });
        Ok(futures::future::try_join_all(triggers).await?.iter().any(Vec::is_empty))
    }
}
