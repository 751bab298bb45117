//! The durable ledger: the state of every proposed task.
//!
//! It has three tables. `tasks` has one row per proposed task, which ends exactly once ([`TaskState`]). `batches`
//! holds what is needed to continue after a crash with every batch that has not completely ended: its bytes, its
//! certificate, its transactions. A batch that was voted on in parts has a row per certificate ([`PartId`]), and
//! each of its tasks belongs to one of them. `slots` finds the oldest batches, which are forgotten after a while. A
//! start loads only open batches.
//!
//! Writes are synced before they return (group commit in [`ditto_daemon::store`]). Each change of state is decided
//! inside the write transaction, by the state on disk, so two concurrent changes cannot both end a task. Only an
//! endpoint's acceptance of a stored transaction is not written.

mod accepted;
mod certificate;
mod foreign;
mod forget;
mod index;
mod record;
mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::Address;
pub use certificate::Recorded;
use ditto_daemon::store::{ReadableTable, Store, StoreError, StoreIdentity, WriteTransaction, Writer, redb};
use ditto_protocol::clock::{Clock, Slot, SystemClock};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::proposal::BatchId;
use ditto_protocol::task::Occurrence;
use ditto_protocol::wire;
use ditto_tx::Submission;
use index::Index;
use parking_lot::{Mutex, MutexGuard};
pub use record::{BatchRecord, CertificateRecord, TaskRecord, TaskState, Unfinished};
use table::{
    BATCHES, SLOTS, TASKS, batch_key, batch_record, decode, encode, move_tasks, open_tasks, put_batch, read_batch_key,
    slot_key, task_key,
};
use tokio_util::sync::CancellationToken;

use crate::batch::{Batch, Certified, PartId};
use crate::config::LedgerConfig;

const FILE: &str = "ledger.redb";
const SCHEMA: u32 = 1;

/// Why the ledger cannot be opened, read or written.
#[derive(Debug, thiserror::Error)]
pub enum LedgerError {
    /// The ledger cannot be read. Unlike an operator's journal, it does not protect signatures: its content is on the
    /// chain, or will be tried again.
    #[error(
        "{} is damaged ({cause}). Restore a backup. Or move the file away while the aggregator is stopped and its \
         submitter has no pending transaction: the next start creates a new one. Open batches are proposed again, \
         and nothing executes twice", path.display()
    )]
    Damaged {
        /// The file.
        path: PathBuf,
        /// The cause.
        cause: String,
    },
    /// An error of the store.
    #[error(transparent)]
    Store(StoreError),
    /// A record that this release cannot read.
    #[error("the ledger holds a record that cannot be read: {0}")]
    Record(String),
}

impl From<StoreError> for LedgerError {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Damaged { path, cause } => Self::Damaged { path, cause },
            error => Self::Store(error),
        }
    }
}

/// A task that changed its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskTransition {
    /// The slot in which it was proposed.
    pub slot: Slot,
    /// The occurrence that it executes.
    pub task: Occurrence,
    /// Its new state.
    pub state: TaskState,
}

/// The ledger. Clones write to the same file.
#[derive(Clone)]
pub struct Ledger {
    writer: Writer,
    domain: SigningDomain,
    config: LedgerConfig,
    index: Arc<Mutex<Index>>,
    /// The parts whose submission is stored as prepared, and has been sent since.
    accepted: Arc<Mutex<BTreeSet<PartId>>>,
    written_off: Arc<[TaskTransition]>,
}

/// The identity of a ledger: its network, contracts and submitter.
#[must_use]
pub fn identity(network: &str, domain: &SigningDomain, submitter: Address) -> StoreIdentity {
    StoreIdentity {
        network: format!("{network} (eip155:{}/{})", domain.chain_id, domain.attestation_center),
        key: submitter.to_string(),
        kind: "ledger".to_owned(),
        schema: SCHEMA,
    }
}

