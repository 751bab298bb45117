//! Begins the ready runs, as far as the budget allows.
//!
//! The budget's gate takes the two lanes' waiting runs in turn. The [queue](super::queue) decides which of them may wait there.

use std::sync::Arc;

use ditto_telemetry::spans;
use ditto_workflow::registry::Workflow;
use futures::future::join;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use super::Plan;
use super::queue::{Rest, RunQueue};
use crate::due::Origin;
use crate::load::budget::needs_room;
use crate::load::control::{Deferral, Permit};
use crate::pipeline::messages::Due;

pub(crate) async fn begin_runs(plan: Arc<Plan>, stopping: CancellationToken) {
    stopping.run_until_cancelled(join(plan.begin_own(), plan.begin_proposed())).await;
}

impl Plan {
    async fn begin_own(&self) {
        loop {
            let (queue, due) = self.next_run(Origin::Own).await;
            let context = &queue.context;
            // An earlier slot's proposal may have arrived since its check.
            if due.workflow.is_serial() && self.occurrences.is_in_flight(due.workflow.id, context) {
                self.finish.skip(vec![due.occurrence], context).await;
                queue.put_back(due);
                continue;
            }
            match self.budget.take(&due).await {
                Ok(permit) => self.begin(due, permit).await,
                Err(deferral) => self.defer(&queue, due, deferral).await,
            }
        }
    }

    async fn begin_proposed(&self) {
        loop {
            let (_, due) = self.next_run(Origin::Proposed).await;
            // This fails only when the judge has voted without it.
            if let Ok(permit) = self.budget.take_proposed(&due).await {
                self.begin(due, permit).await;
            }
        }
    }

    /// Waits for a lane's next run, and requests the state that it and the following ones will read.
    async fn next_run(&self, origin: Origin) -> (Arc<RunQueue>, Due) {
        let (queue, due) = self.queues.next(origin).await;
        let runs = queue.to_prefetch(origin, &due, || self.budget.control.lookahead());
        if !runs.is_empty() {
            self.prefetch(&runs, &queue.context);
        }
        (queue, due)
    }

    async fn begin(&self, due: Due, permit: Permit) {
        let slot = due.context.slot;
        let until = due.context.results_until;
        self.finish.in_flight.began(due.workflow.id, slot);
        // From here on, log lines name the task.
        let span = spans::task(slot, due.occurrence);
        self.simulate.offer(Due { permit: Some(Arc::new(permit)), ..due }, until).instrument(span).await;
    }

    /// Leaves a run to a later slot, together with the rest of its lane. Their workflows stay awake.
    async fn defer(&self, queue: &RunQueue, next: Due, deferral: Deferral) {
        let context = &queue.context;
        let is_deferred = |workflow: &Workflow| deferral == Deferral::NoTime || needs_room(workflow);
        let Rest { mut due, unchecked } = queue.defer(is_deferred);
        due.push(next.occurrence);
        queue.put_back(next);
        self.budget.note_shortage(context.slot, deferral);
        self.stats.unreached(context.slot, deferral, unchecked);
        self.stats.defer(context.slot, deferral, due.iter().copied());
        self.finish.skip(due, context).await;
    }
}
