//! Decides when a serial workflow (one operation in flight at a time) is due: the second edition's rule.
//!
//! A schedule defines *due times*; without one, every slot is a due time. At a due time the workflow acts if its
//! events and conditions hold and its limit allows it. Missed due times are caught up on: the latest one stays open
//! until the workflow succeeds or has nothing to do, or until it is too old. It is attempted in slots that all
//! operators can compute ([`due_slots::is_attempt`]).
//!
//! All operations of a workflow have an EntryPoint nonce that is read at the pin. So of the operations decided on
//! the same state the chain accepts only one, whatever the operators remember: after a restart, with dishonest
//! operators, and in a reorganisation.

use std::pin::pin;
use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::task::Occurrence;

use super::REVERTS;
use super::crossing::Phase;
use super::past::{EndReason, Past, SETTLED_SECONDS};
use super::{Candidate, Checked, Fired, Occurrences, TriggerCheck, Unknown, all, due_slots, pin_of};
use crate::pipeline::hints::Hint;
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::messages::{Events, SlotContext};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::triggers::Span;

/// Result of checking a due time.
enum DueState {
    /// The workflow is due, with this due time.
    Due(Slot, Vec<Observation>, Events),
    /// An earlier operation may still execute.
    InFlight,
    NotNow,
    /// There is nothing to do for this due time, now or later.
    Nothing,
}

impl Occurrences {
    /// The occurrence to check in a slot for a serial workflow: its last due time, if that is open and
    /// attempted now.
    pub(super) fn serial_check(&self, workflow: &Arc<Workflow>, slot: Slot) -> Option<TriggerCheck> {
        let schedule = self.network.schedule();
        let pace = self.pace(workflow);
        if workflow.options.is_err() || !workflow.is_open(slot, &schedule, pace.pin_lag) || !workflow.has_triggers() {
            return None;
        }
        let is_too_new = workflow.takeover().is_some() && !self.network.edition(slot).rules().takeovers;
        if slot < workflow.first_turn(&pace) || is_too_new {
            return None;
        }
        let earliest = workflow.first_due_time(&pace).max(slot.saturating_sub(workflow.late_slots(&schedule)));
        let due_slot = self.due_slots.last(workflow, earliest, slot, &schedule)?;
        if !self.is_attempted(workflow, due_slot, slot) || self.ended.contains(workflow.id) {
            return None;
        }
        if !self.has_new_values(workflow, slot, |_| false) {
            return None;
        }
        let occurrence = Occurrence { workflow: workflow.id, slot };
        Some(TriggerCheck { occurrence, workflow: workflow.clone(), spans: vec![Span::of(due_slot)], is_heavy: false })
    }

    /// Whether a due time is attempted in a slot, unless it was served.
    pub(super) fn is_attempted(&self, workflow: &Workflow, due_slot: Slot, slot: Slot) -> bool {
        let (pace, every) = (self.pace(workflow), self.network.attempt_every_in(due_slot));
        // A predecessor that had nothing to do at a scheduled time owes nothing. Events keep waiting after such a run.
        let inherits = workflow.takeover().is_some() && workflow.is_scheduled();
        let predecessors = workflow.predecessors.iter().filter(|_| inherits).map(|publication| publication.id);
        let first = workflow.first_attempt(due_slot, &pace);
        let is_attempt = match self.network.edition(slot).rules().staggered_retries {
            true => due_slots::is_staggered_attempt(workflow.id, first, slot, every),
            false => due_slots::is_attempt(first, slot, every),
        };
        // A record of this very slot may be the scheduler's, which full evaluation must be able to contradict.
        let recorded = due_slot + u64::from(due_slot == slot);
        is_attempt && !predecessors.chain([workflow.id]).any(|id| self.in_flight.is_over(id, recorded))
    }

    /// The times at a workflow's publication, so that a later change does not move its first slots.
    pub(super) fn pace(&self, workflow: &Workflow) -> Pace {
        let pins = self.pin_times(self.network.target_chain);
        let attempt_every = self.network.attempt_every_in(pins.first_showing(workflow.published_at));
        Pace { schedule: self.network.schedule(), attempt_every, pin_lag: pins.lag_of(workflow.published_at) }
    }

    /// Checks whether a serial workflow is due. Without an answer by the slot's end, this is unknown.
    pub(super) async fn evaluate_serial(&self, check: TriggerCheck, context: &SlotContext) -> Checked {
        let due_slot = check.due_slot();
        // Pinned, because each move of this future would add its size to the enclosing future.
        let state =
            context.end.within(pin!(self.due_state(&check.workflow, due_slot, context))).await.unwrap_or(Err(Unknown));
        self.count(&check, context.slot, state.is_ok());
        let TriggerCheck { occurrence, workflow, .. } = check;
        let (due_slot, evidence, events, in_flight) = match state {
            Ok(DueState::Due(due_slot, evidence, events)) => {
                let inputs = self.inputs(&workflow, context.slot);
                (due_slot, Ok(evidence.into()), Events { inputs, ..events }, false)
            }
            Ok(DueState::InFlight) => (due_slot, Err(Unknown), Events::default(), true),
            Ok(DueState::NotNow) => return (occurrence, None),
            Ok(DueState::Nothing) => {
                // Without a schedule, the next slot is another due time.
                if workflow.is_scheduled() && !self.follows_values(&workflow, due_slot) {
                    self.record_empty_runs(vec![(workflow.id, due_slot)], context).await;
                }
                return (occurrence, None);
            }
            Err(Unknown) => (due_slot, Err(Unknown), Events::default(), false),
        };
        (occurrence, Some(Candidate { occurrence, workflow, due_slot, evidence, events, in_flight }))
    }

