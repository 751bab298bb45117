//! Finds, names and reads the files of records.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use alloy::primitives::keccak256;

use super::record::Record;
use super::signed::Unproven;

const DIRECTORY: &str = "evidence";
/// The contracts accept votes with up to 256 verdicts. Two such votes take about 200 kB.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// Why a file holds no record.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("it is larger than {MAX_FILE_BYTES} bytes, and no proof is")]
    TooLarge,
    #[error("it is not the record of a fault: {0}")]
    Json(#[from] serde_json::Error),
}

/// A record's file, and whether its proof is valid.
#[derive(Debug)]
pub struct RecordFile {
    /// Without the directory.
    pub name: String,
    pub record: Result<Record, FileError>,
    pub proven: Result<(), Unproven>,
}

impl RecordFile {
    /// Reads a record, and verifies it.
    #[must_use]
    pub fn read(path: &Path) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let record = parse(path);
        let proven = record.as_ref().map_or(Err(Unproven::Malformed), Record::verify);
        Self { name, record, proven }
    }
}

pub(super) fn parse(path: &Path) -> Result<Record, FileError> {
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(FileError::TooLarge);
    }
    Ok(serde_json::from_str(&ditto_host::text::of(&bytes)?)?)
}

/// Slot, kind, operator, and a hash of the signed content. The same fault always has the same name.
pub(super) fn file_name(record: &Record) -> String {
    let signed = serde_json::to_vec(&record.proof).unwrap_or_default();
    let digest = alloy::hex::encode(&keccak256(signed)[..8]);
    format!("{:012}-{}-{:x}-{digest}.json", record.slot, record.label(), record.operator)
}

/// Where the records below a state directory are.
#[must_use]
pub fn directory(state_dir: &Path) -> PathBuf {
    state_dir.join(DIRECTORY)
}

/// The records' files in a directory, by slot. A missing directory counts as empty.
///
/// # Errors
/// When the directory cannot be read.
pub fn paths_in(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut paths = Vec::new();
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // A file whose name begins with a dot is still being written.
        if name.ends_with(".json") && !name.starts_with('.') {
            paths.push(entry.path());
        }
    }
    paths.sort();
    Ok(paths)
}

/// The record files below a node's state directory, by slot: its own, and those of an operator's standby.
#[must_use]
pub fn record_paths(state_dir: &Path) -> Vec<PathBuf> {
    // The standby has a directory for each signer.
    let standbys = fs::read_dir(state_dir.join("standby")).into_iter().flatten().flatten().map(|entry| entry.path());
    let directories = std::iter::once(state_dir.to_owned()).chain(standbys);
    let mut paths: Vec<PathBuf> = directories.flat_map(|dir| paths_in(&directory(&dir)).unwrap_or_default()).collect();
    paths.sort_unstable_by(|a, b| a.file_name().cmp(&b.file_name()));
    paths
}
