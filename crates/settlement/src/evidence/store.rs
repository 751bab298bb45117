//! A bounded directory with one file per fault.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ditto_daemon::{owner, write_atomically};
use parking_lot::Mutex;

use super::files::{RecordFile, directory, file_name, parse, paths_in};
use super::record::{Kind, Record};
use super::retention::{Entry, Index};
use crate::config::EvidenceConfig;

const COUNTER: &str = "ditto_aggregator_equivocations_total";

/// Exports every kind of fault as zero.
pub fn describe() {
    metrics::describe_counter!(
        COUNTER,
        metrics::Unit::Count,
        "Proven faults of operators, by kind: contradictory votes, or two proposals for one slot."
    );
    for fault in ["votes", "proposals"] {
        metrics::counter!(COUNTER, "fault" => fault).increment(0);
    }
}

/// Why the directory cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("cannot use the evidence directory {path}: {cause}")]
pub struct StoreError {
    path: PathBuf,
    cause: io::Error,
}

/// The result of storing a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreOutcome {
    /// It is on the disk.
    New,
    /// It was already there.
    Known,
    /// No room, for this operator or at all; the fault is only counted.
    Full,
    /// Writing failed; the fault is only counted.
    Failed,
}

/// The evidence directory. Clones share it.
#[derive(Clone, Debug)]
pub struct Store(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    directory: PathBuf,
    config: EvidenceConfig,
    index: Mutex<Index>,
}

impl Store {
    /// Opens the directory below a state directory, and counts its content.
    ///
    /// # Errors
    /// When it cannot be created or read.
    pub fn open(state_dir: &Path, config: EvidenceConfig) -> Result<Self, StoreError> {
        let directory = directory(state_dir);
        let failed = |cause| StoreError { path: directory.clone(), cause };
        owner::create_dir_all(&directory, 0o777).map_err(failed)?;
        let mut index = Index::default();
        for entry in fs::read_dir(&directory).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') {
                // Left half-written by a crash.
                fs::remove_file(entry.path()).map_err(failed)?;
            } else if name.ends_with(".json") {
                let bytes = entry.metadata().map_err(failed)?.len();
                match parse(&entry.path()) {
                    Ok(record) => index.add(name, Entry::new(&record, bytes)),
                    Err(_) => index.add_unreadable(bytes),
                }
            }
        }
        Ok(Self(Arc::new(Inner { directory, config, index: Mutex::new(index) })))
    }

    /// Stores a record durably if it is new and there is room. Counts every new case of double signing, stored or not.
    pub fn keep(&self, record: &Record) -> StoreOutcome {
        let kept = self.put(record).unwrap_or_else(|error| {
            tracing::error!(operator = %record.operator, %error, "cannot store a proven fault");
            StoreOutcome::Failed
        });
        // An operator with a faulty endpoint dissents in every slot.
        if matches!(record.kind(), Kind::Dissent | Kind::Rejected) {
            return kept;
        }
        if kept != StoreOutcome::Known {
            metrics::counter!(COUNTER, "fault" => record.label()).increment(1);
        }
        if kept == StoreOutcome::Full {
            tracing::warn!(operator = %record.operator, slot = record.slot, "no room for more evidence (`per_operator` and `max_bytes` in `[evidence]`, or an operator's `[standby.evidence]`)");
        }
        kept
    }

    fn put(&self, record: &Record) -> io::Result<StoreOutcome> {
        let Inner { directory, config, index } = &*self.0;
        let name = file_name(record);
        let mut index = index.lock();
        if index.contains(&name) {
            return Ok(StoreOutcome::Known);
        }
        let bytes = serde_json::to_vec_pretty(record)?;
        let entry = Entry::new(record, bytes.len() as u64);
        let Some(replaced) = index.make_room(&entry, config) else { return Ok(StoreOutcome::Full) };
        let draft = directory.join(format!(".{name}"));
        write_atomically(&draft, 0o666, &bytes, |draft| fs::rename(draft, directory.join(&name)))?;
        index.add(name, entry);
        // Only now, so that a crash loses no proof.
        for name in replaced {
            match fs::remove_file(directory.join(&name)) {
                Err(error) if error.kind() != ErrorKind::NotFound => {
                    tracing::warn!(file = name, %error, "cannot remove a replaced record");
                }
                _ => index.remove(&name),
            }
        }
        Ok(StoreOutcome::New)
    }
}

impl RecordFile {
    /// Reads and verifies the records below a state directory, ordered by slot. Safe while an aggregator runs.
    ///
    /// # Errors
    /// When the directory cannot be read. A missing one counts as empty.
    pub fn list(state_dir: &Path) -> Result<Vec<Self>, StoreError> {
        let path = directory(state_dir);
        let paths = paths_in(&path).map_err(|cause| StoreError { path, cause })?;
        Ok(paths.iter().map(|path| Self::read(path)).collect())
    }
}

#[cfg(test)]
mod tests;
