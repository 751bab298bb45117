//! Reads a range of logs in pages that the endpoint accepts. Every page is validated and verified in [`Reader::read`].

mod verify;

use std::sync::atomic::{AtomicUsize, Ordering};

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use futures::future::join;
use futures::{StreamExt, TryStreamExt};

use crate::behind::lag_pauses;
use crate::jsonrpc::block_hash;
use crate::logs::AT_ONCE;
use crate::{Anchor, Batcher, LogEntry, LogFilter, Request, Rpc, RpcError};

/// Headers that [`Rpc::log_anchor`] fetches. Providers index logs up to a few blocks late.
const ANCHOR_HEADERS: u64 = 16;

/// Reads logs on the chain that ends in one block.
pub(super) struct Reader<'a> {
    pub(super) rpc: &'a Rpc,
    pub(super) anchor: BlockNumHash,
    /// Combines the requests with those of other callers.
    batcher: Option<&'a Batcher>,
    /// The bytes of all pages so far, if together they must not exceed the limit of one response.
    total_bytes: Option<AtomicUsize>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(rpc: &'a Rpc, anchor: BlockNumHash) -> Self {
        Self { rpc, anchor, batcher: None, total_bytes: None }
    }

    pub(super) fn batched(batcher: &'a Batcher, anchor: BlockNumHash) -> Self {
        Self { batcher: Some(batcher), ..Self::new(batcher.rpc(), anchor) }
    }

    /// All logs of the filter. Together they are no larger than one response may be.
    pub(super) async fn all(self, filter: &LogFilter) -> Result<Vec<Log>, RpcError> {
        let reader = &Self { total_bytes: Some(AtomicUsize::new(0)), ..self };
        let parts = filter.parts(reader.rpc.limits().log_blocks).map(|part| reader.part(part));
        futures::stream::iter(parts).buffered(AT_ONCE).try_concat().await
    }

    /// Reads pages one after the other, so that an error ends the search at once.
    async fn part(&self, mut filter: LogFilter) -> Result<Vec<Log>, RpcError> {
        // Smaller pages do not reduce the total size.
        let is_refusal = |error: &RpcError| matches!(error, RpcError::Node { .. });
        let (mut pager, mut logs) = (LogPager::default(), Vec::new());
        loop {
            let (to, page) = pager.first_page(&filter, is_refusal, |page| self.read(page)).await?;
            logs.extend(page);
            if to == filter.to {
                return Ok(logs);
            }
            filter.from = to + 1;
        }
    }

    /// The logs of one request.
    async fn read(&self, filter: LogFilter) -> Result<Vec<Log>, RpcError> {
        let (chain, request) = (self.rpc.chain(), filter.request(self.anchor));
        let json = match self.batcher {
            Some(batcher) => batcher.ask(request).await?,
            None => self.rpc.ask(request).await?,
        };
        let (length, limit) = (json.get().len(), self.rpc.limits().response_bytes);
        if self.total_bytes.as_ref().is_some_and(|total| total.fetch_add(length, Ordering::Relaxed) + length > limit) {
            return Err(RpcError::TooLarge { chain, limit });
        }
        let logs = filter.read(chain, self.anchor, json.get())?;
        self.complete(&filter, logs).await
    }
}

/// The logs from a filter's first block up to `last`.
#[derive(Debug)]
pub struct LogPage {
    /// By block and index.
    pub logs: Vec<Log>,
    /// The last block that was searched.
    pub last: BlockNumHash,
}

/// Reads a long range from its beginning, for callers that keep their progress. It learns the page size: that halves
/// when an endpoint refuses a page, and doubles after a success.
#[derive(Debug)]
pub struct LogPager {
    blocks: u64,
}

impl Default for LogPager {
    fn default() -> Self {
        Self { blocks: u64::MAX }
    }
}

impl LogPager {
    /// The first page of the filter's range, of at most [`RpcLimits::log_blocks`](crate::RpcLimits::log_blocks).
    ///
    /// # Errors
    /// As [`Rpc::logs`], but [`RpcError::TooLarge`] only for a single block: anybody can fill a range with logs.
    pub async fn page(&mut self, rpc: &Rpc, anchor: BlockNumHash, filter: &LogFilter) -> Result<LogPage, RpcError> {
        let reader = &Reader::new(rpc, anchor);
        let read = |page: LogFilter| async move {
            let last = rpc.ancestor(anchor, page.to);
            let (logs, last) = join(reader.read(page), last).await;
            Ok(LogPage { logs: logs?, last: last? })
        };
        let is_refusal = |error: &RpcError| matches!(error, RpcError::Node { .. } | RpcError::TooLarge { .. });
        self.blocks = self.blocks.min(rpc.limits().log_blocks);
        Ok(self.first_page(filter, is_refusal, read).await?.1)
    }

