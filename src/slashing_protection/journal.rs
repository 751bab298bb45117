//! Slashing protection: the signing journal. It holds this operator's verdicts on every occurrence, on disk before
//! they leave the process.
//!
//! Two verdicts conflict if one approves and the other rejects an operation, or if they approve different
//! operations for one occurrence and slot. Repeating a verdict in another grouping is no conflict. A verdict that
//! would conflict becomes an abstention; so does every verdict when the journal cannot be written.
//!
//! The journal has commit markers: when it is lost, swapped or rolled back, it does not open, and nothing is
//! signed until an operator decides ([`Journal::init`]). A new journal signs nothing for slots for which the key
//! may have signed before. The same holds for a journal without recent signatures, because journal and marks may
//! have been restored together from a backup ([`super::rollback_guard`]).

use std::fs::{File, OpenOptions};
use std::io::ErrorKind;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::B256;
use ditto_daemon::owner;
use ditto_daemon::store::{
    Distrust, ReadableTable, Store, StoreError, StoreIdentity, TableDefinition, WriteTransaction, Writer, WriterConfig,
    redb,
};
use ditto_protocol::bls::PublicKey;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_service::as_service;
use tokio_util::sync::CancellationToken;

use crate::slashing_protection::first_slot::{ClockBehind, FirstSlot, PAUSE_SLOTS, max_first_slot};
use crate::slashing_protection::location::Location;
use crate::slashing_protection::owner_file;
use crate::slashing_protection::record::Record;

/// Slot of the attempt, workflow, slot of the occurrence (8 bytes each, big-endian) -> approved hash or zero (32),
/// then every rejected hash (32 each). The attempt's slot comes first, so that old entries form one range.
pub(super) const VERDICTS: TableDefinition<'static, &[u8; 24], &[u8]> = TableDefinition::new("verdicts");

/// Slot -> digest of the proposal signed for it.
pub(super) const PROPOSALS: TableDefinition<'static, u64, &[u8; 32]> = TableDefinition::new("proposals");
/// "floor" -> the first remembered slot; nothing is signed below it. "since" -> the first slot that was open for
/// new signatures after the last pause; earlier verdicts may only be repeated. "high" -> the last slot with a
/// signature. "retired" -> 1 after an export for a move. No mark ever decreases.
pub(super) const MARKS: TableDefinition<'static, &str, u64> = TableDefinition::new("marks");
pub(super) const FLOOR: &str = "floor";
pub(super) const SINCE: &str = "since";
pub(super) const HIGH: &str = "high";
pub(super) const RETIRED: &str = "retired";
/// The file name in the state directory.
const FILE: &str = "journal.redb";
const MARKS_FILE: &str = "journal.redb.marks";
/// An empty file beside a retired journal. It still shows that the key moved when the journal is damaged, lost, or
/// replaced by an older copy.
const RETIRED_NOTE_FILE: &str = "journal.redb.retired";
const SCHEMA: u32 = 1;
/// Number of remembered slots. Consents are valid for a few slots; this covers hours, in case a clock was wrong.
const RETAINED_SLOTS: Slot = 8_192;
/// The floor moves in steps, so that deleting old entries costs one write per step.
const STEP: Slot = 256;

