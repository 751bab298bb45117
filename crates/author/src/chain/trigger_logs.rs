//! Searches for an event trigger's logs, backwards and once per command.
//!
//! If the endpoint cannot search all blocks at once, the search covers the last `late_hours` and one more hour, in at
//! most 512 pages. Older events are unknown, whether they have expired or still wait for another trigger.

use alloy::rpc::types::Log;
use ditto_chain::{LogFilter, Pager, Rpc, page_blocks};
use ditto_workflow::registry::triggers::EventFilter;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::{block_search, holding, pruning};

/// A day of the fastest chains, in pages of 1,000 blocks.
const MAX_PAGES: usize = 512;
/// Providers that search fewer blocks at once also have low rate limits, at which [`MAX_SMALL_PAGES`] take ten seconds.
const SMALL_BLOCKS: u64 = 100;
const MAX_SMALL_PAGES: usize = 64;
/// Pages that are read even if they are too small for the whole search. They show the latest events.
const MIN_PAGES: usize = 6;
/// Paging ends with this many logs, which take about 10 MB.
const MAX_LOGS: usize = 20_000;

pub(super) struct Search<'a> {
    pub network: &'a Network,
    /// The endpoint of the event's chain.
    pub rpc: &'a Rpc,
    pub event: &'a EventFilter,
    pub head: u64,
    /// Pages reach back only to this Unix time, so that their number does not grow with a workflow's age.
    pub horizon: u64,
}

#[derive(Default)]
struct Searched {
    /// The first block that was searched.
    from: Option<u64>,
    logs: Vec<Log>,
    /// Why the endpoint gives no older logs at a reasonable cost. The search is then not extended again.
    failure: Option<ReadError>,
}

pub(super) struct TriggerLogs {
    /// Oldest first.
    pub logs: Vec<Log>,
    /// The first block from which they are complete.
    pub from: u64,
    /// Why the search did not reach further back, if it failed.
    pub failure: Option<ReadError>,
}

impl Search<'_> {
    /// The logs since a block, as far as the endpoint serves them. Earlier ones may be included.
    pub(super) async fn since(&self, from: u64) -> TriggerLogs {
        let key = Key::Events { chain: self.rpc.chain(), filter: holding::filter(self.event) };
        let shared = cache::shared::<Searched>(self.network, key);
        let mut searched = shared.lock().await;
        let reached = searched.from.unwrap_or(self.head + 1);
        if from < reached && searched.failure.is_none() {
            searched.failure = Box::pin(self.extend(&mut searched, from, reached - 1)).await.err();
        }
        TriggerLogs {
            logs: searched.logs.clone(),
            from: searched.from.unwrap_or(reached),
            failure: searched.failure.clone(),
        }
    }

    async fn extend(&self, searched: &mut Searched, from: u64, to: u64) -> Result<(), ReadError> {
        let Self { network, rpc, event, head, horizon } = *self;
        let filter = holding::filter(event).in_blocks(from..=to);
        let anchor = rpc.log_anchor(head).await?;
        if let Ok((_, logs)) = rpc.newest_logs(anchor, &filter, 0).await {
            searched.logs.splice(..0, logs);
            if !self.keeps_logs(from).await {
                return Err(ReadError::PrunedLogs);
            }
            searched.from = Some(from);
            return Ok(());
        }
        // The endpoint does not search all blocks at once, so read pages back to the horizon.
        let from = from.max(block_search::after_on(network, rpc, head, horizon).await?);
        let is_kept = from > to || self.keeps_logs(from).await;
        let mut pager = Pager::default();
        let mut end = to + 1;
        while pager.pages() < MAX_PAGES {
            if end <= from {
                return if is_kept { Ok(()) } else { Err(ReadError::PrunedLogs) };
            }
            let blocks = page_blocks(rpc);
            let most = if blocks < SMALL_BLOCKS { MAX_SMALL_PAGES } else { MAX_PAGES };
            let can_finish = is_kept && (end - from) / blocks < most as u64;
            if searched.logs.len() > MAX_LOGS {
                return Err(ReadError::TooManyLogs);
            }
            if pager.pages() >= MIN_PAGES && !can_finish {
                break;
            }
            let page = pager.last(rpc, anchor, &LogFilter { from, to: end - 1, ..filter.clone() }).await?;
            end = page.from;
            searched.logs.splice(..0, page.logs);
            if is_kept {
                searched.from = Some(end);
            }
        }
        Err(if is_kept { ReadError::TooManyRequests } else { ReadError::PrunedLogs })
    }

    /// False if the endpoint is shown to have pruned the logs of this block. It may then answer as if there had been no
    /// events.
    async fn keeps_logs(&self, from: u64) -> bool {
        let Self { network, rpc, head, .. } = *self;
        let keeps_all = rpc.chain() == network.rpc.chain() && !pruning::has_pruned(network).await;
        keeps_all || pruning::omits_logs(rpc, from, head).await != Ok(true)
    }
}
