//! Keeps the history of announcements that a node has established, also across restarts.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use alloy::primitives::{Address, B256};
use ditto_chain::{Rpc, RpcError};
use ditto_protocol::clock::{Clock, Slot, SystemClock};
use serde::{Deserialize, Serialize};

use super::history::History;
use super::past::DELAY_SLOTS;
use super::search::{Depth, Search};
use super::{Announcement, files};

/// A node's file in `state_dir`.
pub(super) const FILE: &str = "announcements.json";
const VERSION: u32 = 1;
/// An unchanged history is written this often. After a restart, the logs since then are needed only if the text is new.
const SAVE_SECONDS: u64 = 600;
/// A text that is dated further ahead of the clock came from a faulty endpoint. Waiting for its time could take forever.
const CLOCK_TOLERANCE_SECONDS: u64 = 60;

/// Why the history cannot be extended to a block.
#[derive(Debug, thiserror::Error)]
pub(super) enum HistoryError {
    #[error("its endpoint is behind the last known announcement, and has to catch up")]
    Behind { announced_at: u64 },
    #[error("cannot read the network's earlier announcements: {0}")]
    Rpc(#[from] RpcError),
}

#[derive(Serialize, Deserialize)]
struct File {
    version: u32,
    /// The chain, the AttestationCenter and its genesis time.
    network: (u64, Address, u64),
    history: History,
}

pub(super) struct Tracker {
    file: Option<PathBuf>,
    /// How far it reads without a stored history.
    depth: Depth,
    established: Option<History>,
    /// The time of the history in the file.
    saved: u64,
}

impl Tracker {
    pub(super) fn new(file: Option<PathBuf>, depth: Depth) -> Self {
        Self { file, depth, established: None, saved: 0 }
    }

    /// Reads the texts up to `stored`, the contract's state at this block. It stores them unless the result lacks history.
    pub(super) async fn read(
        &mut self,
        rpc: &Rpc,
        stored: &Announcement,
        block: B256,
    ) -> Result<Announcement, HistoryError> {
        let state_dir = self.file.as_deref().and_then(Path::parent);
        let search = Search::new(stored, rpc, block, state_dir).await?;
        if self.established.is_none()
            && let Some(mut history) = self.file.as_ref().and_then(|file| load(file, stored))
        {
            require_newest_text(&history, search.now)?;
            // This endpoint may have the texts that an earlier one lacked.
            if history.has_gap() {
                let reread = search.clone().read(Depth::Node).await?;
                if !reread.has_gap() {
                    history = reread;
                }
            }
            self.established = Some(history);
        }
        let history = match &self.established {
            Some(established) => {
                require_newest_text(established, search.now)?;
                search.resume(established).await?
            }
            None => search.read(self.depth).await?,
        };
        let announcement = stored.clone().with_history(&history);
        if !announcement.lacks_history() {
            self.established = Some(history);
            self.save(stored).await;
        }
        Ok(announcement)
    }

    /// The first slot to which a text could apply that the established history lacks.
    pub(super) fn first_unknown_slot(&self, stored: &Announcement) -> Slot {
        self.established.as_ref().map_or(0, |history| stored.slot_at(history.time) + DELAY_SLOTS)
    }

    /// Records that the contract still has the established text at this block and Unix time.
    pub(super) async fn confirm(&mut self, stored: &Announcement, block: u64, time: u64) {
        let Some(history) = &mut self.established else { return };
        history.block = block;
        history.time = time;
        if time >= self.saved + SAVE_SECONDS {
            self.save(stored).await;
        }
    }

    async fn save(&mut self, stored: &Announcement) {
        let Some((path, history)) = self.file.clone().zip(self.established.clone()) else { return };
        self.saved = history.time;
        files::save(path, &File { version: VERSION, network: stored.network(), history }).await;
    }
}

/// Refuses a head from before the newest text, as after a node has rewound. Only a later block can show that a
/// reorganisation has removed the text.
fn require_newest_text(history: &History, head_time: u64) -> Result<(), HistoryError> {
    let announced_at = history.announced_at.or(history.entries.last().map(|entry| entry.time)).unwrap_or_default();
    let is_plausible = announced_at <= SystemClock.now_ms() / 1_000 + CLOCK_TOLERANCE_SECONDS;
    if head_time < announced_at && is_plausible { Err(HistoryError::Behind { announced_at }) } else { Ok(()) }
}

/// The history in a file, if it is this network's.
pub(super) fn load(path: &Path, stored: &Announcement) -> Option<History> {
    let file = match std::fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        read => read.ok().and_then(|bytes| serde_json::from_slice::<File>(&bytes).ok()),
    };
    let Some(mut file) = file.filter(|file| file.version == VERSION && file.network == stored.network()) else {
        tracing::warn!(file = %path.display(), "the stored announcements are damaged or another network's; reading the logs");
        return None;
    };
    for entry in file.history.entries.iter_mut().filter(|entry| !entry.is_broken) {
        entry.content = stored.parse_content(&entry.text);
    }
    Some(file.history)
}
