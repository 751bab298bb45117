//! Reads an AttestationCenter's logs backwards, and skips the blocks in which its state rules out an announcement.
//!
//! `announcedAt` at any block is the time of the last text up to there. The head's state therefore locates the newest text,
//! and old state, where the endpoint has it, each earlier one.

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::{Announced, OwnershipTransferred, announcedAtCall};
use ditto_chain::{LogFilter, Pager, Rpc, RpcError, block_at, call_at, page_blocks};

use super::Announcement;
#[cfg(not(target_family = "wasm"))]
use super::progress::{Logs, Progress};

/// Locating a text takes about as many requests as this many pages.
const LOCATING_PAGES: usize = 3;
/// No text is much older than the first operator set, so an endpoint that omits old logs is not searched to block 0.
const PAGES_BEFORE_FOUNDING: usize = 256;
/// Old state is requested again after this many pages, in case its error was a passing one.
const STATE_RETRY_PAGES: usize = 128;

/// The contract and the block range of a search.
pub(super) struct Scope<'a> {
    /// The contract's state at `head`.
    pub stored: &'a Announcement,
    pub rpc: &'a Rpc,
    pub head: BlockNumHash,
    /// The block of the first operator set.
    pub founded: u64,
    pub first: u64,
    pub last: u64,
}

pub(super) enum Step {
    /// The next logs, by block and index.
    Logs(Vec<Log>),
    /// The first block has been read.
    Done,
    /// The page budget is used up, or the endpoint lacks logs.
    Abandoned,
}

pub(super) struct Pages<'a> {
    scope: Scope<'a>,
    /// The blocks from this one on are read or ruled out.
    searched_from: u64,
    pager: Pager,
    pages_left: usize,
    /// Old state is not requested before this many pages have been read.
    retry_state_after: usize,
    /// The time of a text that the state has shown, while its log has not been found.
    expected_time: Option<u64>,
    #[cfg(not(target_family = "wasm"))]
    pub progress: Option<Progress>,
}

impl<'a> Pages<'a> {
    pub(super) fn new(scope: Scope<'a>, pages: usize) -> Self {
        Self {
            searched_from: scope.last + 1,
            scope,
            pager: Pager::limited(pages),
            pages_left: pages,
            retry_state_after: 0,
            expected_time: None,
            #[cfg(not(target_family = "wasm"))]
            progress: None,
        }
    }

    pub(super) async fn next(&mut self) -> Result<Step, RpcError> {
        let Scope { stored, rpc, head, founded, first, .. } = self.scope;
        if self.searched_from > first && (self.pages_left == 0 || !self.skip_empty().await?) {
            return Ok(Step::Abandoned);
        }
        if self.searched_from <= first {
            return Ok(Step::Done);
        }
        let topics = vec![vec![Announced::SIGNATURE_HASH, OwnershipTransferred::SIGNATURE_HASH]];
        let filter = LogFilter { address: vec![stored.contract], topics, from: first, to: self.searched_from - 1 };
        // Only the test's side effect matters: old pages then avoid a pruned endpoint, if another one has them.
        #[cfg(not(target_family = "wasm"))]
        if rpc.width() > 1 {
            drop(ditto_chain::has_pruned_logs(rpc, first, head.number).await);
        }
        let before = self.pager.pages();
        let page = self.pager.last(rpc, head, &filter).await?;
        self.searched_from = page.from;
        self.pages_left = self.pages_left.saturating_sub(self.pager.pages() - before);
        if page.from < founded {
            self.pages_left = self.pages_left.min(PAGES_BEFORE_FOUNDING);
        }
        if page.logs.iter().any(|log| log.topic0() == Some(&Announced::SIGNATURE_HASH)) {
            self.expected_time = None;
        }
        #[cfg(not(target_family = "wasm"))]
        if let Some(progress) = &mut self.progress
            && progress.record(rpc, &page).await? == Logs::Pruned
        {
            self.pages_left = 0;
        }
        Ok(Step::Logs(page.logs))
    }

    /// Skips the blocks that need no search. Returns `false` if the logs have left out a text.
    async fn skip_empty(&mut self) -> Result<bool, RpcError> {
        let Scope { rpc, founded, first, .. } = self.scope;
        #[cfg(not(target_family = "wasm"))]
        if let Some(progress) = &self.progress {
            self.searched_from = progress.skip_empty(self.searched_from);
        }
        if self.searched_from.saturating_sub(first) <= page_blocks(rpc) {
            return Ok(true);
        }
        let last = self.searched_from - 1;
        let Some(time) = self.announced_at(last).await? else { return Ok(true) };
        if let Some(expected_time) = self.expected_time.replace(time) {
            return Ok(time == expected_time);
        }
        self.pages_left = self.pages_left.saturating_sub(LOCATING_PAGES);
        // Without a text, only the contract's creation is left to find.
        let located = if time == 0 { Some(founded.min(last)) } else { block_at(rpc, last, time).await? };
        self.searched_from = located.unwrap_or(last) + 1;
        Ok(true)
    }

    /// `None` if the contract does not store the time, or the endpoint lacks the block's state.
    async fn announced_at(&mut self, block: u64) -> Result<Option<u64>, RpcError> {
        let Scope { stored, rpc, head, .. } = self.scope;
        if block == head.number || stored.announced_at.is_none() {
            return Ok(stored.announced_at);
        }
        if self.pager.pages() < self.retry_state_after {
            return Ok(None);
        }
        let time = call_at(rpc, stored.contract, &announcedAtCall {}, &[block]).await?.pop().flatten();
        if time.is_none() {
            self.retry_state_after = self.pager.pages() + STATE_RETRY_PAGES;
        }
        Ok(time.map(|time| time.saturating_to()))
    }
}
