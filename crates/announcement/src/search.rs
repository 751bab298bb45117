//! Reads a contract's earlier announcements from its logs.
//!
//! An endpoint may have pruned logs without saying so. So a history is complete only if it reaches a text from before the
//! first operator set, the log of the contract's creation, or a history that the node has stored.

use std::path::Path;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::{Announced, OwnershipTransferred};
use ditto_chain::bindings::obls::OBLS;
#[cfg(not(target_family = "wasm"))]
use ditto_chain::has_pruned_logs;
use ditto_chain::{Rpc, RpcError};

use super::Announcement;
use super::history::{Content, Entry, History, followed};
use super::notice::{self, Settled};
use super::pages::{Pages, Scope, Step};
#[cfg(not(target_family = "wasm"))]
use super::progress::Progress;
use super::reads::{block_time, call_if_supported, header};
use super::validation::parse;

/// Pages of a search on which a node depends. It ends at the network's founding.
const LONG_SEARCH_PAGES: usize = usize::MAX;
/// Pages of a search for which a person waits: fewer than 300 requests.
const BOUNDED_SEARCH_PAGES: usize = 160;
/// Pages of any other search. They cover eight texts where state locates them, and any chain where pages can grow.
const QUICK_SEARCH_PAGES: usize = 32;
/// Pages behind an incomplete text. That is normal in a network whose nodes all have files, so it must be cheap.
const SHORT_SEARCH_PAGES: usize = 8;
/// Consecutive errors after which a long search is left to its caller, which resumes it.
const MAX_ERRORS: usize = 3;
/// Most texts that are read at a time. Governance can only stop new nodes by announcing more within a notice.
const MAX_TEXTS: usize = 256;
/// This many blocks of a stored history are searched again, because a reorganisation may have added a text to them.
const REORG_BLOCKS: u64 = 32;

/// How far a history is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Depth {
    /// To the text before a running notice, with few requests. For commands that only report.
    Report,
    /// As [`Self::Node`], but within a bounded number of requests. For `config show`.
    Show,
    /// To that text with many requests, and beyond it with few.
    Node,
    /// To the founding, with many requests.
    Whole,
}

/// Why a search ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    /// It has found the texts that were asked for.
    Enough,
    /// It has found the log of the contract's creation.
    Creation,
    /// It has reached the first block of its range.
    Range,
    /// The endpoint refused, or the page budget is used up.
    Abandoned,
}

/// Reads a contract's announcements backwards from a block.
#[derive(Clone)]
pub(super) struct Search<'a> {
    /// The contract's state at `head`.
    stored: &'a Announcement,
    rpc: &'a Rpc,
    head: BlockNumHash,
    /// The Unix time of `head`.
    pub now: u64,
    needs_notice: bool,
    /// The block of the first operator set; the largest number before there is one.
    founded: u64,
    /// The entries so far, the oldest first.
    found: Vec<Entry>,
    /// The block and log index of the oldest entry.
    oldest_position: (u64, u64),
    /// Where a long search keeps its progress.
    state_dir: Option<&'a Path>,
}

impl Announcement {
    pub(super) fn parse_content(&self, text: &str) -> Option<Arc<Content>> {
        parse(self.contract, text, self.chain, self.schedule).ok().map(|parsed| Arc::new(parsed.into()))
    }
}

impl<'a> Search<'a> {
    /// `stored` is the contract's state at this block.
    pub(super) async fn new(
        stored: &'a Announcement,
        rpc: &'a Rpc,
        hash: B256,
        state_dir: Option<&'a Path>,
    ) -> Result<Self, RpcError> {
        let (settle_seconds, first_set, head) = futures::try_join!(
            call_if_supported(rpc, stored.obls, OBLS::settleSecondsCall {}, hash),
            first_set_block(stored, rpc, hash),
            header(rpc, hash),
        )?;
        let number = head.number;
        Ok(Self {
            stored,
            rpc,
            head: BlockNumHash { number, hash },
            now: head.timestamp,
            // Where sets do not wait, governance needs no announcement to take control.
            needs_notice: settle_seconds.unwrap_or_default() != 0,
            founded: first_set.unwrap_or(u64::MAX),
            found: Vec::new(),
            oldest_position: (number, u64::MAX),
            state_dir,
        })
    }

