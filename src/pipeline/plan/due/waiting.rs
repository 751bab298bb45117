//! Selects the waiting events for a workflow's next run: the oldest that follow its start and its [`Cursor`], and have
//! not expired.
//!
//! A run that leaves events spends another kind of number, so its due time stays open. It has an operation even with
//! nothing to do, or a few hundred worthless events would hide the ones after them.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use alloy::sol_types::SolCall;
use ditto_chain::RpcError;
use ditto_chain::bindings::validator_module::DittoValidatorModule::recordsCursorsCall;
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::{Observation, Observed, PER_TRIGGER, log_digest};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::{Event, Read, next_run};
use ditto_workflow::internal::{events_start, finality};
use ditto_workflow::registry::Workflow;

use super::past::Past;
use super::{Occurrences, Unknown, pin_of, returned};
use crate::observe::failures::Work;
use crate::pipeline::cursor::{Cursor, Position};
use crate::pipeline::messages::{Events, SlotContext};

pub(super) const HOUR: u64 = 3_600;
/// Events wait this long beyond `late_hours`. An operation in flight or a backlog delays them on a healthy network too.
const GRACE_SECONDS: u64 = 300;
/// The same with a schedule: an hourly one must see its hour, and a daily one a day of 25 hours.
const SCHEDULED_GRACE_SECONDS: u64 = HOUR;
/// Events expire in steps of this length, because each step's block must be searched for.
const EXPIRY_STEP_SECONDS: u64 = 60;

impl Occurrences {
    /// The events for a workflow's next run, with their evidence; `None` if its event triggers do not fire.
    pub(super) async fn waiting(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        context: &SlotContext,
    ) -> Result<Option<(Vec<Observation>, Events)>, Unknown> {
        if workflow.events().next().is_none() {
            return Ok(Some(Default::default()));
        }
        // Boxed, so that the checks of other workflows stay small.
        let events = match self.has_cursors(context).await? {
            true => Box::pin(self.after_cursor(workflow, past, context)).await?,
            // Without a cursor, a run would count the younger events as handled.
            false if finality(workflow) != 0 => return Ok(None),
            false => Box::pin(self.next_part(workflow, past, context)).await?,
        };
        let mut evidence = Vec::new();
        for (at, event) in workflow.events() {
            let meant = |log: &&Event| log.chain_id == event.chain_id && event.matches(log.address, &log.topics);
            evidence.extend(events.logs.iter().filter(meant).take(PER_TRIGGER).map(|log| observed(at, log)));
        }
        Ok((!events.logs.is_empty()).then_some((evidence, events)))
    }

    /// Whether a slot's operations record cursors. That needs the edition, and a module that logs them.
    async fn has_cursors(&self, context: &SlotContext) -> Result<bool, Unknown> {
        if !context.edition.rules().cursors {
            return Ok(false);
        }
        if !self.logs_cursors.load(Ordering::Relaxed) {
            let read = Read::Call { to: self.module, data: recordsCursorsCall::SELECTOR.into() };
            let answer = returned(context.reads.read(self.network.target_chain, read).await)?;
            self.logs_cursors.fetch_or(!answer.is_empty(), Ordering::Relaxed);
        }
        Ok(self.logs_cursors.load(Ordering::Relaxed))
    }

    async fn after_cursor(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        context: &SlotContext,
    ) -> Result<Events, Unknown> {
        let began = events_start(workflow);
        let start = |chain| began.max(self.expired(workflow, chain, context.slot));
        let seen = |chain| past.handled.map_or(0, |(last, _)| self.pin_times(chain).at(last.slot));
        let last =
            past.handled.filter(|_| workflow.events().any(|(_, event)| seen(event.chain_id) > start(event.chain_id)));
        let follows_backlog = last.is_some_and(|(_, share)| share.leaves_events());
        let cursor = match last {
            Some((last, share))
                if self.has_cursor(workflow, last) && !self.is_inherited(workflow, last, share, context).await? =>
            {
                self.cursor_of(last, workflow.account, context).await?
            }
            Some(_) if follows_backlog => self.cursor_after_parts(workflow, past, context).await?,
            _ => Cursor::default(),
        };
        let cursor = &cursor;
        let from = |pin: Pin| async move {
            let Some(position) = cursor.on(pin.chain_id) else {
                return self.position_after(pin, start(pin.chain_id).max(seen(pin.chain_id))).await;
            };
            // A backlog expires with its last success. Only a later `valid_after` can have passed the cursor, which lies
            // behind the pin if that version waited for finality.
            let before = position.block.saturating_sub(1).min(pin.number);
            let handled = if follows_backlog { self.blocks.time(pin, before).await? } else { seen(pin.chain_id) };
            Ok(if handled > began + u64::from(u16::MAX) {
                position
            } else {
                position.max(self.position_after(pin, began).await?)
            })
        };
        // This version's triggers have all fired for its own backlog. An edit may have added one.
        let has_fired = follows_backlog && last.is_some_and(|(last, _)| last.workflow == workflow.id);
        let logs = self.logs(workflow, from, 1, has_fired, context).await?;
        let (run, rest) = next_run(&logs);
        let (more, horizons) = (!rest.is_empty(), self.horizons(workflow, context).await?);
        let [cursor, final_cursor] = [rest, &[]].map(|left| {
            let next = Cursor::before(left, workflow, &horizons);
            if finality(workflow) == 0 { next } else { next.not_before(cursor) }.encode()
        });
        Ok(Events { logs: run.into(), more, part: more, follows_backlog, cursor, final_cursor, ..Events::default() })
    }

