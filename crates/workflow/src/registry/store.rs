//! Keeps the registry's events on disk, so that a restarted operator reads only the blocks that it missed.
//!
//! Only events up to the oldest checkpoint are written, so an ordinary reorganisation changes nothing here. The stored
//! state is not trusted: the first sync checks its block against the pin, and its workflows against the contract.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowPublished;
use ditto_daemon::store::{ReadTransaction, ReadableTable, TableDefinition, Writer, redb};
use ditto_protocol::task::WorkflowId;

use super::published::{Change, Published};
use super::{Registry, Workflow};

/// Workflow -> the block, Unix time and event data of its publication.
const PUBLISHED: TableDefinition<'static, u64, (u64, u64, &[u8])> = TableDefinition::new("published");
/// Workflow -> the block of its cancellation.
const CANCELLED: TableDefinition<'static, u64, u64> = TableDefinition::new("cancelled");
/// The number and hash of the block up to which the events are stored.
const BLOCK: TableDefinition<'static, (), (u64, [u8; 32])> = TableDefinition::new("registry_block");
/// Blocks between two writes. After a restart, one request reads them again.
const SAVE_BLOCKS: u64 = 256;
/// This many events are written sooner, because each takes about 1 kB of memory until then.
const SAVE_EVENTS: usize = 4_096;

/// The store, and the events that it does not have yet.
pub(super) struct EventStore {
    writer: Writer,
    unsaved: Vec<Unsaved>,
    /// Whether the stored events belong to the present state. If not, the next write deletes them.
    is_valid: bool,
    /// The checkpoint from which on the next write is due.
    next_save: u64,
    /// Whether the last write failed.
    has_failed: bool,
}

#[derive(Clone)]
struct Unsaved {
    block: u64,
    id: WorkflowId,
    /// The time and event data of a publication; `None` for a cancellation.
    published: Option<(u64, Bytes)>,
}

impl Registry {
    /// As [`Self::new`], continuing from the events in a store. An unreadable store is rewritten.
    #[must_use]
    pub fn stored(address: Address, first_block: u64, writer: Writer) -> Self {
        let published = writer.store().read(load).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot load the stored workflows; reading them from the chain");
            None
        });
        let store =
            EventStore { writer, unsaved: Vec::new(), is_valid: published.is_some(), next_save: 0, has_failed: false };
        let mut registry =
            Self { published: published.unwrap_or_default(), store: Some(store), ..Self::new(address, first_block) };
        registry.audit.schedule();
        registry
    }

    /// Applies an event of a block. `data` is its log's data.
    pub(super) fn apply(&mut self, block: u64, change: Change, data: &Bytes) {
        if let Some(store) = &mut self.store {
            let (id, published) = match &change {
                Change::Published(workflow) => (workflow.id, Some((workflow.published_at, data.clone()))),
                Change::Cancelled(id) => (*id, None),
            };
            store.unsaved.push(Unsaved { block, id, published });
        }
        self.published.apply(block, change);
    }

    /// As [`Published::rewind`].
    pub(super) fn rewind(&mut self, highest: u64) -> Option<u64> {
        let to = self.published.rewind(highest);
        if let Some(store) = &mut self.store {
            store.unsaved.retain(|event| Some(event.block) <= to);
            store.is_valid &= to.is_some();
            store.next_save = 0;
        }
        to
    }

    /// Writes the events up to the oldest checkpoint, if a write is due. After a failure, the next one repeats them.
    pub(super) async fn save(&mut self) {
        let Some(store) = &mut self.store else { return };
        let Some((number, hash)) = self.published.oldest_checkpoint() else { return };
        let are_many = || store.unsaved.get(SAVE_EVENTS).is_some_and(|event| event.block <= number);
        if number < store.next_save && (store.has_failed || !are_many()) {
            return;
        }
        store.next_save = number + SAVE_BLOCKS;
        let events: Vec<Unsaved> = store.unsaved.iter().filter(|event| event.block <= number).cloned().collect();
        let is_valid = store.is_valid;
        let written = store.writer.write(move |tx| {
            if !is_valid {
                tx.delete_table(PUBLISHED)?;
                tx.delete_table(CANCELLED)?;
            }
            let mut publications = tx.open_table(PUBLISHED)?;
            let mut cancellations = tx.open_table(CANCELLED)?;
            for Unsaved { block, id, published } in &events {
                match published {
                    Some((time, data)) => drop(publications.insert(id, (*block, *time, &data[..]))?),
                    None => drop(cancellations.insert(id, block)?),
                }
            }
            tx.open_table(BLOCK)?.insert((), (number, hash.0))?;
            Ok(())
        });
        let written = written.await;
        store.has_failed = written.is_err();
        match written {
            Ok(()) => {
                store.unsaved.retain(|event| event.block > number);
                store.unsaved.shrink_to_fit();
                store.is_valid = true;
            }
            Err(error) => tracing::warn!(%error, "cannot store the workflows; the next start will take longer"),
        }
    }
}

/// The stored state; `None` if there is none.
fn load(tx: &ReadTransaction) -> Result<Option<Published>, redb::Error> {
    let block = match tx.open_table(BLOCK) {
        Err(redb::TableError::TableDoesNotExist(_)) => None,
        table => table?.get(())?.map(|block| block.value()),
    };
    let Some((number, hash)) = block else { return Ok(None) };
    let mut published = Published::default();
    let cancelled = tx.open_table(CANCELLED)?;
    for entry in tx.open_table(PUBLISHED)?.iter()? {
        let (id, value) = entry?;
        let id = id.value();
        let (block, time, data) = value.value();
        let Ok((workflow,)) = WorkflowPublished::abi_decode_data(data) else { return Ok(None) };
        published.apply(block, Change::Published(Arc::new(Workflow::new(id, workflow, time))));
        if cancelled.get(id)?.is_some() {
            published.remove(id);
        }
    }
    published.reached(number, B256::from(hash));
    Ok(Some(published))
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("index", PUBLISHED);
        assert_reads_released("index", CANCELLED);
        assert_reads_released("index", BLOCK);
    }
}
