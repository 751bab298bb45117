//! How far a search has come, and the pages that unfinished searches leave to their next attempt.
//!
//! A slow endpoint with small pages may need several slots for a search that each slot cancels. The next search with the same
//! lists and first block continues after the kept pages. Its result removes them, so a caller that reads blocks again, to
//! find late logs, does reach the endpoint.

use std::collections::VecDeque;

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use parking_lot::Mutex;

use crate::wire::log_filter::cache::bytes_of;
use crate::{LogFilter, Page};

/// Most searches whose pages are kept.
const MOST_SEARCHES: usize = 4_096;

/// The logs of a filter's first blocks.
#[derive(Clone, Debug)]
pub(super) struct Progress {
    /// The logs are those of the chain that ends in this block.
    pub anchor: BlockNumHash,
    /// The caller's filter, without the blocks that have been read.
    pub rest: LogFilter,
    pub logs: Vec<Log>,
    /// The size of the logs in memory.
    pub bytes: usize,
    /// The caller's first block.
    from: u64,
}

impl Progress {
    pub(super) fn new(anchor: BlockNumHash, filter: LogFilter) -> Self {
        Self { anchor, from: filter.from, rest: filter, logs: Vec::new(), bytes: 0 }
    }

    /// Takes its part of a wider filter's page, which must leave no gap. Returns whether the search is complete.
    pub(super) fn add(&mut self, page: &Page) -> bool {
        let known = self.logs.len();
        self.logs.extend(page.logs.iter().filter(|log| self.rest.matches_log(log)).cloned());
        self.bytes += bytes_of(&self.logs[known..]);
        self.rest.from = self.rest.from.max(page.to.min(self.rest.to).saturating_add(1));
        page.to >= self.rest.to
    }

    /// Discards the logs, and begins again on this anchor's chain.
    pub(super) fn restart(&mut self, anchor: BlockNumHash) {
        *self = Self::new(anchor, LogFilter { from: self.from, ..self.rest.clone() });
    }

    fn begins_like(&self, other: &Self) -> bool {
        self.from == other.from && self.rest.address == other.rest.address && self.rest.topics == other.rest.topics
    }

    fn includes(&self, other: &Self) -> bool {
        self.begins_like(other) && other.rest.from <= self.rest.from
    }
}

/// The progress of unfinished searches, the oldest first.
#[derive(Debug, Default)]
pub(super) struct Kept(Mutex<VecDeque<Progress>>);

impl Kept {
    /// A new search, with the pages of the farthest earlier attempt. It then has that attempt's anchor, and the caller must
    /// check that this is on the new anchor's chain.
    pub(super) fn resume(&self, new: Progress) -> Progress {
        let entries = self.0.lock();
        let is_usable = |kept: &&Progress| {
            kept.begins_like(&new) && kept.rest.from <= new.rest.to && kept.anchor.number <= new.anchor.number
        };
        let Some(kept) = entries.iter().filter(is_usable).max_by_key(|kept| kept.rest.from) else { return new };
        let mut resumed = kept.clone();
        resumed.rest.to = new.rest.to;
        resumed
    }

    /// Keeps a search's pages. The oldest searches make room, if there are too many or their logs exceed `most_bytes`.
    pub(super) fn keep(&self, progress: Progress, most_bytes: usize) {
        if progress.rest.from == progress.from {
            return;
        }
        let mut entries = self.0.lock();
        entries.retain(|kept| !progress.includes(kept));
        entries.push_back(progress);
        let mut bytes: usize = entries.iter().map(|kept| kept.bytes).sum();
        while (entries.len() > MOST_SEARCHES || bytes > most_bytes)
            && let Some(oldest) = entries.pop_front()
        {
            bytes -= oldest.bytes;
        }
    }

    /// Removes the earlier attempts of a search that has ended.
    pub(super) fn remove(&self, ended: &Progress) {
        self.0.lock().retain(|kept| !ended.includes(kept));
    }

    /// Removes the pages of a chain that a reorganisation has replaced.
    pub(super) fn remove_chain(&self, anchor: BlockNumHash) {
        self.0.lock().retain(|kept| kept.anchor != anchor);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn search(from: u64, to: u64) -> Progress {
        Progress::new(BlockNumHash::default(), LogFilter { from, to, ..LogFilter::default() })
    }

    /// A search of 100 blocks that has read the first ten, and found one log.
    fn unfinished(from: u64) -> Progress {
        let mut progress = search(from, from + 99);
        let logs = vec![Log { block_number: Some(from), ..Log::default() }];
        assert!(!progress.add(&Page { from, to: from + 9, logs }));
        progress
    }

    #[test]
    fn the_oldest_pages_make_room() {
        let one_log = unfinished(0).bytes;
        for (most_bytes, room) in [(3 * one_log, 3), (usize::MAX, MOST_SEARCHES as u64)] {
            let kept = Kept::default();
            for from in 0..=room {
                kept.keep(unfinished(from), most_bytes);
            }
            let resumed_logs = |from| kept.resume(search(from, from + 99)).logs.len();
            assert_eq!([0, 1, room].map(resumed_logs), [0, 1, 1]);
        }
    }

    #[test]
    fn other_searches_neither_use_nor_remove_the_pages() {
        let kept = Kept::default();
        kept.keep(unfinished(1), usize::MAX);
        let mut other_topics = search(1, 100);
        other_topics.rest.topics.push(Vec::new());
        for other in [other_topics, search(2, 100), search(1, 5)] {
            let mut other = kept.resume(other);
            assert_eq!(other.rest.from, other.from);
            assert!(other.add(&Page { from: other.from, to: other.rest.to, logs: Vec::new() }));
            kept.remove(&other);
        }
        let longer = kept.resume(search(1, 120));
        assert_eq!((longer.rest.from, longer.rest.to), (11, 120));
    }
}
