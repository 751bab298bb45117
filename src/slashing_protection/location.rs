//! Notices when the open journal is no longer the one at its path.
//!
//! Writes to a deleted file still succeed, but no later start finds them. And the path's lock is free, so a second process
//! could sign with another journal. Both also hold after the directory was moved.
//!
//! A directory that became read-only or unreadable keeps its files. They still record every signature, so signing continues.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

use ditto_daemon::store::StoreError;

/// An open file, and the path at which a start looks for it.
pub(super) struct Location {
    path: PathBuf,
    /// Device and inode. No other file gets them while this one is open.
    id: (u64, u64),
}

#[derive(Debug, thiserror::Error)]
#[error("it was deleted, moved or replaced while the operator was running, so nothing more is signed")]
struct Vanished;

impl Location {
    /// Remembers the file that has just been opened at this path.
    pub(super) fn record(path: PathBuf) -> Result<Self, StoreError> {
        match fs::metadata(&path) {
            Ok(file) => Ok(Self { id: (file.dev(), file.ino()), path }),
            Err(cause) => Err(StoreError::File { action: "look for", path, cause }),
        }
    }

    /// Fails if the path leads to another file, or to none.
    pub(super) fn verify(&self) -> Result<(), StoreError> {
        let has_vanished = match fs::metadata(&self.path) {
            Ok(file) => (file.dev(), file.ino()) != self.id,
            Err(error) => matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory),
        };
        if has_vanished {
            return Err(StoreError::File { action: "use", path: self.path.clone(), cause: io::Error::other(Vanished) });
        }
        Ok(())
    }
}
