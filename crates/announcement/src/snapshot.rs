//! Stores the network's settings with which a node has started, for a start at which no endpoint answers.
//!
//! The [tracker's file](super::tracker) is not enough. It lacks the contracts' addresses, and nobody has checked the registry
//! that its newest text names. A node that starts from the snapshot is in the state of one that has run since then.

use std::io::ErrorKind;
use std::path::Path;

use alloy::primitives::Address;
use ditto_keys::keystore::{self, FileError};
use ditto_protocol::clock::SlotSchedule;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::history::Entry;
use super::notice::Notice;
use super::{Announcement, RegistryFault};

/// A node's file in `state_dir`.
const FILE: &str = "network.json";
const VERSION: u32 = 1;

/// Why there is no snapshot to start from.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unusable {
    #[error("No earlier start has stored them in `state_dir`")]
    Absent,
    #[error("`state_dir` has those of another network or release")]
    Foreign,
    #[error("Their copy in `state_dir` cannot be read: {0}")]
    Unreadable(std::io::Error),
    #[error("Their copy in `state_dir` is damaged: {0}")]
    Damaged(#[from] serde_json::Error),
}

/// The fields of an [`Announcement`].
#[derive(Serialize, Deserialize)]
struct File {
    version: u32,
    chain: u64,
    contract: Address,
    obls: Address,
    facts: Vec<(String, Value)>,
    genesis_seconds: u64,
    slot_seconds: u64,
    text: Option<String>,
    broken: Option<String>,
    announced_at: Option<u64>,
    entries: Vec<Entry>,
    notice: Option<Notice>,
    foreign_registry: Option<(Address, RegistryFault)>,
}

pub(super) fn save(state_dir: &Path, announcement: Announcement) -> Result<(), FileError> {
    let file = File {
        version: VERSION,
        chain: announcement.chain,
        contract: announcement.contract,
        obls: announcement.obls,
        facts: announcement.facts,
        genesis_seconds: announcement.schedule.genesis_seconds,
        slot_seconds: announcement.schedule.slot_seconds,
        text: announcement.text,
        broken: announcement.broken,
        announced_at: announcement.announced_at,
        entries: announcement.entries,
        notice: announcement.notice,
        foreign_registry: announcement.foreign_registry,
    };
    keystore::replace(&state_dir.join(FILE), json!(file).to_string().as_bytes())
}

/// The stored settings of the AttestationCenter at this address.
pub(super) fn load(state_dir: &Path, chain: u64, contract: Address) -> Result<Announcement, Unusable> {
    let file: File = match std::fs::read(state_dir.join(FILE)) {
        Ok(bytes) => serde_json::from_slice(&bytes)?,
        Err(error) if error.kind() == ErrorKind::NotFound => return Err(Unusable::Absent),
        Err(error) => return Err(Unusable::Unreadable(error)),
    };
    if file.version != VERSION || file.chain != chain || file.contract != contract {
        return Err(Unusable::Foreign);
    }
    let mut announcement = Announcement {
        chain,
        contract,
        obls: file.obls,
        facts: file.facts,
        schedule: SlotSchedule { genesis_seconds: file.genesis_seconds, slot_seconds: file.slot_seconds },
        text: file.text,
        broken: file.broken,
        announced_at: file.announced_at,
        entries: Vec::new(),
        notice: file.notice,
        is_for_report: false,
        foreign_registry: file.foreign_registry,
    };
    for mut entry in file.entries {
        if !entry.is_broken {
            entry.content = announcement.parse_content(&entry.text);
        }
        announcement.entries.push(entry);
    }
    Ok(announcement)
}
