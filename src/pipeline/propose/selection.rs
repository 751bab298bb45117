//! Selects the operations that a performer would propose, in the order in which they would execute.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use ditto_protocol::task::{Occurrence, TaskHashes, WorkflowId};

use super::batches::{OwnTask, funded_tasks};
use super::prices::Prices;
use crate::pipeline::messages::{LocalResult, SlotContext};
use crate::pipeline::seen_task::SeenTask;
use crate::slot_state::in_flight::InFlight;
use crate::slot_state::unexecuted::Earlier;

/// A later rank adds nothing to proposals that fill this much of the chain's room.
const FILLED_PERCENT: usize = 75;
/// Reports never limit a slot to fewer tasks, and a later rank adds no smaller rest.
const LEAST_CHECKABLE: usize = 8;
/// A workflow whose approved operations have not executed for this many attempts loses its priority over others.
const PATIENT_ATTEMPTS: u64 = 2;

/// A slot's results, and what others have proposed.
pub(super) struct Selection<'a> {
    pub context: &'a SlotContext,
    pub prices: Prices<'a>,
    /// In the slot's fair order. Attesters that are behind can then vote on the first batches.
    pub due: &'a [Occurrence],
    pub seen: &'a HashMap<Occurrence, Vec<SeenTask>>,
    pub in_flight: &'a InFlight,
    pub attempt_every: u64,
    /// The most tasks that a quorum can check in this slot, if that is known.
    pub checkable: Option<usize>,
}

impl Selection<'_> {
    /// The tasks that nobody has proposed and that the chain has room for: higher tips first, and equal ones in the fair order.
    pub fn candidates(&self) -> Vec<OwnTask> {
        let context = self.context;
        let view = context.view();
        let is_awaited = |(task, _): &OwnTask| self.in_flight.unexecuted.is_awaited(task, &view);
        let fits = |(task, _): &OwnTask| context.bytes.get().is_none_or(|bytes| bytes.allows(task));
        let mut routine: Vec<OwnTask> = self.own_tasks().filter(|own| !is_awaited(own) && fits(own)).collect();
        let mut tipped: Vec<OwnTask> = routine.extract_if(.., |(task, _)| context.is_tipped(task)).collect();
        tipped.sort_by_key(|(task, _)| Reverse(task.op.max_priority_fee));
        let tipped_room = context.room.fitting_tipped(tipped.iter().map(|(task, _)| task));
        let routine_room = context.room.fitting(routine.iter().map(|(task, _)| task.occurrence));
        let mut tasks = self.unproposed(tipped, tipped_room);
        let mut routine = self.unproposed(routine, routine_room);
        routine.truncate(self.checkable_after(tasks.len(), routine.len()));
        tasks.extend(routine);
        tasks.sort_by_cached_key(|(task, _)| self.never_executes(task.occurrence.workflow));
        funded_tasks(tasks, context, |task| self.prices.surcharge(task))
    }

    /// How many of the `routine` tasks a quorum can check after the proposed and the `tipped` ones.
    fn checkable_after(&self, tipped: usize, routine: usize) -> usize {
        let Some(checkable) = self.checkable else { return routine };
        let left = checkable.max(LEAST_CHECKABLE).saturating_sub(self.seen.len() + tipped);
        let is_small_rest = !self.seen.is_empty() && left < routine.min(LEAST_CHECKABLE);
        if is_small_rest { 0 } else { left }
    }

    /// Of the operations in flight, those that may execute before this proposal: one for each nonce.
    pub fn earlier(&self, mut steps: Vec<Earlier>) -> Vec<Earlier> {
        let mut nonces = HashSet::new();
        steps.retain(|Earlier { workflow, step, .. }| {
            !self.never_executes(*workflow) && nonces.insert((step.account, step.nonce))
        });
        steps
    }

    /// Whether a workflow's approved operations keep failing to execute. An operation that succeeds only in simulations
    /// costs nothing, and could otherwise drain a pool in every simulation, so that competing operations are left out.
    fn never_executes(&self, workflow: WorkflowId) -> bool {
        self.in_flight.has_unexecuted(workflow, self.context.slot, PATIENT_ATTEMPTS * self.attempt_every)
    }

    fn own_tasks(&self) -> impl Iterator<Item = OwnTask> {
        self.due.iter().filter_map(|occurrence| {
            let LocalResult::Operation { task, hash, .. } = self.prices.results.get(occurrence)?.as_ref() else {
                return None;
            };
            Some((task.as_ref().clone(), TaskHashes { operation: *hash, proof: task.proof() }))
        })
    }

    /// The first tasks that nobody has proposed. Together with the proposed ones, they are at most `fitting`.
    fn unproposed(&self, mut tasks: Vec<OwnTask>, fitting: usize) -> Vec<OwnTask> {
        let all = tasks.len();
        tasks.retain(|task| !self.prices.is_proposed(task, self.seen));
        let proposed = all - tasks.len();
        // Estimates of the room differ a little, which is not worth another batch.
        let is_filled = fitting < all && proposed * 100 >= fitting * FILLED_PERCENT;
        tasks.truncate(if is_filled { 0 } else { fitting.saturating_sub(proposed) });
        tasks
    }
}
