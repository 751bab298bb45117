//! Searches for an event trigger's logs, backwards and once per command.
//!
//! If the endpoint cannot search all blocks at once, the search covers the last `late_hours` and one more hour, in at
//! most 512 pages. Older events are unknown, whether they have expired or still wait for another trigger.

use alloy::rpc::types::Log;
use ditto_chain::internal::{Pager, page_blocks};
use ditto_chain::{LogFilter, Rpc};
use ditto_workflow::registry::triggers::EventFilter;

use crate::chain::cache::{self, Key};
use crate::chain::logs::{self, Found};
use crate::chain::network::Network;
use crate::chain::{block_search, holding, pruning};

/// A day of the fastest chains, in pages of 1,000 blocks.
const MAX_PAGES: usize = 512;
/// Plans with smaller pages also have low rates, at which [`MAX_SMALL_PAGES`] take ten seconds.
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
    /// Whether the endpoint gives no older logs at a reasonable cost.
    is_exhausted: bool,
}

impl Search<'_> {
    /// The logs since a block, as far as the endpoint serves them. Earlier ones may be included.
    pub(super) async fn since(&self, from: u64) -> Found {
        let key = Key::Events { chain: self.rpc.chain(), filter: holding::filter(self.event).to_string() };
        let shared = cache::shared::<Searched>(self.network, key);
        let mut searched = shared.lock().await;
        let reached = searched.from.unwrap_or(self.head + 1);
        if from < reached && !searched.is_exhausted {
            searched.is_exhausted = Box::pin(self.extend(&mut searched, from, reached - 1)).await.is_none();
        }
        Found { logs: searched.logs.clone(), from: searched.from.unwrap_or(reached) }
    }

    async fn extend(&self, searched: &mut Searched, from: u64, to: u64) -> Option<()> {
        let Self { network, rpc, event, head, horizon } = *self;
        let filter = logs::parse(rpc, &holding::filter(event), from..=to).ok()?;
        let anchor = rpc.log_anchor(head).await.ok()?;
        if let Ok((_, logs)) = rpc.newest_logs(anchor, &filter, 0).await {
            searched.logs.splice(..0, logs);
            self.keeps_logs(from).await.then_some(())?;
            searched.from = Some(from);
            return Some(());
        }
        let from = from.max(block_search::after_on(network, rpc, head, horizon).await?);
        let is_kept = from > to || self.keeps_logs(from).await;
        let mut pager = Pager::default();
        let mut end = to + 1;
        while pager.pages() < MAX_PAGES {
            if end <= from {
                return is_kept.then_some(());
            }
            let blocks = page_blocks(rpc);
            let most = if blocks < SMALL_BLOCKS { MAX_SMALL_PAGES } else { MAX_PAGES };
            let can_finish = is_kept && (end - from) / blocks < most as u64;
            if searched.logs.len() > MAX_LOGS || (pager.pages() >= MIN_PAGES && !can_finish) {
                break;
            }
            let page = pager.last(rpc, anchor, &LogFilter { from, to: end - 1, ..filter.clone() }).await.ok()?;
            end = page.from;
            searched.logs.splice(..0, page.logs);
            if is_kept {
                searched.from = Some(end);
            }
        }
        None
    }

    /// A pruned node may answer as if there had been no events.
    async fn keeps_logs(&self, from: u64) -> bool {
        let Self { network, rpc, head, .. } = *self;
        let keeps_all = rpc.chain() == network.rpc.chain() && !pruning::has_pruned(network).await;
        keeps_all || pruning::omits_logs(rpc, from, head).await != Ok(true)
    }
}
