//! Removes tasks that ended long ago, a few batches at a time, while the aggregator runs.
//!
//! A start checks the whole file, so its duration depends on the file's size. So removal goes by age and, for busy
//! networks, by number.

use ditto_daemon::store::{ReadTransaction, ReadableTable, ReadableTableMetadata, WriteTransaction, redb};
use ditto_protocol::clock::Slot;

use super::record::TaskRecord;
use super::table::{BATCHES, SLOTS, TASKS, batch_key, decode_in_tx, read_slot_key, slot_key, task_key};
use super::{Ledger, LedgerError};
use crate::batch::PartId;

/// Batches removed per write: it takes some milliseconds, and certificates wait for it.
const MAX_BATCHES_PER_WRITE: usize = 64;

impl Ledger {
    /// Removes some of the oldest batches beyond the limits. Never removes one that is open, or that could be
    /// proposed again. `true`: there may be more.
    ///
    /// # Errors
    /// When the ledger cannot be read, or the change is not on the disk.
    pub async fn forget(&self, now: Slot, now_seconds: u64) -> Result<bool, LedgerError> {
        let oldest = now.saturating_sub(self.config.keep_slots);
        let max_tasks = self.config.keep_tasks;
        // Ended batches stay ended, so the write need not check this result again.
        let old = self.writer.store().read(|tx| surplus(tx, oldest, max_tasks, now_seconds))?;
        if old.is_empty() {
            return Ok(false);
        }
        let more = old.len() >= MAX_BATCHES_PER_WRITE;
        let change = move |tx: &WriteTransaction| {
            let mut slots = tx.open_table(SLOTS)?;
            let mut tasks = tx.open_table(TASKS)?;
            for key in &old {
                let (_, id) = read_slot_key(key);
                let from = task_key(id, 0);
                let to = task_key(id, u16::MAX);
                tasks.retain_in(from.as_slice()..=to.as_slice(), |_, _| false)?;
                slots.remove(key)?;
            }
            Ok(())
        };
        self.writer.write(change).await?;
        Ok(more)
    }
}

/// The oldest ended batches that are older than `oldest`, or beyond the number to keep.
fn surplus(tx: &ReadTransaction, oldest: Slot, max_tasks: u64, now_seconds: u64) -> Result<Vec<[u8; 42]>, redb::Error> {
    let slots = tx.open_table(SLOTS)?;
    let open = tx.open_table(BATCHES)?;
    let tasks = tx.open_table(TASKS)?;
    let mut excess_tasks = tasks.len()?.saturating_sub(max_tasks);
    let mut old = Vec::new();
    for entry in slots.iter()? {
        let (key, value) = entry?;
        let key = *key.value();
        let (valid_until, task_count) = value.value();
        let (slot, id) = read_slot_key(&key);
        let is_prunable = slot < oldest || (excess_tasks > 0 && valid_until < now_seconds);
        if !is_prunable || old.len() >= MAX_BATCHES_PER_WRITE {
            break;
        }
        let from = batch_key(id.into());
        let to = batch_key(PartId { batch: id, part: u16::MAX });
        if open.range(from.as_slice()..=to.as_slice())?.next().is_none() {
            excess_tasks = excess_tasks.saturating_sub(task_count);
            old.push(key);
        }
    }
    Ok(old)
}

/// Adds the index by slot to a ledger of an earlier release, which had none.
pub(super) fn backfill_slot_index(tx: &WriteTransaction) -> Result<(), redb::Error> {
    let mut slots = tx.open_table(SLOTS)?;
    let tasks = tx.open_table(TASKS)?;
    if !slots.is_empty()? {
        return Ok(());
    }
    for entry in tasks.iter()? {
        // Unreadable entries stay.
        let Ok(task) = decode_in_tx::<TaskRecord>(entry?.1.value()) else { continue };
        let key = slot_key(task.slot, task.batch);
        let task_count = slots.get(&key)?.map_or(0, |entry| entry.value().1);
        slots.insert(&key, (0, task_count + 1))?;
    }
    Ok(())
}
