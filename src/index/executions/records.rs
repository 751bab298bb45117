//! The executions that no reorganisation changes any more, in memory and on disk.
//!
//! Records are a cache of the chain. A missing one costs time, and never changes a result.

use std::collections::HashSet;
use std::num::NonZeroUsize;

use alloy::eips::BlockNumHash;
use alloy::primitives::Address;
use ditto_daemon::store::{ReadTransaction, ReadableTable, TableDefinition, Writer, redb};
pub(super) use ditto_evaluator::{Executed, Execution};
use ditto_protocol::task::{Region, Share, WorkflowId};
use lru::LruCache;
use parking_lot::Mutex;

/// Most records. One takes 130 bytes, and 16 for each recent execution.
const MAX_RECORDS: NonZeroUsize = NonZeroUsize::new(1 << 20).unwrap();

/// Workflow, account, and the index in [`SOURCES`].
type StoredKey = (u64, [u8; 20], u8);
/// [`Record::next`], [`Record::is_seeded`], the count, and the code and result of each recent execution.
type StoredRecord<Success = bool> = (u64, bool, u64, Vec<(u64, Option<Success>)>);

/// `Legacy` selects the encoding of format version 1. redb 5 has another for a plain `Option<bool>`.
const RECORDS: TableDefinition<'static, StoredKey, StoredRecord<redb::Legacy<bool>>> =
    TableDefinition::new("executions");
/// The number and hash of the block up to which the lanes' records are stored.
const BLOCK: TableDefinition<'static, (), (u64, [u8; 32])> = TableDefinition::new("executions_block");
const SOURCES: [Source; 4] =
    [Source::Lane, Source::Bitmap(Region::Whole), Source::Bitmap(Region::Parts), Source::Bitmap(Region::Discards)];
/// The source of a lane's partial record. Earlier releases ignore it.
const PARTIAL_LANE: u8 = 4;

/// Where a record's executions were read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Source {
    /// The events of the workflow's nonce lane.
    Lane,
    Bitmap(Region),
}

/// A publication may name another account's workflow as its predecessor, so the key includes the account.
pub(super) type Key = (WorkflowId, Address, Source);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Record {
    /// The first sequence number of the lane, or word of the bitmap, that it does not cover.
    pub next: u64,
    /// Whether a lane's record began with the bitmap, and so includes executions outside the lane.
    pub is_seeded: bool,
    /// Whether it lacks the lane's oldest executions, so that its count is too low.
    pub is_partial: bool,
    pub executed: Executed,
}

#[derive(Default)]
pub(super) struct Records {
    cache: Mutex<Cache>,
    writer: Option<Writer>,
}

struct Cache {
    records: LruCache<Key, Record>,
    unsaved: HashSet<Key>,
    /// Whether the store matches `records`, apart from `unsaved`. If not, the next write replaces all stored records.
    is_stored: bool,
}

impl Default for Cache {
    fn default() -> Self {
        Self { records: LruCache::sparse(MAX_RECORDS), unsaved: HashSet::new(), is_stored: false }
    }
}

impl Records {
    /// The records in a store, and the block up to which it covers the lanes.
    pub(super) fn load(writer: Writer) -> (Self, Option<BlockNumHash>) {
        let (cache, block) = writer.store().read(read).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot load the stored executions; reading them from the chain");
            Default::default()
        });
        (Self { cache: Mutex::new(cache), writer: Some(writer) }, block)
    }

    pub(super) fn get(&self, key: Key) -> Record {
        self.cache.lock().records.get(&key).cloned().unwrap_or_default()
    }

    pub(super) fn set(&self, key: Key, record: Record) {
        let cache = &mut *self.cache.lock();
        let replaced = cache.records.push(key, record);
        if cache.is_stored {
            cache.unsaved.insert(key);
            // An evicted record must leave the file too, where it would become outdated.
            cache.unsaved.extend(replaced.map(|(key, _)| key));
        }
    }

    /// Forgets everything, because it belongs to another chain.
    pub(super) fn reset(&self) {
        *self.cache.lock() = Cache::default();
    }

    /// Writes the changes in one transaction. `block` is the one up to which the lanes' records are complete.
    pub(super) async fn save(&self, block: BlockNumHash) {
        let Some(writer) = &self.writer else { return };
        let was_stored;
        let changed: Vec<_> = {
            let cache = &mut *self.cache.lock();
            let unsaved = std::mem::take(&mut cache.unsaved);
            was_stored = std::mem::replace(&mut cache.is_stored, true);
            let entry = |(key, record): (&Key, &Record)| (stored_key(*key, record.is_partial), Some(encode(record)));
            if was_stored {
                let change = |key: &Key| match cache.records.peek(key) {
                    Some(record) => entry((key, record)),
                    None => (stored_key(*key, false), None),
                };
                unsaved.iter().map(change).collect()
            } else {
                cache.records.iter().map(entry).collect()
            }
        };
        let written = writer.write(move |tx| {
            if !was_stored {
                tx.delete_table(RECORDS)?;
            }
            let mut table = tx.open_table(RECORDS)?;
            for (key, record) in &changed {
                let (workflow, account, source) = *key;
                // A lane has one record, whole or partial.
                if matches!(source, 0 | PARTIAL_LANE) {
                    table.remove((workflow, account, PARTIAL_LANE - source))?;
                }
                match record {
                    Some(record) => table.insert(key, record)?,
                    None => table.remove(key)?,
                };
            }
            tx.open_table(BLOCK)?.insert((), (block.number, block.hash.0))?;
            Ok(())
        });
        if let Err(error) = written.await {
            tracing::warn!(%error, "cannot store the executions; the next start will take longer");
            self.cache.lock().is_stored = false;
        }
    }
}

