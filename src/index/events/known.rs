//! One trigger's indexed events, and the block ranges that have yet to be searched.

use ditto_chain::LogEntry;
use ditto_sandbox::Event;
use serde::{Deserialize, Serialize};

/// Each restart or outage during a long search adds a gap. Beyond this number, the newest two are joined.
const MAX_GAPS: usize = 8;

/// The blocks `after + 1..=to`, which have not been searched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Gap {
    pub after: u64,
    pub to: u64,
    /// Whether the endpoint lacks the logs of its first block.
    #[serde(skip)]
    pub is_pruned: bool,
}

/// A trigger's events in the blocks `after + 1..=to`, except those in the gaps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KnownEvents {
    pub after: u64,
    pub to: u64,
    /// By block and index. They are stored in rows of their own, except by 1.0.0-rc.2 and 1.0.0-rc.3.
    #[serde(default, skip_serializing)]
    pub logs: Vec<Event>,
    /// In order, and without overlaps.
    pub gaps: Vec<Gap>,
}

impl KnownEvents {
    pub(super) fn empty(after: u64) -> Self {
        Self { after, to: after, logs: Vec::new(), gaps: Vec::new() }
    }

    pub(super) fn bytes(&self) -> usize {
        self.logs.iter().map(Event::bytes).sum()
    }

    /// Marks the blocks after `after`, up to the new last block, as not searched.
    pub(super) fn extend(&mut self, after: u64, to: u64) {
        let after = after.max(self.gaps.last().map_or(self.after, |last| last.to));
        self.to = to;
        if after >= to {
            return;
        }
        let is_full = self.gaps.len() >= MAX_GAPS;
        match self.gaps.last_mut() {
            Some(last) if is_full => last.to = to,
            _ => self.gaps.push(Gap { after, to, is_pruned: false }),
        }
    }

    /// Moves the start of the range. Moving it back adds a gap, and moving it forward drops events.
    pub(super) fn begin_after(&mut self, after: u64) {
        if after < self.after {
            match self.gaps.first_mut() {
                Some(first) => first.after = after,
                None => self.gaps.push(Gap { after, to: self.after, is_pruned: false }),
            }
        }
        self.after = after;
        self.to = self.to.max(after);
        self.logs.retain(|log| log.block_number > after);
        self.gaps.retain(|gap| gap.to > after);
        if let Some(first) = self.gaps.first_mut()
            && first.after < after
        {
            *first = Gap { after, to: first.to, is_pruned: false };
        }
    }

    /// Forgets the blocks after this one.
    pub(super) fn end_at(&mut self, to: u64) {
        self.to = self.to.min(to);
        self.logs.retain(|log| log.block_number <= to);
        self.gaps.retain(|gap| gap.after < to);
        if let Some(last) = self.gaps.last_mut() {
            last.to = last.to.min(to);
        }
    }

    /// Forgets the blocks from the first gap on.
    pub(super) fn end_at_gap(&mut self) {
        if let Some(first) = self.gaps.first() {
            self.end_at(first.after);
        }
    }

    /// Records that the blocks `from..=to` have been searched, which shortens the gaps that end in them.
    pub(super) fn searched(&mut self, from: u64, to: u64) {
        for gap in self.gaps.iter_mut().filter(|gap| (from..=to).contains(&gap.to)) {
            gap.to = from.saturating_sub(1);
        }
        self.gaps.retain(|gap| gap.after < gap.to);
    }

    /// The newest gap that the endpoint may be able to fill.
    pub(super) fn next_gap(&self) -> Option<Gap> {
        self.gaps.iter().rfind(|gap| !gap.is_pruned).copied()
    }
}

pub(super) fn event(chain_id: u64, log: LogEntry) -> Event {
    let LogEntry { address, topics, data, block_number, block_hash, transaction_hash, log_index } = log;
    Event { chain_id, address, topics, data, block_number, block_hash, log_index, transaction_hash }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_block_outside_the_gaps_has_been_searched(steps in prop::collection::vec((0..5, 1..100_u64, 0..20_u64), 0..80)) {
            let mut known = KnownEvents::empty(50);
            let mut searched = BTreeSet::new();
            for (kind, block, length) in steps {
                match kind {
                    0 => known.extend(known.to.saturating_sub(block % 4), known.to + length),
                    1 => known.begin_after(block),
                    2 => known.end_at(block.max(known.after)),
                    _ => {
                        known.searched(block, block + length);
                        searched.extend(block..=block + length);
                    }
                }
                searched.retain(|block| known.after < *block && *block <= known.to);
                for block in known.after + 1..=known.to {
                    let gaps = known.gaps.iter().filter(|gap| gap.after < block && block <= gap.to).count();
                    prop_assert!(gaps == 1 || (gaps == 0 && searched.contains(&block)), "{block} in {known:?}");
                }
                prop_assert!(known.gaps.len() <= MAX_GAPS);
            }
        }
    }
}
