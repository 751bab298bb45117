//! Queues proposed occurrences that have no result yet. A verdict never rests on the scheduler, or on this operator's
//! reasons to leave a workflow out of its own list.

use std::sync::Arc;

use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Reason;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::Plan;
use super::due::{Origin, TriggerCheck};
use crate::pipeline::messages::{LocalResult, SlotContext, Trouble, Unplanned};

/// Proposed batches that wait until their occurrences are queued. The judge abstains from further ones.
pub const PROPOSED_QUEUE: usize = 512;

/// Queues the occurrences for which the judge needs results.
pub async fn evaluate_proposed(plan: Arc<Plan>, mut proposed: mpsc::Receiver<Unplanned>, stopping: CancellationToken) {
    while let Some(Some(unplanned)) = stopping.run_until_cancelled(proposed.recv()).await {
        plan.add_proposed(unplanned).await;
    }
}

impl Plan {
    async fn add_proposed(&self, Unplanned { context, occurrences }: Unplanned) {
        let Some(queue) = self.queues.get(context.slot) else { return };
        let mut proposed = Vec::new();
        for (occurrence, inputs) in occurrences {
            if !inputs.is_empty()
                && !context.hints.is_listed(occurrence)
                && let Some(workflow) = self.scheduler.workflow(occurrence.workflow)
                && occurrence.slot == context.slot
            {
                self.occurrences.learn_values(&workflow, &inputs, context.slot);
                // Verifying a batch's signatures can take a second.
                tokio::task::yield_now().await;
            }
            // A worker's empty result then closes no due time.
            context.hints.is_new(occurrence);
            proposed.push((occurrence, self.proposed_check(occurrence, &context)));
        }
        for occurrence in queue.propose(proposed) {
            // The scheduler and the records may have changed since the slot's list was made.
            let is_unknown = self.has_passed(&context)
                || context.hints.is_listed(occurrence)
                || self.scheduler.is_uncertain(occurrence.workflow)
                || self.may_rest_on_worker(occurrence, &context);
            let result =
                if is_unknown { LocalResult::Trouble(Trouble::Trigger) } else { LocalResult::Refused(Reason::NotDue) };
            self.finish.answer(occurrence, result, &context).await;
        }
    }

    /// `None` if the slot does not attempt the occurrence.
    fn proposed_check(&self, occurrence: Occurrence, context: &SlotContext) -> Option<TriggerCheck> {
        let workflow = self.scheduler.workflow(occurrence.workflow)?;
        let checks = self.occurrences.open_checks(&workflow, context, Origin::Proposed);
        checks.into_iter().find(|check| check.occurrence == occurrence)
    }
}
