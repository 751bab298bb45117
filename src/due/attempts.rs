//! Selects the slots in which this operator attempts a serial workflow.
//!
//! Every slot is an attempt, unless a result has started a back-off until the next of the evaluator's regular attempts. A
//! revert does so for all operators. A result that only this operator knows, and an operation that it waits for, keep a
//! workflow out of its own list, and never keep it from running a proposed task.

use ditto_evaluator::{is_attempt_after, is_continued};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

use super::Occurrences;
use crate::slot_state::context::SlotContext;

/// Why this operator works on an occurrence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// It is in the operator's own list.
    Own,
    /// A performer has proposed it.
    Proposed,
}

/// What the caller knows of a workflow's last execution.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LastExecution {
    Unread,
    /// Its slot, or `None` if the workflow has never executed.
    Read(Option<Slot>),
}

impl LastExecution {
    fn slot(self) -> Option<Slot> {
        match self {
            Self::Unread => None,
            Self::Read(slot) => slot,
        }
    }
}

/// The inputs of a decision whether a slot attempts a workflow.
#[derive(Clone, Copy)]
pub(super) struct AttemptInputs {
    pub origin: Origin,
    pub executed: LastExecution,
}

impl Occurrences {
    /// Whether a due time is attempted in a slot, unless it was served. Its retries count from `could_act`.
    pub(super) fn is_attempted(
        &self,
        workflow: &Workflow,
        due_slot: Slot,
        could_act: Slot,
        slot: Slot,
        inputs: AttemptInputs,
    ) -> bool {
        let every = self.network.attempt_every_in(due_slot);
        let first = workflow.first_attempt(could_act, &self.pace(workflow));
        let is_attempt = is_attempt_after(self.last_result(workflow.id, inputs), workflow.id, first, slot, every)
            && !self.needs_no_check(workflow.id, first, slot, inputs);
        // A predecessor that had nothing to do at a scheduled time owes nothing. Events keep waiting after such a run.
        let inherits = workflow.takeover().is_some() && workflow.is_scheduled();
        let predecessors = if inherits { &workflow.predecessors[..] } else { &[] };
        let mut versions = predecessors.iter().map(|publication| publication.id).chain([workflow.id]);
        // A record of this very slot may be the scheduler's, which full evaluation must be able to contradict.
        let recorded = if due_slot == slot { due_slot + 1 } else { due_slot };
        is_attempt && !versions.any(|id| self.in_flight.had_nothing_to_do(id, recorded))
    }

    /// Whether a run whose last success has the slot `last` is attempted in a slot.
    pub(super) fn is_continued(&self, workflow: WorkflowId, last: Slot, slot: Slot, inputs: AttemptInputs) -> bool {
        is_continued(&self.network, workflow, last, self.last_result(workflow, inputs), slot)
    }

    /// The slot of the last result that counts for an attempt.
    fn last_result(&self, workflow: WorkflowId, inputs: AttemptInputs) -> Option<Slot> {
        let executed = inputs.executed.slot();
        match inputs.origin {
            Origin::Own => executed.max(self.lineage.derived(None).results.get(&workflow)),
            Origin::Proposed => executed,
        }
    }

    /// Whether the operator's own list omits a run without checking it, because its operation is in flight.
    fn needs_no_check(&self, workflow: WorkflowId, first: Slot, slot: Slot, inputs: AttemptInputs) -> bool {
        if inputs.origin == Origin::Proposed || inputs.executed != LastExecution::Unread {
            return false;
        }
        let pin_time = self.pin_times(self.network.target_chain).at(slot);
        self.in_flight.is_awaited(workflow, first.max(self.oldest_awaited(slot))..slot, pin_time)
    }

    /// Whether the own list leaves out a workflow, because an earlier operation may still execute.
    pub(crate) fn is_in_flight(&self, workflow: WorkflowId, context: &SlotContext) -> bool {
        let slot = context.slot;
        let recent = self.oldest_awaited(slot)..slot;
        // On a full chain, a second operation for the same nonce would take another workflow's room.
        let takes_room = context.room.is_scarce()
            && self.in_flight.first_approved(workflow).is_some_and(|first| recent.contains(&first));
        takes_room
            || self.in_flight.is_awaited(workflow, recent, context.head.timestamp)
            || self.in_flight.was_just_attempted(workflow, slot)
    }

    /// The oldest slot whose operations may still execute. Older ones have expired, even if the chain has made no block since.
    fn oldest_awaited(&self, slot: Slot) -> Slot {
        (slot + 1).saturating_sub(self.network.attempt_every_in(slot))
    }
}
