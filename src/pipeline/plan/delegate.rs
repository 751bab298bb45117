//! Sends awake workflows' scripts to the [workers](crate::workers), and leaves out those that return nothing.
//!
//! Like the scheduler, this only selects work: whatever remains, and whatever is proposed, gets a full local evaluation.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::Occurrence;
use ditto_sandbox::{Outcome, ReadRequest, Report};
use ditto_workflow::registry::Workflow;
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};

use crate::due::TriggerCheck;
use crate::pipeline::input::SlotInput;
use crate::pipeline::plan::{Delegation, Plan};
use crate::scheduler::depends_only_on_reads;
use crate::slot_state::context::SlotContext;
use crate::slot_state::context::close;
use crate::slot_state::hints::Hint;
use crate::slot_state::in_flight::InFlight;
use crate::workers::mix;
use crate::workers::wire::{Idle, SlotView};

/// One check in this many stays local. Only full evaluation finds that a workflow has ended or has no funds.
const LOCAL_ONE_IN: u64 = 256;

impl Plan {
    /// Passes the checks from `woken` to `local`, except those whose scripts return nothing on a worker.
    pub(super) async fn delegate(
        &self,
        workers: &Delegation,
        mut woken: UnboundedReceiver<TriggerCheck>,
        local: UnboundedSender<TriggerCheck>,
        context: &Arc<SlotContext>,
    ) {
        let Delegation { fleet, in_flight } = workers;
        let input = SlotInput::new(&self.network, self.contracts.registry, context);
        let view = SlotView { head: context.head, pins: context.pins.clone(), input };
        // A plan that begins late still gives workers time, because they are faster than this machine alone.
        let left = self.clock.until(context.slot, u64::try_from(fleet.deadline.as_millis()).unwrap_or_default());
        let until = Instant::now() + left.max(fleet.deadline / 2);
        let empty_runs = Mutex::new(Vec::new());
        let done = |check: TriggerCheck, idle: Option<Idle>| {
            let Some(idle) = idle else {
                // The receiver is gone only once the slot's list has ended.
                drop(local.send(check));
                return;
            };
            if !self.occurrences.is_continuous(&check.workflow, context.slot) {
                empty_runs.lock().push((check.occurrence, check.due_slot()));
            }
            self.note_idle(&check.workflow, idle, context);
        };
        let batches = stream::poll_fn(|task| {
            let mut batch = Vec::new();
            woken.poll_recv_many(task, &mut batch, usize::MAX).map(|count| (count > 0).then_some(batch))
        });
        let run = |batch: Vec<TriggerCheck>| {
            let mut remote = Vec::with_capacity(batch.len());
            for check in batch {
                // The end of a run that has begun is recorded on the chain.
                let has_begun = self.occurrences.last_part(&check.workflow, context.slot).is_some();
                if !has_begun && self.may_delegate(&check.workflow, in_flight, context) {
                    remote.push((check.workflow.id, check));
                } else {
                    done(check, None);
                }
            }
            fleet.run(&view, remote, until, &done)
        };
        // A workflow is in at most one batch, which bounds their number.
        batches.for_each_concurrent(None, run).await;
        tokio::spawn(close_due_times(empty_runs.into_inner(), in_flight.clone(), context.clone()));
    }

    /// Whether an occurrence may be "not due" only because a worker found nothing to do at its due time. That is no
    /// ground for signing a rejection.
    pub(super) fn may_depend_on_worker(&self, occurrence: Occurrence, context: &SlotContext) -> bool {
        let Some(workers) = &self.workers else { return false };
        if occurrence.slot != context.slot {
            return false;
        }
        let workflow = self.scheduler.workflow(occurrence.workflow);
        workflow
            .is_some_and(|workflow| is_closed(&workflow, context.slot, &self.network.schedule(), &workers.in_flight))
    }

    fn may_delegate(&self, workflow: &Workflow, in_flight: &InFlight, context: &SlotContext) -> bool {
        // Its operation may be in flight, and it is likely to act again.
        let has_just_acted = |sent: Slot| context.slot <= self.network.next_attempt(sent);
        depends_only_on_reads(workflow)
            && !workflow.has_crossing()
            && (workflow.paymaster().is_none() || context.sponsors.consents(workflow.id))
            && !mix(context.slot, workflow.id).is_multiple_of(LOCAL_ONE_IN)
            && !in_flight.last_approved(workflow.id).is_some_and(has_just_acted)
            && !context.hints.is_rechecked(workflow.id)
    }

    /// Records a worker's run that returned nothing: its cost, and the reads on which the workflow may sleep.
    fn note_idle(&self, workflow: &Arc<Workflow>, idle: Idle, context: &SlotContext) {
        let Idle { cpu_ms, reads } = idle;
        let took = Duration::from_millis(cpu_ms.unwrap_or_default().into());
        self.budget.costs.charge(workflow.account, workflow.id, took, true);
        if cpu_ms.is_some() {
            context.hints.add(workflow, Hint::Doubtful);
        }
        if let Some(reads) = reads {
            let reads = reads
                .into_iter()
                .map(|(chain_id, method, params, answer)| (ReadRequest { chain_id, method, params }, answer.0));
            let report = Report { reads: reads.collect(), ..Report::without_run(Outcome::NothingToDo) };
            context.hints.ran(workflow, &report, true);
        }
    }
}

/// Whether a workflow's last due time was closed by an empty run, of its own or of a predecessor.
fn is_closed(workflow: &Workflow, slot: Slot, schedule: &SlotSchedule, in_flight: &InFlight) -> bool {
    let mut ids = workflow.predecessors.iter().map(|publication| publication.id).chain([workflow.id]);
    let due_slot = workflow.last_due_time(slot.saturating_sub(workflow.late_slots(schedule)), slot, schedule);
    due_slot.is_some_and(|due_slot| ids.any(|id| in_flight.had_nothing_to_do(id, due_slot)))
}

/// Records that there was nothing to do at these due times, so that they are not retried. Waits for the slot's proposals
/// first: the result of a proposed occurrence comes from its local run.
async fn close_due_times(runs: Vec<(Occurrence, Slot)>, in_flight: Arc<InFlight>, context: Arc<SlotContext>) {
    if runs.is_empty() {
        return;
    }
    tokio::time::sleep(context.proposed_until.remaining().unwrap_or_default()).await;
    let unproposed = runs.into_iter().filter(|(occurrence, _)| context.hints.is_new(*occurrence));
    close(&in_flight, unproposed.map(|(occurrence, due_slot)| (occurrence.workflow, due_slot)).collect(), &context)
        .await;
}

#[cfg(test)]
mod tests {
    use ditto_workflow::registry::Trigger;

    use super::*;

    #[tokio::test]
    async fn a_worker_closes_one_due_time_unless_it_was_proposed() {
        let (in_flight, context) = (Arc::<InFlight>::default(), Arc::new(SlotContext::bare(100)));
        let [idle, proposed] = [1, 2].map(|workflow| Occurrence { workflow, slot: 100 });
        context.hints.is_new(proposed);
        close_due_times(vec![(idle, 100), (proposed, 100)], in_flight.clone(), context).await;
        let closed = |(id, slot)| {
            let workflow =
                Workflow { triggers: Ok(vec![Trigger::Interval { every: 50, phase: 0 }]), ..Workflow::bare(id) };
            is_closed(&workflow, slot, &SlotSchedule { genesis_seconds: 0, slot_seconds: 2 }, &in_flight)
        };
        assert_eq!([(1, 105), (2, 105), (1, 155)].map(closed), [true, false, false]);
    }
}