    async fn due_state(
        &self,
        workflow: &Arc<Workflow>,
        due_slot: Slot,
        context: &SlotContext,
    ) -> Result<DueState, Unknown> {
        // A chain that no operator reads never triggers anything, for all operators alike. A chain without new
        // blocks does not trigger anything yet.
        if workflow.chains().any(|chain| !self.configs.contains_key(&chain)) {
            return Ok(DueState::Nothing);
        }
        if let Some(chain) = workflow.chains().find(|chain| pin_of(context, *chain).is_none()) {
            self.failures.explain("triggers wait for a chain", &format!("chain {chain} has no recent block"));
            return Err(Unknown);
        }
        // Most watchers are idle, and then their history does not matter.
        let is_watcher = !workflow.is_scheduled() && workflow.events().next().is_none();
        if is_watcher
            && self.conditions(workflow, context).await == Ok(None)
            && self.returned(workflow, context).await == Ok(None)
        {
            return Ok(DueState::Nothing);
        }
        let is_served = |slot| slot < context.slot && self.executions.served_in(workflow, slot, context).is_some();
        if is_served(due_slot) || !self.has_new_values(workflow, context.slot, is_served) {
            return Ok(DueState::NotNow);
        }
        let past = self.past(workflow, context).await?;
        if let Some(last) = past.last {
            context.hints.add(workflow, Hint::Executed(last));
        }
        if let Some(why) = ended(workflow, &past) {
            let last = self.network.schedule().start_seconds(past.last.unwrap_or_default());
            self.ended.note(workflow.id, why, last, context.start_seconds);
            context.hints.add(workflow, Hint::NotBefore(context.slot + SETTLED_SECONDS / self.network.slot_seconds));
            return Ok(DueState::NotNow);
        }
        if !self.has_new_values(workflow, context.slot, |first| past.whole >= Some(first)) {
            return Ok(DueState::NotNow);
        }
        let (every, is_scarce) = (self.network.attempt_every_in(context.slot), context.room.is_scarce());
        if is_in_flight(&self.in_flight, workflow.id, context.slot, past.last, every, is_scarce) {
            return Ok(DueState::InFlight);
        }
        // `interval` does not delay re-arming.
        match self.phase(workflow, &past, context).await? {
            Phase::Armed => {}
            Phase::Returned(evidence) if past.whole < Some(due_slot) => {
                return Ok(DueState::Due(due_slot, evidence, Events { rearms: true, ..Events::default() }));
            }
            // A reorganisation may reopen a served due time.
            _ if past.whole >= Some(due_slot) => return Ok(DueState::NotNow),
            Phase::Idle | Phase::Returned(_) => return Ok(DueState::Nothing),
        }
        if !workflow.allows_in(context.edition, due_slot, past.whole, past.success, &self.pace(workflow)) {
            if let Some((success, limit)) = past.success.zip(workflow.limit()) {
                // The interval may count from a due time shortly before the success.
                let slots = limit.interval_seconds / self.network.slot_seconds;
                context.hints.add(workflow, Hint::NotBefore(success.saturating_add(slots).saturating_sub(every)));
            }
            return Ok(DueState::NotNow);
        }
        let Some((seen, events)) = self.waiting(workflow, &past, context).await? else {
            context.hints.add(workflow, Hint::NoEvents);
            return Ok(DueState::Nothing);
        };
        let backlog = events.part || !past.parts.is_empty();
        let due_slot = match workflow.is_scheduled() {
            true => due_slot,
            // Leftover events are old and need not wait.
            false if backlog => context.slot,
            false => self.emitted(&events, context).await?,
        };
        if !self.is_attempted(workflow, due_slot, context.slot) {
            if !workflow.is_scheduled() && !backlog && self.in_flight.is_over(workflow.id, due_slot) {
                context.hints.add(workflow, Hint::NoEvents);
            }
            return Ok(DueState::NotNow);
        }
        let fired = all([Ok(Some(seen)), self.conditions(workflow, context).await].into_iter())?;
        Ok(fired.map_or(DueState::Nothing, |evidence| DueState::Due(due_slot, evidence, events)))
    }

    /// The result of a workflow's conditions at the slot's pins.
    async fn conditions(&self, workflow: &Workflow, context: &SlotContext) -> Result<Fired, Unknown> {
        let conditions = workflow
            .conditions()
            .map(|(at, condition)| async move { self.holds(condition, at, context.slot, context).await });
        all(futures::future::join_all(conditions).await.into_iter())
    }

