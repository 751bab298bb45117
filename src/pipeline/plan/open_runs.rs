//! Finds the unfinished runs that the index of executions does not show.
//!
//! Once its due time has closed, only a record of its last operation keeps a scheduled workflow awake. The index lacks that
//! record if it has skipped blocks or its endpoint has lost logs, now or before a restart. So after every start and every
//! skip, each scheduled workflow's executions are read once, beside the slots' work. A complete record costs one nonce.

use std::cmp::Reverse;
use std::collections::VecDeque;

use ditto_chain::{Rpc, yield_to_due_work};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::WorkflowId;
use futures::StreamExt;
use parking_lot::Mutex;

use crate::due::Occurrences;
use crate::scheduler::Scheduler;
use crate::slot_state::context::SlotContext;

/// Ten thousand workflows take ten minutes, and little of an endpoint's rate.
const READS_PER_SECOND: u64 = 16;
/// Reads that run at the same time, and share requests.
const CONCURRENT: usize = 16;
/// The pause before a workflow is looked at again doubles up to this many slots.
const LONGEST_PAUSE: Slot = 256;

/// The workflows that may have an unfinished run.
#[derive(Default)]
pub(crate) struct OpenRuns(Mutex<State>);

#[derive(Default)]
struct State {
    /// The number of the index's gaps when the queue was filled.
    gaps: Option<u64>,
    queue: VecDeque<Entry>,
}

#[derive(Clone, Copy)]
struct Entry {
    workflow: WorkflowId,
    not_before: Slot,
    pause: Slot,
}

/// One slot's part of the search.
pub(super) struct Search<'a> {
    pub open_runs: &'a OpenRuns,
    pub network: &'a NetworkConfig,
    pub rpc: &'a Rpc,
    pub scheduler: &'a Scheduler,
    pub occurrences: &'a Occurrences,
}

impl Search<'_> {
    /// Reads the executions of the next workflows, and wakes those with an unfinished run.
    pub(super) async fn run(&self, context: &SlotContext) {
        let Some(gaps) = self.occurrences.index_gaps() else { return };
        let entries = self.next_entries(gaps, context);
        let inspect = |entry: Entry| async move {
            if context.end.within(self.has_no_open_run(entry.workflow, context)).await == Some(true) {
                return;
            }
            let pause = (2 * entry.pause).min(LONGEST_PAUSE);
            let again = Entry { not_before: context.slot + entry.pause, pause, ..entry };
            self.open_runs.0.lock().queue.push_back(again);
        };
        futures::stream::iter(entries).for_each_concurrent(CONCURRENT, inspect).await;
    }

    /// Takes this slot's entries from the queue, which is refilled whenever the index has lost blocks.
    fn next_entries(&self, gaps: u64, context: &SlotContext) -> Vec<Entry> {
        let state = &mut *self.open_runs.0.lock();
        if state.gaps.replace(gaps) != Some(gaps) {
            let mut workflows = self.scheduler.scheduled();
            workflows.retain(|workflow| workflow.is_serial());
            // The runs of recent due times are the likeliest to be open.
            let schedule = self.network.schedule();
            workflows.sort_by_cached_key(|workflow| {
                (Reverse(workflow.last_due_time(0, context.slot, &schedule)), workflow.id)
            });
            let entry = |workflow: WorkflowId| Entry { workflow, not_before: 0, pause: 1 };
            state.queue = workflows.iter().map(|workflow| entry(workflow.id)).collect();
        }
        let count = state.queue.len().min((READS_PER_SECOND * self.network.slot_seconds) as usize);
        let (due, waiting): (Vec<Entry>, Vec<Entry>) =
            state.queue.drain(..count).partition(|entry| entry.not_before <= context.slot);
        state.queue.extend(waiting);
        due
    }

    /// Whether a workflow certainly has no unfinished run.
    ///
    /// A run that was found stays in the queue, because a reorganisation drops what was read.
    async fn has_no_open_run(&self, id: WorkflowId, context: &SlotContext) -> bool {
        let Some(workflow) = self.scheduler.workflow(id) else { return true };
        if !self.occurrences.may_continue(&workflow, context.slot) {
            yield_to_due_work(self.rpc).await;
            if self.occurrences.past(&workflow, context).await.is_err() || context.gate.is_void() {
                return false;
            }
        }
        let may_continue = self.occurrences.may_continue(&workflow, context.slot);
        if may_continue {
            self.occurrences.wake_with_parts(id);
        }
        !may_continue
    }
}
