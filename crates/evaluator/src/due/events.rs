//! Selects the events for a workflow's next operation: the oldest that follow its start and its [`Cursor`], and have not
//! expired.
//!
//! An operation that leaves events records that in its share, so that the next operation follows. It is made even if the
//! script has nothing to do, or a few hundred worthless events would hide the ones after them.

use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::{Observation, Observed, PER_TRIGGER, log_digest};
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::event::{Event, next_run};
use ditto_workflow::registry::{Workflow, events_start};

use super::AtSlot;
use super::finality::AgeDraw;
use super::history::{History, Unknown};
use super::past::{Past, version};
use crate::cursor::{Cursor, Position};
use crate::owed::Owed;

/// How many runs' events are read when looking for a later event behind a continuing run, or for an item that works.
pub(super) const SEARCHED_RUNS: usize = 20;

/// Which of a workflow's waiting events to read.
#[derive(Clone, Copy)]
pub(super) struct EventQuery {
    /// Decides how old an event's block must be.
    pub draw: AgeDraw,
    /// At least the events of this many runs are read.
    pub runs: usize,
    /// Whether a run continues, so that its triggers have fired already.
    pub is_continuing: bool,
}

/// The events that wait for a workflow.
pub(super) struct Waiting {
    /// By chain, block and index: all of them, or more than were asked for.
    pub logs: Vec<Event>,
    /// Those that [`Self::cut_at`] has left to later runs.
    pub behind: Vec<Event>,
    /// Where the waiting events begin.
    pub start: Cursor,
    /// The end of the blocks that its triggers see.
    pub end: Cursor,
    pub follows_backlog: bool,
    /// Whether there are events after those blocks.
    pub has_younger: bool,
}

/// Where a workflow's waiting events begin.
struct Start {
    /// No event before this cursor waits.
    first: Cursor,
    follows_backlog: bool,
}

impl Waiting {
    /// Leaves the events from `end` on to later runs, and returns whether there are any.
    pub(super) fn cut_at(&mut self, end: &Cursor) -> bool {
        self.end = std::mem::take(&mut self.end).not_after(end, &self.start).not_before(&self.start);
        self.behind = self.logs.extract_if(.., |log| !self.end.has_passed(log)).collect();
        !self.behind.is_empty()
    }

    /// Whether an event lies before the end of an unfinished list.
    pub(super) fn is_listed(&self, listed_until: &Cursor) -> bool {
        self.logs.iter().any(|log| listed_until.has_passed(log))
    }

    /// The next operation's events. While a list is unfinished, the script gets only the events that it was made from.
    pub(super) fn next(self, listed_until: &Cursor, keeps_later: bool) -> Owed {
        let is_listed = self.is_listed(listed_until);
        let (offered, later): (Vec<Event>, Vec<Event>) =
            self.logs.into_iter().partition(|log| !is_listed || listed_until.has_passed(log));
        let (run, rest) = next_run(&offered);
        let more = !rest.is_empty() || !later.is_empty();
        let cursor = self.end.clone().before(rest.iter().chain(&later));
        let logs: Arc<[Event]> = run.into();
        let later = if keeps_later { searched_after(&logs, [offered, later, self.behind]) } else { Vec::new() };
        let follows_backlog = self.follows_backlog;
        Owed { logs, more, later: later.into(), part: more, follows_backlog, cursor, end: self.end, ..Owed::default() }
    }
}

/// The events of the first [`SEARCHED_RUNS`] runs, without those of this `run`. Some operators have read more, but only
/// these are known to all of them.
fn searched_after(run: &[Event], waiting: [Vec<Event>; 3]) -> Vec<Event> {
    let mut all: Vec<Event> = waiting.into_iter().flatten().collect();
    all.sort_by_key(log_order);
    let mut count = 0;
    for _ in 0..SEARCHED_RUNS {
        count += next_run(&all[count..]).0.len();
    }
    all.truncate(count);
    all.retain(|log| run.binary_search_by_key(&log_order(log), log_order).is_err());
    all
}

/// The sort key of events: chain, block and index.
fn log_order(log: &Event) -> (u64, Position) {
    (log.chain_id, Position::from_event(log))
}

