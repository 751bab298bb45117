//! Rollback protection: a second file records how many commits the store has.
//!
//! A store cannot detect by itself that it was rolled back: by a restored backup, by an old copy, or by damage to
//! the one header byte that redb does not checksum (it selects which of two commits counts). A rolled-back
//! sign-once journal would allow contradictory signatures. So a store with a [`CommitMarker`] counts its commits, and
//! a small file beside it (the marks) does the same, after every commit and before any caller is answered. Both must
//! agree, except that the store may be one commit ahead: after a crash between the two writes, that commit was not
//! confirmed to any caller.
//!
//! The file holds two records, written alternately, each in its own sector, so that a torn write leaves the other
//! intact:
//!
//! | Bytes | What |
//! |---|---|
//! | 0..8 | `DITTOMRK` |
//! | 8..16 | version of the layout, 1, big-endian |
//! | 16..32 | the store's id, random |
//! | 32..40 | commits, big-endian |
//! | 40..64 | the first 24 bytes of keccak256 of the above |

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, WriteTransaction};

use crate::owner;

const MAGIC: &[u8; 8] = b"DITTOMRK";
const VERSION: u64 = 1;
const RECORD: usize = 64;
/// Offset of the second record: a disk writes a sector atomically.
const SECTOR: u64 = 512;
/// Longest valid content.
const MAX_BYTES: usize = SECTOR as usize + RECORD;

/// Keys: "id" and "commits".
const MARKS: TableDefinition<'static, &str, u128> = TableDefinition::new("ditto_witness");

/// Why a store with marks is not trusted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Distrust {
    /// Neither the store nor its marks exist.
    #[error("it does not exist, and neither do its marks")]
    Absent,
    /// The marks exist, but the store is gone.
    #[error("it is gone: according to the marks beside it, it had {commits} commits")]
    Lost {
        /// The store's commits, according to the marks.
        commits: u64,
    },
    /// The store exists, but its marks are gone.
    #[error("the marks beside it are gone, so a rollback to an older state cannot be ruled out")]
    MarksLost,
    /// The marks cannot be read.
    #[error("the marks beside it are damaged")]
    MarksDamaged,
    /// The marks belong to another store.
    #[error("it is not the one that the marks beside it belong to")]
    Foreign,
    /// The store was created without marks.
    #[error("an older release created it without marks")]
    Unwitnessed,
    /// The store was rolled back to an older state.
    #[error("it was rolled back to an older state: it has {commits} commits, and the marks beside it record {marks}")]
    RolledBack {
        /// Commits of the store.
        commits: u64,
        /// Commits according to the marks.
        marks: u64,
    },
    /// The marks were rolled back.
    #[error("the marks beside it were rolled back: they record {marks} commits, and it has {commits}")]
    MarksRolledBack {
        /// Commits of the store.
        commits: u64,
        /// Commits according to the marks.
        marks: u64,
    },
}

/// Storage of the marks: a file, except in simulations of crashes.
pub trait Marks: Send {
    /// Reads the whole content; empty when nothing was written yet.
    ///
    /// # Errors
    /// When it cannot be read.
    fn read(&mut self) -> io::Result<Vec<u8>>;

    /// Writes at an offset, and returns when the bytes are on the disk.
    ///
    /// # Errors
    /// When the bytes are not on the disk.
    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;
}

/// Marks in a file.
#[derive(Debug)]
pub(super) struct MarksFile {
    path: PathBuf,
    file: Option<File>,
}

impl MarksFile {
    /// The file beside a store.
    pub(crate) fn beside(store: &Path) -> Self {
        let mut path = store.as_os_str().to_owned();
        path.push(".marks");
        Self { path: path.into(), file: None }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }
}

impl Marks for MarksFile {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        let file = match OpenOptions::new().read(true).write(true).open(&self.path) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(error),
        };
        let mut bytes = vec![0; MAX_BYTES];
        let mut read = 0;
        while read < MAX_BYTES {
            match file.read_at(&mut bytes[read..], read as u64)? {
                0 => break,
                more => read += more,
            }
        }
        bytes.truncate(read);
        self.file = Some(file);
        Ok(bytes)
    }

    fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let file = match &self.file {
            Some(file) => file,
            None => {
                let file = owner::open_or_create(OpenOptions::new().write(true).mode(0o600), &self.path)?;
                if let Some(directory) = self.path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
                    File::open(directory)?.sync_all()?;
                }
                self.file.insert(file)
            }
        };
        file.write_all_at(bytes, offset)?;
        file.sync_data()
    }
}

