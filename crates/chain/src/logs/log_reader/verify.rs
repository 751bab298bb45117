//! Verifies an answer against the blooms of recent headers.
//!
//! Providers often have a block before its logs, and then leave them out without an error. If a header's bloom has a
//! value of the filter that the answer's logs of that block do not have, either logs are missing or the bloom gave a
//! false positive. All logs of the block decide this, because they are complete only if they reproduce the bloom. They
//! come from an unfiltered `eth_getLogs` or else from the receipts, once per block for all searches.

use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::map::HashSet;
use alloy::primitives::{Bloom, BloomInput, U64};
use alloy::rpc::types::Log;
use backon::{BackoffBuilder, ExponentialBuilder};
use futures::{StreamExt, TryStreamExt};
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::unguarded::{covers_range, may_be_lag};
use super::{LogFilter, Reader};
use crate::wire::headers::BlockBloom;
use crate::wire::log_filter::cache::{AllLogs, Cached, RECENT};
use crate::wire::node_error::PRUNED;
use crate::{Anchor, Answer, Request, RpcError};

/// Blocks that one search fetches concurrently. Each may have a megabyte of logs.
const AT_ONCE: usize = 4;
/// Longest pause while waiting for a block's logs, which usually follow within a second or two.
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// The result of one attempt to fetch all logs of a block.
enum Fetched {
    Complete(Vec<Log>),
    Incomplete,
    Refused,
}

/// An answer with the logs that it had left out.
pub(super) struct Completed {
    pub logs: Vec<Log>,
    /// Whether every block of the range was verified against an exact bloom.
    pub is_proved: bool,
}

impl Reader<'_> {
    /// Adds the logs that the answer to a filter left out of recent blocks.
    pub(super) async fn complete(&self, filter: &LogFilter, mut logs: Vec<Log>) -> Result<Completed, RpcError> {
        let from = filter.from.max(self.anchor.number.saturating_sub(RECENT - 1));
        if from > filter.to {
            return Ok(Completed { logs, is_proved: false });
        }
        let mut suspects = self.rpc.headers.blooms(self.anchor, from);
        let mut is_proved = covers_range(&suspects, self.anchor, filter);
        suspects.retain(|header| {
            header.block.number <= filter.to && expects_more(header, filter, &logs[block_range(&logs, header.block)])
        });
        let fetch =
            |header: BlockBloom| async move { Ok::<_, RpcError>((header.block, self.all_logs(&header).await?)) };
        let blocks: Vec<_> = futures::stream::iter(suspects).map(fetch).buffered(AT_ONCE).try_collect().await?;
        for (block, all) in blocks {
            is_proved &= all.is_some();
            let matching = all.as_deref().unwrap_or_default().iter().filter(|log| filter.matches_log(log));
            let answered = block_range(&logs, block);
            if matching.clone().count() > answered.len() {
                tracing::warn!(
                    chain = self.rpc.chain(),
                    block = block.number,
                    "recovered logs that an answer left out"
                );
                logs.splice(answered, matching.cloned());
            }
        }
        Ok(Completed { logs, is_proved })
    }

    async fn all_logs(&self, header: &BlockBloom) -> Result<AllLogs, RpcError> {
        let entry = self.rpc.block_logs.entry(header.block.hash);
        // Boxed, because few searches get here.
        let cached = entry.get_or_try_init(|| Box::pin(self.wait_for(header))).await?;
        Ok(cached.logs.clone())
    }

    /// Fetches a block's logs until they are complete, for at most `patience_ms`.
    async fn wait_for(&self, header: &BlockBloom) -> Result<Cached, RpcError> {
        let limits = self.rpc.limits();
        let mut pauses = ExponentialBuilder::new()
            .with_min_delay(Duration::from_millis(limits.backoff_ms).min(LONGEST_PAUSE))
            .with_max_delay(LONGEST_PAUSE)
            .with_total_delay(Some(Duration::from_millis(limits.patience_ms)))
            .without_max_times()
            .build();
        let mut turn = 0;
        loop {
            match self.fetch(header).await? {
                Fetched::Complete(logs) => return Ok(Cached::new(Some(logs.into()))),
                Fetched::Refused => return Ok(Cached::new(None)),
                Fetched::Incomplete => {}
            }
            let Some(pause) = pauses.next() else { return Err(self.missing(header.block.number).await) };
            tokio::time::sleep(pause).await;
            turn += 1;
            self.rpc.rotate(self.anchor.hash, turn);
        }
    }

    /// Why a block's logs did not arrive. An endpoint that is late lacks the newest receipts too.
    async fn missing(&self, number: u64) -> RpcError {
        let chain = self.rpc.chain();
        let newest = Request::new("eth_getBlockReceipts", &serde_json::json!(["latest"]));
        let own = Request::new("eth_getBlockReceipts", &serde_json::json!([U64::from(number)]));
        let has = async |request| self.rpc.ask_for::<Vec<IgnoredAny>>(request).await.is_ok();
        if has(newest).await && !has(own).await {
            return RpcError::Node {
                chain,
                code: PRUNED,
                message: format!("it has pruned the logs of block {number}"),
            };
        }
        RpcError::shape(chain, format!("it has block {number} but not all of its logs, by the header's bloom"))
    }

    async fn fetch(&self, header: &BlockBloom) -> Result<Fetched, RpcError> {
        let chain = self.rpc.chain();
        let block = header.block;
        let all = LogFilter { from: block.number, to: block.number, ..LogFilter::default() };
        let read = |answer: Answer| answer.and_then(|json| all.read(chain, block, json.get()));
        // The logs name their block, so guards are needed only to tell a refusal from a missing block.
        let mut logs = read(self.rpc.ask(self.without_guards(&all).uncached()).await);
        if logs.as_ref().is_err_and(may_be_lag) {
            logs = read(self.rpc.ask(all.request(self.anchor).uncached()).await);
        }
        let unfiltered = match logs {
            // Where the bloom's meaning is not certain, any log shows that the block is indexed.
            Ok(logs) if covers(&logs, &header.bloom) || (!header.is_exact && !logs.is_empty()) => {
                return Ok(Fetched::Complete(logs));
            }
            Ok(_) => Ok(Fetched::Incomplete),
            // Some providers require an address, or limit the number of logs.
            Err(RpcError::Node { .. } | RpcError::TooLarge { .. }) => Ok(Fetched::Refused),
            Err(error) => Err(error),
        };

        #[derive(Deserialize)]
        struct Receipt {
            logs: Vec<Log>,
        }
        let request = Request::new("eth_getBlockReceipts", &serde_json::json!([block.hash]));
        let answer = self.rpc.ask(request.anchored(Anchor::Hash(block.hash)).uncached()).await;
        let Ok(receipts) = self.rpc.decode::<Vec<Receipt>>(Some(answer)) else {
            return unfiltered;
        };
        let has_receipts = !receipts.is_empty();
        match all.validate(chain, block, receipts.into_iter().flat_map(|receipt| receipt.logs).collect()) {
            Ok(logs) if covers(&logs, &header.bloom) || (!header.is_exact && has_receipts) => {
                Ok(Fetched::Complete(logs))
            }
            Ok(_) => Ok(Fetched::Incomplete),
            Err(_) => unfiltered,
        }
    }
}

