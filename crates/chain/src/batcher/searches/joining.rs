//! Decides which searches share one filter.
//!
//! Filters are merged if they differ in at most one list and their block ranges nearly cover the merged range. That range is
//! read forwards, and each caller is answered at its own last block. So no caller waits for much more data than it requested.

use crate::LogFilter;
use crate::batcher::widening::ALTERNATIVES;

/// The merged filter of a group and a search that begins no earlier. `None` if the search would wait for more blocks than it
/// has itself, and for more than one page.
pub(super) fn admit(group: &LogFilter, search: &LogFilter, page_blocks: u64) -> Option<LogFilter> {
    let blocks_before = search.from.saturating_sub(group.from);
    if blocks_before > blocks(search).max(page_blocks) {
        return None;
    }
    join(group, search)
}

/// A filter that matches everything that these two match, and little else.
fn join(one: &LogFilter, other: &LogFilter) -> Option<LogFilter> {
    let has_gap = one.from.max(other.from) > one.to.min(other.to).saturating_add(1);
    if one.topics.len() != other.topics.len() || has_gap {
        return None;
    }
    let mut differing = 0;
    let address = union(&one.address, &other.address, &mut differing)?;
    let lists = one.topics.iter().zip(&other.topics);
    let topics = lists.map(|(one, other)| union(one, other, &mut differing)).collect::<Option<_>>()?;
    (differing <= 1).then_some(LogFilter { address, topics, from: one.from.min(other.from), to: one.to.max(other.to) })
}

fn blocks(filter: &LogFilter) -> u64 {
    filter.to.saturating_sub(filter.from).saturating_add(1)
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

    #[test]
    fn a_short_search_does_not_wait_for_the_pages_of_a_long_one() {
        let of = |range| filter(&[1], [&[2], &[3]], range);
        let long = of((1, 300));
        let joins = |range, page_blocks| admit(&long, &of(range), page_blocks).is_some();
        assert!(joins((1, 2), 5) && joins((6, 6), 5) && joins((151, 300), 5));
        assert!(!joins((7, 7), 5) && !joins((291, 300), 5));
        assert!(joins((291, 300), 10_000), "one request covers both");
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
            let (address, topics) = (Address::repeat_byte(address), [topic, other].map(B256::repeat_byte).to_vec());
            let admits = |filter: &LogFilter| filter.matches(block_number, address, &topics);
            if let Some(joined) = join(&filters[0], &filters[1]) {
                prop_assert!(admits(&joined) || !filters.iter().any(admits));
                prop_assert!(blocks(&joined) <= filters.iter().map(blocks).sum::<u64>());
            }
        }
    }
}
