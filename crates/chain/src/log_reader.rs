//! Requests pages of logs, and validates and verifies each of them.

mod verify;

use std::sync::atomic::{AtomicUsize, Ordering};

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use futures::future::join_all;

use crate::behind::lag_pauses;
use crate::jsonrpc::block_hash;
use crate::{Anchor, Answer, Batcher, LogFilter, Request, Rpc, RpcError};

/// Headers that [`Rpc::log_anchor`] fetches. Providers index logs up to a few blocks late.
const ANCHOR_HEADERS: u64 = 16;

/// Reads logs on the chain that ends in one block.
pub(super) struct Reader<'a> {
    pub(super) rpc: &'a Rpc,
    pub(super) anchor: BlockNumHash,
    /// Combines the requests with those of other callers.
    batcher: Option<&'a Batcher>,
    /// The bytes of all answers so far.
    pub(super) bytes: AtomicUsize,
}

impl<'a> Reader<'a> {
    pub(super) fn new(rpc: &'a Rpc, anchor: BlockNumHash) -> Self {
        Self { rpc, anchor, batcher: None, bytes: AtomicUsize::new(0) }
    }

    pub(super) fn batched(batcher: &'a Batcher, anchor: BlockNumHash) -> Self {
        Self { batcher: Some(batcher), ..Self::new(batcher.rpc(), anchor) }
    }

    /// The logs of each filter, with one request each.
    pub(super) async fn read(&self, filters: &[LogFilter]) -> Vec<Result<Vec<Log>, RpcError>> {
        let requests = filters.iter().map(|filter| filter.request(self.anchor));
        let answers = match self.batcher {
            Some(batcher) => join_all(requests.map(|request| batcher.ask(request))).await,
            None => self.rpc.ask_all(requests.collect()).await,
        };
        join_all(filters.iter().zip(answers).map(|(filter, answer)| self.check(filter, answer))).await
    }

    async fn check(&self, filter: &LogFilter, answer: Answer) -> Result<Vec<Log>, RpcError> {
        let json = answer?;
        self.bytes.fetch_add(json.get().len(), Ordering::Relaxed);
        let logs = filter.read(self.rpc.chain(), self.anchor, json.get())?;
        self.complete(filter, logs).await
    }
}

impl Rpc {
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
