//! What a published workflow still owes, as the evaluator decides it for operators.

use std::sync::atomic::Ordering;

use ditto_evaluator::{
    AtSlot, Decided, History, NotDue, Owed, Past, Stop, Unknown, last_chance, open_slots, pace, pause_ends,
};
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observed;
use ditto_sandbox_api::Event;
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::triggers::Span;

use crate::chain::history::{Before, Chains};
use crate::chain::read_error::ReadError;

/// A run that its last operation did not finish.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Unfinished {
    /// Its due time.
    pub due: Slot,
    /// The slot of its first operation.
    pub first: Slot,
    /// The slot of its last one.
    pub last: Slot,
}

impl Chains<'_> {
    pub(crate) async fn past(&self) -> Result<Past, Unknown> {
        self.now().past(&self.workflow).await
    }

    pub(crate) fn unfinished(&self, past: &Past) -> Option<Unfinished> {
        let part = self.now().unfinished(&self.workflow, past)?;
        let (last, _) = past.handled?;
        Some(Unfinished { due: part.due, first: part.first, last: last.slot })
    }

    /// The events and items of the operation that operators would attempt next; `None` if no run is due.
    pub(crate) async fn owed(&self) -> Result<Option<Owed>, ReadError> {
        let past = self.past().await.map_err(|Unknown| self.unknown_cause())?;
        match self.due_now(&past).await {
            Ok(decided) if !self.lacks_events() => Ok(decided.map(|decided| decided.owed)),
            _ => Err(self.unknown_cause()),
        }
    }

    /// The run that is due in the present slot. See [`Self::lacks_events`].
    pub(crate) async fn due_now(&self, past: &Past) -> Result<Option<Decided>, Unknown> {
        if_due(self.decide_now(past).await)
    }

    /// As [`Self::due_now`], with the reason why none is due.
    pub(crate) async fn decide_now(&self, past: &Past) -> Result<Decided, Stop> {
        self.decide(&self.now(), past, self.open_due_time()).await
    }

    /// The latest due time, unless it is too old for the present slot.
    pub(crate) fn open_due_time(&self) -> Option<Slot> {
        let pace = self.pace();
        let open = open_slots(&self.workflow, &pace.schedule, pace.attempt_every);
        self.last_due_time(self.slot.saturating_sub(open), self.slot)
    }

    /// The run that could have begun by an earlier slot, and has not begun since. It may have expired.
    pub(crate) async fn due_by(&self, past: &Past, latest: Slot) -> Result<Option<Decided>, Unknown> {
        let ready = self.new_run_from(past);
        if ready > latest {
            return Ok(None);
        }
        let Some(due_time) = self.last_due_time(0, latest) else { return Ok(None) };
        // A due time at which the other triggers did not fire is closed.
        if_due(self.decide_in(due_time.max(ready), past, due_time).await)
    }

    /// Decides a due time at the pins of an earlier slot.
    pub(crate) async fn decide_in(&self, slot: Slot, past: &Past, due_time: Slot) -> Result<Decided, Stop> {
        let now = self.now();
        let mut pins = Vec::new();
        for head in now.pins.iter().filter(|head| self.workflow.chains().any(|chain| chain == head.chain_id)) {
            let time = now.history.pin_times(head.chain_id).at(slot);
            pins.push(now.history.block_at(*head, time).await?.ok_or(Unknown)?);
        }
        self.decide(&AtSlot { slot, pins: &pins, ..now }, past, Some(due_time)).await
    }

    /// The first slot in which a new run can begin. An unfinished run takes precedence over a schedule's due times.
    pub(crate) fn new_run_from(&self, past: &Past) -> Slot {
        let workflow = &self.workflow;
        let ready = self.ready_from(past);
        if workflow.is_scheduled() && self.before(ready).unfinished(workflow, past).is_some() {
            return past.handled.map_or(ready, |(last, _)| last_chance(&self.rules, workflow, last.slot) + 1);
        }
        ready
    }

    /// The first slot after its publication, its last operation and any pause.
    pub(crate) fn ready_from(&self, past: &Past) -> Slot {
        let pace = self.pace();
        let published = pace.slot_from(self.workflow.published_at.saturating_add(pace.pin_lag));
        let after_last = past.last.map(|last| pause_ends(&self.rules, past.reverted, last).unwrap_or(last + 1));
        published.max(after_last.unwrap_or_default())
    }

    /// The network's times at the workflow's publication.
    pub(crate) fn pace(&self) -> Pace {
        pace(&self.rules, &self.now().history.pin_times(self.rules.target_chain), &self.workflow)
    }

    /// The workflow's last due time from `first` to `last`.
    pub(crate) fn last_due_time(&self, first: Slot, last: Slot) -> Option<Slot> {
        let pace = self.pace();
        self.workflow.last_due_time(self.workflow.first_due_time(&pace).max(first), last, &pace.schedule)
    }

    async fn decide(&self, at: &AtSlot<'_, Before<'_>>, past: &Past, due_time: Option<Slot>) -> Result<Decided, Stop> {
        if !self.workflow.is_serial() {
            let due_time = due_time.filter(|due| past.last < Some(*due)).ok_or(NotDue::Served)?;
            return Ok(Box::pin(self.decide_overlapping(at, past, due_time)).await?.ok_or(NotDue::Idle)?);
        }
        match Box::pin(at.decide(&self.workflow, past, due_time)).await {
            Err(Stop::NotFinal) if self.lacks_finality.load(Ordering::Relaxed) => Err(Stop::Unknown),
            decided => decided,
        }
    }

    /// Without a schedule, the slots since the last execution form one span, as far back as `late_hours`.
    async fn decide_overlapping(
        &self,
        at: &AtSlot<'_, Before<'_>>,
        past: &Past,
        due_time: Slot,
    ) -> Result<Option<Decided>, Unknown> {
        let workflow = &self.workflow;
        let pace = self.pace();
        let oldest = due_time.saturating_sub(workflow.late_slots(&pace.schedule));
        // The first slot's window begins before the publication.
        let first = self.ready_from(past).max(oldest).max(workflow.first_due_time(&pace) + 1);
        let span = Span { first: if workflow.is_scheduled() { due_time } else { first }, last: due_time };
        let Some(evidence) = at.overlapping(workflow, &[span]).await? else { return Ok(None) };
        let mut emitted = None;
        for seen in evidence.iter().filter(|seen| seen.observed != Observed::Answer) {
            let time = at.history.block_time(self.head(seen.chain_id)?, seen.block_number).await?;
            emitted = emitted.max(Some(at.history.pin_times(seen.chain_id).first_showing(time)));
        }
        Ok(Some(Decided { due_slot: emitted.unwrap_or(due_time), evidence, owed: Owed::default() }))
    }

    /// The events that wait, whether or not the other triggers have fired. See [`Self::lacks_events`].
    pub(crate) async fn waiting(&self) -> Result<Vec<Event>, Unknown> {
        self.now().waiting_events(&self.workflow, &self.past().await?).await
    }
}

fn if_due(decided: Result<Decided, Stop>) -> Result<Option<Decided>, Unknown> {
    match decided {
        Ok(decided) => Ok(Some(decided)),
        Err(Stop::Unknown | Stop::Condition) => Err(Unknown),
        Err(Stop::NotDue(_) | Stop::NotFinal | Stop::InFlight) => Ok(None),
    }
}