impl Ledger {
    /// Opens the ledger in this directory, and loads the open batches. An open batch that another release wrote and
    /// this one cannot read ends here: [`Ledger::written_off`].
    ///
    /// # Errors
    /// When the file belongs to another network or submitter, is in use or damaged, or an open record cannot be
    /// read.
    pub fn open(
        directory: &Path,
        identity: &StoreIdentity,
        domain: SigningDomain,
        config: &LedgerConfig,
    ) -> Result<Self, LedgerError> {
        let store = Arc::new(Store::open(directory.join(FILE), identity)?);
        let written_off = store.write(|tx| {
            tx.open_table(BATCHES)?;
            forget::backfill_slot_index(tx)?;
            foreign::write_off(tx, SystemClock.now_ms())
        })?;
        let writer = Writer::start("ledger", store, &config.writer)?;
        let index = Arc::default();
        let written_off = written_off.into();
        let ledger = Self { writer, domain, config: *config, index, accepted: Arc::default(), written_off };
        for unfinished in ledger.unfinished()? {
            let id = unfinished.id();
            let end = unfinished.batch.valid_until();
            let open = ledger.states(id)?.into_iter().filter(|(_, state)| !state.is_end());
            for (task_index, _) in open {
                if let Some(nonce) = unfinished.batch.nonces().nth(usize::from(task_index)) {
                    ledger.index().add(id, end, task_index, nonce);
                }
            }
        }
        Ok(ledger)
    }

    /// Cancelled when the ledger accepts no more changes; see [`Writer::failed`].
    #[must_use]
    pub fn failed(&self) -> CancellationToken {
        self.writer.failed()
    }

    /// Records a batch's tasks as proposed. Returns `false` if they were already recorded.
    ///
    /// # Errors
    /// When the change is not on disk.
    pub async fn propose(&self, batch: &Batch, since_block: u64) -> Result<bool, LedgerError> {
        let record = BatchRecord {
            wire: wire::encode_batch(&batch.proposed).map_err(|e| LedgerError::Record(e.to_string()))?.into(),
            valid_until: batch.valid_until(),
            since_block,
            seen_ms: batch.seen_ms,
            certificate: None,
            powerless: false,
            submission: None,
            notes: BTreeMap::new(),
        };
        let id = batch.id;
        let slot = slot_key(batch.slot(), batch.id);
        let mut tasks = Vec::with_capacity(batch.hashes.len());
        for ((task_index, task), hash) in (0u16..).zip(&batch.proposed.tasks).zip(&batch.hashes) {
            let record = TaskRecord {
                batch: id,
                place: task_index,
                part: 0,
                slot: batch.slot(),
                occurrence: task.occurrence,
                user_op_hash: *hash,
                proposed_ms: batch.seen_ms,
                ended_ms: 0,
                state: TaskState::Proposed,
            };
            tasks.push((task_key(id, task_index), record));
        }
        let is_new = self
            .writer
            .write(move |tx| {
                let mut table = tx.open_table(TASKS)?;
                if table.get(task_key(id, 0).as_slice())?.is_some() {
                    return Ok(false);
                }
                for (key, task) in &tasks {
                    table.insert(key.as_slice(), encode(task).as_slice())?;
                }
                tx.open_table(SLOTS)?.insert(&slot, (record.valid_until, tasks.len() as u64))?;
                put_batch(tx, id.into(), &record)?;
                Ok(true)
            })
            .await?;
        if is_new {
            let mut index = self.index();
            for (task_index, nonce) in (0u16..).zip(batch.nonces()) {
                index.add(id.into(), batch.valid_until(), task_index, nonce);
            }
        }
        Ok(is_new)
    }

    /// Records the state of a submission. With the first one, its tasks become submitted.
    ///
    /// # Errors
    /// When the change is not on disk. Then nothing may be sent.
    pub async fn submit(&self, id: PartId, submission: &Submission) -> Result<(), LedgerError> {
        let key = batch_key(id);
        let stored =
            self.writer.store().get(BATCHES, key.as_slice(), |row| accepted::is_stored_as_prepared(row, submission))?;
        // The whole batch has ended, usually by this submission: there is nothing to record, and no sync to wait
        // for.
        let Some(is_prepared) = stored.transpose()? else { return Ok(()) };
        if is_prepared {
            self.accepted.lock().insert(id);
            return Ok(());
        }
        self.accepted.lock().remove(&id);
        let submission = submission.clone();
        let change = move |tx: &WriteTransaction| {
            let Some(mut record) = batch_record(tx, id)? else { return Ok(()) };
            // Its certificate was replaced by others. If it is sent nevertheless, the gap in the nonces is found
            // after a crash.
            let Some(certificate) = record.certificate.clone() else { return Ok(()) };
            record.submission = Some(submission.clone());
            record.powerless = false;
            put_batch(tx, id, &record)?;
            let indices = (0u16..).take(certificate.verdicts.len()).filter(|index| certificate.decides(*index));
            move_tasks(tx, indices.map(|index| (id.batch, index, TaskState::Submitted)), 0).map(drop)
        };
        Ok(self.writer.write(change).await?)
    }