    /// Reads the history from scratch.
    pub(super) async fn read(mut self, depth: Depth) -> Result<History, RpcError> {
        let stored_entry = self.stored_entry();
        if self.stored.announced_at == Some(0) {
            return Ok(self.history(vec![Entry { is_founding: true, ..stored_entry }]));
        }
        let mut end = End::Enough;
        while end == End::Enough && self.found.len() < MAX_TEXTS {
            let Some((pages, texts)) = self.next_step(&self.entries(&stored_entry, Some(0)), depth) else { break };
            end = self.extend(0, pages, texts).await?;
        }
        let mut entries = self.entries(&stored_entry, (end != End::Creation).then_some(0));
        if end == End::Creation && !entries[0].is_founding {
            // Until the first text, nodes followed their files.
            entries.insert(0, Entry { is_founding: true, ..self.entry("") });
        } else if self.found.is_empty() && end != End::Enough && self.founded != u64::MAX {
            let founded_at = block_time(self.rpc, self.founded).await?;
            entries[0].is_founding = self.stored.announced_at.is_some_and(|time| Some(time) < founded_at);
        }
        Ok(self.history(entries))
    }

    /// Extends a history by the texts that were announced since it was read.
    #[cfg(not(target_family = "wasm"))]
    pub(super) async fn resume(mut self, previous: &History) -> Result<History, RpcError> {
        let stored_entry = self.stored_entry();
        let mut entries = previous.entries.clone();
        let ends_in_stored_text = |entries: &[Entry]| entries.last().is_some_and(|last| last.text == stored_entry.text);
        if ends_in_stored_text(&entries) && previous.announced_at == self.stored.announced_at {
            return Ok(self.history(entries));
        }
        while let Some(block) = entries.last().and_then(|last| last.block)
            && self.was_replaced(block).await?
        {
            entries.pop();
        }
        let after_last = entries.last().and_then(|last| last.block).map_or(0, |block| block.number + 1);
        let first = previous.block.min(self.head.number).saturating_sub(REORG_BLOCKS).max(after_last);
        let mut end = End::Enough;
        while end == End::Enough && self.found.len() < MAX_TEXTS {
            end = self.extend(first, LONG_SEARCH_PAGES, MAX_TEXTS).await?;
        }
        let is_complete = matches!(end, End::Range | End::Creation)
            && !has_pruned_logs(self.rpc, previous.block + 1, self.head.number).await?;
        // A reorganisation may only have removed a text.
        let is_unchanged = self.found.is_empty() && is_complete && ends_in_stored_text(&entries);
        if !is_unchanged {
            let has_gap = !is_complete || self.found.is_empty();
            entries.extend(self.entries(&stored_entry, has_gap.then_some(previous.time)));
        }
        Ok(self.history(entries))
    }

    #[cfg(not(target_family = "wasm"))]
    async fn was_replaced(&self, block: BlockNumHash) -> Result<bool, RpcError> {
        if block.number > self.head.number {
            return Ok(true);
        }
        let is_kept = block_time(self.rpc, block.number).await?.is_some();
        Ok(is_kept && !self.rpc.is_ancestor(block, self.head).await?)
    }

    /// The limits of the next search, as numbers of pages and of texts; `None` if these entries suffice.
    fn next_step(&self, entries: &[Entry], depth: Depth) -> Option<(usize, usize)> {
        let texts = followed(entries);
        let Some(newest) = texts.last() else { return Some((LONG_SEARCH_PAGES, 1)) };
        let is_unexplained = notice::at(&texts, self.now).is_some_and(|notice| notice.settled == Settled::Unknown);
        if texts[0].entry.is_founding && newest.content.is_complete {
            return None;
        }
        match depth {
            Depth::Whole if !texts[0].entry.is_founding => Some((LONG_SEARCH_PAGES, MAX_TEXTS)),
            Depth::Node if is_unexplained => Some((LONG_SEARCH_PAGES, 1)),
            Depth::Show if is_unexplained => Some((BOUNDED_SEARCH_PAGES, 1)),
            Depth::Report if is_unexplained => Some((QUICK_SEARCH_PAGES, 1)),
            _ if !newest.content.is_complete => Some((SHORT_SEARCH_PAGES, 1)),
            Depth::Report => None,
            Depth::Show | Depth::Node | Depth::Whole => Some((QUICK_SEARCH_PAGES, MAX_TEXTS)),
        }
    }

