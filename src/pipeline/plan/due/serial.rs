//! Decides when a serial workflow (one operation in flight at a time) is due.
//!
//! A schedule defines *due times*; without one, every slot is a due time. At a due time the workflow acts if its
//! events and conditions hold and its limit allows it. Missed due times are caught up on: the latest one stays open
//! until the workflow succeeds or has nothing to do, or until it is too old. It is attempted in slots that all
//! operators can compute ([`due_slots::is_staggered_attempt`]).
//!
//! All operations of a workflow have an EntryPoint nonce that is read at the pin. So of the operations decided on
//! the same state the chain accepts only one, whatever the operators remember: after a restart, with dishonest
//! operators, and in a reorganisation.

use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_protocol::internal::reads_chain;
use ditto_protocol::task::Occurrence;

use super::REVERTS;
use super::past::SETTLED_SECONDS;
use super::{Candidate, Fired, Occurrences, Stop, TriggerCheck, Unknown, all, due_slots, earlier, pin_of};
use crate::pipeline::ending::NotDue;
use crate::pipeline::hints::Hint;
use crate::pipeline::in_flight::InFlight;
use crate::pipeline::messages::{Events, SlotContext};
use ditto_workflow::internal::finality;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::triggers::Span;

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
        if !self.is_attempted(workflow, due_slot, slot) || self.ended.get(&workflow.id).is_some() {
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
            false => earlier::is_attempt(first, slot, every),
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

    /// Checks whether a serial workflow is due.
    pub(super) async fn serial(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Candidate, Stop> {
        let (workflow, due_slot) = (&check.workflow, check.due_slot());
        let due = self.due(check, context).await.map_err(|stop| match stop {
            Stop::NotDue(NotDue::Idle | NotDue::NoEvents | NotDue::NoCrossing)
                if self.follows_values(workflow, due_slot) =>
            {
                NotDue::ValuesWait.into()
            }
            stop => stop,
        })?;
        Ok(Candidate { events: Events { inputs: self.inputs(workflow, context.slot), ..due.events }, ..due })
    }

    async fn due(&self, check: &TriggerCheck, context: &SlotContext) -> Result<Candidate, Stop> {
        let (workflow, due_slot, slot) = (&check.workflow, check.due_slot(), context.slot);
        let require = |holds: bool, otherwise: NotDue| if holds { Ok(()) } else { Err(Stop::from(otherwise)) };
        // A chain that no operator reads never triggers anything, for all operators alike. A chain without new
        // blocks does not trigger anything yet.
        let is_read = |chain| self.configs.contains_key(&chain) && reads_chain(&self.network, chain, slot);
        require(workflow.chains().all(is_read), NotDue::Idle)?;
        if let Some(chain) = workflow.chains().find(|chain| pin_of(context, *chain).is_none()) {
            self.failures.explain("triggers wait for a chain", &format!("chain {chain} has no recent block"));
            return Err(Stop::Condition);
        }
        // Most watchers are idle, and then their history does not matter.
        if !workflow.is_scheduled() && workflow.events().next().is_none() {
            let may_fire = self.conditions(workflow, context).await != Ok(None);
            require(may_fire || self.returned(workflow, context).await != Ok(None), NotDue::Idle)?;
        }
        let is_served = |since| since < slot && self.executions.served_in(workflow, since, context).is_some();
        require(!is_served(due_slot) && self.has_new_values(workflow, slot, is_served), NotDue::Served)?;
        let past = self.past(workflow, context).await?;
        past.last.into_iter().for_each(|last| context.hints.add(workflow, Hint::Executed(last)));
        let (count, is_suspended) = (workflow.limit().map_or(0, |limit| limit.count), past.reverted >= REVERTS);
        if is_suspended || (count != 0 && past.successes >= count) {
            let last = self.network.schedule().start_seconds(past.last.unwrap_or_default());
            if last + SETTLED_SECONDS <= context.start_seconds && self.ended.update(workflow.id, |_| ()).is_none() {
                let workflow = workflow.id;
                tracing::info!(
                    workflow,
                    is_suspended,
                    "a workflow does not execute any more until it is published again"
                );
            }
            return Err(NotDue::Limited(Some(slot + SETTLED_SECONDS / self.network.slot_seconds)).into());
        }
        require(self.has_new_values(workflow, slot, |first| past.whole >= Some(first)), NotDue::Served)?;
        let every = self.network.attempt_every_in(slot);
        if is_in_flight(&self.in_flight, workflow.id, slot, past.last, every, context.room.is_scarce()) {
            return Err(Stop::InFlight);
        }
        // This closes nothing, because a reorganisation may reopen a served due time.
        require(past.whole < Some(due_slot), NotDue::Served)?;
        // `interval` does not delay re-arming.
        if workflow.has_crossing() {
            match (workflow.is_armed(past.success, past.whole), self.returned(workflow, context).await?) {
                (true, None) => {}
                (false, Some(evidence)) => {
                    self.require_final(workflow, &evidence, &[]).await?;
                    return Ok(Candidate {
                        events: Events { rearms: true, ..Events::default() },
                        ..check.candidate(Ok(evidence))
                    });
                }
                (true, Some(_)) | (false, None) => return Err(NotDue::NoCrossing.into()),
            }
        }
        if !workflow.allows_in(context.edition, due_slot, past.whole, past.success, &self.pace(workflow)) {
            // The interval may count from a due time shortly before the success.
            let slots = workflow.limit().unwrap_or_default().interval_seconds / self.network.slot_seconds;
            let until = past.success.map(|success| success.saturating_add(slots).saturating_sub(every));
            return Err(NotDue::Limited(until).into());
        }
        let (seen, events) = self.waiting(workflow, &past, context).await?.ok_or(NotDue::NoEvents)?;
        // Leftover events are old and need not wait.
        let is_of_events = !(workflow.is_scheduled() || events.part || events.follows_backlog);
        let due_slot = if is_of_events { self.emitted(&events, finality(workflow), context).await? } else { due_slot };
        if !self.is_attempted(workflow, due_slot, slot) {
            let is_over = is_of_events && self.in_flight.is_over(workflow.id, due_slot);
            return Err(if is_over { NotDue::EventsIgnored } else { NotDue::BetweenAttempts }.into());
        }
        let held = self.conditions(workflow, context).await?.ok_or(NotDue::Idle)?;
        let evidence = all([Ok(Some(seen)), Ok(Some(held))].into_iter())?.unwrap_or_default();
        self.require_final(workflow, &evidence, &events.logs).await?;
        Ok(Candidate { due_slot, events, ..check.candidate(Ok(evidence)) })
    }

    /// The result of a workflow's conditions at the slot's pins.
    async fn conditions(&self, workflow: &Workflow, context: &SlotContext) -> Result<Fired, Stop> {
        let conditions = workflow.conditions().map(|(at, condition)| async move {
            self.holds(condition, at, (context.slot, finality(workflow)), context).await
        });
        all(futures::future::join_all(conditions).await.into_iter()).map_err(|Unknown| Stop::Condition)
    }

    /// Evidence that the workflow has a crossing whose value is on the side that re-arms it.
    async fn returned(&self, workflow: &Workflow, context: &SlotContext) -> Result<Fired, Stop> {
        let Some(crossing) = workflow.crossing() else { return Ok(None) };
        // Boxed, so that the checks of other workflows stay small.
        let holds =
            Box::pin(self.holds(&crossing.rearm, crossing.trigger, (context.slot, finality(workflow)), context));
        holds.await.map_err(|Unknown| Stop::Condition)
    }

    /// The slot whose window contains the last of these events; without any, the present slot. They count `age`
    /// seconds late.
    async fn emitted(&self, events: &Events, age: u64, context: &SlotContext) -> Result<Slot, Unknown> {
        let mut last = None;
        for pin in &context.pins {
            let Some(log) = events.logs.iter().rev().find(|log| log.chain_id == pin.chain_id) else { continue };
            let time = self.blocks.time(*pin, log.block_number).await?;
            let slot = self.pin_times(pin.chain_id).first_showing(time + age);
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
