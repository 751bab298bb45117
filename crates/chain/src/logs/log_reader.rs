//! Requests pages of logs, and validates and verifies each of them.

mod unguarded;
mod verify;

use std::sync::atomic::{AtomicUsize, Ordering};

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use futures::future::join_all;
use tokio::sync::mpsc;

use crate::rpc::priority_queues::{self, Waiting};
use crate::wire::behind::lag_pauses;
use crate::wire::jsonrpc::block_hash;
use crate::{Anchor, Answer, LogFilter, Request, Rpc, RpcError};

/// Headers that [`Rpc::log_anchor`] fetches. Providers index logs up to a few blocks late.
const ANCHOR_HEADERS: u64 = 16;

/// A well-formed answer that is not verified against the blooms yet.
pub(crate) struct Unverified {
    pub(crate) logs: Vec<Log>,
    /// Whether the endpoint has shown that it has the anchor.
    is_guarded: bool,
}

/// Reads logs on the chain that ends in one block.
pub(crate) struct Reader<'a> {
    pub(crate) rpc: &'a Rpc,
    pub(crate) anchor: BlockNumHash,
    /// A batcher's queue, which combines the requests with those of other callers.
    queue: Option<&'a mpsc::Sender<Waiting>>,
    /// The bytes of all answers so far.
    pub(crate) bytes: AtomicUsize,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(rpc: &'a Rpc, anchor: BlockNumHash) -> Self {
        Self { rpc, anchor, queue: None, bytes: AtomicUsize::new(0) }
    }

    pub(crate) fn batched(rpc: &'a Rpc, queue: &'a mpsc::Sender<Waiting>, anchor: BlockNumHash) -> Self {
        Self { queue: Some(queue), ..Self::new(rpc, anchor) }
    }

    /// The logs of each filter, with one request each.
    pub(crate) async fn read(&self, filters: &[LogFilter]) -> Vec<Result<Vec<Log>, RpcError>> {
        if self.queue.is_some() {
            return join_all(filters.iter().map(|filter| self.read_batched(filter))).await;
        }
        let answers = self.rpc.ask_all(filters.iter().map(|filter| filter.request(self.anchor)).collect()).await;
        join_all(filters.iter().zip(answers).map(|(filter, answer)| self.check(filter, answer))).await
    }

    /// Fails if all answers together are larger than one response may be.
    pub(crate) fn check_size(&self) -> Result<(), RpcError> {
        let limit = self.rpc.limits().response_bytes;
        if self.bytes.load(Ordering::Relaxed) > limit {
            return Err(RpcError::TooLarge { chain: self.rpc.chain(), limit });
        }
        Ok(())
    }

    async fn read_batched(&self, filter: &LogFilter) -> Result<Vec<Log>, RpcError> {
        let answer = self.search(filter).await?;
        self.verify(filter, answer).await
    }

    async fn check(&self, filter: &LogFilter, answer: Answer) -> Result<Vec<Log>, RpcError> {
        let logs = self.parse(filter, answer)?;
        Ok(self.complete(filter, logs).await?.logs)
    }

    /// Requests a filter's logs, without guards where the headers can replace them.
    pub(crate) async fn search(&self, filter: &LogFilter) -> Result<Unverified, RpcError> {
        if let Some(logs) = self.unguarded(filter).await? {
            return Ok(Unverified { logs, is_guarded: false });
        }
        let answer = self.ask(filter.request(self.anchor)).await;
        Ok(Unverified { logs: self.parse(filter, answer)?, is_guarded: true })
    }

    /// Completes the answer to this filter, or a wider one's [part](Unverified::part).
    pub(crate) async fn verify(&self, filter: &LogFilter, answer: Unverified) -> Result<Vec<Log>, RpcError> {
        let completed = self.complete(filter, answer.logs).await?;
        if answer.is_guarded || completed.is_proved {
            return Ok(completed.logs);
        }
        let answer = self.ask(filter.request(self.anchor)).await;
        self.check(filter, answer).await
    }

    async fn ask(&self, request: Request) -> Answer {
        match self.queue {
            Some(queue) => priority_queues::ask(queue, self.rpc.chain(), request).await,
            None => self.rpc.ask(request).await,
        }
    }

    fn parse(&self, filter: &LogFilter, answer: Answer) -> Result<Vec<Log>, RpcError> {
        let json = answer?;
        self.bytes.fetch_add(json.get().len(), Ordering::Relaxed);
        filter.read(self.rpc.chain(), self.anchor, json.get())
    }
}

impl Unverified {
    /// The answer to a narrower filter.
    pub(crate) fn part(&self, filter: &LogFilter) -> Self {
        let logs = self.logs.iter().filter(|log| filter.matches_log(log)).cloned().collect();
        Self { logs, is_guarded: self.is_guarded }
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
        self.read_anchor_headers(anchor).await;
        Ok(anchor)
    }

    /// The second step of [`Self::log_anchor`], which a caller that knows the block's hash can begin at once.
    pub async fn read_anchor_headers(&self, anchor: BlockNumHash) {
        // Headers that do not match their hashes are not cached.
        if self.headers.get(anchor.hash).is_some() {
            let before = anchor.number.saturating_sub(ANCHOR_HEADERS - 1)..anchor.number;
            // A missing header only shortens the verified range.
            self.ask_all(before.map(|number| Request::block(number).anchored(Anchor::Chain(anchor))).collect()).await;
        }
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
            Some(is_ancestor) => Ok(is_ancestor),
            None => Ok(self.ancestor(anchor, block.number).await? == block),
        }
    }

    /// Whether the cached headers prove that the filter matches no log.
    #[must_use]
    pub fn headers_exclude(&self, anchor: BlockNumHash, filter: &LogFilter) -> bool {
        self.headers.narrow(anchor, filter).is_none()
    }
}
