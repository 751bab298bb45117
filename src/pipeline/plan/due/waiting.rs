//! Selects the waiting events for a workflow's next run.
//!
//! The run gets all events since the last success, unless there are too many for one run. The rest is left to the
//! next run, and the chain shows this: the operation spends another kind of number ([`Share`]). So a later run begins
//! after the last event of the earlier one, and every operator finds this position from the chain alone:
//!
//! 1. The first run that could not take all of its window (the blocks from the last whole success up to its slot's pin) fixes that
//!    window. Those after it are given the rest of the window, in the same order.
//! 2. When it is used up, the next window begins where it ended.
//! 3. A run that takes all of its window up to its own pin ends the backlog.
//!
//! A run without anything to do about its part of the events is also recorded, by an operation without calls.
//! Otherwise a few hundred worthless events would hide the ones after them.

use std::collections::BTreeMap;
use std::sync::Arc;

use ditto_chain::RpcError;
use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::{Observation, Observed, PER_TRIGGER, log_digest};
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::{Event, next_run};

use super::past::Past;
use super::{Occurrences, Unknown, pin_of};
use crate::observe::failures::Work;
use crate::pipeline::messages::{Events, SlotContext};
use ditto_workflow::registry::Workflow;

const HOUR: u64 = 3_600;
/// The most runs in a row that leave events to the next one: 32,000 events. This limits what operators read and store
/// for a workflow. The run after them gets the events after the last pin, and ends the backlog.
const PARTS: usize = 64;

/// The start of the next run's events.
struct Cursor<'a> {
    /// The slot up to whose pin all events are handled.
    served: Option<Slot>,
    /// The successes since then, each of which left events.
    parts: &'a [Slot],
    /// The backlog is too old or too long: the events after this run are dropped.
    gives_up: bool,
}

impl Occurrences {
    /// The events for a workflow's next run, with their evidence; `None` if one of its triggers has no event.
    pub(super) async fn waiting(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        context: &SlotContext,
    ) -> Result<Option<(Vec<Observation>, Events)>, Unknown> {
        if workflow.events().next().is_none() {
            return Ok(Some(Default::default()));
        }
        let cursor = &self.cursor(workflow, past, context.slot);
        let triggers = workflow.events().map(|(at, event)| async move {
            let window = self.since(workflow, event.chain_id, cursor, context).await?;
            let index = self.events.get(&event.chain_id).ok_or(Unknown)?;
            let logs = index.since(workflow, (at, event), window, cursor.parts.len() + 1).await;
            logs.map_err(|error| self.without_logs(&error))
        });
        let waiting = futures::future::try_join_all(triggers).await?;
        let any = workflow.options.as_ref().is_ok_and(|options| options.any_event);
        if waiting.iter().any(Vec::is_empty) && !any {
            return Ok(None);
        }
        let events = self.next_share(waiting.concat(), cursor, context).await?;
        if events.logs.is_empty() {
            return Ok(None);
        }
        let mut evidence = Vec::new();
        for (at, event) in workflow.events() {
            let meant = |log: &&Event| log.chain_id == event.chain_id && event.matches(log.address, &log.topics);
            evidence.extend(events.logs.iter().filter(meant).take(PER_TRIGGER).map(|log| observed(at, log)));
        }
        Ok(Some((evidence, events)))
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
            self.failures.count(Work::Events, context.slot, 0, triggers);
            metrics::counter!("ditto_operator_triggers_unknown_total").increment(triggers);
            return Err(Unknown);
        }
        self.failures.count(Work::Events, context.slot, index.live_triggers() as u64, 0);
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

    fn cursor<'a>(&self, workflow: &Workflow, past: &'a Past, slot: Slot) -> Cursor<'a> {
        let oldest = self.oldest(workflow, slot);
        match past.parts.last() {
            Some(last) if past.parts.len() >= PARTS || self.network.schedule().start_seconds(*last) < oldest => {
                Cursor { served: Some(*last), parts: &[], gives_up: true }
            }
            _ => Cursor { served: past.whole, parts: &past.parts, gives_up: false },
        }
    }

    /// The blocks of a chain after the handled ones. Without handled ones, the blocks after the publication, except
    /// those that were already too old when the first run got some of them.
    async fn since(
        &self,
        workflow: &Workflow,
        chain_id: u64,
        cursor: &Cursor<'_>,
        context: &SlotContext,
    ) -> Result<(u64, Pin), Unknown> {
        let Some(pin) = pin_of(context, chain_id) else { return Err(Unknown) };
        let oldest = self.oldest(workflow, cursor.parts.first().copied().unwrap_or(context.slot));
        let seen = cursor.served.map(|slot| self.pin_times(chain_id).at(slot));
        let after = self.blocks.at(pin, oldest.max(seen.unwrap_or(workflow.events_since()))).await?;
        Ok((after.map_or(0, |block| block.number), pin))
    }

    /// The time before which events are too old in a slot. It is in whole hours, so that its block is searched for
    /// only once an hour.
    fn oldest(&self, workflow: &Workflow, slot: Slot) -> u64 {
        let late = workflow.options.as_ref().map_or(0, |options| options.late_hours).saturating_mul(HOUR);
        self.network.schedule().start_seconds(slot).saturating_sub(late) / HOUR * HOUR
    }

    /// Selects the next run's events from all events since the last complete success.
    async fn next_share(
        &self,
        mut logs: Vec<Event>,
        cursor: &Cursor<'_>,
        context: &SlotContext,
    ) -> Result<Events, Unknown> {
        logs.sort_by_key(position_of);
        // Two triggers may match the same log.
        logs.dedup_by_key(|log| position_of(log));
        let mut part = 0;
        while let Some(opener) = cursor.parts.get(part) {
            let (window, later) = self.up_to(logs, *opener, context).await?;
            logs = later;
            if window.is_empty() {
                // A reorganisation removed its events.
                part += 1;
            }
            let mut left = window.as_slice();
            while !left.is_empty() {
                let (run, rest) = next_run(left);
                if part == cursor.parts.len() {
                    return Ok(Events {
                        logs: run.into(),
                        more: !rest.is_empty() || !logs.is_empty(),
                        part: true,
                        follows_backlog: true,
                        ..Events::default()
                    });
                }
                (left, part) = (rest, part + 1);
            }
        }
        let (run, rest) = next_run(&logs);
        let more = !rest.is_empty();
        if more && cursor.gives_up {
            tracing::warn!(
                slot = context.slot,
                "too many events wait for a workflow: the events after this run are dropped"
            );
        }
        Ok(Events {
            logs: run.into(),
            more,
            part: more && !cursor.gives_up,
            follows_backlog: part > 0 || cursor.gives_up,
            ..Events::default()
        })
    }

    /// Splits events at the pins of a slot.
    async fn up_to(
        &self,
        logs: Vec<Event>,
        slot: Slot,
        context: &SlotContext,
    ) -> Result<(Vec<Event>, Vec<Event>), Unknown> {
        let mut ends = BTreeMap::new();
        for pin in &context.pins {
            if logs.iter().any(|log| log.chain_id == pin.chain_id) {
                let end = self.blocks.at(*pin, self.pin_times(pin.chain_id).at(slot)).await?;
                ends.insert(pin.chain_id, end.map(|end| end.number));
            }
        }
        let end = |log: &Event| ends.get(&log.chain_id).copied().flatten();
        Ok(logs.into_iter().partition(|log| end(log).is_some_and(|end| log.block_number <= end)))
    }
}

fn position_of(log: &Event) -> (u64, u64, u64) {
    (log.chain_id, log.block_number, log.log_index)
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
