//! Queries the logs of a single trigger, forwards from its oldest unknown block.
//!
//! Used when the range is short, or when the trigger has more events than the index keeps.

use alloy::eips::BlockNumHash;
use ditto_chain::{Batcher, LogEntry, LogFilter, Pager, RpcError, page_blocks, require_logs};
use ditto_sandbox::LOG_RANGE_BLOCKS;
use ditto_workflow::registry::triggers::EventFilter;

use super::known::{KnownEvents, event};

/// A busy trigger needs only a few blocks for its next runs, so a long search begins with this many.
const FIRST_BLOCKS: u64 = 256;
/// The factor by which the range grows with each query. Five queries cover a month of the fastest chain.
const GROWTH: u64 = 16;

pub(super) struct OwnSearch<'a> {
    node: &'a Batcher,
    trigger: &'a EventFilter,
    pager: Pager,
    blocks: u64,
}

impl<'a> OwnSearch<'a> {
    pub(super) fn new(node: &'a Batcher, trigger: &'a EventFilter) -> Self {
        Self { node, trigger, pager: Pager::default(), blocks: FIRST_BLOCKS }
    }

    /// Adds the next blocks on the chain that ends in `tip`.
    pub(super) async fn extend(&mut self, known: &mut KnownEvents, tip: BlockNumHash) -> Result<(), RpcError> {
        let rpc = self.node.rpc();
        let from = known.to + 1;
        require_logs(rpc, from, tip.number).await?;
        let mut filter =
            LogFilter { address: vec![self.trigger.emitter], topics: self.trigger.log_topics(), from, to: tip.number };
        let short_blocks = if known.logs.is_empty() { LOG_RANGE_BLOCKS.min(page_blocks(rpc)) } else { 0 };
        let is_short = tip.number - known.to <= short_blocks.max(FIRST_BLOCKS);
        // New triggers begin together, and their short searches share a request.
        let mut shared = None;
        if is_short {
            shared = Some(self.node.logs(tip, &filter).await);
        }
        let logs = match shared {
            None | Some(Err(RpcError::TooLarge { .. })) => {
                filter.to = filter.to.min(known.to.saturating_add(self.blocks));
                self.blocks = self.blocks.saturating_mul(GROWTH);
                let page = Box::pin(self.pager.first(rpc, tip, &filter)).await?;
                filter.to = page.to;
                page.logs.into_iter().filter_map(LogEntry::from_log).collect()
            }
            Some(logs) => logs?,
        };
        known.logs.extend(logs.into_iter().map(|log| event(rpc.chain(), log)));
        known.to = filter.to;
        Ok(())
    }
}
