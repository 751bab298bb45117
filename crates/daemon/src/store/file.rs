//! Opens and reads a store's file.

use std::fs::{self, File, OpenOptions};
use std::io::ErrorKind;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use ditto_host::panics;
use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use redb::backends::FileBackend;
use redb::{
    Builder, Database, DatabaseError, Durability, Key, ReadTransaction, ReadableDatabase, ReadableTable,
    StorageBackend, StorageError, TableDefinition, TableError, Value, WriteTransaction,
};

use super::commit_marker::{CommitMarker, Distrust, Found, Marks, MarksFile};
use super::{StoreError, StoreIdentity};
use crate::owner::{self, directory_of};

/// Size of redb's page cache, whose default is a gigabyte. Only the records of recent slots are accessed, and the kernel
/// caches the file too, so a larger cache would only fill up with stale pages over hours.
const CACHE_BYTES: usize = 1 << 20;

/// An open store.
pub struct Store {
    path: PathBuf,
    identity: StoreIdentity,
    /// `None` while it is closed, to be opened again after its disk failed.
    database: RwLock<Option<Database>>,
    new: bool,
    /// Locked from before a commit until its marks are written.
    marker: Option<Mutex<CommitMarker>>,
}

impl Store {
    /// Opens the store, or creates it if there is no file. Checks the whole file, which takes about a second per
    /// gigabyte.
    ///
    /// # Errors
    /// When the file belongs to another store, is newer, in use or damaged. Then nothing is changed.
    pub fn open(path: impl Into<PathBuf>, identity: &StoreIdentity) -> Result<Self, StoreError> {
        let path = path.into();
        match fs::symlink_metadata(&path) {
            Ok(_) => Self::open_existing(path, identity),
            Err(error) if error.kind() == ErrorKind::NotFound => match Self::create(&path, identity)? {
                Some(store) => Ok(store),
                // Another process created it first.
                None => Self::open_existing(path, identity),
            },
            Err(cause) => Err(StoreError::File { action: "look for", path, cause }),
        }
    }

    /// Opens a store with marks next to it, which show when the store is missing, replaced, or restored to an older
    /// state; see [`super::Distrust`]. Never creates a store.
    ///
    /// # Errors
    /// As [`Store::open`], and when store and marks contradict each other.
    pub fn open_with_marks(path: impl Into<PathBuf>, identity: &StoreIdentity) -> Result<Self, StoreError> {
        let path = path.into();
        let found = match fs::symlink_metadata(&path) {
            Ok(_) => Some(Self::open_existing(path.clone(), identity)?),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(cause) => return Err(StoreError::File { action: "look for", path, cause }),
        };
        let marks = MarksFile::beside(&path);
        let at = marks.path().to_owned();
        let failed = |cause| StoreError::File { action: "read the marks", path: at, cause };
        Self::attach_marks(path, found, Box::new(marks), failed)
    }

    /// Creates a store with marks next to it. `within` writes its initial content.
    ///
    /// # Errors
    /// When there is a store, or marks of one that had content: they must be moved away first.
    pub fn create_with_marks(
        path: impl Into<PathBuf>,
        identity: &StoreIdentity,
        within: impl FnOnce(&WriteTransaction) -> Result<(), redb::Error>,
    ) -> Result<Self, StoreError> {
        let path = path.into();
        match Self::open_with_marks(&path, identity) {
            Ok(_) => return Err(StoreError::Exists { path }),
            Err(StoreError::Distrusted { why: Distrust::Absent, .. }) => {}
            Err(error) => return Err(error),
        }
        let directory = directory_of(&path);
        owner::create_dir_all(directory, 0o777).map_err(|cause| StoreError::File {
            action: "create the directory",
            path: directory.to_owned(),
            cause,
        })?;
        let marks = MarksFile::beside(&path);
        let at = marks.path().to_owned();
        let marker = CommitMarker::create(Box::new(marks), rand::random()).map_err(|cause| StoreError::File {
            action: "write the marks",
            path: at,
            cause,
        })?;
        let Some(mut store) = Self::create(&path, identity)? else { return Err(StoreError::Exists { path }) };
        store.marker = Some(Mutex::new(marker));
        store.write(within)?;
        Ok(store)
    }

    /// Opens a store with marks on another kind of storage, to simulate crashes. Creates it if the storage is
    /// empty.
    ///
    /// # Errors
    /// As [`Store::open_with_marks`].
    pub fn open_with_marks_on(
        storage: impl StorageBackend,
        mut marks: Box<dyn Marks>,
        identity: &StoreIdentity,
        cache_bytes: usize,
    ) -> Result<Self, StoreError> {
        let path = PathBuf::from("(simulated)");
        let builder = builder(cache_bytes);
        let failed = |cause| StoreError::File { action: "use the marks of", path: "(simulated)".into(), cause };
        let empty = storage.len().map_err(|cause| open_error(&path, redb::StorageError::from(cause).into()))? == 0;
        if empty && marks.read().map_err(failed)?.is_empty() {
            let marker = CommitMarker::create(marks, rand::random()).map_err(failed)?;
            let database = builder.create_with_backend(storage).map_err(|cause| open_error(&path, cause))?;
            let database = RwLock::new(Some(database));
            let marker = Some(Mutex::new(marker));
            let store = Self { path, identity: identity.clone(), database, new: true, marker };
            store.write(|tx| identity.write(tx))?;
            return Ok(store);
        }
        let found = if empty {
            None
        } else {
            let opened = panics::quietly(|| {
                let database = builder.create_with_backend(storage).map_err(|cause| open_error(&path, cause))?;
                check_and_identify(&path, database)
            });
            Some(Self::from_opened(path.clone(), identity, opened)?)
        };
        Self::attach_marks(path, found, marks, failed)
    }