    /// The time up to which a chain's events are too old in a slot.
    pub(super) fn expired(&self, workflow: &Workflow, chain: u64, slot: Slot) -> u64 {
        let late = workflow.options.as_ref().map_or(0, |options| options.late_hours).saturating_mul(HOUR);
        let grace = if workflow.is_scheduled() { SCHEDULED_GRACE_SECONDS } else { GRACE_SECONDS };
        let time = self.pin_times(chain).at(slot).saturating_sub(late + grace + finality(workflow));
        time / EXPIRY_STEP_SECONDS * EXPIRY_STEP_SECONDS
    }

    /// The first position in a block that is later than a time.
    pub(super) async fn position_after(&self, pin: Pin, time: u64) -> Result<Position, Unknown> {
        Ok(Position::after(self.blocks.at(pin, time).await?.map_or(0, |block| block.number)))
    }

    /// The matching logs from a position on each chain up to its horizon, by chain, block and index: all of them, or more
    /// than `runs` can get. None if a trigger has none, unless one trigger suffices.
    pub(super) async fn logs<F: Future<Output = Result<Position, Unknown>>>(
        &self,
        workflow: &Arc<Workflow>,
        from: impl Fn(Pin) -> F,
        runs: usize,
        one_suffices: bool,
        context: &SlotContext,
    ) -> Result<Vec<Event>, Unknown> {
        let (from, horizons) = (&from, &self.horizons(workflow, context).await?);
        let triggers = workflow.events().map(|(at, event)| async move {
            let (pin, index) = pin_of(context, event.chain_id).zip(self.events.get(&event.chain_id)).ok_or(Unknown)?;
            let logs = index.since(workflow, (at, event), (from(pin).await?, pin), runs).await;
            let mut logs = logs.map_err(|error| self.without_logs(&error))?;
            let last = horizons.iter().find(|horizon| horizon.chain_id == pin.chain_id).map(|horizon| horizon.number);
            logs.retain(|log| Some(log.block_number) <= last);
            Ok(logs)
        });
        let waiting = futures::future::try_join_all(triggers).await?;
        let one_suffices = one_suffices || workflow.options.as_ref().is_ok_and(|options| options.any_event);
        let mut logs = if one_suffices || !waiting.iter().any(Vec::is_empty) { waiting.concat() } else { Vec::new() };
        logs.sort_by_key(|log| (log.chain_id, Position::of(log)));
        // Two triggers may match the same log.
        logs.dedup_by_key(|log| (log.chain_id, Position::of(log)));
        Ok(logs)
    }

    /// Matches a chain's new blocks against the event triggers, and returns the workflows whose events have changed.
    pub(crate) async fn new_events(&self, pin: Pin, context: &SlotContext) -> Result<Vec<WorkflowId>, Unknown> {
        let index = self.events.get(&pin.chain_id).ok_or(Unknown)?;
        let triggers = index.triggers() as u64;
        if triggers == 0 {
            return Ok(index.take_changed());
        }
        let advanced = context.end.within(index.advance(pin, true)).await;
        if advanced.and_then(|advanced| advanced.map_err(|error| self.without_logs(&error)).ok()).is_none() {
            self.failures.count_watched(Work::Events, context.slot, 0, triggers);
            metrics::counter!("ditto_operator_triggers_unknown_total").increment(triggers);
            return Err(Unknown);
        }
        self.failures.count_watched(Work::Events, context.slot, index.live_triggers() as u64, 0);
        Ok(index.take_changed())
    }

    /// Whether a workflow has event triggers, and [`Self::new_events`] reports every change of their events.
    pub(crate) fn follows_events(&self, workflow: &Arc<Workflow>) -> bool {
        let is_live = |at, chain| self.events.get(&chain).is_some_and(|index| index.is_live(workflow, at));
        workflow.events().map(|(at, event)| is_live(at, event.chain_id)).min() == Some(true)
    }

    /// Stops following the events of a workflow that cannot run.
    pub(crate) fn forget_events(&self, workflow: &Arc<Workflow>) {
        for (at, event) in workflow.events() {
            if let Some(index) = self.events.get(&event.chain_id) {
                index.forget(workflow, at);
            }
        }
    }

    fn without_logs(&self, error: &RpcError) -> Unknown {
        self.failures.explain("cannot read the logs of event triggers", error);
        Unknown
    }
}

fn observed(trigger: u8, log: &Event) -> Observation {
    Observation {
        trigger,
        chain_id: log.chain_id,
        block_number: log.block_number,
        block_hash: log.block_hash,
        observed: Observed::Log(log.log_index),
        digest: log_digest(&log.topics, &log.data),
    }
}
