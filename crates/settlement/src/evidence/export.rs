//! Copies proofs for publication.
//!
//! A proof contains signed approvals, which only members may see while their operations can still execute.

use std::fmt;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use ditto_protocol::network::NetworkConfig;
use serde::Serialize;

use super::files::{RecordFile, file_name};
use super::record::{Kind, Record};

/// A block may carry a time that is one of Ethereum's slots behind this machine's clock.
const CLOCK_MARGIN_SECONDS: u64 = 12;

/// Why proofs could not be exported.
#[derive(Debug, thiserror::Error)]
#[error("cannot write to {}: {cause}", .directory.display())]
pub struct ExportError {
    directory: PathBuf,
    cause: io::Error,
}

/// The result of an export.
#[derive(Debug, Default, Serialize)]
pub struct Exported {
    /// The written files.
    pub exported: Vec<PathBuf>,
    /// Proofs whose operations have not expired yet.
    pub unexpired: usize,
    /// Records that convict nobody.
    pub harmless: usize,
    /// The names of the files that hold no valid proof.
    pub invalid: Vec<String>,
}

/// Writes each proof whose operations have expired at the Unix time `now` into `directory`, as a file of its own.
///
/// # Errors
/// When the directory cannot be written.
pub fn export(
    files: impl IntoIterator<Item = RecordFile>,
    directory: &Path,
    network: &NetworkConfig,
    now: u64,
) -> Result<Exported, ExportError> {
    let failed = |cause| ExportError { directory: directory.to_owned(), cause };
    fs::create_dir_all(directory).map_err(failed)?;
    let mut result = Exported::default();
    for RecordFile { name, record, proven } in files {
        let (Ok(record), Ok(())) = (record, proven) else {
            result.invalid.push(name);
            continue;
        };
        if record.kind() == Kind::OppositeVotes {
            result.harmless += 1;
        } else if now < expiry(&record, network).saturating_add(CLOCK_MARGIN_SECONDS) {
            result.unexpired += 1;
        } else {
            let path = directory.join(file_name(&record));
            // An operator and its standby may have the same proof.
            if !result.exported.contains(&path) {
                let text = serde_json::to_vec_pretty(&record).map_err(|error| failed(error.into()))?;
                fs::write(&path, text).map_err(failed)?;
                result.exported.push(path);
            }
        }
    }
    Ok(result)
}

/// The Unix time at which all operations of a record's slot have expired, also those that it does not show.
fn expiry(record: &Record, network: &NetworkConfig) -> u64 {
    let end = record.slot.saturating_add(network.validity_in(record.slot));
    network.schedule().start_seconds(end).max(record.valid_until())
}

impl fmt::Display for Exported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for path in &self.exported {
            writeln!(f, "{}", path.display())?;
        }
        write!(f, "proofs exported: {}", self.exported.len())?;
        if self.unexpired > 0 {
            write!(f, "\nleft out until their operations have expired: {}; repeat this later", self.unexpired)?;
        }
        if self.harmless > 0 {
            write!(f, "\nleft out because they convict nobody: {}", self.harmless)?;
        }
        for name in &self.invalid {
            write!(f, "\nleft out because it holds no valid proof: {name}")?;
        }
        Ok(())
    }
}
