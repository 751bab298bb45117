//! Keeps one chain's followed events in `index.redb`, so that a restart reads only the blocks that it missed.
//!
//! One transaction writes the tip together with all triggers that have changed, so a crash leaves an earlier, consistent
//! state. The first advance checks that the stored blocks are still on the chain.
//!
//! Each waiting event has its own row, so a new event does not rewrite the others.

mod migration;
mod rows;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use ditto_daemon::store::{ReadTransaction, ReadableTable, Store, StoreError, Writer, redb};
use ditto_workflow::registry::triggers::EventFilter;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use self::rows::{StoredTrigger, TIPS, json};
use super::watches::{TriggerId, Watch, Watches};

/// Time between two writes. A restart reads the blocks of this time again.
const SAVE_INTERVAL: Duration = Duration::from_secs(3);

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
        let stored = migrate_and_read(writer.store(), chain).unwrap_or_else(|error| {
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
            if saved.is_none() {
                // If the migration failed at the start, the old rows must not remain beside a newer tip.
                migration::run(tx)?;
                rows::clear(tx, chain)?;
            }
            for ((workflow, index), trigger) in &triggers {
                let key = (chain, *workflow, *index);
                match trigger {
                    Some(trigger) => rows::write(tx, key, trigger)?,
                    None => rows::remove(tx, key)?,
                }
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

fn migrate_and_read(store: &Store, chain: u64) -> Result<Option<Watches>, StoreError> {
    if store.read(migration::is_needed)? {
        store.write(migration::run)?;
    }
    store.read(|tx| read(tx, chain))
}

/// `None` if nothing is stored, or a record is unreadable.
fn read(tx: &ReadTransaction, chain_id: u64) -> Result<Option<Watches>, redb::Error> {
    let stored = match tx.open_table(TIPS) {
        Err(redb::TableError::TableDoesNotExist(_)) => None,
        table => table?.get(chain_id)?.and_then(|json| serde_json::from_slice(json.value()).ok()),
    };
    let Some(StoredTip { tip, checkpoints }) = stored else { return Ok(None) };
    let Some(triggers) = rows::read(tx, chain_id)? else { return Ok(None) };
    let mut watches = Watches::default();
    watches.tip = Some(tip);
    watches.checkpoints = checkpoints;
    let mut ids = BTreeSet::new();
    for (id, StoredTrigger { emitter, signature, topics, known, is_live }) in triggers {
        ids.insert(id);
        watches.insert(id, Watch::new(EventFilter { chain_id, emitter, signature, topics }, known, is_live));
    }
    // Triggers that were evicted while loading must be deleted from the store, or their records would miss later events.
    ids.retain(|id| watches.get(*id).is_none());
    watches.unsaved = Some(ids);
    Ok(Some(watches))
}

#[cfg(test)]
mod tests;
