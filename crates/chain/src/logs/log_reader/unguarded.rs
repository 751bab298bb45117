//! Searches the newest blocks without the two guards, which would triple the requests.
//!
//! Guards show that the endpoint has the anchor's chain. Cached headers with exact blooms show the same for each block. If the
//! answer has logs of a block, they must name that block's hash. If it has none, `verify` consults the bloom. Whatever the
//! headers do not prove is requested again with guards.

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;

use super::Reader;
use crate::wire::headers::BlockBloom;
use crate::wire::log_filter::cache::RECENT;
use crate::{Anchor, LogFilter, Request, RpcError};

impl Reader<'_> {
    /// A filter's logs, all from the anchor's chain. `None` if the search needs guards.
    pub(super) async fn unguarded(&self, filter: &LogFilter) -> Result<Option<Vec<Log>>, RpcError> {
        if self.anchor.number.saturating_sub(filter.from) >= RECENT || self.rpc.block_logs.are_refused() {
            return Ok(None);
        }
        let headers = self.rpc.headers.blooms(self.anchor, filter.from);
        if !covers_range(&headers, self.anchor, filter) {
            return Ok(None);
        }
        let is_on_chain = |log: &Log| {
            let block = log.block_number.zip(log.block_hash).map(BlockNumHash::from);
            headers.iter().any(|header| Some(header.block) == block)
        };
        let answer = self.ask(self.without_guards(filter)).await;
        match self.parse(filter, answer) {
            Ok(logs) => Ok(logs.iter().all(is_on_chain).then_some(logs)),
            Err(error) if may_be_lag(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) fn without_guards(&self, filter: &LogFilter) -> Request {
        filter.request(self.anchor).anchored(Anchor::Hash(self.anchor.hash))
    }
}

/// Whether these are exact blooms of all blocks from the filter's first one to the anchor.
pub(super) fn covers_range(headers: &[BlockBloom], anchor: BlockNumHash, filter: &LogFilter) -> bool {
    let exact = headers.iter().filter(|header| header.is_exact).count() as u64;
    filter.to <= anchor.number && exact > anchor.number.saturating_sub(filter.from)
}

/// Whether an endpoint that is behind, or on another fork, could cause this error.
pub(super) fn may_be_lag(error: &RpcError) -> bool {
    matches!(error, RpcError::Node { .. } | RpcError::Shape { .. } | RpcError::NoBlock { .. })
}