/// The commit counts of store and marks, kept while the store is open.
pub(super) struct CommitMarker {
    marks: Box<dyn Marks>,
    id: u128,
    /// Commits of the store.
    commits: u64,
    /// Commits according to the marks.
    marked: u64,
}

impl CommitMarker {
    /// Writes the marks of a new store before the store exists. A crash in between leaves marks with zero commits,
    /// which count as none.
    pub(crate) fn create(mut marks: Box<dyn Marks>, id: u128) -> Result<Self, io::Error> {
        // Overwrites both records, so that none of an earlier store remains.
        marks.write(0, &record(id, 0))?;
        marks.write(SECTOR, &record(id, 0))?;
        Ok(Self { marks, id, commits: 0, marked: 0 })
    }

    /// Compares a store with its marks while it is opened. `found` is the store's own record; `None` when there is
    /// no store.
    pub(crate) fn open(mut marks: Box<dyn Marks>, found: Option<Found>) -> Result<Result<Self, Distrust>, io::Error> {
        let bytes = marks.read()?;
        let latest_mark =
            [0, SECTOR].iter().filter_map(|offset| parse(&bytes, *offset)).max_by_key(|(_, commits)| *commits);
        let distrust = match (found, latest_mark) {
            (None, None) if bytes.is_empty() => Distrust::Absent,
            (_, None) if !bytes.is_empty() => Distrust::MarksDamaged,
            (None, Some((_, 0))) => Distrust::Absent,
            (None, Some((_, commits))) => Distrust::Lost { commits },
            (None, None) => Distrust::Absent,
            (Some(Found::Nothing), _) => Distrust::Unwitnessed,
            (Some(Found::Marks { .. }), None) => Distrust::MarksLost,
            (Some(Found::Marks { id, .. }), Some((marked_id, _))) if id != marked_id => Distrust::Foreign,
            (Some(Found::Marks { id, commits }), Some((_, marked))) => {
                if commits < marked {
                    Distrust::RolledBack { commits, marks: marked }
                } else if commits > marked.saturating_add(1) {
                    Distrust::MarksRolledBack { commits, marks: marked }
                } else {
                    return Ok(Ok(Self { marks, id, commits, marked }));
                }
            }
        };
        Ok(Err(distrust))
    }

    /// Counts the commit within its transaction. Marks that lag after a failure are updated first, so the two never
    /// differ by more than one.
    pub(crate) fn count(&mut self, tx: &WriteTransaction) -> Result<(), redb::Error> {
        self.mark()?;
        let mut table = tx.open_table(MARKS)?;
        table.insert("id", self.id)?;
        table.insert("commits", u128::from(self.commits.saturating_add(1)))?;
        Ok(())
    }

    /// Updates the marks after the transaction is on the disk.
    pub(crate) fn committed(&mut self) -> Result<(), redb::Error> {
        self.commits = self.commits.saturating_add(1);
        self.mark()
    }

    fn mark(&mut self) -> Result<(), redb::Error> {
        if self.marked == self.commits {
            return Ok(());
        }
        let offset = if self.commits.is_multiple_of(2) { 0 } else { SECTOR };
        self.marks.write(offset, &record(self.id, self.commits)).map_err(redb::Error::Io)?;
        self.marked = self.commits;
        Ok(())
    }
}

/// A store's own record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Found {
    /// The store was created without marks.
    Nothing,
    /// Its id and commits.
    Marks { id: u128, commits: u64 },
}

impl Found {
    pub(crate) fn read(tx: &ReadTransaction) -> Result<Self, redb::Error> {
        let table = match tx.open_table(MARKS) {
            Ok(table) => table,
            Err(TableError::TableDoesNotExist(_)) => return Ok(Self::Nothing),
            Err(error) => return Err(error.into()),
        };
        let get = |name| table.get(name).map(|value| value.map(|value| value.value()));
        let id = get("id")?;
        let commits = get("commits")?;
        Ok(match (id, commits.and_then(|commits| u64::try_from(commits).ok())) {
            (Some(id), Some(commits)) => Self::Marks { id, commits },
            _ => Self::Nothing,
        })
    }
}

