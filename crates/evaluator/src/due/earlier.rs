//! Finds the position of a backlog whose operations recorded no cursor, because they precede the first slot with cursors
//! or belong to a predecessor's module that logs none.
//!
//! It follows from counting the backlog's parts with the present triggers:
//!
//! 1. The first run that cannot take all events since the last complete success fixes that range, up to its pin. Later
//!    runs get the rest of the range, in the same order.
//! 2. When it is used up, the next range begins where it ended.
//! 3. A run that takes everything up to its own pin ends the backlog.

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

/// The most runs in a row that leave events to the next one: 32,000 events. This limits what operators read and store
/// for a workflow. The run after them gets the events after the last pin, and ends the backlog.
const PARTS: usize = 64;

impl<H: History> AtSlot<'_, H> {
    /// The cursor of a backlog whose last part recorded none.
    pub(super) async fn cursor_after_parts(&self, workflow: &Arc<Workflow>, past: &Past) -> Result<Cursor, Unknown> {
        let unhandled = self.unhandled(workflow, past).await?;
        Ok(Cursor::after(workflow, self.pins).before(&unhandled))
    }

    /// The events that no part has handled.
    async fn unhandled(&self, workflow: &Arc<Workflow>, past: &Past) -> Result<Vec<Event>, Unknown> {
        let oldest = self.expired(workflow, past, self.network.target_chain);
        let is_too_old = |last: &Slot| self.network.schedule().start_seconds(*last) < oldest;
        let given_up = past.parts.last().filter(|last| past.parts.len() >= PARTS || is_too_old(last));
        let served = given_up.copied().or(past.whole);
        let parts: &[Slot] = if given_up.is_some() { &[] } else { &past.parts };
        // Every part must count from the same event, so the rules of the first one's slot apply.
        let first = parts.first().copied().unwrap_or(self.slot);
        let precedes_cursors = !parts.is_empty() && first < self.network.editions().cursors_since();
        let from = |pin: Pin| {
            let pins = self.history.pin_times(pin.chain_id);
            let start = events_start(workflow);
            let expired = if precedes_cursors {
                self.expired_by_hours(workflow, first)
            } else {
                self.expired_in(first, workflow, served, pin.chain_id)
            };
            let has_start = !precedes_cursors || parts.iter().all(|part| pins.at(*part) <= start);
            let seen = served.map_or(workflow.events_since(), |slot| pins.at(slot));
            self.position_after(pin, expired.max(seen).max(if has_start { start } else { 0 }))
        };
        let start = self.starts(workflow, from).await?;
        let end = Cursor::after(workflow, self.pins);
        let (mut later, _) = self.logs(workflow, &start, &end, parts.len() + 1, false).await?;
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
        Ok([in_range, later].concat())
    }

    /// The time up to which events had expired in a slot before the first one with cursors. It is in whole hours.
    fn expired_by_hours(&self, workflow: &Workflow, slot: Slot) -> u64 {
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
