//! Durable stores, for data that must survive a crash.
//!
//! A store is one redb file. It records the network, key and purpose to which it belongs ([`StoreIdentity`]). An
//! attester's journal that was copied from another network, or written by a newer release, is refused, since
//! misreading it could mean signing twice. The attester's sign-once journal (its slashing protection) and the
//! aggregator's ledger are stores.
//!
//! [`Store::read`] works at any time and sees all committed data. A [`Writer`] writes: one thread collects the
//! changes of many callers into one transaction, syncs it to disk once, and only then answers each of them. The
//! next group collects while a sync runs, so no caller waits for a timer.
//!
//! A store guarantees:
//!
//! - An answer from the writer means that the change is on the disk.
//! - A change is atomic, and a failing change does not affect others in its group.
//! - An existing file is never replaced by a new store: an empty, truncated or damaged one is an error that names
//!   it.
//! - One process at a time.
//! - A store whose disk failed accepts no changes until it is opened again. It reports that ([`Writer::failed`]), or is opened
//!   again by itself ([`Writer::reopening`]).
//! - A store with a commit marker ([`Store::open_with_marks`]) uses the marks file beside it to detect that it was
//!   lost, swapped or rolled back ([`Distrust`]), and refuses to open.

mod commit_marker;
mod error;
mod file;
mod identity;
mod writer;

pub use commit_marker::{Distrust, Marks};
pub use error::StoreError;
pub use file::Store;
pub use identity::StoreIdentity;
/// redb's own table types: declare a table with `const T: TableDefinition<&[u8], &[u8]> =
/// TableDefinition::new("t")`.
pub use redb::{
    self, ReadTransaction, ReadableDatabase, ReadableTable, ReadableTableMetadata, TableDefinition, WriteTransaction,
};
pub use writer::{Writer, WriterConfig, describe};