    /// Checks a store against its marks, and attaches them. `found` is `None` if the store does not exist.
    fn attach_marks(
        path: PathBuf,
        found: Option<Self>,
        marks: Box<dyn Marks>,
        failed: impl FnOnce(std::io::Error) -> StoreError,
    ) -> Result<Self, StoreError> {
        let recorded = found.as_ref().map(|store| store.read(Found::read)).transpose()?;
        let marker = CommitMarker::open(marks, recorded).map_err(failed)?;
        match (found, marker) {
            (Some(store), Ok(marker)) => Ok(Self { marker: Some(Mutex::new(marker)), ..store }),
            (_, Err(why)) => Err(StoreError::Distrusted { path, why }),
            (None, Ok(_)) => Err(StoreError::Distrusted { path, why: Distrust::Absent }),
        }
    }

    /// Whether there was no file before. A new sign-once journal does not know what the key signed elsewhere.
    #[must_use]
    pub fn is_new(&self) -> bool {
        self.new
    }

    /// Path of the file.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Identity of the store.
    #[must_use]
    pub fn identity(&self) -> &StoreIdentity {
        &self.identity
    }

    /// Reads one committed state. A table that was never written does not exist; see [`Store::get`].
    ///
    /// # Errors
    /// When the database fails.
    pub fn read<R>(&self, read: impl FnOnce(&ReadTransaction) -> Result<R, redb::Error>) -> Result<R, StoreError> {
        let database = self.database();
        let begun = database.as_ref().map_or(Err(redb::Error::DatabaseClosed), |open| Ok(open.begin_read()?));
        begun.and_then(|tx| read(&tx)).map_err(|cause| self.failed("read", cause))
    }

    /// Reads one value and converts it with `as_value`. A table that was never written is empty.
    ///
    /// # Errors
    /// When the database fails.
    pub fn get<K: Key + 'static, V: Value + 'static, R>(
        &self,
        table: TableDefinition<'_, K, V>,
        key: K::SelfType<'_>,
        as_value: impl FnOnce(V::SelfType<'_>) -> R,
    ) -> Result<Option<R>, StoreError> {
        self.read(|tx| match tx.open_table(table) {
            Ok(table) => Ok(table.get(key)?.map(|found| as_value(found.value()))),
            Err(TableError::TableDoesNotExist(_)) => Ok(None),
            Err(error) => Err(error.into()),
        })
    }

    /// Writes a single change, and returns when it is on disk. Meant for start-up; later, use a
    /// [`Writer`](super::Writer).
    ///
    /// # Errors
    /// When the database or `write` fails. Then nothing is written.
    pub fn write<R>(&self, write: impl FnOnce(&WriteTransaction) -> Result<R, redb::Error>) -> Result<R, StoreError> {
        let run = || -> Result<R, redb::Error> {
            let tx = self.begin()?;
            let answer = write(&tx)?;
            self.commit(tx)?;
            Ok(answer)
        };
        run().map_err(|cause| self.failed("write to", cause))
    }

    pub(super) fn begin(&self) -> Result<WriteTransaction, redb::Error> {
        self.database().as_ref().map_or(Err(redb::Error::DatabaseClosed), begin_durable)
    }

    /// Closes the file once all reads have ended.
    pub(super) fn close(&self) {
        drop(self.database.write().take());
    }

    /// Takes over the database of a store that was just reopened from the same file.
    pub(super) fn adopt(&self, opened: Self) {
        if let Some(own) = &self.marker
            && let Some(marker) = opened.marker
        {
            *own.lock() = marker.into_inner();
        }
        let database = opened.database.into_inner();
        *self.database.write() = database;
    }

    fn database(&self) -> RwLockReadGuard<'_, Option<Database>> {
        // Each change is a single assignment, so a panic elsewhere leaves no partial state.
        self.database.read()
    }

    /// Commits. Returns when the change and the marks are on disk.
    pub(super) fn commit(&self, tx: WriteTransaction) -> Result<(), redb::Error> {
        let Some(marker) = &self.marker else { return Ok(tx.commit()?) };
        // A writer that panicked in between left the marks at most one behind, which is corrected here.
        let mut marker = marker.lock();
        marker.count(&tx)?;
        tx.commit()?;
        marker.committed()
    }

    pub(super) fn failed(&self, action: &'static str, cause: redb::Error) -> StoreError {
        StoreError::Failed { action, path: self.path.clone(), cause: Box::new(cause) }
    }