    /// Reads ever shorter beginnings of the range until one is not refused. Returns its last block, too.
    async fn first_page<T, F: Future<Output = Result<T, RpcError>>>(
        &mut self,
        filter: &LogFilter,
        is_refusal: impl Fn(&RpcError) -> bool,
        read: impl Fn(LogFilter) -> F,
    ) -> Result<(u64, T), RpcError> {
        loop {
            let to = filter.to.min(filter.from.saturating_add(self.blocks - 1));
            let error = match read(LogFilter { to, ..filter.clone() }).await {
                Ok(page) => {
                    self.blocks = self.blocks.saturating_mul(2);
                    return Ok((to, page));
                }
                Err(error) => error,
            };
            // Nodes limit blocks, logs and bytes, each with its own message. A page that takes too long just times
            // out, so the next one is smaller.
            let refused = is_refusal(&error) && !error.is_pruned();
            if refused || matches!(error, RpcError::Transport { .. }) {
                self.blocks = to.saturating_sub(filter.from).div_ceil(2).max(1);
            }
            if !refused || to <= filter.from {
                return Err(error);
            }
        }
    }
}

impl Rpc {
    /// The logs of a filter on the chain that ends in `anchor`, by block and index.
    ///
    /// # Errors
    /// As [`Self::ask`]; [`RpcError::NoBlock`] when no endpoint has the anchor; [`RpcError::TooLarge`] when the logs
    /// have more bytes than one answer may have; [`RpcError::Shape`] when a recent block's logs do not arrive.
    pub async fn logs(&self, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<Log>, RpcError> {
        Reader::new(self, anchor).all(filter).await
    }

    /// The logs of one request.
    pub(super) async fn read_logs(&self, anchor: BlockNumHash, filter: LogFilter) -> Result<Vec<Log>, RpcError> {
        Reader::new(self, anchor).read(filter).await
    }

    /// The endpoint's block at this number, as an anchor for callers that have no pin. The headers before it are
    /// fetched unless they are cached, because logs are verified against them.
    ///
    /// # Errors
    /// When the endpoint does not answer, or does not have the block.
    pub async fn log_anchor(&self, number: u64) -> Result<BlockNumHash, RpcError> {
        let mut pauses = lag_pauses();
        let anchor = loop {
            if let Some(hash) = block_hash(&self.ask(Request::block(number)).await?) {
                break BlockNumHash { number, hash };
            }
            let missing = || RpcError::shape(self.chain(), format!("it does not have block {number} yet"));
            tokio::time::sleep(pauses.next().ok_or_else(missing)?).await;
        };
        // Headers that do not match their hashes are not cached.
        if self.headers.get(anchor.hash).is_some() {
            let before = number.saturating_sub(ANCHOR_HEADERS - 1)..number;
            // A missing header only shortens the verified range.
            self.ask_all(before.map(|number| Request::block(number).anchored(Anchor::Chain(anchor))).collect()).await;
        }
        Ok(anchor)
    }

    /// The block with this number on the chain that ends in `anchor`.
    ///
    /// # Errors
    /// As [`Self::ask`].
    pub async fn ancestor(&self, anchor: BlockNumHash, number: u64) -> Result<BlockNumHash, RpcError> {
        if number == anchor.number {
            return Ok(anchor);
        }
        let block = self.ask(Request::block(number).anchored(Anchor::Chain(anchor))).await?;
        let hash = block_hash(&block).ok_or_else(|| RpcError::shape(self.chain(), "a block without a hash"))?;
        Ok(BlockNumHash { number, hash })
    }

    /// Whether a block is on the chain that ends in `anchor`. The endpoint is asked only if the cached headers do not
    /// show it.
    ///
    /// # Errors
    /// As [`Self::ask`].
    pub async fn is_ancestor(&self, block: BlockNumHash, anchor: BlockNumHash) -> Result<bool, RpcError> {
        match self.descends(anchor, block) {
            Some(known) => Ok(known),
            None => Ok(self.ancestor(anchor, block.number).await? == block),
        }
    }

    /// Whether the cached headers prove that the filter matches no log.
    #[must_use]
    pub fn headers_exclude(&self, anchor: BlockNumHash, filter: &LogFilter) -> bool {
        self.headers.narrow(anchor, filter).is_none()
    }
}

impl Batcher {
    /// The logs of a filter on the chain that ends in `anchor`, by block and index.
    ///
    /// # Errors
    /// As [`Rpc::logs`](super::Rpc::logs).
    pub async fn logs(&self, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<LogEntry>, RpcError> {
        match self.rpc().headers.narrow(anchor, filter) {
            Some(filter) => self.searches.find(self, anchor, filter).await,
            None => Ok(Vec::new()),
        }
    }

    /// Runs a search without waiting for others.
    pub(super) async fn search(&self, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<LogEntry>, RpcError> {
        let logs = Reader::batched(self, anchor).all(filter).await?;
        Ok(logs.into_iter().filter_map(LogEntry::from_log).collect())
    }
}
