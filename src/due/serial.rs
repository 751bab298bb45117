//! Selects the slots in which a serial workflow (one operation in flight at a time) is checked, and has the evaluator decide.

use std::sync::Arc;

use ditto_evaluator::{Past, last_chance, last_prompt_slot, open_slots, pace};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::triggers::Span;

use super::attempts::{AttemptInputs, LastExecution};
use super::{Candidate, Events, NotDue, Occurrences, Origin, REVERTS, SETTLED_SECONDS, Stop, TriggerCheck, Unknown};
use crate::slot_state::context::SlotContext;
use crate::slot_state::derived::LastPart;
use crate::slot_state::hints::Hint;

impl Occurrences {
    /// The occurrence to check in a slot for a serial workflow: if its last due time is open and attempted now, or its last
    /// run has a further operation.
    pub(super) fn serial_check(&self, workflow: &Arc<Workflow>, slot: Slot, origin: Origin) -> Option<TriggerCheck> {
        let pace = self.pace(workflow);
        if workflow.options.is_err()
            || !workflow.is_open(slot, &pace.schedule, pace.pin_lag)
            || !workflow.has_triggers()
        {
            return None;
        }
        if slot < workflow.first_turn(&pace) || self.has_ended(workflow) {
            return None;
        }
        let due_slot = self.open_due_time(workflow, slot);
        let inputs = AttemptInputs { origin, executed: LastExecution::Unread };
        let is_attempted =
            due_slot.is_some_and(|due_slot| self.is_attempted(workflow, due_slot, due_slot, slot, inputs));
        let is_due = is_attempted && self.has_new_values(workflow, slot, |_| false);
        if !is_due
            && !self.last_part(workflow, slot).is_some_and(|last| self.continues_run(workflow, last, slot, inputs))
        {
            return None;
        }
        let occurrence = Occurrence { workflow: workflow.id, slot };
        let spans = due_slot.map(Span::of).into_iter().collect();
        Some(TriggerCheck { origin, ..TriggerCheck::new(occurrence, workflow.clone(), spans) })
    }

    /// A workflow's latest due time, unless that is too old in a slot.
    pub(super) fn open_due_time(&self, workflow: &Workflow, slot: Slot) -> Option<Slot> {
        let pace = self.pace(workflow);
        let open = open_slots(workflow, &pace.schedule, self.network.attempt_every_in(slot));
        self.due_slots.last(
            workflow,
            workflow.first_due_time(&pace).max(slot.saturating_sub(open)),
            slot,
            &pace.schedule,
        )
    }

    pub(super) fn has_ended(&self, workflow: &Workflow) -> bool {
        self.lineage.derived(None).ended.get(&workflow.id).is_some()
    }

    /// The last operation of a scheduled workflow, if its run has several. Any other workflow is checked in every slot.
    pub(crate) fn last_part(&self, workflow: &Workflow, slot: Slot) -> Option<LastPart> {
        if !workflow.is_scheduled() {
            return None;
        }
        self.known_part(workflow, slot)
    }

    /// The last operation before a slot of a run that has several, from the index or from earlier checks.
    fn known_part(&self, workflow: &Workflow, slot: Slot) -> Option<LastPart> {
        let checked = self.lineage.derived(None).parts.get(&workflow.id).flatten();
        self.executions.last_part(workflow).into_iter().chain(checked).filter(|last| last.slot < slot).max()
    }

    /// Whether a workflow is known to have left items or events for a further operation.
    pub(crate) fn has_begun_list(&self, workflow: &Workflow, slot: Slot) -> bool {
        self.known_part(workflow, slot).is_some_and(|last| last.is_unfinished)
    }

    /// Whether a scheduled workflow is known to have a run that this slot or a later one may continue.
    pub(crate) fn may_continue(&self, workflow: &Workflow, slot: Slot) -> bool {
        self.last_part(workflow, slot).is_some_and(|last| slot <= self.last_slot_after(workflow, last))
    }

