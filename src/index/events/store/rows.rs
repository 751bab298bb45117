//! The rows of triggers and of their waiting events.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use alloy::primitives::{Address, B256};
use ditto_daemon::store::{ReadTransaction, ReadableTable, TableDefinition, WriteTransaction, redb};
use ditto_sandbox::Event;
use serde::{Deserialize, Serialize};

use crate::index::events::known::KnownEvents;
use crate::index::events::watches::TriggerId;

/// Chain, workflow and trigger index.
pub(super) type TriggerKey = (u64, u64, u8);
/// A trigger's key, then the event's block and its index in that block.
type EventKey = (u64, u64, u8, u64, u64);

/// Chain -> the tip and the checkpoints as JSON.
pub(super) const TIPS: TableDefinition<'static, u64, &[u8]> = TableDefinition::new("event_tips");
/// [`StoredTrigger`] as JSON, without its events.
pub(super) const TRIGGERS: TableDefinition<'static, TriggerKey, &[u8]> = TableDefinition::new("event_watches");
/// [`Event`] as JSON.
pub(super) const EVENTS: TableDefinition<'static, EventKey, &[u8]> = TableDefinition::new("event_logs");

#[derive(Serialize, Deserialize)]
pub(super) struct StoredTrigger {
    pub emitter: Address,
    pub signature: B256,
    pub topics: Vec<Vec<B256>>,
    pub known: KnownEvents,
    pub is_live: bool,
}

pub(super) fn json(value: &impl Serialize) -> String {
    serde_json::json!(value).to_string()
}

fn triggers_of(chain: u64) -> RangeInclusive<TriggerKey> {
    (chain, 0, 0)..=(chain, u64::MAX, u8::MAX)
}

fn events_of((chain, workflow, index): TriggerKey) -> RangeInclusive<EventKey> {
    (chain, workflow, index, 0, 0)..=(chain, workflow, index, u64::MAX, u64::MAX)
}

/// A chain's triggers with their events. `None` if a row is unreadable.
pub(super) fn read(tx: &ReadTransaction, chain: u64) -> Result<Option<Vec<(TriggerId, StoredTrigger)>>, redb::Error> {
    let triggers = tx.open_table(TRIGGERS)?;
    let events = tx.open_table(EVENTS)?;
    let mut found = Vec::new();
    for row in triggers.range(triggers_of(chain))? {
        let (key, value) = row?;
        let Ok(mut trigger) = serde_json::from_slice::<StoredTrigger>(value.value()) else { return Ok(None) };
        for row in events.range(events_of(key.value()))? {
            let (_, value) = row?;
            let Ok(event) = serde_json::from_slice(value.value()) else { return Ok(None) };
            trigger.known.logs.push(event);
        }
        let (_, workflow, index) = key.value();
        found.push(((workflow, index), trigger));
    }
    Ok(Some(found))
}

/// Stores a trigger. Of its events, only those that differ from their rows are written.
pub(super) fn write(tx: &WriteTransaction, key: TriggerKey, trigger: &StoredTrigger) -> Result<(), redb::Error> {
    tx.open_table(TRIGGERS)?.insert(key, json(trigger).as_bytes())?;
    let (chain, workflow, index) = key;
    let event_key = |event: &Event| (chain, workflow, index, event.block_number, event.log_index);
    let mut unstored: BTreeMap<EventKey, String> =
        trigger.known.logs.iter().map(|event| (event_key(event), json(event))).collect();
    let mut events = tx.open_table(EVENTS)?;
    let mut outdated = Vec::new();
    for row in events.range(events_of(key))? {
        let (position, stored) = row?;
        let position = position.value();
        if unstored.get(&position).is_some_and(|event| event.as_bytes() == stored.value()) {
            unstored.remove(&position);
        } else {
            outdated.push(position);
        }
    }
    for position in outdated {
        events.remove(position)?;
    }
    for (position, event) in unstored {
        events.insert(position, event.as_bytes())?;
    }
    Ok(())
}

/// Removes a trigger and its events.
pub(super) fn remove(tx: &WriteTransaction, key: TriggerKey) -> Result<(), redb::Error> {
    tx.open_table(TRIGGERS)?.remove(key)?;
    tx.open_table(EVENTS)?.retain_in(events_of(key), |_, _| false)?;
    Ok(())
}

/// Removes all of a chain's triggers and events.
pub(super) fn clear(tx: &WriteTransaction, chain: u64) -> Result<(), redb::Error> {
    tx.open_table(TRIGGERS)?.retain_in(triggers_of(chain), |_, _| false)?;
    let events = (chain, 0, 0, 0, 0)..=(chain, u64::MAX, u8::MAX, u64::MAX, u64::MAX);
    tx.open_table(EVENTS)?.retain_in(events, |_, _| false)?;
    Ok(())
}
