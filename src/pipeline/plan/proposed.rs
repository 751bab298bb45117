//! Queues proposed occurrences that have no result yet. A verdict never depends on the scheduler, or on this operator's
//! reasons to leave a workflow out of its own list.

use std::sync::Arc;

use ditto_chain::yield_to_due_work;
use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Reason;
use ditto_workflow::registry::Workflow;
use futures::future::join_all;
use futures::{FutureExt, StreamExt, stream};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::Plan;
use super::queue::RunQueue;
use crate::due::{Origin, TriggerCheck};
use crate::pipeline::messages::{LocalResult, SlotContext, Trouble, Unplanned};

/// Proposed batches that wait until their occurrences are queued. The judge abstains from further ones.
pub const PROPOSED_QUEUE: usize = 512;

/// Queues the occurrences for which the judge needs results.
pub async fn evaluate_proposed(plan: Arc<Plan>, mut proposed: mpsc::Receiver<Unplanned>, stopping: CancellationToken) {
    let proposed = stream::poll_fn(move |task| proposed.poll_recv(task));
    // A batch that waits for the endpoint does not delay the next ones.
    let adding = proposed.for_each_concurrent(PROPOSED_QUEUE, |unplanned| plan.add_proposed(unplanned)).boxed();
    stopping.run_until_cancelled(adding).await;
}

impl Plan {
    async fn add_proposed(&self, unplanned: Unplanned) {
        let Unplanned { context, batch_index, occurrences } = unplanned;
        let Some(queue) = self.queues.get(context.slot) else { return };
        let mut proposed = Vec::new();
        let mut without_record = Vec::new();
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
            // Marks the occurrence as seen, so that a worker's empty result does not close its due time.
            context.hints.is_new(occurrence);
            match (self.proposed_check(occurrence, &context), self.with_possible_parts(occurrence, &context)) {
                (None, Some(workflow)) => without_record.push((occurrence, workflow)),
                (check, _) => proposed.push((occurrence, check)),
            }
        }
        for occurrence in queue.propose(batch_index, proposed) {
            self.answer_without_check(occurrence, &context).await;
        }

        let mut reads = Vec::new();
        for (occurrence, workflow) in without_record {
            reads.push(self.queue_after_reading(occurrence, workflow, batch_index, &queue));
        }
        join_all(reads).await;
    }

    /// Reads a workflow's executions, which may show that this slot continues its run.
    async fn queue_after_reading(
        &self,
        occurrence: Occurrence,
        workflow: Arc<Workflow>,
        batch_index: u16,
        queue: &RunQueue,
    ) {
        let context = &queue.context;
        let reading = async {
            let _turn = queue.history_reads.acquire().await;
            yield_to_due_work(self.target.rpc()).await;
            self.occurrences.past(&workflow, context).await
        };
        let knows_executions = matches!(context.results_until.within(reading).await, Some(Ok(_)));
        let proposed = vec![(occurrence, self.proposed_check(occurrence, context))];
        for occurrence in queue.propose(batch_index, proposed) {
            if knows_executions {
                self.answer_without_check(occurrence, context).await;
            } else {
                self.finish.answer(occurrence, LocalResult::Trouble(Trouble::Trigger), context).await;
            }
        }
    }

    /// Rejects an occurrence that the slot does not attempt, if that is certain.
    async fn answer_without_check(&self, occurrence: Occurrence, context: &SlotContext) {
        // The scheduler and the records may have changed since the slot's list was made.
        let is_unknown = self.has_passed(context)
            || context.hints.is_listed(occurrence)
            || self.scheduler.is_uncertain(occurrence.workflow)
            || self.may_depend_on_worker(occurrence, context);
        let result =
            if is_unknown { LocalResult::Trouble(Trouble::Trigger) } else { LocalResult::Refused(Reason::NotDue) };
        self.finish.answer(occurrence, result, context).await;
    }

    /// The workflow of an occurrence that may continue a run which the index does not show.
    fn with_possible_parts(&self, occurrence: Occurrence, context: &SlotContext) -> Option<Arc<Workflow>> {
        let workflow = self.scheduler.workflow(occurrence.workflow)?;
        (workflow.is_serial() && workflow.is_scheduled() && occurrence.slot == context.slot).then_some(workflow)
    }

    /// `None` if the slot does not attempt the occurrence.
    fn proposed_check(&self, occurrence: Occurrence, context: &SlotContext) -> Option<TriggerCheck> {
        let workflow = self.scheduler.workflow(occurrence.workflow)?;
        let checks = self.occurrences.open_checks(&workflow, context, Origin::Proposed);
        checks.into_iter().find(|check| check.occurrence == occurrence)
    }
}
