//! Reads a range of logs in pages that the endpoint accepts, from either end. Every search of logs uses this loop.

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;

#[cfg(not(target_family = "wasm"))]
use crate::logs::log_reader::Reader;
#[cfg(target_family = "wasm")]
use crate::rpc::wasm_rpc::Reader;
use crate::wire::page_size::{FIRST_BLOCKS, GROWTH, PageSize};
use crate::{LogFilter, Rpc, RpcError};

/// Most pages in one batch, where they share a round trip and the two guards. Many endpoints accept ten requests.
const MAX_PAGES_PER_BATCH: usize = 8;
/// After this many logs, the next batch has one page, to bound its answer.
const MANY_LOGS: usize = 1_000;
/// If a page of at most this many blocks gets no answer, an outage is likelier than a timeout. It is not repeated at once.
const SHORT_BLOCKS: u64 = 128;

/// The logs of consecutive blocks, by block and index.
#[derive(Debug)]
pub struct Page {
    pub from: u64,
    pub to: u64,
    pub logs: Vec<Log>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    First,
    Last,
}

/// The state of one search. The caller keeps its progress, so it can continue after an error.
#[derive(Debug)]
pub struct Pager {
    /// Replaces the endpoint's size while refusals may be this filter's fault. A busy filter must not shrink others' pages.
    own: Option<PageSize>,
    /// The size before any refusal.
    first_blocks: u64,
    /// A bound after a page without an answer.
    most_blocks: u64,
    /// Pages in the next batch.
    pages_per_batch: usize,
    pages: usize,
    most_pages: usize,
}

impl Default for Pager {
    fn default() -> Self {
        Self::limited(usize::MAX)
    }
}

/// The number of blocks that a page probably covers at this chain's endpoint.
#[must_use]
pub fn page_blocks(rpc: &Rpc) -> u64 {
    let size = *rpc.page_size().lock();
    let least = if size.refused.is_some() { 1 } else { FIRST_BLOCKS };
    size.accepted.max(least).min(rpc.limits().log_blocks)
}

impl Pager {
    /// For a caller that stops after this many pages.
    #[must_use]
    pub fn limited(most_pages: usize) -> Self {
        Self { own: None, first_blocks: FIRST_BLOCKS, most_blocks: u64::MAX, pages_per_batch: 1, pages: 0, most_pages }
    }

    /// Lets it try the whole range first, unless the endpoint is known to have a limit.
    #[must_use]
    pub fn greedy(self) -> Self {
        Self { first_blocks: u64::MAX, ..self }
    }

    /// The number of requests that have returned logs or an empty list.
    #[must_use]
    pub fn pages(&self) -> usize {
        self.pages
    }

    /// Reads the beginning of the filter's range.
    ///
    /// # Errors
    /// When the endpoint does not answer, has pruned the first block, or refuses even that block alone.
    pub async fn first(&mut self, rpc: &Rpc, anchor: BlockNumHash, filter: &LogFilter) -> Result<Page, RpcError> {
        self.read(&Reader::new(rpc, anchor), filter, End::First).await
    }

    /// Reads the end of the filter's range.
    ///
    /// # Errors
    /// When the endpoint does not answer, or refuses even the last block alone.
    pub async fn last(&mut self, rpc: &Rpc, anchor: BlockNumHash, filter: &LogFilter) -> Result<Page, RpcError> {
        self.read(&Reader::new(rpc, anchor), filter, End::Last).await
    }