    /// Records why tasks have not been executed so far.
    ///
    /// # Errors
    /// When the change is not on disk.
    pub async fn note(&self, id: PartId, notes: BTreeMap<u16, String>) -> Result<(), LedgerError> {
        let change = move |tx: &WriteTransaction| {
            let Some(mut record) = batch_record(tx, id)? else { return Ok(()) };
            record.notes.extend(notes.clone());
            put_batch(tx, id, &record)
        };
        Ok(self.writer.write(change).await?)
    }

    /// Ends tasks of a batch, by index. An executed operation supersedes every other operation with its nonce, in
    /// any open batch. Returns the tasks that ended now; tasks that had already ended stay unchanged.
    ///
    /// # Errors
    /// When the change is not on disk.
    pub async fn end(
        &self,
        batch: &Batch,
        ends: Vec<(u16, TaskState)>,
        now_ms: u64,
    ) -> Result<Vec<TaskTransition>, LedgerError> {
        let mut changes: Vec<(BatchId, u16, TaskState)> =
            ends.iter().map(|(task_index, state)| (batch.id, *task_index, state.clone())).collect();
        {
            let index = self.index();
            for (task_index, state) in &ends {
                if let TaskState::Executed { tx } = state
                    && let Some(nonce) = batch.nonces().nth(usize::from(*task_index))
                    && let Some(others) = index.by_nonce.get(&nonce)
                {
                    let others = others.iter().filter(|other| **other != (batch.id, *task_index));
                    changes
                        .extend(others.map(|(id, task_index)| (*id, *task_index, TaskState::Superseded { tx: *tx })));
                }
            }
        }
        let ended = self
            .writer
            .write(move |tx| {
                let ended = move_tasks(tx, changes.iter().cloned(), now_ms)?;
                let parts = ended.iter().map(|(task, _)| PartId { batch: task.batch, part: task.part });
                let batches: BTreeSet<PartId> = parts.collect();
                for id in batches {
                    if !open_tasks(tx, id.batch)?.iter().any(|task| task.part == id.part) {
                        tx.open_table(BATCHES)?.remove(batch_key(id).as_slice())?;
                    }
                }
                Ok(ended)
            })
            .await?;
        let mut index = self.index();
        for (task, _) in &ended {
            index.remove(PartId { batch: task.batch, part: task.part }, task.place);
        }
        drop(index);
        self.prune_accepted();
        Ok(ended.into_iter().map(|(_, moved)| moved).collect())
    }

    /// The open batches and parts whose validity ended before this second.
    #[must_use]
    pub fn overdue(&self, before: u64) -> Vec<PartId> {
        let index = self.index();
        index.by_end.iter().take_while(|(end, _)| *end < before).map(|(_, id)| *id).collect()
    }

    /// The open batches and parts with an operation that has the same account and nonce as one of this batch,
    /// possibly including the batch itself.
    #[must_use]
    pub fn twins(&self, batch: &Batch) -> Vec<PartId> {
        let index = self.index();
        let holders = batch.nonces().filter_map(|nonce| index.by_nonce.get(&nonce)).flatten();
        let batches: BTreeSet<BatchId> = holders.map(|(id, _)| *id).collect();
        index.by_end.iter().map(|(_, id)| *id).filter(|id| batches.contains(&id.batch)).collect()
    }

    /// Number of open batches, including parts.
    #[must_use]
    pub fn open_batches(&self) -> usize {
        self.index().by_end.len()
    }

    /// Reads an open batch, or a part of it.
    ///
    /// # Errors
    /// When the record cannot be read.
    pub fn batch(&self, id: PartId) -> Result<Option<Unfinished>, LedgerError> {
        let record = self.writer.store().get(BATCHES, batch_key(id).as_slice(), <[u8]>::to_vec)?;
        record.map(|bytes| self.restore(id, &bytes, None)).transpose()
    }

    /// Reads the open tasks of a certificate's part, reusing its batch's computed hashes.
    ///
    /// # Errors
    /// When the record cannot be read.
    pub fn part_of(&self, certified: &Certified) -> Result<Option<Unfinished>, LedgerError> {
        let id = certified.id();
        let record = self.writer.store().get(BATCHES, batch_key(id).as_slice(), <[u8]>::to_vec)?;
        record.map(|bytes| self.restore(id, &bytes, Some(&certified.batch))).transpose()
    }

