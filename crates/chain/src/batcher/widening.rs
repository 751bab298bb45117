//! Decides which searches of the newest blocks share one wide filter: all their contracts, and all their events.
//!
//! Such a filter drops the other topics, so its answer may hold every transfer of a busy token. The last answers show how
//! many blocks that is cheap for. Over more blocks, the filters with other topics keep their own requests.
//!
//! The shared answer should have at most 1,000 logs. If it is still that large without those filters, or is refused,
//! searches with different filters go separately for the next 256 blocks.

use std::collections::BTreeSet;

use alloy::primitives::{Address, B256};

use crate::LogFilter;
use crate::wire::log_filter::cache::RECENT;

/// Most values in a list. geth accepts 1,000.
pub(super) const ALTERNATIVES: usize = 500;
/// The logs that a wide answer should have at most, in some 600 kB. A slot waits for it.
const MOST_LOGS: usize = 1_000;
/// Most blocks of a wide filter: those that are read again for late logs, and those of a few slots.
const MOST_BLOCKS: u64 = 2 * RECENT;
/// The initial `cheap_blocks`: the blocks of a few slots on the fastest chain.
const FIRST_BLOCKS: u64 = 16;
/// Blocks without wide filters after one has failed, or was too large even without the filters with other topics.
const PAUSE_BLOCKS: u64 = 256;

/// A filter that matches all logs of several others.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Wide {
    pub filter: LogFilter,
    /// The indices of the filters that it covers.
    pub members: BTreeSet<usize>,
    drops_topics: bool,
}

/// What the last wide answers have shown.
#[derive(Debug)]
pub(super) struct Widening {
    /// Most blocks of a filter that drops topics.
    cheap_blocks: u64,
    /// No filter is widened before this block.
    paused_until: u64,
}

impl Default for Widening {
    fn default() -> Self {
        Self { cheap_blocks: FIRST_BLOCKS, paused_until: 0 }
    }
}

impl Widening {
    /// The wide filter for searches up to block `newest`, if it saves a request. The endpoint accepts `page_blocks`.
    pub(super) fn widen(&mut self, filters: &[&LogFilter], newest: u64, page_blocks: u64) -> Option<Wide> {
        if newest < self.paused_until {
            return None;
        }
        let is_recent = |filter: &LogFilter| newest.saturating_sub(filter.from) < MOST_BLOCKS.min(page_blocks);
        let wide = union(filters, is_recent)?;
        if !wide.drops_topics || blocks(&wide.filter) <= self.cheap_blocks {
            return Some(wide);
        }
        // The chain may have become quieter.
        self.cheap_blocks += 1;
        union(filters, |filter| is_recent(filter) && !has_other_topics(filter))
    }

    pub(super) fn answered(&mut self, wide: &Wide, logs: usize) {
        if wide.drops_topics {
            self.cheap_blocks = MOST_BLOCKS.min(blocks(&wide.filter) * MOST_LOGS as u64 / logs.max(1) as u64);
        } else if logs > MOST_LOGS {
            self.pause(wide);
        }
    }

    pub(super) fn pause(&mut self, wide: &Wide) {
        self.paused_until = wide.filter.to.saturating_add(PAUSE_BLOCKS);
    }
}

fn blocks(filter: &LogFilter) -> u64 {
    filter.to.saturating_sub(filter.from) + 1
}

fn has_other_topics(filter: &LogFilter) -> bool {
    filter.topics.iter().skip(1).any(|values| !values.is_empty())
}

/// Joins the selected filters that name contracts and events, as far as a node accepts their number. `None` for fewer than two.
fn union(filters: &[&LogFilter], is_selected: impl Fn(&LogFilter) -> bool) -> Option<Wide> {
    let mut contracts = BTreeSet::<Address>::new();
    let mut events = BTreeSet::<B256>::new();
    let mut members = BTreeSet::new();
    for (index, filter) in filters.iter().enumerate() {
        let Some(own_events) = filter.topics.first().filter(|events| !events.is_empty()) else { continue };
        let fits = (contracts.len() + filter.address.len()).max(events.len() + own_events.len()) <= ALTERNATIVES;
        if fits && !filter.address.is_empty() && is_selected(filter) {
            contracts.extend(&filter.address);
            events.extend(own_events);
            members.insert(index);
        }
    }
    let joined = || members.iter().filter_map(|index| filters.get(*index).copied());
    let filter = LogFilter {
        address: contracts.into_iter().collect(),
        topics: vec![events.into_iter().collect()],
        from: joined().map(|filter| filter.from).min()?,
        to: joined().map(|filter| filter.to).max()?,
    };
    let drops_topics = joined().any(has_other_topics);
    (members.len() > 1).then_some(Wide { filter, members, drops_topics })
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEWEST: u64 = 1_000;

    fn event(byte: u8, blocks: u64) -> LogFilter {
        let topics = vec![vec![B256::repeat_byte(byte)]];
        LogFilter { address: vec![Address::repeat_byte(byte)], topics, from: NEWEST + 1 - blocks, to: NEWEST }
    }

    fn transfers(blocks: u64) -> LogFilter {
        let mut filter = event(9, blocks);
        filter.topics.extend([vec![], vec![B256::ZERO]]);
        filter
    }

    fn members(wide: &Wide) -> Vec<usize> {
        wide.members.iter().copied().collect()
    }

    #[test]
    fn old_ranges_and_open_filters_keep_their_own_requests() {
        let any_contract = LogFilter { address: vec![], ..event(3, 1) };
        let any_event = LogFilter { topics: vec![], ..event(4, 1) };
        let filters = [&event(1, 2), &event(2, MOST_BLOCKS + 1), &any_contract, &any_event, &transfers(8)];
        let wide = Widening::default().widen(&filters, NEWEST, u64::MAX).unwrap();
        assert_eq!(members(&wide), [0, 4]);
        let address = [1, 9].map(Address::repeat_byte).to_vec();
        let topics = vec![[1, 9].map(B256::repeat_byte).to_vec()];
        assert_eq!(wide.filter, LogFilter { address, topics, from: NEWEST - 7, to: NEWEST });
        assert_eq!(Widening::default().widen(&filters, NEWEST, 5), None, "the endpoint would refuse the range");
    }

    #[test]
    fn a_busy_token_keeps_its_topics_over_many_blocks() {
        let mut widening = Widening::default();
        let short = [&event(1, 4), &event(2, 4), &transfers(4)];
        let wide = widening.widen(&short, NEWEST, u64::MAX).unwrap();
        widening.answered(&wide, MOST_LOGS / 2);
        assert_eq!(members(&widening.widen(&short, NEWEST, u64::MAX).unwrap()), [0, 1, 2]);
        let long = [&event(1, 4), &event(2, 64), &transfers(64)];
        assert_eq!(members(&widening.widen(&long, NEWEST, u64::MAX).unwrap()), [0, 1]);
    }

    #[test]
    fn a_busy_event_ends_the_sharing_for_a_while() {
        let mut widening = Widening::default();
        let filters = [&event(1, 4), &event(2, 4)];
        let wide = widening.widen(&filters, NEWEST, u64::MAX).unwrap();
        widening.answered(&wide, MOST_LOGS + 1);
        assert_eq!(widening.widen(&filters, NEWEST + 1, u64::MAX), None);
        let later = NEWEST + PAUSE_BLOCKS;
        let filters = filters.map(|filter| LogFilter { from: later, to: later, ..filter.clone() });
        assert!(widening.widen(&filters.each_ref(), later, u64::MAX).is_some());
    }
}
