//! Evaluates proposed occurrences that are not in their slot's plan, so that a verdict never rests on the scheduler.

use std::collections::BTreeSet;
use std::sync::Arc;

use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Reason;
use futures::{FutureExt, StreamExt, stream};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::Plan;
use super::queue::{ADDITIONS, RunQueue, Source};
use crate::pipeline::messages::{LocalResult, Trouble, Unplanned};

/// Proposed batches that wait for the evaluation of their unplanned occurrences. The judge abstains from further ones.
pub const PROPOSED_QUEUE: usize = 512;

/// Evaluates the occurrences that the judge finds in proposals and not in their slots' plans.
pub async fn evaluate_proposed(plan: Arc<Plan>, mut proposed: mpsc::Receiver<Unplanned>, stopping: CancellationToken) {
    let proposed = stream::poll_fn(move |task| proposed.poll_recv(task));
    let evaluating = proposed.for_each_concurrent(ADDITIONS, |unplanned| plan.add_proposed(unplanned)).boxed();
    stopping.run_until_cancelled(evaluating).await;
}

impl Plan {
    async fn add_proposed(&self, Unplanned { context, occurrences }: Unplanned) {
        let mut open: BTreeSet<Occurrence> = BTreeSet::new();
        for (occurrence, inputs) in occurrences {
            if !inputs.is_empty()
                && let Some(workflow) = self.scheduler.workflow(occurrence.workflow)
                && occurrence.slot == context.slot
            {
                self.occurrences.learn_values(&workflow, &inputs, context.slot);
                // Verifying a batch's signatures can take a second.
                tokio::task::yield_now().await;
            }
            open.extend(context.hints.is_new(occurrence).then_some(occurrence));
        }
        let ids: BTreeSet<_> = open.iter().map(|occurrence| occurrence.workflow).collect();
        let mut checks = Vec::new();
        for workflow in ids.into_iter().filter_map(|id| self.scheduler.workflow(id)) {
            let of_workflow = self.occurrences.open_checks(&workflow, &context);
            checks.extend(of_workflow.into_iter().filter(|check| open.remove(&check.occurrence)));
        }
        for occurrence in open {
            let is_unknown =
                self.scheduler.is_uncertain(occurrence.workflow) || self.may_rest_on_worker(occurrence, &context);
            let result =
                if is_unknown { LocalResult::Trouble(Trouble::Trigger) } else { LocalResult::Refused(Reason::NotDue) };
            self.finish.answer(occurrence, result, &context).await;
        }
        RunQueue::new(self, checks, Source::Proposed, &context).complete().await;
    }
}