/// Why there is no usable journal.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// It is missing.
    #[error(
        "{} is missing, so nothing is signed. If this consensus key has never voted, or only here and the journal is lost, run \
         `{} journal init` (without the packages: `ditto-operator journal init`, as the service's user). If it has voted on \
         another server, bring its journal: `journal export --retire` there, `journal import` here", path.display(), as_service(path)
    )]
    Absent {
        /// The expected path.
        path: PathBuf,
    },
    /// It is not the journal that was used last.
    #[error(
        "{}: {why}. Nothing is signed. Put the right journal and its marks back; or, when they are lost, run \
         `{} journal init --replace` (without the packages: `ditto-operator …`, as the service's user), which moves \
         these away and signs only from the next slots on", path.display(), as_service(path)
    )]
    Distrusted {
        path: PathBuf,
        /// The problem that the marks show.
        why: Distrust,
    },
    /// It is damaged.
    #[error(
        "{} is damaged ({cause}), so nothing is signed. Fix the disk if it is the cause, and run `{} journal init \
         --replace` (without the packages: `ditto-operator …`, as the service's user): that moves the journal away and makes one that signs only from the next slots on, for nothing that may have been signed before", path.display(), as_service(path)
    )]
    Damaged {
        path: PathBuf,
        /// The problem.
        cause: String,
    },
    /// It belongs to another consensus key than the configured one.
    #[error(
        "`keys.consensus` is probably the wrong key: restore 0x{found:.16}…, whose journal is {}. That journal protects the key's stake, so \
         nothing replaces it. Only if 0x{configured:.16}… is the right key: give it another `state_dir`", path.display()
    )]
    OtherKey {
        path: PathBuf,
        /// The public key whose journal it is, in hexadecimal digits.
        found: String,
        /// The public key of `keys.consensus`.
        configured: String,
    },
    /// It was exported for a move.
    #[error(
        "{} was exported with --retire: its key signs elsewhere now. To come back, import what `journal export --retire` writes there", path.display()
    )]
    Retired { path: PathBuf },
    /// It was created while the clock was ahead.
    #[error(
        "{} signs for no slot before {first}, and it is slot {now}: the clock was ahead when it was made. Make sure that the clock is \
         right now, stop the operator, and run `{} journal init --replace` (without the packages: \
         `ditto-operator …`, as the service's user)", path.display(), as_service(path)
    )]
    Ahead {
        path: PathBuf,
        /// The first slot that is open for signatures.
        first: Slot,
        /// The current slot.
        now: Slot,
    },
    /// The clock is behind.
    #[error(transparent)]
    Clock(#[from] ClockBehind),
    /// An error of the store.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// An old file cannot be renamed.
    #[error("cannot move {} away: {cause}", path.display())]
    Move {
        path: PathBuf,
        /// The operating system's error.
        cause: std::io::Error,
    },
}

impl JournalError {
    fn from_store(error: StoreError) -> Self {
        match error {
            StoreError::Distrusted { path, why: Distrust::Absent } => Self::Absent { path },
            StoreError::Distrusted { path, why } => Self::Distrusted { path, why },
            StoreError::Damaged { path, cause } => Self::Damaged { path, cause },
            StoreError::Foreign { path, found, expected }
                if found.network == expected.network && belongs_to_other_key(&found, &expected) =>
            {
                Self::OtherKey { path, found: found.key, configured: expected.key }
            }
            error => Self::Store(error),
        }
    }
}

/// Whether the found store is the journal of another key than expected.
fn belongs_to_other_key(found: &StoreIdentity, expected: &StoreIdentity) -> bool {
    found.kind == expected.kind && found.key != expected.key
}

fn network_label(network: &str, target_chain: u64) -> String {
    format!("{network}/eip155:{target_chain}")
}

/// The signing journal.
#[derive(Clone)]
pub struct Journal {
    writer: Writer,
    first_slot: FirstSlot,
    /// The locations of the journal and its marks. Empty on a simulated disk.
    locations: Arc<[Location]>,
}

/// A verdict to record.
#[derive(Clone, Copy, Debug)]
pub struct Entry {
    pub occurrence: Occurrence,
    /// The operation's userOpHash.
    pub operation: B256,
    pub verdict: Verdict,
}

impl Journal {
    /// The journal's owner: network, target chain and consensus key.
    #[must_use]
    pub fn identity(network: &str, target_chain: u64, key: &PublicKey) -> StoreIdentity {
        StoreIdentity {
            network: network_label(network, target_chain),
            key: alloy::hex::encode(key.to_bytes()),
            kind: "sign-once journal".into(),
            schema: SCHEMA,
        }
    }

    #[must_use]
    pub fn path(state_dir: &Path) -> PathBuf {
        state_dir.join(FILE)
    }

    /// The network that a state directory belongs to, if it is not this one. It needs no key, and the operator may be running.
    pub(crate) fn other_network(state_dir: &Path, network: &str, target_chain: u64) -> Option<String> {
        owner_file::other_than(&Self::path(state_dir), &network_label(network, target_chain)).map(|(_, found)| found)
    }