fn stored_key(key: Key, is_partial: bool) -> StoredKey {
    let (workflow, account, source) = key;
    let source = SOURCES.iter().position(|listed| *listed == source).unwrap_or_default() as u8;
    (workflow, account.into_array(), if is_partial { PARTIAL_LANE } else { source })
}

fn encode(record: &Record) -> StoredRecord {
    let recent = record
        .executed
        .recent
        .iter()
        .map(|execution| (execution.share.code(execution.slot), execution.success))
        .collect();
    (record.next, record.is_seeded, record.executed.count, recent)
}

fn decode(key: StoredKey, stored: StoredRecord) -> Option<(Key, Record)> {
    let (workflow, account, source) = key;
    let (next, is_seeded, count, recent) = stored;
    let execution = |(code, success)| {
        let (slot, share) = Share::read(code);
        Execution { slot, share, success }
    };
    let executed = Executed { count, recent: recent.into_iter().map(execution).collect(), sequences: None };
    let is_partial = source == PARTIAL_LANE;
    let source = if is_partial { Source::Lane } else { *SOURCES.get(usize::from(source))? };
    Some(((workflow, account.into(), source), Record { next, is_seeded, is_partial, executed }))
}

fn read(tx: &ReadTransaction) -> Result<(Cache, Option<BlockNumHash>), redb::Error> {
    let block = match tx.open_table(BLOCK) {
        Err(redb::TableError::TableDoesNotExist(_)) => return Ok(Default::default()),
        table => table?.get(())?.map(|block| block.value()),
    };
    let mut cache = Cache { is_stored: true, ..Cache::default() };
    for entry in tx.open_table(RECORDS)?.iter()? {
        let (key, record) = entry?;
        if let Some((key, record)) = decode(key.value(), record.value()) {
            cache.is_stored &= cache.records.push(key, record).is_none();
        }
    }
    Ok((cache, block.map(|(number, hash)| BlockNumHash { number, hash: hash.into() })))
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::stores::{assert_reads_released, read_released};
    use proptest::prelude::*;

    use super::*;

    const SHARES: [Share; 4] = [Share::Whole, Share::Part, Share::Idle, Share::Discarded];

    proptest! {
        #[test]
        fn a_record_survives_its_encoding(
            (next, is_seeded, source) in (any::<u64>(), any::<bool>(), 0..4_usize),
            executions in prop::collection::vec((0..1_u64 << 40, 0..4_usize, any::<Option<bool>>()), 0..8),
        ) {
            let mut record = Record { next, is_seeded, is_partial: is_seeded && source == 0, ..Record::default() };
            for (slot, share, success) in executions {
                record.executed.push(Execution { slot, share: SHARES[share], success });
            }
            let key = (7, Address::repeat_byte(1), SOURCES[source]);
            let stored_key = stored_key(key, record.is_partial);
            let stored = encode(&record);
            prop_assert_eq!(decode(stored_key, stored), Some((key, record)));
        }
    }

    #[test]
    fn discards_do_not_displace_the_last_success() {
        let mut executed = Executed::default();
        executed.push(Execution { slot: 0, share: Share::Whole, success: Some(true) });
        for slot in 1..=300 {
            executed.push(Execution { slot, share: Share::Discarded, success: Some(true) });
        }
        assert_eq!(executed.count, 1);
        assert!(executed.recent.iter().map(|execution| execution.slot).eq([0].into_iter().chain(45..=300)));
    }

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("index", RECORDS);
        assert_reads_released("index", BLOCK);

        let (cache, block) = read_released("index", read).unwrap();
        assert_eq!((cache.records.len(), block.unwrap().number), (3, 4096));
        let record = cache.records.peek(&(1, Address::repeat_byte(1), Source::Lane)).unwrap();
        let results: Vec<_> = record.executed.recent.iter().map(|execution| execution.success).collect();
        assert_eq!((record.next, record.executed.count, results), (10, 7, vec![Some(true), Some(false), None]));
    }
}
