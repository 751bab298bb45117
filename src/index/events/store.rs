//! Keeps one chain's followed events in `index.redb`, so that a restart reads only the blocks that it missed.
//!
//! One transaction writes the tip together with all triggers that have changed, so a crash leaves an earlier, consistent
//! state. The first advance checks that the stored blocks are still on the chain.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use ditto_daemon::store::{ReadTransaction, ReadableTable, TableDefinition, Writer, redb};
use ditto_workflow::registry::triggers::EventFilter;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::known::KnownEvents;
use super::watches::{TriggerId, Watch, Watches};

/// Chain, workflow and trigger index -> [`StoredTrigger`] as JSON.
const TRIGGERS: TableDefinition<'static, (u64, u64, u8), &[u8]> = TableDefinition::new("event_triggers");
/// Chain -> [`StoredTip`] as JSON.
const TIPS: TableDefinition<'static, u64, &[u8]> = TableDefinition::new("event_tips");
/// Time between two writes. A restart reads the blocks of this time again.
const SAVE_INTERVAL: Duration = Duration::from_secs(3);

#[derive(Serialize, Deserialize)]
struct StoredTrigger {
    emitter: Address,
    signature: B256,
    topics: Vec<Vec<B256>>,
    known: KnownEvents,
    is_live: bool,
}

#[derive(Serialize, Deserialize)]
struct StoredTip {
    tip: BlockNumHash,
    checkpoints: Vec<BlockNumHash>,
}

pub(super) struct EventStore {
    chain: u64,
    writer: Writer,
    /// The stored tip. `None` if the next write has to replace all of the chain's triggers.
    saved: Option<BlockNumHash>,
}

impl EventStore {
    pub(super) fn load(chain: u64, writer: Writer) -> (Self, Watches) {
        let stored = writer.store().read(|tx| read(tx, chain)).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot load the stored events; reading them from the chain");
            None
        });
        let mut watches = stored.unwrap_or_default();
        watches.unsaved.get_or_insert_default();
        (Self { chain, writer, saved: watches.tip }, watches)
    }

    pub(super) async fn run(mut self, watches: Arc<Mutex<Watches>>) {
        loop {
            tokio::time::sleep(SAVE_INTERVAL).await;
            self.save(&watches).await;
        }
    }

    /// Writes the changes. After a failure, the next write replaces all of the chain's triggers.
    pub(super) async fn save(&mut self, watches: &Mutex<Watches>) {
        let Self { chain, saved, .. } = *self;
        let Some((stored, triggers)) = self.take_changes(&mut watches.lock()) else { return };
        let tip = stored.tip;
        let written = self.writer.write(move |tx| {
            let mut table = tx.open_table(TRIGGERS)?;
            if saved.is_none() {
                table.retain_in(keys(chain), |_, _| false)?;
            }
            for ((workflow, index), trigger) in &triggers {
                match trigger {
                    Some(trigger) => table.insert((chain, *workflow, *index), json(trigger).as_bytes())?,
                    None => table.remove((chain, *workflow, *index))?,
                };
            }
            tx.open_table(TIPS)?.insert(chain, json(&stored).as_bytes())?;
            Ok(())
        });
        match written.await {
            Ok(()) => self.saved = Some(tip),
            Err(error) => {
                tracing::warn!(%error, "cannot store the followed events; the next start will take longer");
                self.saved = None;
            }
        }
    }

    fn take_changes(&self, watches: &mut Watches) -> Option<(StoredTip, Changes)> {
        let tip = watches.tip?;
        let unsaved = watches.unsaved.replace(BTreeSet::new())?;
        if unsaved.is_empty() && self.saved == Some(tip) {
            return None;
        }
        let ids = if self.saved.is_some() { unsaved } else { watches.ids() };
        let stored = |Watch { filter, known, is_live, .. }: &Watch| StoredTrigger {
            emitter: filter.emitter,
            signature: filter.signature,
            topics: filter.topics.clone(),
            known: known.clone(),
            is_live: *is_live,
        };
        let triggers = ids.into_iter().map(|id| (id, watches.get(id).map(stored))).collect();
        Some((StoredTip { tip, checkpoints: watches.checkpoints.clone() }, triggers))
    }
}

/// `None` stands for a dropped trigger.
type Changes = Vec<(TriggerId, Option<StoredTrigger>)>;

fn keys(chain: u64) -> std::ops::RangeInclusive<(u64, u64, u8)> {
    (chain, 0, 0)..=(chain, u64::MAX, u8::MAX)
}

fn json(value: &impl Serialize) -> String {
    serde_json::json!(value).to_string()
}

/// `None` if nothing is stored, or a record is unreadable.
fn read(tx: &ReadTransaction, chain_id: u64) -> Result<Option<Watches>, redb::Error> {
    let stored = match tx.open_table(TIPS) {
        Err(redb::TableError::TableDoesNotExist(_)) => None,
        table => table?.get(chain_id)?.and_then(|json| serde_json::from_slice(json.value()).ok()),
    };
    let Some(StoredTip { tip, checkpoints }) = stored else { return Ok(None) };
    let mut watches = Watches::default();
    watches.tip = Some(tip);
    watches.checkpoints = checkpoints;
    let mut ids = BTreeSet::new();
    for entry in tx.open_table(TRIGGERS)?.range(keys(chain_id))? {
        let (key, json) = entry?;
        let (_, workflow, index) = key.value();
        let Ok(StoredTrigger { emitter, signature, topics, known, is_live }) = serde_json::from_slice(json.value())
        else {
            return Ok(None);
        };
        ids.insert((workflow, index));
        watches.insert(
            (workflow, index),
            Watch::new(EventFilter { chain_id, emitter, signature, topics }, known, is_live),
        );
    }
    // Triggers that were evicted while loading must be deleted from the store, or their records would miss later events.
    ids.retain(|id| watches.get(*id).is_none());
    watches.unsaved = Some(ids);
    Ok(Some(watches))
}

#[cfg(test)]
mod tests;