    /// Opens the journal for signing; `now` is the current slot.
    ///
    /// # Errors
    /// When it is missing, or is not the journal that was used last: an operator must decide how to continue.
    pub fn open(
        state_dir: &Path,
        identity: &StoreIdentity,
        config: &WriterConfig,
        now: Slot,
    ) -> Result<Self, JournalError> {
        let store = Self::open_store(state_dir, identity)?;
        if is_retired(&store)? {
            // Journals that an earlier release retired have no note.
            create_retired_note(store.path());
            return Err(JournalError::Retired { path: store.path().to_owned() });
        }
        let locations = [Location::record(state_dir.join(FILE))?, Location::record(state_dir.join(MARKS_FILE))?];
        let journal = Self::over(Writer::start("journal", Arc::new(store), config)?, now)?;
        Ok(Self { locations: Arc::new(locations), ..journal })
    }

    /// Opens the store, and checks or records its owner.
    pub(super) fn open_store(state_dir: &Path, identity: &StoreIdentity) -> Result<Store, JournalError> {
        let path = Self::path(state_dir);
        let opened = Store::open_with_marks(&path, identity);
        match &opened {
            Ok(_) => owner_file::record(&path, identity),
            Err(StoreError::Foreign { .. }) => {}
            Err(StoreError::Distrusted { why: Distrust::Absent, .. }) if !has_retired_note(&path) => {}
            Err(_) => owner_file::check(&path, identity)?,
        }
        opened.map_err(|error| match error {
            StoreError::Distrusted { .. } | StoreError::Damaged { .. } if has_retired_note(&path) => {
                JournalError::Retired { path }
            }
            error => JournalError::from_store(error),
        })
    }

    /// Creates a journal that signs for no slot before `now` plus [`PAUSE_SLOTS`], so that it cannot contradict earlier
    /// signatures of this key. Returns the first slot that it signs for.
    ///
    /// # Errors
    /// When a journal exists.
    pub fn init(state_dir: &Path, identity: &StoreIdentity, now: Slot) -> Result<Slot, JournalError> {
        let floor = now.saturating_add(PAUSE_SLOTS);
        if has_retired_note(&Self::path(state_dir)) {
            return Err(JournalError::Retired { path: Self::path(state_dir) });
        }
        Store::create_with_marks(Self::path(state_dir), identity, |tx| raise(tx, FLOOR, floor))
            .map_err(JournalError::from_store)?;
        owner_file::record(&Self::path(state_dir), identity);
        Ok(floor)
    }

    /// Like [`Journal::init`], but renames existing files first. Their highest marks still apply, if they can be
    /// read.
    ///
    /// # Errors
    /// When they cannot be renamed, an operator is running with them, the journal belongs to another key or network,
    /// or it was retired: then its key signs elsewhere.
    pub fn replace(
        state_dir: &Path,
        identity: &StoreIdentity,
        now: Slot,
        moved_at: u64,
    ) -> Result<(Slot, Vec<PathBuf>), JournalError> {
        let path = Self::path(state_dir);
        // Even an untrusted journal may know a later slot than this machine's clock.
        let existing = if path.exists() { Some(Store::open(&path, identity)) } else { None };
        let high = match existing {
            Some(Ok(store)) => {
                if is_retired(&store)? {
                    return Err(JournalError::Retired { path });
                }
                store.get(MARKS, HIGH, |high| high)?
            }
            // A running operator would continue to sign, and a second one could start beside it.
            Some(Err(error @ StoreError::InUse { .. })) => return Err(error.into()),
            // It protects the stake of another key, or in another network.
            Some(Err(error @ StoreError::Foreign { .. })) => return Err(JournalError::from_store(error)),
            Some(Err(_)) | None => {
                owner_file::check(&path, identity)?;
                None
            }
        };
        if has_retired_note(&path) {
            return Err(JournalError::Retired { path });
        }
        let moved = move_away(state_dir, moved_at)?;
        match Self::init(state_dir, identity, now.max(high.unwrap_or_default())) {
            Ok(floor) => Ok((floor, moved.into_iter().map(|(_, aside)| aside).collect())),
            Err(error) => {
                // The disk may be full, for example. Restore the old files, which protect better than no journal.
                for (old, aside) in moved {
                    std::fs::rename(&aside, &old).map_err(|cause| JournalError::Move { path: aside, cause })?;
                }
                Err(error)
            }
        }
    }