    /// Adds up to `texts` earlier texts from block `first` on. It stops at one from before the first operator set.
    async fn extend(&mut self, first: u64, pages: usize, texts: usize) -> Result<End, RpcError> {
        if first > self.oldest_position.0 {
            return Ok(End::Range);
        }
        let texts = texts.min(MAX_TEXTS - self.found.len());
        let mut logged = Vec::new();
        let select = |log: &Log| {
            let position = log.block_number.zip(log.log_index).filter(|position| *position < self.oldest_position)?;
            // Only the constructor transfers the ownership from nobody.
            if log.topics().starts_with(&[OwnershipTransferred::SIGNATURE_HASH, B256::ZERO]) {
                return Some(End::Creation);
            }
            // The decoder replaces bytes that are no UTF-8, as it does for the stored text.
            let text = Announced::decode_log_data(log.data()).ok()?.text;
            let block = BlockNumHash { number: position.0, hash: log.block_hash? };
            let is_founding = block.number <= self.founded;
            logged.push((position, Entry { block: Some(block), is_founding, ..self.entry(&text) }));
            (logged.len() >= texts || is_founding).then_some(End::Enough)
        };
        let end = self.find(first, pages, select).await?;
        for (position, entry) in logged {
            let Some(time) = block_time(self.rpc, position.0).await? else { return Ok(End::Abandoned) };
            self.found.insert(0, Entry { time, ..entry });
            self.oldest_position = position;
        }
        Ok(end)
    }

    /// Offers the logs to `select`, the newest first, until it ends the search.
    async fn find(
        &self,
        first: u64,
        max_pages: usize,
        mut select: impl FnMut(&Log) -> Option<End>,
    ) -> Result<End, RpcError> {
        let Self { stored, rpc, head, founded, .. } = *self;
        let mut pages =
            Pages::new(Scope { stored, rpc, head, founded, first, last: self.oldest_position.0 }, max_pages);
        #[cfg(not(target_family = "wasm"))]
        if max_pages >= BOUNDED_SEARCH_PAGES {
            // `config show` creates no directory.
            let state_dir = if max_pages == LONG_SEARCH_PAGES {
                self.state_dir
            } else {
                self.state_dir.filter(|directory| directory.is_dir())
            };
            pages.progress = Some(Progress::load(state_dir, stored, first.max(founded)..head.number));
        }
        let mut errors = 0;
        loop {
            match Box::pin(pages.next()).await {
                Ok(Step::Logs(logs)) => match logs.iter().rev().find_map(&mut select) {
                    Some(end) => return Ok(end),
                    None => errors = 0,
                },
                Ok(Step::Done) => return Ok(End::Range),
                Ok(Step::Abandoned) => return Ok(End::Abandoned),
                Err(error) if max_pages < LONG_SEARCH_PAGES || error.is_pruned() => return Ok(End::Abandoned),
                Err(_) if errors < MAX_ERRORS => errors += 1,
                Err(RpcError::Node { .. } | RpcError::TooLarge { .. }) => return Ok(End::Abandoned),
                Err(error) => return Err(error),
            }
        }
    }

    fn entry(&self, text: &str) -> Entry {
        let content = self.stored.parse_content(text);
        Entry {
            text: if content.is_some() { text.to_owned() } else { String::new() },
            is_broken: content.is_none(),
            time: 0,
            block: None,
            unknown_since: None,
            is_founding: self.founded == u64::MAX,
            needs_notice: self.needs_notice,
            content,
        }
    }

    /// The text in the contract's state.
    fn stored_entry(&self) -> Entry {
        Entry { time: self.stored.announced_at.unwrap_or_default(), ..self.entry(self.stored.text()) }
    }

    /// The entries that were found, followed by the stored text if its log is missing.
    fn entries(&self, stored_entry: &Entry, unknown_since: Option<u64>) -> Vec<Entry> {
        let mut entries = self.found.clone();
        if entries.last().is_none_or(|last| last.text != stored_entry.text) {
            let previous = entries.last().map(|last| last.time);
            // A text without a time is no older than what precedes it.
            let time = stored_entry.time.max(previous.or(unknown_since).unwrap_or_default());
            entries.push(Entry { time, unknown_since: previous, ..stored_entry.clone() });
        }
        entries[0].unknown_since = unknown_since;
        entries
    }

    fn history(&self, entries: Vec<Entry>) -> History {
        let announced_at = self.stored.announced_at;
        let mut history = History { entries, announced_at, block: self.head.number, time: self.now };
        history.compact();
        history
    }
}

async fn first_set_block(stored: &Announcement, rpc: &Rpc, block: B256) -> Result<Option<u64>, RpcError> {
    let set = call_if_supported(rpc, stored.obls, OBLS::setOfCall { setId: 1 }, block).await?;
    Ok(set.map(|set| set.createdAtBlock))
}