    /// Whether a slot attempts the rest of a run, or a due time that had to wait for its end.
    pub(super) fn continues_run(&self, workflow: &Workflow, last: LastPart, slot: Slot, inputs: AttemptInputs) -> bool {
        slot <= self.last_slot_after(workflow, last) && self.is_continued(workflow.id, last.slot, slot, inputs)
    }

    /// The last slot for which [`Self::continues_run`] can hold.
    pub(super) fn last_slot_after(&self, workflow: &Workflow, last: LastPart) -> Slot {
        if last.is_unfinished {
            last_chance(&self.network, workflow, last.slot)
        } else {
            last_prompt_slot(&self.network, last.slot)
        }
    }

    /// The network's timing as of a workflow's publication, so that a later change does not move its first slots.
    pub(super) fn pace(&self, workflow: &Workflow) -> Pace {
        pace(&self.network, &self.pin_times(self.network.target_chain), workflow)
    }

    /// Checks whether a serial workflow is due.
    pub(super) async fn serial(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Candidate, Stop> {
        self.due(check, context).await.map_err(|stop| match stop {
            Stop::NotDue(why) if why.has_not_fired() && self.follows_values(&check.workflow, check.due_slot()) => {
                NotDue::ValuesWait.into()
            }
            stop => stop,
        })
    }

    async fn due(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Candidate, Stop> {
        let workflow = &check.workflow;
        let slot = context.slot;
        let rules = self.checking(check, context);
        if rules.is_idle(workflow).await {
            return Err(NotDue::Idle.into());
        }
        let is_served = |since| since < slot && self.executions.served_in(workflow, since, context).is_some();
        let is_new = !is_served(check.due_slot()) && self.has_new_values(workflow, slot, is_served);
        if !is_new && self.last_part(workflow, slot).is_none() {
            return Err(NotDue::Served.into());
        }
        let past = self.past(workflow, context).await?;
        if let Some(last) = past.last {
            context.hints.add(workflow, Hint::Executed(last));
        }
        let decided = match rules.decide(workflow, &past, check.spans.first().map(|span| span.last)).await {
            Err(Stop::NotDue(NotDue::Ended)) => return Err(self.end(workflow, &past, context).into()),
            decided => decided?,
        };
        let events = Events { inputs: self.inputs(workflow, slot), owed: decided.owed };
        Ok(Candidate { due_slot: decided.due_slot, events, ..check.candidate(Ok(decided.evidence)) })
    }

    /// The results of a workflow's executions, at the slot's pin.
    pub(crate) async fn past(&self, workflow: &Workflow, context: &SlotContext) -> Result<Past, Unknown> {
        let mut rules = self.at(context);
        rules.history.needs_count = workflow.limit().is_some_and(|limit| limit.count != 0);
        let past = rules.past(workflow).await?;
        let has_succeeded = past.handled.is_some_and(|(last, _)| last.workflow == workflow.id);
        if has_succeeded && workflow.paymaster().is_some() {
            context.sponsors.has_paid(workflow.id);
        }
        let last = match past.handled {
            Some((last, share)) if past.part().is_some() => {
                Some(LastPart { slot: last.slot, is_unfinished: share.leaves_events() })
            }
            _ => None,
        };
        let derived = self.derived(context);
        if derived.parts.get(&workflow.id).flatten() != last {
            derived.parts.insert(workflow.id, last);
        }
        Ok(past)
    }

    /// Stops checking a workflow that cannot run again, once no reorganisation can change that.
    fn end(&self, workflow: &Workflow, past: &Past, context: &SlotContext) -> NotDue {
        let last = self.network.schedule().start_seconds(past.last.unwrap_or_default());
        let is_settled = last + SETTLED_SECONDS <= context.start_seconds;
        let is_newly_ended = is_settled && self.derived(context).ended.update(workflow.id, |_| ()).is_none();
        if is_newly_ended {
            tracing::info!(
                workflow = workflow.id,
                is_suspended = past.reverted >= REVERTS,
                "a workflow does not execute any more until it is published again"
            );
        }
        NotDue::Limited(Some(context.slot + SETTLED_SECONDS / self.network.slot_seconds))
    }
}
