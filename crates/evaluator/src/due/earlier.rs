//! The rules for events that the fourth edition has replaced.
//!
//! Without cursors, operators reconstruct a backlog's position by counting its parts with the present triggers:
//!
//! 1. The first run that cannot take all events since the last complete success fixes that range, up to its pin. Later
//!    runs get the rest of the range, in the same order.
//! 2. When it is used up, the next range begins where it ended.
//! 3. A run that takes everything up to its own pin ends the backlog.
//!
//! This also applies in later editions, if the network's module logs no cursors.

use std::collections::BTreeMap;
use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::event::{Event, next_run};
use ditto_workflow::registry::{Workflow, events_start};

use super::AtSlot;
use super::expiry::HOUR;
use super::history::{History, Unknown};
use super::past::Past;
use crate::cursor::Cursor;
use crate::owed::Owed;

/// The most runs in a row that leave events to the next one: 32,000 events. This limits what operators read and store
/// for a workflow. The run after them gets the events after the last pin, and ends the backlog.
const PARTS: usize = 64;

/// The events that no part has handled.
struct Unhandled {
    /// The rest of a range that a part has begun.
    in_range: Vec<Event>,
    later: Vec<Event>,
    /// The backlog is too old or too long: the events after the next run are dropped.
    gives_up: bool,
}

impl<H: History> AtSlot<'_, H> {
    /// The next run's events, without a cursor.
    pub(super) async fn next_part(&self, workflow: &Arc<Workflow>, past: &Past) -> Result<Owed, Unknown> {
        let Unhandled { in_range, later, gives_up } = self.unhandled(workflow, past).await?;
        let (run, _) = next_run(if in_range.is_empty() { &later } else { &in_range });
        let more = run.len() < in_range.len() + later.len();
        let part = !in_range.is_empty() || (more && !gives_up);
        let follows_backlog = !past.parts.is_empty();
        Ok(Owed { logs: run.into(), more, part, follows_backlog, ..Owed::default() })
    }

    /// The cursor of a backlog whose last part recorded none.
    pub(super) async fn cursor_after_parts(&self, workflow: &Arc<Workflow>, past: &Past) -> Result<Cursor, Unknown> {
        let Unhandled { in_range, later, .. } = self.unhandled(workflow, past).await?;
        Ok(Cursor::after(workflow, self.pins).before(in_range.iter().chain(&later)))
    }

    async fn unhandled(&self, workflow: &Arc<Workflow>, past: &Past) -> Result<Unhandled, Unknown> {
        let oldest = self.oldest(workflow, past.success, self.network.target_chain, self.slot);
        let is_too_old = |last: &Slot| self.network.schedule().start_seconds(*last) < oldest;
        let given_up = past.parts.last().filter(|last| past.parts.len() >= PARTS || is_too_old(last));
        let served = given_up.copied().or(past.whole);
        let parts: &[Slot] = if given_up.is_some() { &[] } else { &past.parts };
        // Every part must count from the same event, so the first one's edition applies.
        let first = parts.first().copied().unwrap_or(self.slot);
        let from = |pin: Pin| {
            let pins = self.history.pin_times(pin.chain_id);
            let start = events_start(workflow);
            let is_new = |slot| self.network.edition(slot).rules().cursors;
            let has_start = is_new(first) || (is_new(self.slot) && parts.iter().all(|part| pins.at(*part) <= start));
            let seen = served.map_or(workflow.events_since(), |slot| pins.at(slot));
            self.position_after(
                pin,
                self.oldest(workflow, served, pin.chain_id, first).max(seen).max(if has_start { start } else { 0 }),
            )
        };
        let start = self.starts(workflow, from).await?;
        let end = Cursor::after(workflow, self.pins);
        let mut later = self.logs(workflow, &start, &end, parts.len() + 1, false).await?;
        let mut part = 0;
        let mut in_range = Vec::new();
        while !later.is_empty()
            && let Some(opener) = parts.get(part)
        {
            (in_range, later) = self.split_at_slot(later, *opener).await?;
            // A reorganisation removed its events.
            part += usize::from(in_range.is_empty());
            while part < parts.len() && !in_range.is_empty() {
                in_range.drain(..next_run(&in_range).0.len());
                part += 1;
            }
        }
        Ok(Unhandled { in_range, later, gives_up: given_up.is_some() })
    }

    /// The time up to which events are too old in a slot. Before the fourth edition, it is in whole hours.
    fn oldest(&self, workflow: &Workflow, success: Option<Slot>, chain: u64, slot: Slot) -> u64 {
        if self.network.edition(slot).rules().cursors {
            return self.expired_in(slot, workflow, success, chain);
        }
        let late = workflow.options.as_ref().map_or(0, |options| options.late_hours).saturating_mul(HOUR);
        self.network.schedule().start_seconds(slot).saturating_sub(late) / HOUR * HOUR
    }

    /// Splits events at the pins of a slot.
    async fn split_at_slot(&self, logs: Vec<Event>, slot: Slot) -> Result<(Vec<Event>, Vec<Event>), Unknown> {
        let mut ends = BTreeMap::new();
        for pin in self.pins {
            if logs.iter().any(|log| log.chain_id == pin.chain_id) {
                let end = self.history.block_at(*pin, self.history.pin_times(pin.chain_id).at(slot)).await?;
                ends.insert(pin.chain_id, end.map(|end| end.number));
            }
        }
        let end = |log: &Event| ends.get(&log.chain_id).copied().flatten();
        Ok(logs.into_iter().partition(|log| end(log).is_some_and(|end| log.block_number <= end)))
    }
}
