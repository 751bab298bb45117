//! A file beside the journal that says whose it is.
//!
//! The journal's own identity cannot be read while it is locked, damaged or lost. This copy then stops the commands of
//! another network from touching it. A readable journal takes precedence, and rewrites the copy.

use std::fs;
use std::path::{Path, PathBuf};

use ditto_daemon::store::{StoreError, StoreIdentity};
use ditto_keys::keystore;

/// The file's path. It holds the consensus key, a line break and the network.
fn file(journal: &Path) -> PathBuf {
    journal.with_extension("redb.owner")
}

/// Records the identity of a journal that has just been opened. Signing is safe without it, so a failure is not fatal.
pub(super) fn record(journal: &Path, identity: &StoreIdentity) {
    let path = file(journal);
    let content = format!("{}\n{}", identity.key, identity.network);
    if fs::read_to_string(&path).is_ok_and(|found| found == content) {
        return;
    }
    if let Err(error) = keystore::replace(&path, content.as_bytes()) {
        tracing::warn!(%error, "cannot record the journal's network");
    }
}

/// The recorded key and network, if the network is not this one.
pub(super) fn other_than(journal: &Path, network: &str) -> Option<(String, String)> {
    let content = fs::read_to_string(file(journal)).ok()?;
    let (key, found) = content.split_once('\n')?;
    (found != network).then(|| (key.to_owned(), found.to_owned()))
}

/// Refuses an unreadable journal that belongs to another network.
pub(super) fn check(journal: &Path, expected: &StoreIdentity) -> Result<(), StoreError> {
    let Some((key, network)) = other_than(journal, &expected.network) else { return Ok(()) };
    let found = Box::new(StoreIdentity { network, key, ..expected.clone() });
    Err(StoreError::Foreign { path: journal.to_owned(), found, expected: Box::new(expected.clone()) })
}
