//! Adds occurrences to a plan that is already announced: those that woke late, and those that a performer proposed.
//!
//! So an attester's verdict never rests on the scheduler alone.

use std::collections::BTreeSet;
use std::sync::Arc;

use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Reason;
use futures::{FutureExt, Stream, StreamExt, stream};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::Plan;
use super::due::TriggerCheck;
use super::find::Search;
use crate::pipeline::messages::{LocalResult, Note, SlotContext, Trouble, Unplanned};

/// Proposed batches that wait for the evaluation of their unplanned occurrences. The judge abstains from further ones.
pub const PROPOSED_QUEUE: usize = 512;
/// Additions in progress at once, so that a slow one does not hold up the others.
const CONCURRENT: usize = 16;
/// Most checks of one addition.
const TOGETHER: usize = 4_096;

/// Evaluates the occurrences that the judge finds in proposals and not in their slots' plans.
pub async fn evaluate_proposed(plan: Arc<Plan>, mut proposed: mpsc::Receiver<Unplanned>, stopping: CancellationToken) {
    let proposed = stream::poll_fn(move |task| proposed.poll_recv(task));
    let evaluating = proposed.for_each_concurrent(CONCURRENT, |unplanned| plan.add_proposed(unplanned)).boxed();
    stopping.run_until_cancelled(evaluating).await;
}

impl Plan {
    /// Adds the checks that the scheduler sends after the plan was announced.
    pub(super) async fn add_woken(&self, woken: impl Stream<Item = TriggerCheck>, context: &Arc<SlotContext>) {
        let add = |mut checks: Vec<TriggerCheck>| async move {
            checks.retain(|check| context.hints.is_new(check.occurrence));
            let due = checks.iter().map(|check| check.occurrence).collect();
            self.admission.note(Note::Added { slot: context.slot, due }, context).await;
            self.complete(self.finder.search(checks, context), context, true).await;
        };
        woken.ready_chunks(TOGETHER).for_each_concurrent(CONCURRENT, add).await;
        self.admission.note(Note::Listed { slot: context.slot }, context).await;
    }

    async fn add_proposed(&self, Unplanned { context, occurrences }: Unplanned) {
        let mut open: BTreeSet<Occurrence> = BTreeSet::new();
        for (occurrence, inputs) in occurrences {
            if !inputs.is_empty()
                && let Some(workflow) = self.finder.scheduler.workflow(occurrence.workflow)
                && occurrence.slot == context.slot
            {
                self.finder.occurrences.learn_values(&workflow, &inputs, context.slot);
                // Verifying a batch's signatures can take a second.
                tokio::task::yield_now().await;
            }
            open.extend(context.hints.is_new(occurrence).then_some(occurrence));
        }
        let ids: BTreeSet<_> = open.iter().map(|occurrence| occurrence.workflow).collect();
        let mut checks = Vec::new();
        for workflow in ids.into_iter().filter_map(|id| self.finder.scheduler.workflow(id)) {
            let of_workflow = self.finder.occurrences.open_checks(&workflow, &context);
            checks.extend(of_workflow.into_iter().filter(|check| open.remove(&check.occurrence)));
        }
        let unknown: Vec<Occurrence> = open
            .extract_if(.., |occurrence| {
                self.finder.scheduler.is_uncertain(occurrence.workflow)
                    || self.may_rest_on_worker(*occurrence, &context)
            })
            .collect();
        self.admission.report(&context, unknown, LocalResult::Trouble(Trouble::Trigger)).await;
        self.admission.report(&context, open, LocalResult::Refused(Reason::NotDue)).await;
        self.complete(self.finder.search(checks, &context), &context, false).await;
    }

    /// Passes on the remaining results of a search.
    pub(super) async fn complete(&self, mut search: Search<'_>, context: &Arc<SlotContext>, has_quota: bool) {
        let Self { finder, admission, .. } = self;
        while let Some((mut due, not_due)) = search.late_results().await {
            admission.report(context, not_due, LocalResult::Refused(Reason::NotDue)).await;
            if has_quota {
                due = admission.admit(&finder.occurrences, due, context).await;
            }
            admission.dispatch(&finder.registry, context, due).await;
        }
    }
}