    /// Creates a temporary file and moves it into place once it is complete and on disk, so a crash leaves either
    /// no store or a valid one. `None`: another process created one first.
    fn create(path: &Path, identity: &StoreIdentity) -> Result<Option<Self>, StoreError> {
        let at = |action, path: &Path| {
            let path = path.to_owned();
            move |cause| StoreError::File { action, path, cause }
        };
        let directory = directory_of(path);
        owner::create_dir_all(directory, 0o777).map_err(at("create the directory", directory))?;
        let mut draft = path.as_os_str().to_owned();
        draft.push(format!(".new-{}", std::process::id()));
        let draft = PathBuf::from(draft);
        // Left over from a crashed process with the same pid.
        fs::remove_file(&draft).ok();
        let file = owner::create(OpenOptions::new().read(true).write(true).mode(0o600), &draft);
        let file = file.map_err(at("make", &draft))?;
        let database = builder(CACHE_BYTES)
            .create_with_backend(FileBackend::new(file))
            .map_err(|cause| open_error(&draft, cause))?;
        let database = RwLock::new(Some(database));
        let store = Self { path: path.to_owned(), identity: identity.clone(), database, new: true, marker: None };
        store.write(|tx| identity.write(tx))?;
        // Unlike a rename, a link does not replace a file that another process created.
        let linked = fs::hard_link(&draft, path);
        fs::remove_file(&draft).map_err(at("remove", &draft))?;
        match linked {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(None),
            linked => linked.map_err(at("make", path))?,
        }
        File::open(directory).and_then(|dir| dir.sync_all()).map_err(at("sync the directory", directory))?;
        Ok(Some(store))
    }

    fn open_existing(path: PathBuf, identity: &StoreIdentity) -> Result<Self, StoreError> {
        // redb checks its checksums, but panics if a manipulated file breaks its assumptions.
        let opened = panics::quietly(|| open_checked(&path));
        Self::from_opened(path, identity, opened)
    }

    /// Checks that the opened file is the expected store.
    fn from_opened(
        path: PathBuf,
        identity: &StoreIdentity,
        opened: std::thread::Result<Result<(Database, Option<StoreIdentity>), StoreError>>,
    ) -> Result<Self, StoreError> {
        let (database, found) = opened
            .unwrap_or_else(|_payload| Err(StoreError::Damaged { path: path.clone(), cause: "unreadable".into() }))?;
        let expected = Box::new(identity.clone());
        match found {
            None => Err(StoreError::NotOurs { path }),
            Some(found) if !found.same_owner(identity) => {
                Err(StoreError::Foreign { path, found: found.into(), expected })
            }
            Some(found) if found.schema > identity.schema => {
                Err(StoreError::Newer { path, found: found.into(), expected })
            }
            Some(found) if found.schema < identity.schema => {
                Err(StoreError::Older { path, found: found.into(), expected })
            }
            Some(found) => {
                let database = RwLock::new(Some(database));
                Ok(Self { path, identity: found, database, new: false, marker: None })
            }
        }
    }
}

impl std::fmt::Debug for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Store").field("path", &self.path).field("identity", &self.identity).finish_non_exhaustive()
    }
}

fn begin_durable(database: &Database) -> Result<WriteTransaction, redb::Error> {
    let mut tx = database.begin_write()?;
    tx.set_durability(Durability::Immediate)?;
    // With a single phase, redb falls back to the previous commit after a crash if the last one is invalid. Damage
    // would then look like an older state, in which a confirmed verdict was never given. This costs a second sync.
    tx.set_two_phase_commit(true);
    Ok(tx)
}

fn builder(cache_bytes: usize) -> Builder {
    let mut builder = Builder::new();
    builder.set_cache_size(cache_bytes);
    builder
}

fn open_checked(path: &Path) -> Result<(Database, Option<StoreIdentity>), StoreError> {
    check_and_identify(path, builder(CACHE_BYTES).open(path).map_err(|cause| open_error(path, cause))?)
}

fn check_and_identify(path: &Path, mut database: Database) -> Result<(Database, Option<StoreIdentity>), StoreError> {
    let intact = database.check_integrity().map_err(|cause| open_error(path, cause))?;
    if !intact {
        tracing::warn!(path = %path.display(), "the store was not closed properly; repairing it");
    }
    let damaged = |cause: redb::Error| StoreError::Damaged { path: path.to_owned(), cause: cause.to_string() };
    let tx = database.begin_read().map_err(|cause| damaged(cause.into()))?;
    let found = StoreIdentity::read(&tx).map_err(damaged)?;
    drop(tx);
    Ok((database, found))
}

fn open_error(path: &Path, cause: DatabaseError) -> StoreError {
    let path = path.to_owned();
    match cause {
        DatabaseError::DatabaseAlreadyOpen => StoreError::InUse { path },
        // redb reports invalid content as "invalid data", or as an unexpected end of the file.
        DatabaseError::Storage(StorageError::Io(cause))
            if !matches!(cause.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) =>
        {
            StoreError::File { action: "open", path, cause }
        }
        cause => StoreError::Damaged { path, cause: cause.to_string() },
    }
}
