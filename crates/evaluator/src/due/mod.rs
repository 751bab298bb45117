//! Decides whether a serial workflow (one operation in flight at a time) is due.
//!
//! A schedule defines *due times*; without one, every slot is a due time. At a due time the workflow begins a *run* if its
//! events and conditions hold and its limit allows it. Missed due times are caught up on: the latest one stays open until
//! the workflow succeeds or has nothing to do, or until it is too old. A run that one operation cannot finish goes before
//! any new one.
//!
//! Everything here is a function of the published triggers and of the chains at the slot's pins. An operation's
//! EntryPoint nonce counts the executions on which it was decided. So the chain accepts only one of the operations decided
//! on the same history, and none decided on an incomplete one, whatever the operators remember: after a restart, with
//! dishonest operators, and in a reorganisation.

pub(crate) mod attempts;
mod conditions;
mod continuing;
mod earlier;
mod events;
pub(crate) mod expiry;
mod finality;
pub(crate) mod history;
pub(crate) mod lineage;
pub(crate) mod overlap;
pub(crate) mod past;
pub(crate) mod reverts;

use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::network::{NetworkConfig, PinTimes};
use ditto_protocol::proposal::Pin;
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::{REVERTS, Workflow};

pub use self::conditions::{Fired, all_fired};
use self::events::EventQuery;
use self::finality::AgeDraw;
use self::history::{History, Unknown};
use self::past::Past;
use crate::cursor::Cursor;
use crate::owed::{Owed, Progress};

/// The rules in one slot.
pub struct AtSlot<'a, H> {
    pub history: H,
    pub network: &'a NetworkConfig,
    pub slot: Slot,
    /// The pins of all chains that the workflow's triggers read.
    pub pins: &'a [Pin],
}

/// Why a workflow is not due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotDue {
    /// A trigger did not fire.
    Idle,
    /// No event waits, and only a new log can change that.
    NoEvents,
    /// Its events are in blocks that are not old enough yet.
    EventsTooYoung,
    /// Its crossing can neither fire nor be re-armed.
    NoCrossing,
    /// A success has served the due time, or the feeds' values.
    Served,
    /// Its other triggers did not fire, and its feeds' values stay new.
    ValuesWait,
    /// Its count is used up, or its reverts have suspended it.
    Ended,
    /// Its limit, or a pause after reverts, allows no run, at least before this slot.
    Limited(Option<Slot>),
    /// The due time is retried in other slots.
    BetweenAttempts,
    /// The script had nothing to do about the waiting events.
    EventsIgnored,
}

/// Why a check ends without a due run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    NotDue(NotDue),
    /// An earlier operation may still execute.
    InFlight,
    /// The blocks behind the run are not finalized yet.
    NotFinal,
    /// The endpoint does not answer a condition's call.
    Condition,
    /// The endpoint does not answer another read.
    Unknown,
}

impl NotDue {
    /// Whether the triggers were checked and did not fire, which ends a schedule's due time.
    #[must_use]
    pub fn has_not_fired(self) -> bool {
        matches!(self, Self::Idle | Self::NoEvents | Self::EventsTooYoung | Self::NoCrossing)
    }
}

impl From<NotDue> for Stop {
    fn from(why: NotDue) -> Self {
        Self::NotDue(why)
    }
}

impl From<Unknown> for Stop {
    fn from(_: Unknown) -> Self {
        Self::Unknown
    }
}

/// A run that is due.
#[derive(Clone, Debug)]
pub struct Decided {
    /// Its due time. Without a schedule, that is the slot of its last event.
    pub due_slot: Slot,
    /// The observations that triggered it.
    pub evidence: Vec<Observation>,
    pub owed: Owed,
}

/// The events of a new run.
#[derive(Default)]
struct FirstEvents {
    owed: Owed,
    /// The end of an unfinished list that they belong to.
    listed_until: Cursor,
    /// Whether further events are in blocks that are not old enough yet.
    has_younger: bool,
}

/// The network's timing at a workflow's publication, so that a later change does not move its first slots. `pins` are the
/// target chain's.
#[must_use]
pub fn pace(network: &NetworkConfig, pins: &PinTimes<'_>, workflow: &Workflow) -> Pace {
    let attempt_every = network.attempt_every_in(pins.first_showing(workflow.published_at));
    Pace { schedule: network.schedule(), attempt_every, pin_lag: pins.lag_of(workflow.published_at) }
}