    /// Opens a journal with this writer; `now` is the current slot. The first open slot is written only with the
    /// first signature, so a clock that is wrong at the start has no lasting effect.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn over(writer: Writer, now: Slot) -> Result<Self, StoreError> {
        let high = writer.store().get(MARKS, HIGH, |high| high)?.unwrap_or_default();
        let first_slot = FirstSlot::new(now);
        tracing::info!(last = high, from = first_slot.first(), "signing resumes in a few slots");
        Ok(Self { writer, first_slot, locations: Arc::default() })
    }

    /// Fails if the journal or its marks have left their path, and then cancels [`Self::failed`].
    fn verify_location(&self) -> Result<(), StoreError> {
        let failed = self.failed();
        let verified = self.locations.iter().try_for_each(Location::verify);
        if let Err(error) = &verified
            && !failed.is_cancelled()
        {
            tracing::error!(%error, "the journal has vanished: restore `state_dir`, or see docs/operator/troubleshooting.md");
            failed.cancel();
        }
        verified
    }

    /// Pauses until slot `now` plus [`PAUSE_SLOTS`], because another process with its own journal may be signing.
    pub fn pause(&self, now: Slot) {
        self.first_slot.pause(now);
    }

    /// Signs nothing for slots before this one.
    pub fn wait_for(&self, slot: Slot) {
        self.first_slot.wait_for(slot);
    }

    /// Updates the current slot, by this machine's clock and by the target chain's latest block.
    ///
    /// # Errors
    /// When nothing can be signed for some time, with the reason and a remedy.
    pub fn update_time(&self, clock: Slot, block: Slot) -> Result<(), JournalError> {
        self.verify_location()?;
        self.first_slot.update_time(clock, block)?;
        let first = self.opens()?;
        if first > max_first_slot(clock, block) {
            return Err(JournalError::Ahead { path: self.store().path().to_owned(), first, now: clock });
        }
        Ok(())
    }

    /// The first slot that is open for new signatures.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn opens(&self) -> Result<Slot, StoreError> {
        let mark = |name| self.store().get(MARKS, name, |mark| mark).map(Option::unwrap_or_default);
        Ok(mark(FLOOR)?.max(mark(SINCE)?).max(self.first_slot.first()))
    }

    /// The underlying store.
    #[must_use]
    pub fn store(&self) -> &Store {
        self.writer.store()
    }

    /// Cancelled when the journal cannot be written any more or has vanished, so that nothing can be signed; see
    /// [`Writer::failed`].
    #[must_use]
    pub fn failed(&self) -> CancellationToken {
        self.writer.failed()
    }

    /// Records the verdicts of a batch and returns those that may be signed: every conflicting one is replaced by
    /// an abstention. When this returns, they are on disk. Blocks for one fsync, which batches share.
    ///
    /// # Errors
    /// When they cannot be made durable: then nothing may be signed.
    pub fn record(&self, slot: Slot, entries: Vec<Entry>) -> Result<VerdictVector, StoreError> {
        let since = self.first_slot.first();
        let allowed = self.writer.write_blocking(move |transaction| {
            if slot < since.max(prune(transaction, slot)?) {
                return Ok(VerdictVector(vec![Verdict::Abstain; entries.len()]));
            }
            let mut table = transaction.open_table(VERDICTS)?;
            let mut allowed = Vec::with_capacity(entries.len());
            for entry in &entries {
                let key = verdict_key(entry.occurrence, slot);
                let mut record = match table.get(&key)? {
                    Some(bytes) => Record::read(bytes.value()),
                    None => Record::default(),
                };
                let verdict = record.admit(entry.operation, entry.verdict);
                if verdict != Verdict::Abstain {
                    table.insert(&key, record.bytes().as_slice())?;
                }
                allowed.push(verdict);
            }
            drop(table);
            raise(transaction, SINCE, since)?;
            raise(transaction, HIGH, slot)?;
            Ok(VerdictVector(allowed))
        })?;
        // Check after the write: only then does it show that the next start would find these verdicts.
        self.verify_location()?;
        Ok(allowed)
    }

    /// Records the slot's proposal. Returns whether it may be signed: it is the first one, or the same again.
    ///
    /// # Errors
    /// When it cannot be made durable: then nothing may be signed.
    pub async fn propose(&self, slot: Slot, digest: B256) -> Result<bool, StoreError> {
        let since = self.first_slot.first();
        let is_allowed = self
            .writer
            .write(move |transaction| {
                if slot < since.max(prune(transaction, slot)?) {
                    return Ok(false);
                }
                let mut table = transaction.open_table(PROPOSALS)?;
                let before = table.get(slot)?.map(|stored| B256::from(*stored.value()));
                if before.is_none() {
                    table.insert(slot, &digest.0)?;
                }
                drop(table);
                raise(transaction, SINCE, since)?;
                raise(transaction, HIGH, slot)?;
                Ok(before.is_none_or(|stored| stored == digest))
            })
            .await?;
        self.verify_location()?;
        Ok(is_allowed)
    }
}

