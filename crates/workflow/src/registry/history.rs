//! Reads a long history of the registry without searching all of its blocks.
//!
//! `count` at old blocks locates the publications by bisection. Where the endpoint has no old state, the search still ends
//! at the last publication. Cancellations have no counter, so they come from the state at the history's end.

use std::collections::VecDeque;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, Bytes};
use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use ditto_chain::{Batcher, LogFilter, Rpc, RpcError, call_at, page_blocks};
use ditto_protocol::task::WorkflowId;

use super::Registry;
use super::audit::cancelled;
use super::published::{Change, DEPTH};

/// A history of fewer pages is read in less time than its bisection takes.
const LEAST_PAGES: u64 = 64;
/// Locating a workflow and checking it for cancellation takes about as many requests as this many pages.
const PAGES_PER_WORKFLOW: u64 = 4;
/// Batches of empty pages between two checkpoints, each of which costs a round trip.
const CHECKPOINT_BATCHES: usize = 16;

/// What is left to read of a history.
#[derive(Debug)]
pub(super) struct History {
    /// Its last block, which no reorganisation replaces.
    pub end: BlockNumHash,
    /// The block ranges that have publications, in order.
    spans: VecDeque<Span>,
    /// The workflows that are cancelled at `end`, in order.
    cancelled: VecDeque<WorkflowId>,
}

/// Blocks with publications.
#[derive(Clone, Copy, Debug)]
struct Span {
    from: u64,
    to: u64,
    /// The number of publications before these blocks, and after them.
    count_before: u64,
    count_after: u64,
}

impl Span {
    fn middle(self) -> u64 {
        self.from.midpoint(self.to)
    }
}

impl Registry {
    /// Locates the publications from this block on. `None` if reading all blocks is cheaper, or the only way.
    pub(super) async fn locate(
        &self,
        node: &Batcher,
        from: u64,
        pin: BlockNumHash,
    ) -> Result<Option<History>, RpcError> {
        let rpc = node.rpc();
        let to = pin.number.saturating_sub(DEPTH);
        let pages = to.saturating_sub(from) / page_blocks(rpc);
        if pages < LEAST_PAGES {
            return Ok(None);
        }
        let Some(count_after) = counts(rpc, self.address, &[to]).await?.pop().flatten() else { return Ok(None) };
        let count_before = self.published.count();
        let workflows = count_after.saturating_sub(count_before).saturating_add(self.published.len() as u64);
        if workflows > pages / PAGES_PER_WORKFLOW {
            return Ok(None);
        }
        let end = rpc.ancestor(pin, to).await?;
        let ids: Vec<WorkflowId> = self.published.ids_after(0).chain(count_before + 1..=count_after).collect();
        let cancelled = match cancelled(node, self.address, &ids, end).await {
            // A full node has dropped that state meanwhile.
            Err(RpcError::Node { .. }) => return Ok(None),
            cancelled => cancelled?.into(),
        };
        let spans = bisect(rpc, self.address, Span { from, to, count_before, count_after }).await?;
        Ok(Some(History { end, spans, cancelled }))
    }

    /// Applies a history. After an error, it holds the rest.
    pub(super) async fn apply_history(
        &mut self,
        rpc: &Rpc,
        history: &mut History,
        on_progress: &impl Fn(u64),
    ) -> Result<(), RpcError> {
        let end = history.end;
        let mut batches = 0_usize;
        while let Some(span) = history.spans.front_mut() {
            let filter = LogFilter { to: span.to, ..self.filter(span.from, end) };
            let page = self.read_page(rpc, &filter, end).await?;
            self.apply_logs(rpc, &page).await?;
            span.from = page.to + 1;
            if span.from > span.to || self.published.count() >= span.count_after {
                history.spans.pop_front();
            }
            on_progress(page.to);
            batches += 1;
            let checkpoint = match page.logs.last().and_then(|log| log.block_number.zip(log.block_hash)) {
                Some(block) => block.into(),
                None if batches.is_multiple_of(CHECKPOINT_BATCHES) => rpc.ancestor(end, page.to).await?,
                None => continue,
            };
            self.checkpoint(history, checkpoint).await;
        }
        self.checkpoint(history, end).await;
        Ok(())
    }

    /// Records and stores a checkpoint within a history. It must include all earlier cancellations, whose blocks are
    /// unknown, so the history's later ones are applied too.
    async fn checkpoint(&mut self, history: &mut History, block: BlockNumHash) {
        while let Some(id) = history.cancelled.pop_front_if(|id| *id <= self.published.count()) {
            self.apply(block.number, Change::Cancelled(id), &Bytes::new());
        }
        self.published.reached(block.number, block.hash);
        self.save().await;
    }
}

/// The parts of a span that have publications. Each level of the bisection takes one round trip.
async fn bisect(rpc: &Rpc, registry: Address, whole: Span) -> Result<VecDeque<Span>, RpcError> {
    let page = page_blocks(rpc);
    let mut found = Vec::new();
    let mut level = vec![whole];
    while !level.is_empty() {
        level.retain(|span| span.count_before < span.count_after);
        found.extend(level.extract_if(.., |span| span.to - span.from < page));
        let middles: Vec<u64> = level.iter().map(|span| span.middle()).collect();
        for (span, count) in std::mem::take(&mut level).into_iter().zip(counts(rpc, registry, &middles).await?) {
            match count.filter(|count| (span.count_before..=span.count_after).contains(count)) {
                Some(count) => level.extend([
                    Span { to: span.middle(), count_after: count, ..span },
                    Span { from: span.middle() + 1, count_before: count, ..span },
                ]),
                None => found.push(span),
            }
        }
    }
    found.sort_by_key(|span| span.from);
    Ok(found.into())
}

/// `count` at these blocks. A failed call is repeated once, because the alternative may be thousands of pages.
async fn counts(rpc: &Rpc, registry: Address, blocks: &[u64]) -> Result<Vec<Option<u64>>, RpcError> {
    let mut counts = call_at(rpc, registry, &countCall {}, blocks).await?;
    let (failed, blocks): (Vec<_>, Vec<u64>) =
        counts.iter_mut().zip(blocks).filter(|(count, _)| count.is_none()).unzip();
    for (count, repeated) in failed.into_iter().zip(call_at(rpc, registry, &countCall {}, &blocks).await?) {
        *count = repeated;
    }
    Ok(counts)
}
