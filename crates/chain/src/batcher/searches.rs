//! Searches for logs that begin at about the same time share their requests: workflows wait for the same event, and their
//! operations end in events of one contract.
//!
//! Filters are merged if they differ in at most one list and their block ranges nearly cover the merged range. So no
//! caller waits for much more data than it requested. In the newest blocks, which have few logs, unlike filters share a request
//! too (`widening`).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use futures::future::{OptionFuture, join_all};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::widening::{ALTERNATIVES, Wide, Widening};
use crate::arrivals::{Arrivals, Hold};
use crate::log_reader::Unverified;
use crate::outage::is_filters_fault;
use crate::pager::{batch_blocks, page_blocks};
use crate::{Batcher, LogFilter, RpcError};

/// How long a search waits for others.
const PAUSE: Duration = Duration::from_millis(2);

type Found = Result<Vec<Log>, RpcError>;

/// A search that has not begun.
#[derive(Debug)]
struct Search {
    anchor: BlockNumHash,
    filter: LogFilter,
    reply_to: oneshot::Sender<Found>,
}

/// The searches that wait for others. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Searches {
    waiting: Arc<Arrivals<Search>>,
    widening: Arc<Mutex<Widening>>,
}

impl Searches {
    /// Searches for logs, together with others.
    pub(crate) async fn find(&self, node: &Batcher, anchor: BlockNumHash, filter: LogFilter) -> Found {
        let (reply_to, found) = oneshot::channel();
        if self.waiting.add(Search { anchor, filter, reply_to }) {
            // Spawned, because the first caller may give up while the others still wait.
            tokio::spawn(self.clone().answer_waiting(node.clone()));
        }
        found.await.unwrap_or_else(|_| Err(RpcError::shape(node.rpc().chain(), "the search for logs has ended")))
    }

    pub(crate) fn hold(&self) -> Hold<'_> {
        self.waiting.hold()
    }

    async fn answer_waiting(self, node: Batcher) {
        let mut by_anchor: BTreeMap<_, Vec<Search>> = BTreeMap::new();
        for search in self.waiting.collect(PAUSE).await.into_iter().filter(|search| !search.reply_to.is_closed()) {
            by_anchor.entry((search.anchor.number, search.anchor.hash)).or_default().push(search);
        }
        let answers = by_anchor.into_iter().map(|(anchor, searches)| self.answer(&node, anchor.into(), searches));
        join_all(answers).await;
    }

    async fn answer(&self, node: &Batcher, anchor: BlockNumHash, searches: Vec<Search>) {
        let groups = groups(searches, batch_blocks(node.rpc()));
        let filters: Vec<&LogFilter> = groups.iter().map(|group| &group.filter).collect();
        let wide = self.widening.lock().widen(&filters, anchor.number, page_blocks(node.rpc()));
        let mut members = Vec::new();
        let mut others = Vec::new();
        for (index, group) in groups.into_iter().enumerate() {
            if wide.as_ref().is_some_and(|wide| wide.members.contains(&index)) {
                members.push(group);
            } else {
                others.push(group.resolve(node, None));
            }
        }
        let shared = wide.map(|wide| self.answer_together(node, anchor, wide, members));
        tokio::join!(OptionFuture::from(shared), join_all(others));
    }

    /// Answers groups with one wide request. If that is refused, each makes its own.
    async fn answer_together(&self, node: &Batcher, anchor: BlockNumHash, wide: Wide, mut groups: Vec<Group>) {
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
                    group.deliver(&Err(error.clone()));
                }
                return;
            }
        }
        join_all(groups.into_iter().map(|group| group.resolve(node, answer.as_ref().ok()))).await;
    }
}

/// Searches with one filter, at one anchor.
struct Group {
    filter: LogFilter,
    searches: Vec<Search>,
}

fn groups(searches: Vec<Search>, most_blocks: u64) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for search in searches {
        match groups.iter_mut().find_map(|group| Some((join(&group.filter, &search.filter, most_blocks)?, group))) {
            Some((filter, group)) => {
                group.filter = filter;
                group.searches.push(search);
            }
            None => groups.push(Group { filter: search.filter.clone(), searches: vec![search] }),
        }
    }
    groups
}

impl Group {
    /// Finds the logs, in a wider filter's answer if there is one. If the merged filter is refused, each search is retried
    /// alone, so that one cannot fail the others.
    async fn resolve(mut self, node: &Batcher, wider: Option<&Unverified>) {
        let Some(anchor) = self.searches.first().map(|search| search.anchor) else { return };
        let filter = self.filter.clone();
        let finding = async {
            match wider {
                Some(answer) => node.reader(anchor).verify(&filter, answer.part(&filter)).await,
                None => node.search(anchor, &filter).await,
            }
        };
        let found = tokio::select! {
            found = finding => found,
            () = self.abandoned() => return,
        };
        match found {
            Err(ref error)
                if self.searches.len() > 1 && is_filters_fault(node.rpc(), anchor, self.filter.to, error).await =>
            {
                let alone = self.searches.into_iter().map(|search| async move {
                    let found = node.search(search.anchor, &search.filter).await;
                    drop(search.reply_to.send(found));
                });
                join_all(alone).await;
            }
            found => self.deliver(&found),
        }
    }

    /// Gives each caller its part of the logs.
    fn deliver(self, found: &Found) {
        for Search { filter, reply_to, .. } in self.searches {
            let part = found.as_ref().map(|logs| logs.iter().filter(|log| filter.matches_log(log)).cloned().collect());
            // The caller may have given up.
            drop(reply_to.send(part.map_err(Clone::clone)));
        }
    }

