//! Removes tasks that ended long ago, a few batches at a time, while the aggregator runs.
//!
//! A start checks the whole file, so its duration depends on the file's size. So removal goes by age and, for busy
//! networks, by number.

use ditto_protocol::clock::Slot;
use ditto_runtime::store::{ReadTransaction, ReadableTable, ReadableTableMetadata, WriteTransaction, redb};

use super::record::TaskRecord;
use super::table::{BATCHES, SLOTS, TASKS, batch_key, read_slot_key, slot_key, stored, task_key};
use super::{Ledger, LedgerError};
use crate::batch::PartId;

/// Batches removed per write: it takes some milliseconds, and certificates wait for it.
const AT_ONCE: usize = 64;

impl Ledger {
    /// Removes some of the oldest batches beyond the limits. Never removes one that is open, or that could be
    /// proposed again. `true`: there may be more.
    ///
    /// # Errors
    /// When the ledger cannot be read, or the change is not on the disk.
    pub async fn forget(&self, now: Slot, now_seconds: u64) -> Result<bool, LedgerError> {
        let (oldest, kept) = (now.saturating_sub(self.config.keep_slots), self.config.keep_tasks);
        // Ended batches stay ended, so the write need not check this result again.
        let old = self.writer.store().read(|tx| surplus(tx, oldest, kept, now_seconds))?;
        if old.is_empty() {
            return Ok(false);
        }
        let more = old.len() >= AT_ONCE;
        let change = move |tx: &WriteTransaction| {
            let (mut slots, mut tasks) = (tx.open_table(SLOTS)?, tx.open_table(TASKS)?);
            for key in &old {
                let (_, id) = read_slot_key(key);
                let (from, to) = (task_key(id, 0), task_key(id, u16::MAX));
                tasks.retain_in::<&[u8], _>(from.as_slice()..=to.as_slice(), |_, _| false)?;
                slots.remove(key)?;
            }
            Ok(())
        };
        self.writer.write(change).await?;
        Ok(more)
    }
}

/// The oldest ended batches that are older than `oldest`, or beyond the number to keep.
fn surplus(tx: &ReadTransaction, oldest: Slot, kept: u64, now_seconds: u64) -> Result<Vec<[u8; 42]>, redb::Error> {
    let (slots, open, tasks) = (tx.open_table(SLOTS)?, tx.open_table(BATCHES)?, tx.open_table(TASKS)?);
    let mut too_many = tasks.len()?.saturating_sub(kept);
    let mut old = Vec::new();
    for line in slots.iter()? {
        let (key, value) = line?;
        let (key, (valid_until, its_tasks)) = (*key.value(), value.value());
        let (slot, id) = read_slot_key(&key);
        let goes = slot < oldest || (too_many > 0 && valid_until < now_seconds);
        if !goes || old.len() >= AT_ONCE {
            break;
        }
        let (from, to) = (batch_key(id.into()), batch_key(PartId { batch: id, part: u16::MAX }));
        if open.range(from.as_slice()..=to.as_slice())?.next().is_none() {
            too_many = too_many.saturating_sub(its_tasks);
            old.push(key);
        }
    }
    Ok(old)
}

/// Adds the index by slot to a ledger of an earlier release, which had none.
pub(super) fn note_slots(tx: &WriteTransaction) -> Result<(), redb::Error> {
    let (mut slots, tasks) = (tx.open_table(SLOTS)?, tx.open_table(TASKS)?);
    if !slots.is_empty()? {
        return Ok(());
    }
    for line in tasks.iter()? {
        // Unreadable entries stay.
        let Ok(task) = stored::<TaskRecord>(line?.1.value()) else { continue };
        let key = slot_key(task.slot, task.batch);
        let known = slots.get(&key)?.map_or(0, |line| line.value().1);
        slots.insert(&key, (0, known + 1))?;
    }
    Ok(())
}