fn record(id: u128, commits: u64) -> [u8; RECORD] {
    let mut bytes = [0; RECORD];
    bytes[..8].copy_from_slice(MAGIC);
    bytes[8..16].copy_from_slice(&VERSION.to_be_bytes());
    bytes[16..32].copy_from_slice(&id.to_be_bytes());
    bytes[32..40].copy_from_slice(&commits.to_be_bytes());
    let sum = alloy::primitives::keccak256(&bytes[..40]);
    bytes[40..].copy_from_slice(&sum[..24]);
    bytes
}

fn parse(bytes: &[u8], offset: u64) -> Option<(u128, u64)> {
    let from = usize::try_from(offset).ok()?;
    let record: &[u8; RECORD] = bytes.get(from..from + RECORD)?.try_into().ok()?;
    let sum = alloy::primitives::keccak256(&record[..40]);
    let is_intact = record[..8] == *MAGIC && record[8..16] == VERSION.to_be_bytes() && record[40..] == sum[..24];
    let id = u128::from_be_bytes(record[16..32].try_into().ok()?);
    let commits = u64::from_be_bytes(record[32..40].try_into().ok()?);
    is_intact.then_some((id, commits))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    struct Memory(Vec<u8>);

    impl Marks for Memory {
        fn read(&mut self) -> io::Result<Vec<u8>> {
            Ok(self.0.clone())
        }
        fn write(&mut self, _: u64, _: &[u8]) -> io::Result<()> {
            Ok(())
        }
    }

    fn file(first: [u8; RECORD], second: [u8; RECORD]) -> Vec<u8> {
        let mut bytes = vec![0; MAX_BYTES];
        bytes[..RECORD].copy_from_slice(&first);
        bytes[SECTOR as usize..].copy_from_slice(&second);
        bytes
    }

    fn judge(bytes: Vec<u8>, found: Option<Found>) -> Result<(), Distrust> {
        CommitMarker::open(Box::new(Memory(bytes)), found).unwrap().map(|_| ())
    }

    #[test]
    fn store_and_marks_must_agree() {
        let store = |id, commits| Some(Found::Marks { id, commits });
        let marks = file(record(7, 4), record(7, 5));
        assert_eq!(judge(marks.clone(), store(7, 5)), Ok(()));
        assert_eq!(judge(marks.clone(), store(7, 6)), Ok(()), "the process crashed between the two writes");
        assert_eq!(judge(marks.clone(), store(7, 4)), Err(Distrust::RolledBack { commits: 4, marks: 5 }));
        assert_eq!(judge(marks.clone(), store(7, 7)), Err(Distrust::MarksRolledBack { commits: 7, marks: 5 }));
        assert_eq!(judge(marks.clone(), store(8, 5)), Err(Distrust::Foreign));
        assert_eq!(judge(marks.clone(), None), Err(Distrust::Lost { commits: 5 }));
        assert_eq!(judge(marks, Some(Found::Nothing)), Err(Distrust::Unwitnessed));
        assert_eq!(judge(Vec::new(), store(7, 5)), Err(Distrust::MarksLost));
        assert_eq!(judge(Vec::new(), None), Err(Distrust::Absent));
        assert_eq!(judge(file(record(7, 0), record(7, 0)), None), Err(Distrust::Absent), "the store was never created");
        // The later record is torn: the other one counts, and the store is at most one commit ahead of it.
        let mut torn = record(7, 5);
        torn[33] ^= 1;
        assert_eq!(judge(file(record(7, 4), torn), store(7, 5)), Ok(()));
        assert_eq!(judge(file(torn, torn), store(7, 5)), Err(Distrust::MarksDamaged));
    }

    proptest! {
        #[test]
        fn no_damage_raises_or_panics(at in 0usize..MAX_BYTES, flip in 1u8.., cut in 0usize..MAX_BYTES) {
            let mut bytes = file(record(7, 4), record(7, 5));
            bytes[at] ^= flip;
            let store = Some(Found::Marks { id: 7, commits: 3 });
            prop_assert!(judge(bytes.clone(), store).is_err(), "an older store is never taken");
            bytes.truncate(cut);
            // If the later record is cut off, the other one counts; never an older state.
            prop_assert!(judge(bytes, store).is_err());
        }
    }
}
