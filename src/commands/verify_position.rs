//! The block at which `workflow verify --follow` continues after a restart.
//!
//! The file holds that block's number in decimal. Verification goes on without it, with a warning.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use alloy::primitives::Address;
use ditto_host::terminal::with_causes;
use ditto_host::with_priority;
use ditto_keys::keystore;

pub(super) struct Position {
    /// `None` without a home directory.
    file: Option<PathBuf>,
    /// Whether the last write failed, so that a lasting failure is reported once.
    is_failing: bool,
}

impl Position {
    pub(super) fn new(directory: Option<&Path>, chain: u64, center: Address) -> Self {
        let directory = directory.map(Path::to_owned).or_else(|| ditto_daemon::state_home("ditto-verifier"));
        if directory.is_none() {
            warn("without `--state-dir`, a restart begins at the latest block");
        }
        Self { file: directory.map(|directory| directory.join(format!("{chain}-{center}.next"))), is_failing: false }
    }

    /// The first block that an earlier process has not checked.
    pub(super) fn next_block(&self) -> Option<u64> {
        let file = self.file.as_ref()?;
        let next = match fs::read_to_string(file) {
            Err(error) if error.kind() == ErrorKind::NotFound => return None,
            read => read.ok().and_then(|text| text.trim().parse().ok()),
        };
        if next.is_none() {
            warn(&format!("cannot read a block number from {}; `--from-block` checks earlier blocks", file.display()));
        }
        next
    }

    pub(super) fn save(&mut self, next: u64) {
        let Some(file) = &self.file else { return };
        let written = keystore::replace(file, format!("{next}\n").as_bytes());
        let was_failing = std::mem::replace(&mut self.is_failing, written.is_err());
        if !was_failing && let Err(error) = written {
            warn(&format!("a restart will not continue at block {next}: {}", with_causes(&error.into())));
        }
    }
}

fn warn(message: &str) {
    eprintln!("{}", with_priority(std::io::stderr(), tracing::Level::WARN, &format!("warning: {message}")));
}
