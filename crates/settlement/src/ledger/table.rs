//! The ledger's tables: keys, entries, and changes within a write transaction.

use alloy::primitives::B256;
use ditto_daemon::store::{ReadableTable, TableDefinition, WriteTransaction, redb};
use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::BatchId;

use super::record::{BatchRecord, TaskRecord, TaskState};
use super::{LedgerError, TaskTransition};
use crate::batch::PartId;

/// One entry per proposed task, keyed by batch and index, so that a batch's tasks are adjacent.
pub(super) const TASKS: TableDefinition<'static, &[u8], &[u8]> = TableDefinition::new("tasks");
/// One entry per part of a batch with open tasks.
pub(super) const BATCHES: TableDefinition<'static, &[u8], &[u8]> = TableDefinition::new("batches");
/// One entry per batch, ordered by slot: the last second of its validity, and its number of tasks.
pub(super) const SLOTS: TableDefinition<'static, &[u8; 42], (u64, u64)> = TableDefinition::new("slots");

/// Changes the state of those tasks that may change; returns each with its new state.
pub(super) fn move_tasks(
    tx: &WriteTransaction,
    moves: impl IntoIterator<Item = (BatchId, u16, TaskState)>,
    now_ms: u64,
) -> Result<Vec<(TaskRecord, TaskTransition)>, redb::Error> {
    let mut table = tx.open_table(TASKS)?;
    let mut moved = Vec::new();
    for (id, index, state) in moves {
        let key = task_key(id, index);
        let row = table.get(key.as_slice())?.map(|row| row.value().to_vec());
        let Some(mut task) = row.as_deref().map(decode_in_tx::<TaskRecord>).transpose()? else { continue };
        if !task.state.may_become(&state) {
            continue;
        }
        task.state = state.clone();
        if state.is_end() {
            task.ended_ms = now_ms;
        }
        table.insert(key.as_slice(), encode(&task).as_slice())?;
        let change = TaskTransition { slot: task.slot, task: task.occurrence, state };
        moved.push((task, change));
    }
    Ok(moved)
}

/// The open tasks of all parts of a batch, by index.
pub(super) fn open_tasks(tx: &WriteTransaction, id: BatchId) -> Result<Vec<TaskRecord>, redb::Error> {
    let table = tx.open_table(TASKS)?;
    let from = task_key(id, 0);
    let to = task_key(id, u16::MAX);
    let mut open = Vec::new();
    for row in table.range(from.as_slice()..=to.as_slice())? {
        let task = decode_in_tx::<TaskRecord>(row?.1.value())?;
        if !task.state.is_end() {
            open.push(task);
        }
    }
    Ok(open)
}

pub(super) fn batch_record(tx: &WriteTransaction, id: PartId) -> Result<Option<BatchRecord>, redb::Error> {
    let table = tx.open_table(BATCHES)?;
    let row = table.get(batch_key(id).as_slice())?.map(|row| row.value().to_vec());
    row.as_deref().map(decode_in_tx).transpose()
}

pub(super) fn put_batch(tx: &WriteTransaction, id: PartId, record: &BatchRecord) -> Result<(), redb::Error> {
    tx.open_table(BATCHES)?.insert(batch_key(id).as_slice(), encode(record).as_slice())?;
    Ok(())
}

/// Proposal and index, then the part's number unless it is 0.
pub(super) fn batch_key(id: PartId) -> Vec<u8> {
    let mut key = Vec::with_capacity(36);
    key.extend_from_slice(id.batch.proposal.as_slice());
    key.extend_from_slice(&id.batch.index.to_be_bytes());
    if id.part != 0 {
        key.extend_from_slice(&id.part.to_be_bytes());
    }
    key
}

pub(super) fn read_batch_key(key: &[u8]) -> Result<PartId, LedgerError> {
    let id = |proposal: &[u8], index: [u8; 2], part: [u8; 2]| PartId {
        batch: BatchId { proposal: B256::from_slice(proposal), index: u16::from_be_bytes(index) },
        part: u16::from_be_bytes(part),
    };
    match (key.get(..32), key.get(32..)) {
        (Some(proposal), Some([a, b])) => Ok(id(proposal, [*a, *b], [0, 0])),
        (Some(proposal), Some([a, b, c, d])) => Ok(id(proposal, [*a, *b], [*c, *d])),
        _ => Err(LedgerError::Record(format!("a batch has a key of {} bytes", key.len()))),
    }
}

pub(super) fn task_key(id: BatchId, task_index: u16) -> [u8; 36] {
    let mut key = [0; 36];
    key[..32].copy_from_slice(id.proposal.as_slice());
    key[32..34].copy_from_slice(&id.index.to_be_bytes());
    key[34..].copy_from_slice(&task_index.to_be_bytes());
    key
}

/// Slot, proposal and index.
pub(super) fn slot_key(slot: Slot, id: BatchId) -> [u8; 42] {
    let mut key = [0; 42];
    key[..8].copy_from_slice(&slot.to_be_bytes());
    key[8..40].copy_from_slice(id.proposal.as_slice());
    key[40..].copy_from_slice(&id.index.to_be_bytes());
    key
}

pub(super) fn read_slot_key(key: &[u8; 42]) -> (Slot, BatchId) {
    let slot = Slot::from_be_bytes(std::array::from_fn(|at| key[at]));
    (slot, BatchId { proposal: B256::from_slice(&key[8..40]), index: u16::from_be_bytes([key[40], key[41]]) })
}

pub(super) fn encode(record: &impl serde::Serialize) -> Vec<u8> {
    // Plain data with text keys always serialises.
    serde_json::to_vec(record).unwrap_or_default()
}

pub(super) fn decode<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> Result<T, LedgerError> {
    serde_json::from_slice(bytes).map_err(|error| LedgerError::Record(error.to_string()))
}

/// Like [`decode`], within a transaction.
pub(super) fn decode_in_tx<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> Result<T, redb::Error> {
    serde_json::from_slice(bytes).map_err(|error| redb::Error::Corrupted(error.to_string()))
}

#[cfg(test)]
mod tests {
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("ledger", TASKS);
        assert_reads_released("ledger", BATCHES);
        assert_reads_released("ledger", SLOTS);
    }
}
