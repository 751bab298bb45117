//! Released names of methods (docs/design/compatibility.md).

use std::path::PathBuf;

use redb::{StorageBackend, WriteTransaction};

use crate::store::{Marks, Store, StoreError, StoreIdentity};

#[doc(hidden)]
impl Store {
    pub fn open_witnessed(path: impl Into<PathBuf>, identity: &StoreIdentity) -> Result<Self, StoreError> {
        Self::open_with_marks(path, identity)
    }

    pub fn create_witnessed(
        path: impl Into<PathBuf>,
        identity: &StoreIdentity,
        within: impl FnOnce(&WriteTransaction) -> Result<(), redb::Error>,
    ) -> Result<Self, StoreError> {
        Self::create_with_marks(path, identity, within)
    }

    pub fn open_witnessed_on(
        storage: impl StorageBackend,
        marks: Box<dyn Marks>,
        identity: &StoreIdentity,
        cache_bytes: usize,
    ) -> Result<Self, StoreError> {
        Self::open_with_marks_on(storage, marks, identity, cache_bytes)
    }
}