    /// The slot whose window contains the last of these events; without any, the present slot.
    async fn emitted(&self, events: &Events, context: &SlotContext) -> Result<Slot, Unknown> {
        let mut last = None;
        for pin in &context.pins {
            let Some(log) = events.logs.iter().rev().find(|log| log.chain_id == pin.chain_id) else { continue };
            let time = self.blocks.time(*pin, log.block_number).await?;
            let slot = self.pin_times(pin.chain_id).first_showing(time);
            last = last.max(Some(slot));
        }
        Ok(last.unwrap_or(context.slot).min(context.slot))
    }
}

/// Whether this operator waits for its last operation of a workflow. `executed` is the last one that the chain shows.
fn is_in_flight(records: &InFlight, id: u64, slot: Slot, executed: Option<Slot>, every: u64, is_scarce: bool) -> bool {
    let is_overloaded = records.was_overloaded(slot.saturating_sub(every));
    let last = records.last_approved(id, executed);
    let age = records.first_approved(id).map_or(0, |first| slot.saturating_sub(first));
    // An operation that did not execute may mean that operators are out of step. All act when a second period begins.
    if age >= every && slot % (2 * every) == every {
        return false;
    }
    // On a full chain, a second operation for the same nonce would take another workflow's room.
    let takes_room = is_scarce && (1..every).contains(&age);
    takes_room
        || last.is_some_and(|sent| waits(sent, slot, every, is_overloaded))
        || records.was_just_attempted(id, slot, executed)
}

/// Whether an operator that approved an operation in slot `sent` leaves its workflow alone in a later slot.
///
/// Operators may have approved in different slots, because some were late once. If all of them always waited, the
/// rest would never be a quorum. So in every second period none of them waits, which also retries a failed attempt
/// soon. An overloaded operator still waits for an operation of the same period, to save work.
fn waits(sent: Slot, slot: Slot, every: u64, is_overloaded: bool) -> bool {
    let period = slot / every;
    sent < slot
        && slot < sent.saturating_add(every)
        && (period.is_multiple_of(2) || (is_overloaded && sent / every == period))
}

/// Whether a workflow does not execute any more, and why.
fn ended(workflow: &Workflow, past: &Past) -> Option<EndReason> {
    let count = workflow.limit().map_or(0, |limit| limit.count);
    if past.reverted >= REVERTS {
        return Some(EndReason::Reverts);
    }
    (count != 0 && past.successes >= count).then_some(EndReason::Done)
}
#[cfg(test)]
mod tests {
    use super::{InFlight, is_in_flight, waits};

    #[test]
    fn operators_that_are_out_of_step_on_a_full_chain_act_together_soon() {
        let acts = |records: &InFlight, slot, every| {
            let acts = !is_in_flight(records, 7, slot, None, every, true);
            records.attempts(slot, [if acts { 7 } else { 8 }]);
            if acts {
                records.approved(7, slot);
            }
            acts
        };
        for (every, first) in (4..8).flat_map(|every| (20..20 + 2 * every).map(move |first| (every, first))) {
            for late in 1..every {
                let (one, other) = (InFlight::default(), InFlight::default());
                let together = (first..first + 4 * every).find(|slot| {
                    [acts(&one, *slot, every), *slot >= first + late && acts(&other, *slot, every)] == [true; 2]
                });
                assert!(together >= Some(first + every), "{together:?} after {first} and {late} more, every {every}");
            }
        }
    }

    #[test]
    fn under_overload_at_most_one_operation_in_two_periods_is_made_while_another_is_in_flight() {
        let mut sent = 0;
        let made: Vec<u64> = (1..=20)
            .filter(|slot| {
                let acts = !waits(sent, *slot, 5, true) || *slot >= sent + 3;
                sent = if acts { *slot } else { sent };
                acts
            })
            .collect();
        assert_eq!(made, [3, 5, 8, 11, 14, 15, 18], "each shows at a pin after three slots");
    }

    #[test]
    fn without_overload_no_operator_waits_in_every_second_period() {
        assert!((15..20).all(|slot| !waits(slot - 1, slot, 5, false)));
    }

    #[test]
    fn operators_that_approved_in_different_slots_act_together_soon() {
        for (every, due_every) in (3..8).flat_map(|every| (1..=every).map(move |due| (every, due))) {
            for (late, is_overloaded) in (1..2 * every).flat_map(|late| [(late, false), (late, true)]) {
                // One approved an operation in slot 20, the other one in a later slot, and neither executed.
                let mut sent = [20, 20 + late];
                let together = (21 + late..21 + late + 3 * every).filter(|slot| slot % due_every == 0).any(|slot| {
                    let acts = sent.map(|sent| !waits(sent, slot, every, is_overloaded));
                    for (sent, acts) in sent.iter_mut().zip(acts) {
                        *sent = if acts { slot } else { *sent };
                    }
                    acts == [true, true]
                });
                assert!(together, "{late} slots apart, due in every {due_every}, with periods of {every}");
            }
        }
    }
}
