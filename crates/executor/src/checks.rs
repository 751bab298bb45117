//! Per-block records of the workflows that were due while other executors were on duty.
//!
//! An executor may run any workflows in its turn, or none, and the chain does not record which were due. The other
//! executors run the same checks at the same blocks, so their records allow its performance to be judged later.
//!
//! Each record is one value in a redb file, and is synced before the next one is written. The oldest records are pruned
//! when the total size exceeds the limit. [`SCHEMA`] is the format version. The file also holds the executor's totals.

use std::path::Path;
use std::sync::{Arc, OnceLock};

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolValue;
use ditto_daemon::store::{
    ReadableTable, ReadableTableMetadata, Store, StoreError, StoreIdentity, TableDefinition, WriteTransaction, Writer,
    WriterConfig, redb,
};

use crate::contracts::Workflow;
use crate::situation::Slot;

const SCHEMA: u32 = 1;
const FILE: &str = "checks.redb";
/// Block -> the ABI encoding of its [`Record`].
const CHECKS: TableDefinition<'static, u64, &[u8]> = TableDefinition::new("checks");

alloy::sol! {
    struct Item { address vault; uint256 id; }
    struct Record {
        bytes32 parent;
        uint32 epoch;
        uint64 first;
        uint64 last;
        address executor;
        address operator;
        Item[] due;
    }
}

/// The workflows that would have succeeded in a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// The block that the transaction could have been in.
    pub block: u64,
    /// The hash of the parent block, whose state was used.
    pub parent: B256,
    /// The turn that contains this block.
    pub slot: Slot,
    /// The signer on duty and its operator; zeros if no executor was on duty.
    pub executor: Address,
    pub operator: Address,
    pub due: Vec<Workflow>,
}

impl Check {
    fn encode(&self) -> Vec<u8> {
        let item = |workflow: &Workflow| Item { vault: workflow.vaultAddress, id: workflow.workflowId };
        let due = self.due.iter().map(item).collect();
        let Self { parent, slot: Slot { epoch, first, last }, executor, operator, .. } = *self;
        Record { parent, epoch, first, last, executor, operator, due }.abi_encode()
    }

    fn decode(block: u64, bytes: &[u8]) -> Option<Self> {
        let Record { parent, epoch, first, last, executor, operator, due } = Record::abi_decode(bytes).ok()?;
        let workflow = |item: Item| Workflow { vaultAddress: item.vault, workflowId: item.id };
        let due = due.into_iter().map(workflow).collect();
        Some(Self { block, parent, slot: Slot { epoch, first, last }, executor, operator, due })
    }
}

/// The records on the disk.
pub struct Checks {
    writer: Writer,
    /// Bytes of all records, without the file's own overhead.
    bytes: u64,
    max_bytes: u64,
}

impl Checks {
    /// Opens the records of a signer, below a directory.
    ///
    /// # Errors
    /// On a disk error, or if the file belongs to another executor or a later release.
    pub fn open(
        directory: &Path,
        chain: u64,
        entry_point: Address,
        signer: Address,
        max_bytes: u64,
    ) -> Result<Self, StoreError> {
        let path = directory.join(signer.to_string()).join(FILE);
        let identity = StoreIdentity {
            network: format!("eip155:{chain}/{entry_point}"),
            key: signer.to_string(),
            kind: "executor's checks".into(),
            schema: SCHEMA,
        };
        // A disk failure does not stop the executor, so the store must recover by itself.
        let writer = Writer::reopening("executor_checks", &WriterConfig::default(), move || open(&path, &identity))?;
        let bytes = writer.store().read(|tx| match tx.open_table(CHECKS) {
            Ok(table) => table.iter()?.try_fold(0, |sum, entry| Ok(sum + entry?.1.value().len() as u64)),
            Err(redb::TableError::TableDoesNotExist(_)) => Ok(0),
            Err(error) => Err(error.into()),
        })?;
        Ok(Self { writer, bytes, max_bytes })
    }

    /// Writes to the same file.
    #[must_use]
    pub fn writer(&self) -> Writer {
        self.writer.clone()
    }

    /// Stores a check, replacing an earlier one for a block that a reorganisation removed.
    ///
    /// # Errors
    /// If the write fails.
    pub async fn keep(&mut self, check: &Check) -> Result<(), StoreError> {
        let block = check.block;
        let record = check.encode();
        let before = self.bytes;
        let max_bytes = self.max_bytes;
        self.bytes = self.writer.write(move |tx| put(tx, block, &record, before, max_bytes)).await?;
        Ok(())
    }

    /// The check of a block.
    ///
    /// # Errors
    /// When the database fails.
    pub fn of(&self, block: u64) -> Result<Option<Check>, StoreError> {
        let read = self.writer.store().get(CHECKS, block, |record| Check::decode(block, record))?;
        Ok(read.flatten())
    }
}

/// Opens the file. A damaged file is moved aside, because execution does not depend on it.
fn open(path: &Path, identity: &StoreIdentity) -> Result<Store, StoreError> {
    match Store::open(path, identity) {
        Err(error @ StoreError::Damaged { .. }) => {
            tracing::warn!(%error, "the checks database is damaged; starting a new one");
            // If it cannot be renamed, opening reports the error again.
            drop(std::fs::rename(path, path.with_extension("damaged")));
            Store::open(path, identity)
        }
        opened => opened,
    }
}