/// The positions of a block's logs among sorted logs.
fn block_range(logs: &[Log], block: BlockNumHash) -> std::ops::Range<usize> {
    let number = Some(block.number);
    logs.partition_point(|log| log.block_number < number)..logs.partition_point(|log| log.block_number <= number)
}

/// Whether the block may have a matching log with an address or topic that none of these logs has.
fn expects_more(header: &BlockBloom, filter: &LogFilter, logs: &[Log]) -> bool {
    if !filter.may_match(&header.bloom) {
        return false;
    }
    let addresses = filter.address.iter().map(|address| address.as_slice());
    let mut values = addresses.chain(filter.topics.iter().flatten().map(|topic| topic.as_slice()));
    if values.clone().next().is_none() {
        return !covers(logs, &header.bloom);
    }
    let found = bloom_of(logs);
    let has = |bloom: &Bloom, value: &[u8]| bloom.contains_input(BloomInput::Raw(value));
    values.any(|value| has(&header.bloom, value) && !has(&found, value))
}

/// Whether the logs set every bit of the bloom. They may set more: Polygon's blooms omit system logs.
fn covers(logs: &[Log], bloom: &Bloom) -> bool {
    bloom_of(logs).contains(bloom)
}

fn bloom_of(logs: &[Log]) -> Bloom {
    // Most addresses and topics recur within a block, and each costs a hash.
    let addresses = logs.iter().map(|log| log.inner.address.as_slice());
    let topics = logs.iter().flat_map(Log::topics).map(|topic| topic.as_slice());
    let values: HashSet<&[u8]> = addresses.chain(topics).collect();
    let mut bloom = Bloom::ZERO;
    for value in values {
        bloom.accrue(BloomInput::Raw(value));
    }
    bloom
}

#[cfg(test)]
mod tests;
