//! Open batches of another release: after an upgrade, their messages may have a version that this release cannot
//! read.
//!
//! A batch is open for a few slots, so an upgrade affects few of them. Their tasks are written off, with the
//! reason. An operation that was already sent may still execute: then the reason names the transaction to look for.
//! The operators carry the others over to later slots, as after any expiry.

use ditto_daemon::store::{ReadableTable, WriteTransaction, redb};
use ditto_protocol::wire;

use super::record::{BatchRecord, TaskState};
use super::table::{BATCHES, batch_key, decode_in_tx, move_tasks, open_tasks, read_batch_key};
use super::{Ledger, TaskTransition};
use crate::batch::PartId;

impl Ledger {
    /// The tasks that were written off when this ledger was opened, because this release cannot read their batches.
    #[must_use]
    pub fn written_off(&self) -> &[TaskTransition] {
        &self.written_off
    }
}

/// Ends the batches that this release cannot read.
pub(super) fn write_off(tx: &WriteTransaction, now_ms: u64) -> Result<Vec<TaskTransition>, redb::Error> {
    let mut written_off = Vec::new();
    for (id, reason) in unreadable(tx)? {
        let part_tasks = open_tasks(tx, id.batch)?.into_iter().filter(|task| task.part == id.part);
        let ends = part_tasks.map(|task| (id.batch, task.place, TaskState::Expired { reason: reason.clone() }));
        let ended = move_tasks(tx, ends, now_ms)?;
        tx.open_table(BATCHES)?.remove(batch_key(id).as_slice())?;
        tracing::warn!(batch = %id, tasks = ended.len(), reason, "writing off an open batch of another release");
        written_off.extend(ended.into_iter().map(|(_, transition)| transition));
    }
    Ok(written_off)
}

/// The open parts whose batch has another version, and why their tasks end.
fn unreadable(tx: &WriteTransaction) -> Result<Vec<(PartId, String)>, redb::Error> {
    let table = tx.open_table(BATCHES)?;
    let mut unreadable = Vec::new();
    for entry in table.iter()? {
        let (key, value) = entry?;
        // A damaged entry is not from another release: loading the open batches will report it.
        let (Ok(id), Ok(record)) = (read_batch_key(key.value()), decode_in_tx::<BatchRecord>(value.value())) else {
            continue;
        };
        if let Some(version) = record.wire.first().filter(|version| **version != wire::VERSION) {
            unreadable.push((id, reason(*version, &record)));
        }
    }
    Ok(unreadable)
}

fn reason(version: u8, record: &BatchRecord) -> String {
    let last = record.submission.as_ref().and_then(|submission| submission.signed.last());
    let sent = last.map_or_default(|signed| format!("; transaction {} may have executed it", signed.hash));
    format!("other_release: its batch has wire version {version}, and this release speaks {}{sent}", wire::VERSION)
}