/// Read access to the checks of an executor, for other parts of its process. They may have it before the executor starts, and
/// see no checks until then. Cheap to clone.
#[derive(Clone, Default)]
pub struct Records(Arc<OnceLock<Writer>>);

impl Records {
    /// Exposes these checks to readers. Only the first call has an effect: a process has one executor.
    pub fn show(&self, checks: &Checks) {
        self.0.get_or_init(|| checks.writer.clone());
    }

    /// The checks of these blocks, in their order.
    ///
    /// # Errors
    /// When the database fails.
    pub async fn between(&self, from: u64, to: u64) -> Result<Vec<Check>, StoreError> {
        let Some(writer) = self.0.get().cloned() else { return Ok(Vec::new()) };
        let read = move || {
            writer.store().read(|tx| {
                let table = match tx.open_table(CHECKS) {
                    Err(redb::TableError::TableDoesNotExist(_)) => return Ok(Vec::new()),
                    opened => opened?,
                };
                let mut checks = Vec::new();
                for entry in table.range(from..=to)? {
                    let (block, record) = entry?;
                    checks.extend(Check::decode(block.value(), record.value()));
                }
                Ok(checks)
            })
        };
        // Thousands of records take some milliseconds. The task ends early only when the process does.
        tokio::task::spawn_blocking(read).await.unwrap_or_else(|_ended| Ok(Vec::new()))
    }
}

/// Stores a record, and returns the new total size in bytes.
fn put(tx: &WriteTransaction, block: u64, record: &[u8], before: u64, max_bytes: u64) -> Result<u64, redb::Error> {
    let mut table = tx.open_table(CHECKS)?;
    // The table is also empty if a damaged file was replaced, and then the earlier total is stale.
    let before = if table.is_empty()? { 0 } else { before };
    let replaced = table.insert(block, record)?.map_or(0, |old| old.value().len() as u64);
    let mut bytes = before + record.len() as u64 - replaced;
    while bytes > max_bytes {
        let Some((_, oldest)) = table.pop_first()? else { break };
        bytes -= oldest.value().len() as u64;
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::U256;
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;

    const SIGNER: Address = Address::repeat_byte(1);

    fn open(directory: &Path, most: u64) -> Result<Checks, StoreError> {
        Checks::open(directory, 1, Address::repeat_byte(2), SIGNER, most)
    }

    fn check(block: u64, due: u64) -> Check {
        let workflow = |id| Workflow { vaultAddress: Address::repeat_byte(3), workflowId: U256::from(id) };
        let slot = Slot { epoch: 2, first: block, last: block + 7 };
        let (executor, operator) = (Address::repeat_byte(4), Address::repeat_byte(5));
        let due = (0..due).map(workflow).collect();
        Check { block, parent: B256::with_last_byte(7), slot, executor, operator, due }
    }

    #[tokio::test]
    async fn checks_survive_a_restart_and_the_latest_wins() {
        let directory = tempfile::tempdir().unwrap();
        let mut checks = open(directory.path(), 1 << 20).unwrap();
        checks.keep(&check(10, 2)).await.unwrap();
        checks.keep(&check(10, 3)).await.unwrap();
        checks.keep(&check(11, 0)).await.unwrap();
        let (bytes, records) = (checks.bytes, Records::default());
        assert!(records.between(0, 99).await.unwrap().is_empty(), "of no executor");
        records.show(&checks);
        assert_eq!(records.between(10, 10).await.unwrap(), [check(10, 3)]);
        assert_eq!(records.between(0, 99).await.unwrap().len(), 2);
        drop((checks, records));
        let checks = open(directory.path(), 1 << 20).unwrap();
        assert_eq!((checks.of(10).unwrap(), checks.of(11).unwrap()), (Some(check(10, 3)), Some(check(11, 0))));
        assert_eq!((checks.of(12).unwrap(), checks.bytes), (None, bytes));
    }

    #[tokio::test]
    async fn the_oldest_records_are_pruned() {
        let directory = tempfile::tempdir().unwrap();
        let size = check(0, 4).encode().len() as u64;
        let mut checks = open(directory.path(), 3 * size).unwrap();
        for block in 1..=5 {
            checks.keep(&check(block, 4)).await.unwrap();
        }
        let kept: Vec<u64> = (1..=5).filter(|block| checks.of(*block).unwrap().is_some()).collect();
        assert_eq!((kept, checks.bytes), (vec![3, 4, 5], 3 * size));
        drop(checks);
        // A lower limit holds from the next check on.
        let mut checks = open(directory.path(), size).unwrap();
        checks.keep(&check(6, 4)).await.unwrap();
        assert!(checks.of(5).unwrap().is_none() && checks.of(6).unwrap().is_some());
    }

    #[test]
    fn a_damaged_file_is_moved_aside_and_a_foreign_file_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(SIGNER.to_string()).join(FILE);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, "not a database").unwrap();
        open(directory.path(), 1).unwrap();
        assert!(path.with_extension("damaged").exists());
        assert!(Checks::open(directory.path(), 2, Address::repeat_byte(2), SIGNER, 1).is_err(), "of another chain");
    }

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("checks", CHECKS);
    }
}
