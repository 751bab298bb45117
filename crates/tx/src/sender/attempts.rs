//! A command's record of its unmined transaction, by which a repetition recognises it.
//!
//! Most endpoints do not list their pool, but return a pending transaction for its hash. The record only supplies the
//! hashes. If it is lost or damaged, the transaction counts as somebody else's, and is not replaced without asking.

use std::io;
use std::path::PathBuf;

use alloy::primitives::{B256, Keccak256, keccak256};
use ditto_chain::Intent;
use ditto_host as system;
use serde::{Deserialize, Serialize};

use crate::submission::Submission;
use crate::transmitter::Store;

/// These flags change how a command asks and prints, but not what it sends.
const NEUTRAL_FLAGS: [&str; 6] = ["--yes", "-y", "--json", "--format", "json", "--format=json"];
/// Room for 100 hashes. A command signs far fewer transactions for one nonce.
const MOST_BYTES: u64 = 8_192;

/// What a command's sender has beyond a service's: a record of its pending transaction, and a terminal.
pub(super) struct Attempts {
    /// The record's file. There is one for each chain and key, because a command waits for each transaction before it
    /// sends the next.
    pub file: Option<PathBuf>,
    /// The hash of the command's arguments, directory and variables.
    pub command: B256,
    /// Puts a question to the user. Returns whether the answer is yes.
    pub ask: fn(&str) -> bool,
    /// Tells the user why the command waits.
    pub tell: fn(&str),
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Record {
    pub purpose: B256,
    pub hashes: Vec<B256>,
}

impl Attempts {
    /// For services, which repeat no command and have nobody to ask.
    pub const NONE: Self =
        Self { file: None, command: B256::ZERO, ask: |_| false, tell: |text| tracing::info!("{text}") };

    /// For this process's command. `name` identifies the chain and the key.
    pub fn for_command(name: &str) -> Self {
        let file = system::state_home("ditto-pending").map(|directory| directory.join(name));
        // `--yes` does not answer this question: it confirmed the command, and not the loss of another transaction.
        let ask = |question: &str| system::shows_errors() && matches!(system::confirm(question), Ok(Some(true)));
        Self { file, command: command_hash(), ask, tell: system::print_error }
    }

    /// Identifies a step of this command. It omits the data, which may contain the time or the present fees.
    pub fn purpose(&self, intent: &Intent) -> B256 {
        let value = intent.value.to_be_bytes::<32>();
        keccak256([self.command.as_slice(), intent.to.as_slice(), &value, intent.what.as_bytes()].concat())
    }

    pub fn read(&self) -> Option<Record> {
        serde_json::from_slice(&system::read_start(self.file.as_ref()?, MOST_BYTES).ok()?).ok()
    }

    /// Removes the record once its nonce is used. One that stays names no pending transaction, and is ignored.
    pub fn forget(&self) {
        if let Some(file) = &self.file
            && let Err(error) = system::remove_file(file)
        {
            tracing::debug!(%error, "cannot remove the record of a mined transaction");
        }
    }

    fn write(&self, record: &Record) -> io::Result<()> {
        let Some(file) = &self.file else { return Ok(()) };
        // Ctrl-C must not leave half of a record.
        let partial = file.with_extension("partial");
        system::write(&partial, serde_json::to_vec(record)?)?;
        system::rename(&partial, file)
    }
}

/// Records the transactions of one intent before they are sent.
pub(super) struct Recorder<'a> {
    pub attempts: &'a Attempts,
    pub intent: &'a Intent,
}

impl Store for Recorder<'_> {
    type Error = !;

    /// A command also works without a writable home directory.
    async fn save(&self, submission: &Submission) -> Result<(), !> {
        let record = Record { purpose: self.attempts.purpose(self.intent), hashes: submission.hashes() };
        if let Err(error) = self.attempts.write(&record) {
            tracing::debug!(%error, "cannot record a pending transaction");
        }
        Ok(())
    }
}

fn command_hash() -> B256 {
    let arguments = system::arguments().skip(1).filter(|argument| !NEUTRAL_FLAGS.iter().any(|flag| argument == flag));
    let mut variables: Vec<_> =
        system::variables().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"DITTO_")).collect();
    variables.sort();
    let variables = variables.into_iter().flat_map(|(name, value)| [name, value]);
    let directory = system::current_dir().unwrap_or_default().into_os_string();
    let mut hasher = Keccak256::new();
    for part in arguments.chain(variables).chain([directory]) {
        hasher.update(part.as_encoded_bytes());
        hasher.update([0]);
    }
    hasher.finalize()
}