/// Renames a journal and its marks. Returns the old and the new paths.
pub(super) fn move_away(state_dir: &Path, moved_at: u64) -> Result<Vec<(PathBuf, PathBuf)>, JournalError> {
    let mut moved = Vec::new();
    for name in [FILE, MARKS_FILE] {
        let old = state_dir.join(name);
        if old.exists() {
            let aside = state_dir.join(format!("{name}.replaced-{moved_at}"));
            std::fs::rename(&old, &aside).map_err(|cause| JournalError::Move { path: old.clone(), cause })?;
            moved.push((old, aside));
        }
    }
    Ok(moved)
}

/// Whether the journal's key signs elsewhere.
pub(super) fn is_retired(store: &Store) -> Result<bool, StoreError> {
    Ok(has_retired_note(store.path()) || store.get(MARKS, RETIRED, |_| ())?.is_some())
}

fn has_retired_note(journal: &Path) -> bool {
    journal.with_file_name(RETIRED_NOTE_FILE).exists()
}

/// Creates the retirement note beside the journal. The journal records its retirement too, so a failure is not fatal.
pub(super) fn create_retired_note(journal: &Path) {
    let path = journal.with_file_name(RETIRED_NOTE_FILE);
    let create = || {
        owner::create(OpenOptions::new().write(true).mode(0o600), &path)?.sync_all()?;
        File::open(path.parent().unwrap_or(Path::new(".")))?.sync_all()
    };
    if let Err(error) = create()
        && error.kind() != ErrorKind::AlreadyExists
    {
        tracing::warn!(%error, path = %path.display(), "cannot note that the journal is retired");
    }
}

/// Removes the retirement note. Call this before clearing the mark [`RETIRED`], so that a crash in between leaves the
/// journal retired.
pub(super) fn remove_retired_note(journal: &Path) -> Result<(), StoreError> {
    let path = journal.with_file_name(RETIRED_NOTE_FILE);
    match std::fs::remove_file(&path) {
        Err(cause) if cause.kind() != ErrorKind::NotFound => Err(StoreError::File { action: "remove", path, cause }),
        _ => Ok(()),
    }
}

/// Removes old entries, and returns the first slot that is open for signatures.
fn prune(transaction: &WriteTransaction, slot: Slot) -> Result<Slot, redb::Error> {
    let mut marks = transaction.open_table(MARKS)?;
    let floor = marks.get(FLOOR)?.map_or(0, |floor| floor.value());
    let since = marks.get(SINCE)?.map_or(0, |since| since.value());
    let new_floor = slot.saturating_sub(RETAINED_SLOTS) / STEP * STEP;
    if new_floor <= floor {
        return Ok(floor.max(since));
    }
    marks.insert(FLOOR, new_floor)?;
    let end = verdict_key(Occurrence { workflow: 0, slot: 0 }, new_floor);
    transaction.open_table(VERDICTS)?.retain_in(..&end, |_, _| false)?;
    transaction.open_table(PROPOSALS)?.retain_in(..new_floor, |_, _| false)?;
    Ok(new_floor.max(since))
}

/// Raises a mark; never lowers it.
pub(super) fn raise(transaction: &WriteTransaction, mark: &'static str, to: u64) -> Result<(), redb::Error> {
    let mut marks = transaction.open_table(MARKS)?;
    let current = marks.get(mark)?.map_or(0, |current| current.value());
    if to > current {
        marks.insert(mark, to)?;
    }
    Ok(())
}

/// The key in [`VERDICTS`] for an attempt at an occurrence in `slot`.
pub(super) fn verdict_key(occurrence: Occurrence, slot: Slot) -> [u8; 24] {
    let mut key = [0; 24];
    key[..8].copy_from_slice(&slot.to_be_bytes());
    key[8..16].copy_from_slice(&occurrence.workflow.to_be_bytes());
    key[16..].copy_from_slice(&occurrence.slot.to_be_bytes());
    key
}

#[cfg(test)]
mod tests;

#[cfg(test)]
mod crash_tests;
