//! The account's nonces: the next one, open ones and gaps. Pure state, and the only place that tracks them.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::U256;

#[derive(Debug, Default)]
pub(crate) struct Nonces {
    /// The next nonce; `None` until the node was asked.
    next: Option<u64>,
    /// Nonces whose transactions are in flight.
    open: BTreeSet<u64>,
    /// The most that the last transaction of each nonce can cost, in wei. Unknown for those of an earlier run.
    costs: BTreeMap<u64, U256>,
    /// Nonces below `next` that are assigned again, because their transactions can no longer be mined.
    released: BTreeSet<u64>,
    /// Gaps that the last poll also found.
    suspected: BTreeSet<u64>,
    /// The node's last number of mined transactions.
    mined: u64,
    /// The newest block timestamp seen, in Unix seconds.
    newest_block: u64,
}

/// Most gaps filled per poll; the others follow at the next.
const FILLED_AT_ONCE: usize = 16;

impl Nonces {
    /// `open` lists the nonces that an earlier run signed for.
    pub fn with_open(open: impl IntoIterator<Item = u64>) -> Self {
        Self { open: open.into_iter().collect(), ..Self::default() }
    }

    /// The next nonce, if known.
    pub fn next(&self) -> Option<u64> {
        self.released.first().copied().or(self.next)
    }

    /// Records the node's number of mined transactions; a lower number from a node that is behind changes nothing.
    pub fn mined(&mut self, mined: u64) {
        self.mined = mined;
        self.released.retain(|nonce| *nonce >= mined);
        self.costs.retain(|nonce, _| *nonce >= mined || self.open.contains(nonce));
        let after_open = self.open.last().map_or(0, |last| last.saturating_add(1));
        self.next = Some(self.next.unwrap_or_default().max(mined).max(after_open));
    }

    /// Records a block's timestamp, and returns the newest one so far.
    pub fn saw_block(&mut self, timestamp: u64) -> u64 {
        self.newest_block = self.newest_block.max(timestamp);
        self.newest_block
    }

    /// Whether all transactions were mined when the node was last asked, so that there can be no gap.
    pub fn are_mined(&self) -> bool {
        self.open.is_empty() && self.next.is_none_or(|next| next <= self.mined)
    }

    /// Records that a transaction with this nonce is stored or sent.
    pub fn used(&mut self, nonce: u64) {
        self.open.insert(nonce);
        self.released.remove(&nonce);
        // Earlier ones were released while this one was signed.
        self.released.extend(self.next.unwrap_or(nonce)..nonce);
        self.next = Some(self.next.unwrap_or_default().max(nonce.saturating_add(1)));
    }

    /// Records the most that this nonce's transaction can cost, in wei.
    pub fn reserve(&mut self, nonce: u64, cost: U256) {
        self.costs.insert(nonce, cost);
    }

    /// The wei that the unmined transactions can cost, besides the one with this nonce.
    pub fn reserved(&self, mined: u64, besides: u64) -> U256 {
        let others = self.open.range(mined..).filter(|nonce| **nonce != besides);
        others.filter_map(|nonce| self.costs.get(nonce).copied()).fold(U256::ZERO, U256::saturating_add)
    }

    pub fn is_open(&self, nonce: u64) -> bool {
        self.open.contains(&nonce)
    }

    /// The nonce's transaction is final, or another one replaced it.
    pub fn settled(&mut self, nonce: u64) {
        self.open.remove(&nonce);
        self.costs.remove(&nonce);
    }

    /// No transaction with this nonce can be mined, so the next one takes it.
    pub fn release(&mut self, nonce: u64) {
        if self.open.remove(&nonce) && nonce >= self.mined {
            self.released.insert(nonce);
        }
        // Released nonces directly below `next` lower it instead.
        while let Some(last) = self.next.and_then(|next| self.released.take(&next.checked_sub(1)?)) {
            self.next = Some(last);
        }
    }

    /// The nonces that none of our transactions will use, and that block all later ones. Only those that the last
    /// poll also found: a poll may fall between a reorganisation and the return of its transactions.
    pub fn gaps(&mut self, mined: u64) -> Vec<u64> {
        self.mined(mined);
        let missing: BTreeSet<u64> = (mined..self.next.unwrap_or_default())
            .filter(|nonce| !self.open.contains(nonce))
            .take(FILLED_AT_ONCE)
            .collect();
        let gaps: Vec<u64> = missing.intersection(&self.suspected).copied().collect();
        self.released.retain(|nonce| !gaps.contains(nonce));
        self.suspected = missing;
        gaps
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_earlier_runs_nonces_are_not_reused() {
        let mut nonces = Nonces::with_open([7, 9]);
        nonces.mined(5);
        assert_eq!(nonces.next(), Some(10));
        nonces.mined(12);
        assert_eq!(nonces.next(), Some(12), "somebody else uses the key");
        nonces.mined(3);
        assert_eq!(nonces.next(), Some(12), "the node is behind");
    }

    #[test]
    fn released_nonces_are_used_again_and_are_gaps_only_below_open_ones() {
        let mut nonces = Nonces::with_open(5..8);
        nonces.mined(5);
        nonces.release(5);
        nonces.release(6);
        assert_eq!(nonces.next(), Some(5));
        nonces.used(5);
        assert_eq!((nonces.gaps(5), nonces.next()), (vec![], Some(6)));
        assert_eq!((nonces.gaps(5), nonces.next()), (vec![6], Some(8)), "a filler takes it");
        nonces.used(6);
        for nonce in [6, 7, 5] {
            nonces.release(nonce);
        }
        assert!(nonces.are_mined() && nonces.next() == Some(5));
        nonces.used(6);
        assert_eq!(nonces.next(), Some(5), "it was assigned before the release");
    }

    #[test]
    fn a_gap_is_filled_when_it_was_seen_twice() {
        let mut nonces = Nonces::default();
        nonces.mined(5);
        for nonce in 5..9 {
            nonces.used(nonce);
        }
        assert!(nonces.gaps(5).is_empty());
        nonces.settled(5);
        nonces.settled(7);
        assert!(nonces.gaps(5).is_empty(), "the node may only be behind");
        assert_eq!(nonces.gaps(5), [5, 7]);
        nonces.used(5);
        assert_eq!(nonces.gaps(5), [7]);
        for nonce in 5..9 {
            nonces.settled(nonce);
        }
        assert!(!nonces.are_mined(), "nothing is in flight, and a later transaction would wait");
        assert!(nonces.gaps(9).is_empty() && nonces.are_mined());
    }
}
