//! A bounded directory with one file per fault.

use std::collections::{BTreeSet, HashMap};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::keccak256;
use ditto_runtime::owner;
use parking_lot::Mutex;

use super::record::{Evidence, Unproven};
use crate::config::EvidenceConfig;

const DIRECTORY: &str = "evidence";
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

#[derive(Debug, Default)]
struct Index {
    names: BTreeSet<String>,
    bytes: u64,
    by_operator: HashMap<String, usize>,
}

/// A stored record, or why its file cannot be read; and whether its proof is valid.
#[derive(Debug)]
pub struct Listed {
    pub file: String,
    pub evidence: Result<Evidence, String>,
    /// The result of verifying it.
    pub proven: Result<(), Unproven>,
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
                index.add(name, entry.metadata().map_err(failed)?.len());
            }
        }
        Ok(Self(Arc::new(Inner { directory, config, index: Mutex::new(index) })))
    }

    /// Stores a record durably if it is new and there is room. Counts every new fault, stored or not.
    pub fn keep(&self, evidence: &Evidence) -> StoreOutcome {
        let kept = self.put(evidence).unwrap_or_else(|error| {
            tracing::error!(operator = %evidence.operator, %error, "cannot store a proven fault");
            StoreOutcome::Failed
        });
        if kept != StoreOutcome::Known {
            metrics::counter!(COUNTER, "fault" => evidence.label()).increment(1);
        }
        if kept == StoreOutcome::Full {
            tracing::warn!(operator = %evidence.operator, slot = evidence.slot, "no room for more evidence (`per_operator` and `max_bytes` in `[evidence]`, or an operator's `[standby.evidence]`)");
        }
        kept
    }

    fn put(&self, evidence: &Evidence) -> io::Result<StoreOutcome> {
        let Inner { directory, config, index } = &*self.0;
        let (name, operator) = (name(evidence), format!("{:x}", evidence.operator));
        let mut index = index.lock();
        if index.names.contains(&name) {
            return Ok(StoreOutcome::Known);
        }
        let bytes = serde_json::to_vec_pretty(evidence)?;
        let size = bytes.len() as u64;
        let full = index.by_operator.get(&operator).is_some_and(|count| *count >= config.per_operator);
        if full || index.bytes.saturating_add(size) > config.max_bytes {
            return Ok(StoreOutcome::Full);
        }
        let draft = directory.join(format!(".{name}"));
        // Left over from a failed write.
        fs::remove_file(&draft).ok();
        let mut file = owner::create(OpenOptions::new().write(true), &draft)?;
        file.write_all(&bytes)?;
        file.sync_all()?;
        fs::rename(&draft, directory.join(&name))?;
        File::open(directory)?.sync_all()?;
        index.add(name, size);
        Ok(StoreOutcome::New)
    }
}

impl Index {
    fn add(&mut self, name: String, size: u64) {
        if let Some(operator) = name.split('-').nth(2) {
            *self.by_operator.entry(operator.to_owned()).or_default() += 1;
        }
        self.bytes = self.bytes.saturating_add(size);
        self.names.insert(name);
    }
}

/// The file name: slot, kind, operator, and a hash of the signed content. The same fault always has the same name.
fn name(evidence: &Evidence) -> String {
    let signed = serde_json::to_vec(&evidence.fault).unwrap_or_default();
    let digest = alloy::hex::encode(&keccak256(signed)[..8]);
    format!("{:012}-{}-{:x}-{digest}.json", evidence.slot, evidence.label(), evidence.operator)
}

/// Where the records below a state directory are.
#[must_use]
pub fn directory(state_dir: &Path) -> PathBuf {
    state_dir.join(DIRECTORY)
}

/// Reads a record, and verifies it.
#[must_use]
pub fn read(path: &Path) -> Listed {
    let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let text = fs::read(path).map_err(|error| error.to_string());
    let evidence = text.and_then(|text| serde_json::from_slice::<Evidence>(&text).map_err(|error| error.to_string()));
    let proven = evidence.as_ref().map_or(Err(Unproven::Malformed), Evidence::verify);
    Listed { file, evidence, proven }
}

/// Reads and verifies all records below a state directory, ordered by slot. Safe while an aggregator runs.
///
/// # Errors
/// When the directory cannot be read. A missing one counts as empty.
pub fn list(state_dir: &Path) -> Result<Vec<Listed>, StoreError> {
    let directory = directory(state_dir);
    if !directory.exists() {
        return Ok(Vec::new());
    }
    let failed = |cause| StoreError { path: directory.clone(), cause };
    let mut names = Vec::new();
    for entry in fs::read_dir(&directory).map_err(failed)? {
        let name = entry.map_err(failed)?.file_name().to_string_lossy().into_owned();
        if name.ends_with(".json") && !name.starts_with('.') {
            names.push(name);
        }
    }
    names.sort();
    Ok(names.into_iter().map(|name| read(&directory.join(name))).collect())
}

#[cfg(test)]
mod tests;
