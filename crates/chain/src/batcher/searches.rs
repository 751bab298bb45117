//! Searches for logs that begin at about the same time share their requests: workflows wait for the same event, and their
//! operations end in events of one contract.
//!
//! Similar filters are merged (`joining`). In the newest blocks, which have few logs, unlike filters share a request too
//! (`widening`). A search that is cancelled, or fails, leaves its pages to the next attempt (`progress`).

mod group;
mod joining;
mod progress;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use futures::future::{OptionFuture, join_all};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use self::group::{Found, Group, Search, groups};
use self::progress::{Kept, Progress};
use super::widening::{Wide, Widening};
use crate::logs::outage::is_filters_fault;
use crate::logs::pager::page_blocks;
use crate::rpc::arrivals::{Arrivals, Hold};
use crate::{Batcher, LogFilter, RpcError};

/// How long a search waits for others.
const PAUSE: Duration = Duration::from_millis(2);

/// The searches that wait for others. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Searches {
    waiting: Arc<Arrivals<Search>>,
    widening: Arc<Mutex<Widening>>,
    kept: Arc<Kept>,
}

impl Searches {
    /// Searches for logs, together with others.
    pub(crate) async fn find(&self, node: &Batcher, anchor: BlockNumHash, filter: LogFilter) -> Found {
        if filter.from > filter.to {
            return Ok(Vec::new());
        }
        let (reply_to, found) = oneshot::channel();
        if self.waiting.add(Search { progress: Progress::new(anchor, filter), reply_to }) {
            // Spawned, because the first caller may give up while the others still wait.
            tokio::spawn(self.clone().answer_waiting(node.clone()));
        }
        found.await.unwrap_or_else(|_| Err(RpcError::shape(node.rpc().chain(), "the search for logs has ended")))
    }

    pub(crate) fn hold(&self) -> Hold<'_> {
        self.waiting.hold()
    }

    async fn answer_waiting(self, node: Batcher) {
        let mut by_anchors: BTreeMap<_, Vec<Search>> = BTreeMap::new();
        for mut search in self.waiting.collect(PAUSE).await.into_iter().filter(|search| !search.reply_to.is_closed()) {
            let anchor = search.progress.anchor;
            search.progress = self.kept.resume(search.progress);
            let anchors = [search.progress.anchor, anchor].map(|block| (block.number, block.hash));
            by_anchors.entry(anchors).or_default().push(search);
        }
        let answers = by_anchors
            .into_iter()
            .map(|([earlier, anchor], searches)| self.continue_from(&node, earlier.into(), anchor.into(), searches));
        join_all(answers).await;
    }

    /// Answers searches whose pages, if they have any, were read at an earlier anchor. Those count only on the same chain.
    async fn continue_from(
        &self,
        node: &Batcher,
        earlier: BlockNumHash,
        anchor: BlockNumHash,
        mut searches: Vec<Search>,
    ) {
        match node.rpc().is_ancestor(earlier, anchor).await {
            Ok(true) => {
                for search in &mut searches {
                    search.progress.anchor = anchor;
                }
            }
            Ok(false) => {
                self.kept.remove_chain(earlier);
                for search in &mut searches {
                    search.progress.restart(anchor);
                }
            }
            Err(error) => {
                for search in searches {
                    search.fail(&error);
                }
                return;
            }
        }
        self.answer(node, anchor, searches).await;
    }

    async fn answer(&self, node: &Batcher, anchor: BlockNumHash, searches: Vec<Search>) {
        let groups = groups(node, &self.kept, searches);
        let filters: Vec<&LogFilter> = groups.iter().map(|group| &group.filter).collect();
        let wide = self.widening.lock().widen(&filters, anchor.number, page_blocks(node.rpc()));
        let mut members = Vec::new();
        let mut others = Vec::new();
        for (index, group) in groups.into_iter().enumerate() {
            if wide.as_ref().is_some_and(|wide| wide.members.contains(&index)) {
                members.push(group);
            } else {
                others.push(group.resolve(None));
            }
        }
        let shared = wide.map(|wide| self.answer_together(node, anchor, wide, members));
        tokio::join!(OptionFuture::from(shared), join_all(others));
    }

    /// Answers groups with one wide request. If that is refused, each makes its own.
    async fn answer_together(&self, node: &Batcher, anchor: BlockNumHash, wide: Wide, mut groups: Vec<Group<'_>>) {
        let reader = node.reader(anchor);
        let answer = tokio::select! {
            answer = reader.search(&wide.filter) => answer,
            _ = join_all(groups.iter_mut().map(Group::abandoned)) => return,
        };
        match &answer {
            Ok(answer) => self.widening.lock().answered(&wide, answer.logs.len()),
            Err(error) if is_filters_fault(node.rpc(), anchor, wide.filter.to, error).await => {
                self.widening.lock().pause(&wide);
            }
            Err(error) => {
                for group in groups {
                    group.fail(error);
                }
                return;
            }
        }
        join_all(groups.into_iter().map(|group| group.resolve(answer.as_ref().ok()))).await;
    }
}

#[cfg(test)]
mod tests;
