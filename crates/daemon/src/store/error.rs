//! Errors of a store.

use std::path::PathBuf;

use super::{Distrust, StoreIdentity};
use crate::owner;

/// Why a store cannot be opened, read or written.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The file belongs to another network, key or purpose.
    #[error("{} is the {found}, not the {expected}: point the configuration to the right file", path.display())]
    Foreign {
        path: PathBuf,
        /// The identity in the file.
        found: Box<StoreIdentity>,
        /// The expected identity.
        expected: Box<StoreIdentity>,
    },
    /// A newer release wrote the file.
    #[error("{} is the {found}, written by a newer release than this one, which knows {expected}: upgrade", path.display())]
    Newer {
        path: PathBuf,
        /// The identity in the file.
        found: Box<StoreIdentity>,
        /// The expected identity.
        expected: Box<StoreIdentity>,
    },
    /// An older release wrote the file, and this release cannot convert it.
    #[error("{} is the {found}, written by an older release; this one needs {expected}: there is no migration command; keep the file and report this error", path.display())]
    Older {
        path: PathBuf,
        /// The identity in the file.
        found: Box<StoreIdentity>,
        /// The expected identity.
        expected: Box<StoreIdentity>,
    },
    /// A database of another program.
    #[error("{} is a database of something else: point the configuration to the right file", path.display())]
    NotOurs { path: PathBuf },
    /// The file already exists.
    #[error("{} already exists", path.display())]
    Exists { path: PathBuf },
    /// The store and its marks contradict each other.
    #[error("{}: {why}", path.display())]
    Distrusted { path: PathBuf, why: Distrust },
    /// Another process has opened it.
    #[error("{} is in use by another process: stop that first. Two processes with one key would contradict each other", path.display())]
    InUse {
        /// The file.
        path: PathBuf,
    },
    /// The file is truncated, corrupted or not a database. The caller explains what to do, because that depends on
    /// the content.
    #[error("{} is damaged ({cause})", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        cause: String,
    },
    /// The file cannot be made or opened.
    #[error("cannot {action} {}: {cause}{}", path.display(), owner::remedy(path, cause))]
    File {
        /// The failed action.
        action: &'static str,
        path: PathBuf,
        #[source]
        cause: std::io::Error,
    },
    /// A read or a write failed.
    #[error("cannot {action} {}: {cause}", path.display())]
    Failed {
        /// The failed action.
        action: &'static str,
        path: PathBuf,
        /// The database's error.
        #[source]
        cause: Box<redb::Error>,
    },
    /// The group's commit failed: it is unknown whether this change and later ones are on disk.
    #[error("cannot commit to {}: {cause}", path.display())]
    Commit {
        path: PathBuf,
        /// The database's error, as one text for all callers of the group.
        cause: String,
    },
    /// The caller's change panicked, and nothing of it was written.
    #[error("a change to {} panicked; this is a bug", path.display())]
    Panicked { path: PathBuf },
    /// The writer has ended.
    #[error("the writer of {} has ended", path.display())]
    Closed { path: PathBuf },
}
