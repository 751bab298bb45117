//! Shows the progress of a long search for announcements, and stores it, so that the search resumes after an error or a
//! restart.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use alloy::primitives::Address;
use ditto_chain::{Page, Rpc, RpcError, has_pruned_logs};
use ditto_telemetry::supervisor;
use serde::{Deserialize, Serialize};

use super::{Announcement, files};

/// A node's file in `state_dir`.
const FILE: &str = "announcements-search.json";
const VERSION: u32 = 1;
/// Batches of pages between two writes. Each write needs a test for pruning, which costs about one batch.
const SAVE_BATCHES: usize = 16;
/// A range lies between two texts, and a search reads at most 256 of those.
const MAX_RANGES: usize = 512;
/// A reorganisation may still add a text to the newest blocks, so they are not stored.
const UNSETTLED_BLOCKS: u64 = 512;
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Serialize, Deserialize)]
struct File {
    version: u32,
    /// The chain, the AttestationCenter and its genesis time.
    network: (u64, Address, u64),
    /// Blocks without a log of the contract, at an endpoint that had not pruned them.
    empty: Vec<Range<u64>>,
}

/// What is known about an endpoint's logs in the searched blocks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Logs {
    /// No test has found pruning.
    PresumedComplete,
    Pruned,
}

pub(super) struct Progress {
    path: Option<PathBuf>,
    file: File,
    /// From the block at which the search will probably end, to the head.
    blocks: Range<u64>,
    batches: usize,
    /// The time of the last report, and the blocks that were searched since.
    reported: Instant,
    searched: u64,
}

impl Progress {
    /// Continues from the file in a state directory, unless that is damaged or another network's.
    pub(super) fn load(state_dir: Option<&Path>, announcement: &Announcement, blocks: Range<u64>) -> Self {
        let path = state_dir.map(|directory| directory.join(FILE));
        let stored = path.as_ref().and_then(|path| serde_json::from_slice::<File>(&std::fs::read(path).ok()?).ok());
        let stored = stored.filter(|file| file.version == VERSION && file.network == announcement.network());
        let file = stored.unwrap_or(File { version: VERSION, network: announcement.network(), empty: Vec::new() });
        Self { path, file, blocks, batches: 0, reported: Instant::now(), searched: 0 }
    }

    /// The first of the blocks before `end` that are known to be empty, or else `end`.
    pub(super) fn skip_empty(&self, end: u64) -> u64 {
        self.file.empty.iter().find(|empty| empty.start < end && end <= empty.end).map_or(end, |empty| empty.start)
    }

    /// Records a page. After every [`SAVE_BATCHES`] of them, it tests the endpoint for pruning and stores the progress.
    pub(super) async fn record(&mut self, rpc: &Rpc, page: &Page) -> Result<Logs, RpcError> {
        if page.logs.is_empty() {
            self.add_empty(page.from..self.blocks.end.saturating_sub(UNSETTLED_BLOCKS).min(page.to + 1));
        }
        self.report(page);
        self.batches += 1;
        if !self.batches.is_multiple_of(SAVE_BATCHES) {
            return Ok(Logs::PresumedComplete);
        }
        if has_pruned_logs(rpc, page.from, self.blocks.end).await? {
            return Ok(Logs::Pruned);
        }
        if let Some(path) = &self.path {
            files::save(path.clone(), &self.file).await;
        }
        Ok(Logs::PresumedComplete)
    }

    fn add_empty(&mut self, mut new: Range<u64>) {
        if new.is_empty() || self.file.empty.len() >= MAX_RANGES {
            return;
        }
        self.file.empty.retain(|range| {
            let is_apart = range.end < new.start || new.end < range.start;
            if !is_apart {
                new = range.start.min(new.start)..range.end.max(new.end);
            }
            is_apart
        });
        self.file.empty.push(new);
    }

    fn report(&mut self, page: &Page) {
        self.searched += page.to - page.from + 1;
        let elapsed = self.reported.elapsed();
        if elapsed < REPORT_INTERVAL {
            return;
        }
        let left = page.from.saturating_sub(self.blocks.start);
        let minutes = (left.saturating_mul(elapsed.as_secs()) / self.searched).div_ceil(60).max(1);
        let line = format!(
            "searching the logs for earlier announcements: up to {left} blocks and about {minutes} min are left. An \
             endpoint with old state needs no search"
        );
        // A node reads its configuration before it has a log.
        if tracing::dispatcher::has_been_set() {
            tracing::info!("{line}");
        } else {
            eprintln!("{line}");
        }
        supervisor::still_starting(&line);
        self.reported = Instant::now();
        self.searched = 0;
    }
}