    /// The states of a part's tasks, by index, without tasks that belong to another part.
    ///
    /// # Errors
    /// When the records cannot be read.
    pub fn states(&self, id: PartId) -> Result<BTreeMap<u16, TaskState>, LedgerError> {
        let rows = self.writer.store().read(|tx| {
            let from = task_key(id.batch, 0);
            let to = task_key(id.batch, u16::MAX);
            let table = tx.open_table(TASKS)?;
            table
                .range(from.as_slice()..=to.as_slice())?
                .map(|row| Ok(row?.1.value().to_vec()))
                .collect::<Result<Vec<_>, redb::Error>>()
        })?;
        let tasks = rows.iter().map(|row| decode::<TaskRecord>(row)).collect::<Result<Vec<_>, _>>()?;
        Ok(tasks.into_iter().filter(|task| task.part == id.part).map(|task| (task.place, task.state)).collect())
    }

    /// Reads all open batches and parts, at the start.
    ///
    /// # Errors
    /// When a record cannot be read.
    pub fn unfinished(&self) -> Result<Vec<Unfinished>, LedgerError> {
        let rows = self.writer.store().read(|tx| {
            let table = tx.open_table(BATCHES)?;
            table
                .iter()?
                .map(|row| row.map(|(key, value)| (key.value().to_vec(), value.value().to_vec())).map_err(Into::into))
                .collect::<Result<Vec<_>, redb::Error>>()
        })?;
        rows.iter().map(|(key, value)| self.restore(read_batch_key(key)?, value, None)).collect()
    }

    /// Reads every task, in no particular order.
    ///
    /// # Errors
    /// When a record cannot be read.
    pub fn tasks(&self) -> Result<Vec<TaskRecord>, LedgerError> {
        tasks(self.writer.store())
    }

    /// Decodes a stored part. `decoded_batch` saves decoding and hashing its batch again.
    fn restore(&self, id: PartId, bytes: &[u8], decoded_batch: Option<&Arc<Batch>>) -> Result<Unfinished, LedgerError> {
        let record: BatchRecord = decode(bytes)?;
        let batch = match decoded_batch {
            Some(batch) => batch.clone(),
            None => {
                let proposed = wire::decode_batch(&record.wire).map_err(|e| LedgerError::Record(e.to_string()))?;
                Arc::new(Batch::new(&self.domain, id.batch, proposed, record.seen_ms))
            }
        };
        let certified =
            record.certificate.map(|certificate| certificate::restore(&batch, id.part, &certificate)).transpose()?;
        Ok(Unfinished {
            batch,
            part: id.part,
            certified: certified.map(Arc::new),
            powerless: record.powerless,
            submission: record.submission.map(|stored| self.with_acceptance(id, stored)),
            since_block: record.since_block,
            notes: record.notes,
        })
    }

    fn index(&self) -> MutexGuard<'_, Index> {
        self.index.lock()
    }
}

/// The path of the ledger in a state directory.
#[must_use]
pub fn path(state_dir: &Path) -> PathBuf {
    state_dir.join(FILE)
}

/// Lists every task in the ledger of this directory. No aggregator may run on it at the same time.
///
/// # Errors
/// When the file belongs to another network or submitter, is in use or damaged.
pub fn list(directory: &Path, identity: &StoreIdentity) -> Result<Vec<TaskRecord>, LedgerError> {
    let path = path(directory);
    if !path.exists() {
        return Ok(Vec::new());
    }
    let mut tasks = tasks(&Store::open(path, identity)?)?;
    tasks.sort_by_key(|task| (task.slot, task.proposed_ms, task.batch, task.place));
    Ok(tasks)
}

fn tasks(store: &Store) -> Result<Vec<TaskRecord>, LedgerError> {
    store.read(|tx| match tx.open_table(TASKS) {
        // One by one, because there may be millions.
        Ok(table) => table.iter()?.map(|line| Ok(decode(line?.1.value()))).collect(),
        Err(redb::TableError::TableDoesNotExist(_)) => Ok(Ok(Vec::new())),
        Err(error) => Err(error.into()),
    })?
}

#[cfg(test)]
mod tests;