    /// Returns when all callers have given up.
    async fn abandoned(&mut self) {
        join_all(self.searches.iter_mut().map(|search| search.reply_to.closed())).await;
    }
}

/// A filter that matches everything that these two match, and little else. Its range is at most `most_blocks` long, unless
/// one filter's range contains the other's.
fn join(one: &LogFilter, other: &LogFilter, most_blocks: u64) -> Option<LogFilter> {
    let from = one.from.min(other.from);
    let to = one.to.max(other.to);
    let blocks = |from: u64, to: u64| (to - from.min(to)).saturating_add(1);
    let own_blocks = blocks(one.from, one.to);
    let other_blocks = blocks(other.from, other.to);
    let is_nested = blocks(from, to) == own_blocks.max(other_blocks);
    let is_short = blocks(from, to) <= own_blocks.saturating_add(other_blocks).min(most_blocks);
    if one.topics.len() != other.topics.len() || !(is_nested || is_short) {
        return None;
    }
    let mut differing = 0;
    let address = union(&one.address, &other.address, &mut differing)?;
    let lists = one.topics.iter().zip(&other.topics);
    let topics = lists.map(|(one, other)| union(one, other, &mut differing)).collect::<Option<_>>()?;
    (differing <= 1).then_some(LogFilter { address, topics, from, to })
}

/// The values of both lists. An empty one accepts all.
fn union<T: Ord + Clone>(one: &[T], other: &[T], differing: &mut usize) -> Option<Vec<T>> {
    if one == other {
        return Some(one.to_vec());
    }
    *differing += 1;
    if one.is_empty() || other.is_empty() {
        return Some(Vec::new());
    }
    let mut both = [one, other].concat();
    both.sort_unstable();
    both.dedup();
    (both.len() <= ALTERNATIVES).then_some(both)
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, B256};
    use proptest::prelude::*;

    use super::*;

    fn filter(address: &[u8], topics: [&[u8]; 2], (from, to): (u64, u64)) -> LogFilter {
        let topics = topics.map(|topic| topic.iter().copied().map(B256::repeat_byte).collect()).to_vec();
        LogFilter { address: address.iter().copied().map(Address::repeat_byte).collect(), topics, from, to }
    }

    #[test]
    fn filters_that_differ_in_one_list_are_joined() {
        let of = |account: &[u8], range| filter(&[1], [&[2], account], range);
        assert_eq!(join(&of(&[5], (10, 12)), &of(&[4], (11, 14)), u64::MAX), Some(of(&[4, 5], (10, 14))));
        assert_eq!(join(&of(&[5], (10, 12)), &of(&[], (10, 12)), u64::MAX), Some(of(&[], (10, 12))));
        assert_eq!(join(&of(&[5], (10, 12)), &of(&[4], (18, 20)), u64::MAX), None, "the blocks between them are many");
        assert_eq!(join(&of(&[5], (10, 12)), &filter(&[3], [&[2], &[4]], (10, 12)), u64::MAX), None);
        let many: Vec<u8> = (0..=u8::MAX).collect();
        let mut large = of(&many, (1, 1));
        large.topics[1].extend((0..=u8::MAX).map(B256::with_last_byte));
        assert_eq!(
            join(&large, &filter(&[1], [&[2], &[]], (1, 1)), u64::MAX).map(|joined| joined.topics[1].len()),
            Some(0)
        );
        assert_eq!(join(&large, &filter(&[1], [&[2], &[7]], (1, 1)), u64::MAX), None, "no node accepts so many values");
    }

    #[test]
    fn overlapping_steps_do_not_grow_into_one_long_search() {
        let steps = [(1, 40), (1, 40), (31, 70), (61, 100), (71, 100), (101, 300), (201, 300)];
        let ranges = |most_blocks| {
            let searches = steps.map(|range| Search {
                anchor: BlockNumHash::default(),
                filter: filter(&[1], [&[2], &[3]], range),
                reply_to: oneshot::channel().0,
            });
            let groups = groups(searches.into(), most_blocks);
            groups.iter().map(|group| (group.filter.from, group.filter.to)).collect::<Vec<_>>()
        };
        assert_eq!(ranges(40), [(1, 40), (31, 70), (61, 100), (101, 300)]);
        assert_eq!(ranges(80_000), [(1, 300)]);
    }

    proptest! {
        #[test]
        fn a_joined_filter_matches_the_logs_of_both(
            filters in prop::collection::vec((0u8..3, 0u8..3, 0u8..3, 0u64..20, 0u64..5), 2),
            (address, topic, other, block_number) in (1u8..3, 1u8..3, 1u8..3, 0u64..25),
            most_blocks in 1u64..12,
        ) {
            let list = |byte: u8| if byte == 0 { Vec::new() } else { vec![byte] };
            let filters: Vec<LogFilter> = filters
                .into_iter()
                .map(|(address, topic, other, from, length)| {
                    filter(&list(address), [&list(topic), &list(other)], (from, from + length))
                })
                .collect();
            let (address, topics) = (Address::repeat_byte(address), [topic, other].map(B256::repeat_byte).to_vec());
            let admits = |filter: &LogFilter| filter.matches(block_number, address, &topics);
            if let Some(joined) = join(&filters[0], &filters[1], most_blocks) {
                prop_assert!(admits(&joined) || !filters.iter().any(admits));
                let blocks = |filter: &LogFilter| filter.to - filter.from + 1;
                prop_assert!(blocks(&joined) <= filters.iter().map(blocks).sum::<u64>());
                prop_assert!(blocks(&joined) <= filters.iter().map(blocks).fold(most_blocks, u64::max));
            }
        }
    }
}
