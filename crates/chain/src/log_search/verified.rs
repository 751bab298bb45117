//! The searches that only native builds have. They verify answers against headers, and know the hashes of the blocks read.

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;

use crate::logs::log_reader::Reader;
use crate::logs::pager::{End, Pager};
use crate::{Batcher, LogEntry, LogFilter, Rpc, RpcError};

/// The logs from a filter's first block up to `last`.
#[derive(Debug)]
pub struct LogPage {
    /// By block and index.
    pub logs: Vec<Log>,
    /// The last block that was searched.
    pub last: BlockNumHash,
}

/// Reads a long range from its beginning, for callers that keep their progress.
#[derive(Debug, Default)]
pub struct LogPager {
    pager: Pager,
}

impl LogPager {
    /// The first page of the filter's range, of at most [`RpcLimits::log_blocks`](crate::RpcLimits::log_blocks).
    ///
    /// # Errors
    /// As [`Rpc::logs`], but [`RpcError::TooLarge`] only for a single block: anybody can fill a range with logs.
    pub async fn page(&mut self, rpc: &Rpc, anchor: BlockNumHash, filter: &LogFilter) -> Result<LogPage, RpcError> {
        let to = filter.to.min(filter.from.saturating_add(rpc.limits().log_blocks - 1));
        let page = self.pager.first(rpc, anchor, &LogFilter { to, ..filter.clone() }).await?;
        Ok(LogPage { logs: page.logs, last: rpc.ancestor(anchor, page.to).await? })
    }
}

impl Rpc {
    /// The logs of a filter on the chain that ends in `anchor`, by block and index.
    ///
    /// # Errors
    /// As [`Self::ask`]; [`RpcError::NoBlock`] when no endpoint has the anchor; [`RpcError::TooLarge`] when the logs
    /// have more bytes than one answer may have; [`RpcError::Shape`] when a recent block's logs do not arrive.
    pub async fn logs(&self, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<Log>, RpcError> {
        let reader = Reader::new(self, anchor);
        let mut pager = Pager::default();
        let mut rest = filter.clone();
        let mut logs = Vec::new();
        while rest.from <= rest.to {
            let page = pager.read(&reader, &rest, End::First).await?;
            reader.check_size()?;
            logs.extend(page.logs);
            let Some(next) = page.to.checked_add(1) else { break };
            rest.from = next;
        }
        Ok(logs)
    }
}

impl Batcher {
    /// The logs of a filter on the chain that ends in `anchor`, by block and index. If the call is cancelled, the next one
    /// with the same lists and first block continues it.
    ///
    /// # Errors
    /// As [`Rpc::logs`].
    pub async fn logs(&self, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<LogEntry>, RpcError> {
        Ok(batched_logs(self, anchor, filter).await?.into_iter().filter_map(LogEntry::from_log).collect())
    }
}

/// As [`Batcher::logs`], with all fields that the node returns.
///
/// # Errors
/// As [`Rpc::logs`].
pub async fn batched_logs(node: &Batcher, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<Log>, RpcError> {
    match node.rpc().headers.narrow(anchor, filter) {
        Some(filter) => node.searches.find(node, anchor, filter).await,
        None => Ok(Vec::new()),
    }
}