fn require(holds: bool, otherwise: NotDue) -> Result<(), Stop> {
    if holds { Ok(()) } else { Err(otherwise.into()) }
}

impl<H: History> AtSlot<'_, H> {
    /// Decides whether a workflow with this past is due. `due_time` is its latest one, if that is open.
    ///
    /// # Errors
    /// The reason why it is not due, or why that is unknown.
    pub async fn decide(&self, workflow: &Arc<Workflow>, past: &Past, due_time: Option<Slot>) -> Result<Decided, Stop> {
        if let Some(end) = past.last.and_then(|last| reverts::pause_ends(self.network, past.reverted, last)) {
            require(past.reverted < reverts::suspending_reverts(workflow), NotDue::Ended)?;
            require(end <= self.slot, NotDue::Limited(Some(end)))?;
        }
        // Boxed, so that the checks of other workflows stay small.
        match self.unfinished(workflow, past) {
            Some(part) => Box::pin(self.continuation(workflow, past, part, due_time)).await,
            None => self.new_run(workflow, past, due_time).await,
        }
    }

    async fn new_run(&self, workflow: &Arc<Workflow>, past: &Past, due_time: Option<Slot>) -> Result<Decided, Stop> {
        require(!past.is_used_up(workflow), NotDue::Ended)?;
        require(self.history.has_new_values(workflow, past.whole), NotDue::Served)?;
        if self.history.is_in_flight(workflow.id, past.last) {
            return Err(Stop::InFlight);
        }
        let delayed = self.delayed_due_time(workflow, past);
        let due_slot = due_time.max(delayed).ok_or(NotDue::Served)?;
        // A served due time is not closed for good, because a reorganisation may reopen it.
        require(past.whole < Some(due_slot), NotDue::Served)?;
        let draw = self.age_draw(workflow, due_slot);
        match self.check_triggers(workflow, past, due_slot, delayed.is_some(), draw).await {
            // An older block says nothing about the due time.
            Err(Stop::NotDue(why)) if why.has_not_fired() && draw != AgeDraw::USUAL => {
                Err(NotDue::BetweenAttempts.into())
            }
            decided => decided,
        }
    }

    /// Checks the limit and the triggers at an open due time.
    async fn check_triggers(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        due_slot: Slot,
        is_delayed: bool,
        draw: AgeDraw,
    ) -> Result<Decided, Stop> {
        // `interval` does not delay re-arming.
        if workflow.has_crossing() {
            match (workflow.is_armed(past.success, past.whole), self.rearm_evidence(workflow, draw).await?) {
                (true, None) => {}
                (false, Some(evidence)) => {
                    self.require_final(workflow, &evidence, &[]).await?;
                    let owed = Owed { rearms: true, ..Owed::default() };
                    let owed = self.with_progress(workflow, past, owed, self.initial_progress(past, due_slot)).await?;
                    return Ok(Decided { due_slot, evidence, owed });
                }
                (true, Some(_)) | (false, None) => return Err(NotDue::NoCrossing.into()),
            }
        }
        if !past.allows(workflow, due_slot, &self.pace(workflow)) {
            // The interval may count from a due time shortly before the success.
            let every = self.network.attempt_every_in(self.slot);
            return Err(NotDue::Limited(self.interval_ends(workflow, past).map(|end| end.saturating_sub(every))).into());
        }
        let has_events = workflow.events().next().is_some();
        let FirstEvents { owed, listed_until, has_younger } =
            if has_events { Box::pin(self.first_events(workflow, past, draw)).await? } else { FirstEvents::default() };
        let without_events = if has_younger { NotDue::EventsTooYoung } else { NotDue::NoEvents };
        require(!has_events || !owed.logs.is_empty(), without_events)?;
        // Leftover events are old and need not wait.
        let is_due_by_events = !(workflow.is_scheduled() || owed.part || owed.follows_backlog);
        let due_slot = if is_due_by_events { self.last_event_slot(workflow, &owed.logs).await? } else { due_slot };
        let could_act = if is_delayed { self.slot } else { self.could_act(workflow, past, due_slot) };
        if !self.history.is_attempted(workflow, due_slot, could_act, past.last) {
            let is_over = is_due_by_events && !has_younger && self.history.had_nothing_to_do(workflow.id, due_slot);
            return Err(if is_over { NotDue::EventsIgnored } else { NotDue::BetweenAttempts }.into());
        }
        let evidence = self.confirm_triggers(workflow, &owed, draw).await?.ok_or(NotDue::Idle)?;
        let progress = Progress { listed_until, ..self.initial_progress(past, due_slot) };
        Ok(Decided { due_slot, evidence, owed: self.with_progress(workflow, past, owed, progress).await? })
    }

    async fn first_events(&self, workflow: &Arc<Workflow>, past: &Past, draw: AgeDraw) -> Result<FirstEvents, Unknown> {
        let keeps_later = workflow.skips_failures();
        let runs = if keeps_later { events::SEARCHED_RUNS } else { 1 };
        let waiting = self.waiting(workflow, past, EventQuery { draw, runs, is_continuing: false }).await?;
        let listed_until = past.part().map(|part| &part.listed_until).filter(|until| waiting.is_listed(until));
        let listed_until = listed_until.cloned().unwrap_or_default();
        let has_younger = waiting.has_younger;
        Ok(FirstEvents { owed: waiting.next(&listed_until, keeps_later), listed_until, has_younger })
    }

    /// The evidence for a run with these events, if its conditions hold.
    async fn confirm_triggers(&self, workflow: &Workflow, owed: &Owed, draw: AgeDraw) -> Result<Fired, Stop> {
        let held = self.conditions(workflow, draw).await?;
        let Some(evidence) = all_fired([Ok(Some(events::evidence(workflow, &owed.logs))), Ok(held)])? else {
            return Ok(None);
        };
        self.require_final(workflow, &evidence, &owed.logs).await?;
        Ok(Some(evidence))
    }

    /// The state of a run before its first operation.
    fn initial_progress(&self, past: &Past, due_slot: Slot) -> Progress {
        Progress {
            due: due_slot.min(self.slot),
            reverts: past.reverted,
            sequences: past.sequences,
            ..Progress::default()
        }
    }

    /// Adds a run's state, with the items that are handled.
    async fn with_progress(
        &self,
        workflow: &Workflow,
        past: &Past,
        owed: Owed,
        mut progress: Progress,
    ) -> Result<Owed, Unknown> {
        let continues_list = progress.first.is_some() && owed.logs.is_empty();
        if continues_list || !progress.listed_until.is_empty() {
            Box::pin(self.add_handled(workflow, past, &mut progress)).await?;
        }
        if workflow.skips_failures() && progress.narrowed_reverts() + 1 == REVERTS {
            progress.reverted_items = Box::pin(self.last_items(workflow, past)).await?;
        }
        Ok(Owed { follows_backlog: past.has_backlog(), progress: Some(Arc::new(progress)), ..owed })
    }

    /// The slot from which a due time's retries count.
    fn could_act(&self, workflow: &Workflow, past: &Past, due_slot: Slot) -> Slot {
        if workflow.is_scheduled() {
            return due_slot;
        }
        // Any slot may be the first in which a condition holds, or a block is final.
        if workflow.conditions().next().is_some() || self.needs_finality(workflow) {
            return self.slot;
        }
        let after_last = past.handled.map(|(last, _)| last.slot + 1);
        after_last.max(self.interval_ends(workflow, past)).unwrap_or_default().clamp(due_slot, self.slot)
    }

    /// The slot in which `interval` has passed since the last success.
    fn interval_ends(&self, workflow: &Workflow, past: &Past) -> Option<Slot> {
        let slots = workflow.limit().unwrap_or_default().interval_seconds / self.network.slot_seconds;
        past.counted_run(workflow).map(|success| success.saturating_add(slots))
    }

    fn pace(&self, workflow: &Workflow) -> Pace {
        pace(self.network, &self.history.pin_times(self.network.target_chain), workflow)
    }

    fn pin(&self, chain: u64) -> Option<Pin> {
        self.pins.iter().find(|pin| pin.chain_id == chain).copied()
    }
}