impl<H: History> AtSlot<'_, H> {
    /// The waiting events. There are none unless the event triggers fire.
    pub(super) async fn waiting(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        query: EventQuery,
    ) -> Result<Waiting, Unknown> {
        let EventQuery { draw, runs, is_continuing } = query;
        let Start { first: start, follows_backlog } =
            self.start(workflow, past, |chain| self.expired(workflow, past, chain)).await?;
        // This version's triggers have all fired for its own backlog. An edit may have added one.
        let is_own_backlog = follows_backlog && past.handled.is_some_and(|(last, _)| last.workflow == workflow.id);
        let has_fired = is_continuing || (is_own_backlog && past.part().is_none());
        let end = Cursor::after(workflow, &self.horizons(workflow, draw).await?);
        let (logs, has_younger) = self.logs(workflow, &start, &end, runs, has_fired).await?;
        // A chain that is younger than the wait has no end yet, and keeps its start.
        let end = start.clone().not_before(&end);
        Ok(Waiting { logs, behind: Vec::new(), start, end, follows_backlog, has_younger })
    }

    /// The first of the events that wait for a workflow's other triggers, or for an operation.
    ///
    /// # Errors
    /// When an endpoint does not answer.
    pub async fn waiting_events(&self, workflow: &Arc<Workflow>, past: &Past) -> Result<Vec<Event>, Unknown> {
        let query = EventQuery { draw: AgeDraw::USUAL, runs: 1, is_continuing: false };
        Ok(self.waiting(workflow, past, query).await?.logs)
    }

    /// The first of the events since the last success that have expired.
    ///
    /// # Errors
    /// When an endpoint does not answer.
    pub async fn expired_events(&self, workflow: &Arc<Workflow>, past: &Past) -> Result<Vec<Event>, Unknown> {
        let expired = |chain| self.expired(workflow, past, chain);
        let last_success_time = |chain| past.handled.map_or(0, |(last, _)| self.history.pin_times(chain).at(last.slot));
        let has_gap = |chain| expired(chain) >= last_success_time(chain).max(events_start(workflow));
        if !workflow.events().any(|(_, event)| has_gap(event.chain_id)) {
            return Ok(Vec::new());
        }
        let unhandled = self.start(workflow, past, |_| 0).await?.first;
        let waiting = self.start(workflow, past, expired).await?.first;
        Ok(self.logs(workflow, &unhandled, &waiting, 1, true).await?.0)
    }

    /// Where the waiting events begin, if those up to the time `expired` on each chain have expired.
    async fn start(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        expired: impl Fn(u64) -> u64,
    ) -> Result<Start, Unknown> {
        let oldest = |chain| events_start(workflow).max(expired(chain));
        let last_success_time = |chain| past.handled.map_or(0, |(last, _)| self.history.pin_times(chain).at(last.slot));
        let is_recent = workflow.events().any(|(_, event)| last_success_time(event.chain_id) > oldest(event.chain_id));
        let last = if is_recent { past.handled } else { None };
        let follows_backlog = last.is_some() && past.has_backlog();
        let cursor = match last {
            Some((last, share))
                if last.slot >= self.network.editions().cursors_since()
                    && version(workflow, last.workflow)
                        .is_some_and(|version| version.has_events && !version.overlap)
                    && self.reads_trailer(workflow, last, share).await? =>
            {
                self.history.trailer(workflow.account, last).await?.cursor.clone()
            }
            Some(_) if follows_backlog => self.cursor_after_parts(workflow, past).await?,
            _ => Cursor::default(),
        };
        let is_behind = follows_backlog || past.part().is_some();
        let start_on = |pin: Pin| {
            let position = cursor.on(pin.chain_id);
            let handled = last_success_time(pin.chain_id);
            async move {
                let Some(position) = position else {
                    return self.position_after(pin, oldest(pin.chain_id).max(handled)).await;
                };
                // A backlog expires with its last success. Only a later `valid_after` can have passed the cursor, which
                // lies behind the pin if that version waited for finality.
                let before = position.block.saturating_sub(1).min(pin.number);
                let handled = if is_behind { self.history.block_time(pin, before).await? } else { handled };
                let began = events_start(workflow);
                let is_far = handled > began + u64::from(u16::MAX) && !self.needs_finality(workflow);
                Ok(if is_far { position } else { position.max(self.position_after(pin, began).await?) })
            }
        };
        let first = self.starts(workflow, start_on).await?;
        Ok(Start { first, follows_backlog })
    }

    /// A position on each chain whose events a workflow watches.
    pub(super) async fn starts<F: Future<Output = Result<Position, Unknown>>>(
        &self,
        workflow: &Workflow,
        on: impl Fn(Pin) -> F,
    ) -> Result<Cursor, Unknown> {
        let is_watched = |pin: &&Pin| workflow.events().any(|(_, event)| event.chain_id == pin.chain_id);
        let pins: Vec<Pin> = self.pins.iter().filter(is_watched).copied().collect();
        let positions = futures::future::try_join_all(pins.iter().copied().map(on)).await?;
        Ok(pins.iter().map(|pin| pin.chain_id).zip(positions).collect())
    }

    /// The first position in a block that is later than a time.
    ///
    /// # Errors
    /// When an endpoint does not answer.
    pub async fn position_after(&self, pin: Pin, time: u64) -> Result<Position, Unknown> {
        Ok(Position::after(self.history.block_at(pin, time).await?.map_or(0, |block| block.number)))
    }

    /// The matching logs between two cursors, by chain, block and index: all of them, or more than `runs` runs can take.
    /// Empty if some trigger has no log, unless one trigger suffices. The flag says whether any log follows the end.
    pub(super) async fn logs(
        &self,
        workflow: &Arc<Workflow>,
        start: &Cursor,
        end: &Cursor,
        runs: usize,
        one_suffices: bool,
    ) -> Result<(Vec<Event>, bool), Unknown> {
        let triggers = workflow.events().map(|(trigger, event)| async move {
            let range = start.on(event.chain_id).zip(self.pin(event.chain_id)).ok_or(Unknown)?;
            self.history.logs(workflow, (trigger, event), range, runs).await
        });
        let mut waiting = futures::future::try_join_all(triggers).await?;
        let has_later = waiting.iter().flatten().any(|log| !end.has_passed(log));
        for logs in &mut waiting {
            logs.retain(|log| end.has_passed(log));
        }
        let one_suffices = one_suffices || workflow.options.as_ref().is_ok_and(|options| options.any_event);
        let mut logs = if one_suffices || !waiting.iter().any(Vec::is_empty) { waiting.concat() } else { Vec::new() };
        logs.sort_by_key(log_order);
        // Two triggers may match the same log.
        logs.dedup_by_key(|log| log_order(log));
        Ok((logs, has_later))
    }

    /// The slot whose window contains the last of these events; without any, the present slot. An event counts as
    /// emitted once its wait has passed.
    pub(super) async fn last_event_slot(&self, workflow: &Workflow, logs: &[Event]) -> Result<Slot, Unknown> {
        let mut last = None;
        for pin in self.pins {
            let Some(log) = logs.iter().rev().find(|log| log.chain_id == pin.chain_id) else { continue };
            let time = self.history.block_time(*pin, log.block_number).await?;
            let seen_from = time + self.wait(workflow, pin.chain_id).seconds;
            last = last.max(Some(self.history.pin_times(pin.chain_id).first_showing(seen_from)));
        }
        Ok(last.unwrap_or(self.slot).min(self.slot))
    }
}

/// The first logs of each event trigger.
pub(super) fn evidence(workflow: &Workflow, logs: &[Event]) -> Vec<Observation> {
    let mut evidence = Vec::new();
    for (trigger, event) in workflow.events() {
        let matches = |log: &&Event| log.chain_id == event.chain_id && event.matches(log.address, &log.topics);
        evidence.extend(logs.iter().filter(matches).take(PER_TRIGGER).map(|log| Observation {
            trigger,
            chain_id: log.chain_id,
            block_number: log.block_number,
            block_hash: log.block_hash,
            observed: Observed::Log(log.log_index),
            digest: log_digest(&log.topics, &log.data),
        }));
    }
    evidence
}
