//! The attester's signing journal, which keeps a key from signing both verdicts on one task.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use alloy::hex;
use alloy::primitives::{B256, keccak256};
use alloy::sol_types::SolValue;
use ditto_daemon::owner;
use ditto_daemon::store::{Distrust, Store, StoreError, StoreIdentity, TableDefinition};

use crate::bls::PublicKey;
use crate::message::Verdict;

/// `isApproved` by task hash. The hash covers no chain or contract, and Othentic does not publish what its slashing
/// compares, so a verdict binds the key everywhere.
const VERDICTS: TableDefinition<'static, [u8; 32], bool> = TableDefinition::new("verdicts");
/// Longest wait for other processes. Each holds the journal for a few disk syncs.
const LOCK_TIMEOUT: Duration = Duration::from_secs(60);
const LOCK_POLL: Duration = Duration::from_millis(20);

#[derive(Debug, thiserror::Error)]
pub(crate) enum JournalError {
    #[error(
        "this key already voted to {recorded} task {task}. Signing both verdicts can be slashed, so nothing was signed"
    )]
    Conflict { task: B256, recorded: Verdict },
    #[error("cannot use {}: {cause}; `--state-dir` must be a writable directory", path.display())]
    Lock { path: PathBuf, cause: io::Error },
    #[error("another process has held {} for {LOCK_TIMEOUT:?}, so nothing was signed; try again", path.display())]
    Busy { path: PathBuf },
    #[error(
        "{0}. Earlier votes are unknown, so nothing was signed. Restore the latest journal and its marks, or move both \
         away and vote only on new tasks"
    )]
    Untrusted(StoreError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// One key's journal. Other processes wait until it is dropped.
pub(crate) struct Journal {
    store: Store,
    // Declared last, so that the store is closed before the lock is released.
    _lock: File,
}

impl Journal {
    /// Opens or creates the key's journal in this directory.
    pub(crate) fn open(directory: &Path, key: &PublicKey) -> Result<Self, JournalError> {
        let key_hash = keccak256(key.words().abi_encode());
        let path = directory.join(format!("votes-{}.redb", hex::encode(&key_hash[..8])));
        let lock = lock(directory, path.with_extension("lock"))?;
        let identity = StoreIdentity {
            network: "othentic".into(),
            key: key_hash.to_string(),
            kind: "vote journal".into(),
            schema: 1,
        };
        let store = match Store::open_with_marks(&path, &identity) {
            Err(StoreError::Distrusted { why: Distrust::Absent, .. }) => {
                Store::create_with_marks(&path, &identity, |_| Ok(()))?
            }
            Err(error @ (StoreError::Distrusted { .. } | StoreError::Damaged { .. })) => {
                return Err(JournalError::Untrusted(error));
            }
            opened => opened?,
        };
        Ok(Self { store, _lock: lock })
    }

    /// The journal's path, if this process created it.
    pub(crate) fn created(&self) -> Option<&Path> {
        self.store.is_new().then(|| self.store.path())
    }

    /// Returns when the verdict is on disk. Repeating a verdict is allowed.
    pub(crate) fn record(&self, task: B256, verdict: Verdict) -> Result<(), JournalError> {
        match self.store.get(VERDICTS, task.0, Verdict::from_approved)? {
            Some(recorded) if recorded == verdict => Ok(()),
            Some(recorded) => Err(JournalError::Conflict { task, recorded }),
            None => Ok(self.store.write(|tx| {
                tx.open_table(VERDICTS)?.insert(task.0, verdict.is_approved())?;
                Ok(())
            })?),
        }
    }
}

/// The store's own lock refuses a second process, and does not cover creating the store together with its marks.
fn lock(directory: &Path, path: PathBuf) -> Result<File, JournalError> {
    owner::create_dir_all(directory, 0o700).map_err(|cause| JournalError::Lock { path: directory.into(), cause })?;
    let failed = |cause| JournalError::Lock { path: path.clone(), cause };
    let file = owner::open_or_create(OpenOptions::new().write(true), &path).map_err(failed)?;
    let deadline = Instant::now() + LOCK_TIMEOUT;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::WouldBlock) if Instant::now() < deadline => std::thread::sleep(LOCK_POLL),
            Err(TryLockError::WouldBlock) => return Err(JournalError::Busy { path }),
            Err(TryLockError::Error(cause)) => return Err(failed(cause)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{assert_matches, fs};

    use ditto_fixtures::stores::assert_reads_released;

    use super::*;
    use crate::bls::SecretKey;

    #[test]
    fn a_journal_that_was_rolled_back_damaged_or_deleted_is_refused() {
        let (directory, key) = (tempfile::tempdir().unwrap(), SecretKey::derive("0x01").public());
        let open = || Journal::open(directory.path(), &key);
        let path = open().unwrap().created().unwrap().to_owned();
        let backup = fs::read(&path).unwrap();
        open().unwrap().record(B256::ZERO, Verdict::Reject).unwrap();
        let conflict = open().unwrap().record(B256::ZERO, Verdict::Approve);
        assert_matches!(conflict, Err(JournalError::Conflict { recorded: Verdict::Reject, .. }));

        fs::write(&path, backup).unwrap();
        assert!(matches!(open(), Err(JournalError::Untrusted(_))));
        fs::write(&path, "").unwrap();
        assert!(matches!(open(), Err(JournalError::Untrusted(_))));
        fs::remove_file(&path).unwrap();
        assert!(matches!(open(), Err(JournalError::Untrusted(_))));
    }

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("othentic", VERDICTS);
    }
}
