//! Searches for logs that begin at about the same time share their requests: workflows wait for the same event, and their
//! operations end in events of one contract.
//!
//! Filters are merged if they differ in at most one list and their block ranges nearly cover the merged range. So no
//! caller waits for much more data than it requested.

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use futures::future::join_all;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::outage::is_filters_fault;
use crate::{Batcher, LogEntry, LogFilter, RpcError};

/// How long the first search waits for others, and how often at most. Waiting ends when no new search arrives.
const WAIT: Duration = Duration::from_millis(2);
const MOST_WAITS: usize = 5;
/// Most values in a list. geth accepts 1,000.
const ALTERNATIVES: usize = 500;

type Found = Result<Vec<LogEntry>, RpcError>;

/// A search that has not begun.
#[derive(Debug)]
struct Search {
    anchor: BlockNumHash,
    filter: LogFilter,
    asker: oneshot::Sender<Found>,
}

/// The searches that wait for others. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Searches(Arc<Mutex<Vec<Search>>>);

impl Searches {
    /// Searches for logs, together with others.
    pub(crate) async fn find(&self, node: &Batcher, anchor: BlockNumHash, filter: LogFilter) -> Found {
        let (asker, found) = oneshot::channel();
        let is_first = {
            let mut waiting = self.0.lock();
            waiting.push(Search { anchor, filter, asker });
            waiting.len() == 1
        };
        if is_first {
            // A task of its own: the first caller may give up, and the others still wait.
            let (searches, node) = (self.clone(), node.clone());
            tokio::spawn(async move {
                let waiting = searches.gather().await;
                join_all(groups(waiting).into_iter().map(|group| group.settle(&node))).await;
            });
        }
        found.await.unwrap_or_else(|_| Err(RpcError::shape(node.rpc().chain(), "the search for logs has ended")))
    }

    async fn gather(&self) -> Vec<Search> {
        let mut known = 0;
        for _ in 0..MOST_WAITS {
            let waiting = self.0.lock().len();
            if waiting == known {
                break;
            }
            known = waiting;
            tokio::time::sleep(WAIT).await;
        }
        std::mem::take(&mut *self.0.lock())
    }
}

/// Searches with one request.
struct Group {
    filter: LogFilter,
    searches: Vec<Search>,
}

fn groups(waiting: Vec<Search>) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for search in waiting.into_iter().filter(|search| !search.asker.is_closed()) {
        let joined = groups.iter_mut().find_map(|group| {
            let same = group.searches.first().is_some_and(|first| first.anchor == search.anchor);
            Some((same.then(|| join(&group.filter, &search.filter)).flatten()?, group))
        });
        match joined {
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
    /// Gives each caller its part of the logs. If the merged filter is refused, each search is retried alone, so that one
    /// cannot fail the others.
    async fn settle(mut self, node: &Batcher) {
        let Some(anchor) = self.searches.first().map(|search| search.anchor) else { return };
        let found = tokio::select! {
            found = node.search(anchor, &self.filter) => found,
            _ = join_all(self.searches.iter_mut().map(|search| search.asker.closed())) => return,
        };
        match found {
            Err(ref error)
                if self.searches.len() > 1 && is_filters_fault(node.rpc(), anchor, self.filter.to, error).await =>
            {
                let alone = self.searches.into_iter().map(|search| async move {
                    let found = node.search(search.anchor, &search.filter).await;
                    drop(search.asker.send(found));
                });
                join_all(alone).await;
            }
            found => {
                for Search { filter, asker, .. } in self.searches {
                    let part =
                        found.as_ref().map(|logs| logs.iter().filter(|log| filter.admits(log)).cloned().collect());
                    // The caller may have given up.
                    drop(asker.send(part.map_err(Clone::clone)));
                }
            }
        }
    }
}

/// A filter that matches everything that these two match, and little else.
fn join(one: &LogFilter, other: &LogFilter) -> Option<LogFilter> {
    let (from, to) = (one.from.min(other.from), one.to.max(other.to));
    let blocks = |from: u64, to: u64| (to - from.min(to)).saturating_add(1);
    if one.topics.len() != other.topics.len()
        || blocks(from, to) > blocks(one.from, one.to).saturating_add(blocks(other.from, other.to))
    {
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
        assert_eq!(join(&of(&[5], (10, 12)), &of(&[4], (11, 14))), Some(of(&[4, 5], (10, 14))));
        assert_eq!(join(&of(&[5], (10, 12)), &of(&[], (10, 12))), Some(of(&[], (10, 12))));
        assert_eq!(join(&of(&[5], (10, 12)), &of(&[4], (18, 20))), None, "the blocks between them are many");
        assert_eq!(join(&of(&[5], (10, 12)), &filter(&[3], [&[2], &[4]], (10, 12))), None);
        let many: Vec<u8> = (0..=u8::MAX).collect();
        let mut large = of(&many, (1, 1));
        large.topics[1].extend((0..=u8::MAX).map(B256::with_last_byte));
        assert_eq!(join(&large, &filter(&[1], [&[2], &[]], (1, 1))).map(|joined| joined.topics[1].len()), Some(0));
        assert_eq!(join(&large, &filter(&[1], [&[2], &[7]], (1, 1))), None, "no node accepts so many values");
    }

    proptest! {
        #[test]
        fn a_joined_filter_matches_the_logs_of_both(
            filters in prop::collection::vec((0u8..3, 0u8..3, 0u8..3, 0u64..20, 0u64..5), 2),
            (address, topic, other, block_number) in (1u8..3, 1u8..3, 1u8..3, 0u64..25),
        ) {
            let list = |byte: u8| if byte == 0 { Vec::new() } else { vec![byte] };
            let filters: Vec<LogFilter> = filters
                .into_iter()
                .map(|(address, topic, other, from, length)| {
                    filter(&list(address), [&list(topic), &list(other)], (from, from + length))
                })
                .collect();
            let (block_hash, transaction_hash, data) = Default::default();
            let (address, topics) = (Address::repeat_byte(address), [topic, other].map(B256::repeat_byte).to_vec());
            let log = LogEntry { address, topics, data, block_number, block_hash, transaction_hash, log_index: 0 };
            if let Some(joined) = join(&filters[0], &filters[1]) {
                prop_assert!(joined.admits(&log) || !filters.iter().any(|filter| filter.admits(&log)));
                let blocks = |filter: &LogFilter| filter.to - filter.from + 1;
                prop_assert!(blocks(&joined) <= filters.iter().map(blocks).sum::<u64>());
            }
        }
    }
}
