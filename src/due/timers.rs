//! Tells the scheduler in which slots a workflow can have a check.

use std::sync::Arc;

use ditto_evaluator::MAX_BACKOFF_PERIODS;
use ditto_protocol::clock::Slot;
use ditto_workflow::registry::{Trigger, Workflow};

use super::attempts::{AttemptInputs, LastExecution};
use super::{Occurrences, Origin, SETTLED_SECONDS, TriggerCheck};
use crate::slot_state::context::SlotContext;

/// Schedules are searched this far ahead, which bounds the cost of those that never match.
const HORIZON_SECONDS: u64 = 86_400;

impl Occurrences {
    /// A workflow's checks in a slot, without the retries of a due time that is known to be served.
    pub(crate) fn open_checks(
        &self,
        workflow: &Arc<Workflow>,
        context: &SlotContext,
        origin: Origin,
    ) -> Vec<TriggerCheck> {
        let mut checks = self.checks_of(workflow, context.slot, origin);
        if workflow.is_serial() {
            let is_served =
                |due_slot| due_slot < context.slot && self.executions.served_in(workflow, due_slot, context).is_some();
            checks.retain(|check| {
                !is_served(check.due_slot())
                    || self.last_part(workflow, context.slot).is_some_and(|last| last.is_unfinished)
            });
        }
        checks
    }

    /// A lower bound, `from` or later, for the slot of a workflow's next check; `None` if it never has one again.
    pub(crate) fn next_check(&self, workflow: &Workflow, from: Slot, context: &SlotContext) -> Option<Slot> {
        let pace = self.pace(workflow);
        let schedule = &pace.schedule;
        let is_serial = workflow.is_serial();
        let is_expired = self.expiry(workflow).is_some_and(|expiry| expiry <= from);
        if is_expired
            || !workflow.has_triggers()
            || (is_serial && (workflow.options.is_err() || self.has_ended(workflow)))
            || (!is_serial && workflow.limit().is_some_and(|limit| self.executions.bitmap.are_used_up(workflow, limit)))
        {
            return None;
        }
        if !is_serial && workflow.limit().is_none() {
            let oldest = self.network.earlier_slots(from, self.network.attempts_in(from, true)).min();
            let last = from + HORIZON_SECONDS / schedule.slot_seconds.max(1);
            // Twice as far back, because retries are irregular after a change of the validity.
            let first = oldest.map_or(0, |oldest| oldest.saturating_sub(from - oldest));
            return Some(workflow.next_due_time(first, last, schedule).unwrap_or(last).max(from));
        }
        let first = workflow.first_turn(&pace);
        if !is_serial {
            return Some(from);
        }
        if !workflow.is_scheduled() || from <= first {
            return Some(from.max(first));
        }
        let soon = from + pace.attempt_every;
        let due = workflow.next_due_time(from, soon, schedule);
        if due == Some(from) {
            return due;
        }
        // Until an execution is settled, a reorganisation may reopen its due time.
        let is_settled = |slot| schedule.start_seconds(slot) + SETTLED_SECONDS < context.start_seconds;
        let is_open = |due_slot: &Slot| {
            !self.in_flight.had_nothing_to_do(workflow.id, *due_slot)
                && !self.executions.served_in(workflow, *due_slot, context).is_some_and(is_settled)
        };
        let open = self.open_due_time(workflow, context.slot).filter(is_open);
        let every = self.network.attempt_every_in(open.unwrap_or(from));
        let mut slots = from..=due.unwrap_or(from + every * (1 + MAX_BACKOFF_PERIODS));
        let last_part = self.last_part(workflow, from).filter(|last| from <= self.last_slot_after(workflow, *last));
        // A slow check can end the wait for an operation at any time, so that wait must not delay the timer.
        let inputs = AttemptInputs { origin: Origin::Own, executed: LastExecution::Read(None) };
        // A served due time needs only its regular attempts, because a reorganisation makes the scheduler ask again.
        let is_served = open.is_some_and(|due_slot| self.executions.served_in(workflow, due_slot, context).is_some());
        let due_time_inputs =
            if is_served { AttemptInputs { executed: LastExecution::Read(Some(from - 1)), ..inputs } } else { inputs };
        let is_retry = |slot: &Slot| {
            open.is_some_and(|due_slot| self.is_attempted(workflow, due_slot, due_slot, *slot, due_time_inputs))
                || last_part.is_some_and(|last| self.continues_run(workflow, last, *slot, inputs))
        };
        let retry = if open.is_some() || last_part.is_some() { slots.find(is_retry) } else { None };
        let last = retry.or(due).unwrap_or(from + HORIZON_SECONDS / schedule.slot_seconds.max(1));
        Some(workflow.next_due_time(soon + 1, last, schedule).unwrap_or(last))
    }

    /// The slot at which a workflow's checks end; `None` if it is valid forever.
    pub(crate) fn expiry(&self, workflow: &Workflow) -> Option<Slot> {
        // Other workflows carry occurrences beyond their validity.
        let grace = if workflow.is_serial() { 1 } else { HORIZON_SECONDS };
        (workflow.valid_until != 0).then(|| self.slot_from(workflow, workflow.valid_until.saturating_add(grace)))
    }

    /// The first slot that starts at this second or later.
    pub(crate) fn slot_from(&self, workflow: &Workflow, seconds: u64) -> Slot {
        self.pace(workflow).slot_from(seconds)
    }

    /// Whether a workflow gets a new due time before an old one would be retried. Skipping a slot then needs no record.
    pub(crate) fn is_continuous(&self, workflow: &Workflow, slot: Slot) -> bool {
        let triggers = workflow.triggers.as_deref().unwrap_or_default().iter();
        let mut schedules = triggers.filter(|trigger| {
            !matches!(
                trigger,
                Trigger::Event(_) | Trigger::Condition(_) | Trigger::Limit(_) | Trigger::Interval { every: 1, .. }
            )
        });
        match (schedules.next(), schedules.next()) {
            (None, _) => true,
            (Some(Trigger::Interval { every, .. }), None) if *every <= self.network.attempt_every_in(slot) => true,
            _ => !workflow.is_serial(),
        }
    }

    /// Whether timers that were set in one slot are valid in another.
    pub(crate) fn has_same_rules(&self, one: Slot, other: Slot) -> bool {
        self.network.validity_in(one) == self.network.validity_in(other)
            && self.network.attempts_in(one, true) == self.network.attempts_in(other, true)
    }
}