    pub(crate) async fn read(&mut self, reader: &Reader<'_>, filter: &LogFilter, end: End) -> Result<Page, RpcError> {
        let learned = reader.rpc.page_size();
        let wanted = filter.to.saturating_sub(filter.from).saturating_add(1);
        let mut was_refused = false;
        loop {
            let mut size = self.own.unwrap_or_else(|| *learned.lock());
            let blocks =
                size.next(self.first_blocks).min(self.most_blocks).min(reader.rpc.limits().log_blocks).min(wanted);
            let pages_per_batch = if blocks <= size.accepted { self.pages_per_batch } else { 1 };
            let parts =
                parts(filter, blocks, end).take(pages_per_batch.min(self.most_pages.saturating_sub(self.pages)).max(1));
            let parts: Vec<LogFilter> = parts.collect();
            let error = match self.join(&parts, reader.read(&parts).await) {
                Ok(page) => {
                    self.accept(&mut learned.lock(), blocks, was_refused);
                    if (page.from, page.to) == (filter.from, filter.to) {
                        self.own = None;
                    }
                    return Ok(page);
                }
                Err(error) => error,
            };
            if !may_pass_if_shorter(&error, blocks, end) {
                self.own = None;
                if matches!(error, RpcError::Transport { .. }) && !error.is_rate_limit() {
                    self.most_blocks = blocks.div_ceil(2);
                }
                return Err(error);
            }
            // Several pages may have taken too long together.
            if parts.len() == 1 {
                size.refuse(blocks);
                self.own = Some(size);
                was_refused = !error.is_pruned();
            }
        }
    }

    /// Joins the pages before the first error.
    fn join(&mut self, parts: &[LogFilter], answers: Vec<Result<Vec<Log>, RpcError>>) -> Result<Page, RpcError> {
        let pages_per_batch = std::mem::replace(&mut self.pages_per_batch, 1);
        let mut page = Page { from: u64::MAX, to: 0, logs: Vec::new() };
        for (index, (part, answer)) in parts.iter().zip(answers).enumerate() {
            let logs = match answer {
                Err(_) if index > 0 => return Ok(page),
                answer => answer?,
            };
            let position = if part.from < page.from { 0 } else { page.logs.len() };
            page.logs.splice(position..position, logs);
            page.from = page.from.min(part.from);
            page.to = page.to.max(part.to);
            self.pages += 1;
        }
        if page.logs.len() < MANY_LOGS {
            self.pages_per_batch = MAX_PAGES_PER_BATCH.min(2 * pages_per_batch);
        }
        Ok(page)
    }

    /// A refusal counts against the endpoint once a shorter page has passed, and only above all sizes that it has accepted.
    fn accept(&mut self, endpoint: &mut PageSize, blocks: u64, was_refused: bool) {
        self.most_blocks = self.most_blocks.saturating_mul(GROWTH);
        endpoint.accept(blocks);
        let Some(own) = &mut self.own else { return };
        own.accept(blocks);
        if let Some(refused) = own.refused.filter(|refused| was_refused && *refused > endpoint.accepted) {
            endpoint.refuse(refused);
            self.own = None;
        }
    }
}

fn may_pass_if_shorter(error: &RpcError, blocks: u64, end: End) -> bool {
    match error {
        RpcError::Node { .. } | RpcError::TooLarge { .. } => blocks > 1 && !(error.is_pruned() && end == End::First),
        RpcError::Transport { .. } => blocks > SHORT_BLOCKS && !error.is_rate_limit(),
        _ => false,
    }
}

/// The filter's range in parts of at most this many blocks, beginning at one end.
fn parts(filter: &LogFilter, blocks: u64, end: End) -> impl Iterator<Item = LogFilter> {
    let last = filter.to.saturating_sub(filter.from);
    let offsets = std::iter::successors(Some(0_u64), move |offset| offset.checked_add(blocks));
    offsets.take_while(move |near| *near <= last).map(move |near| {
        let far = near.saturating_add(blocks - 1).min(last);
        match end {
            End::First => {
                LogFilter { from: filter.from + near, to: filter.to.min(filter.from + far), ..filter.clone() }
            }
            End::Last => LogFilter { from: filter.from.max(filter.to - far), to: filter.to - near, ..filter.clone() },
        }
    })
}

#[cfg(test)]
mod tests;
