//! Divides the store's limits among payers. All payers without funds share one part, because they cost nothing.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::{Duration, Instant};

use ditto_protocol::paymaster::Payer;

/// The owner of a share: a payer with funds, or `None` for all unfunded payers together.
pub(super) type Holder = Option<Payer>;

/// A leaky-bucket rate limiter, stored as the time at which the bucket is empty.
#[derive(Debug, Default)]
pub(super) struct RateLimiter(Option<Instant>);

impl RateLimiter {
    /// Admits one item per `interval`, and up to `burst` at once. Returns whether this item is admitted.
    pub(super) fn try_acquire(&mut self, interval: Duration, burst: u32, now: Instant) -> bool {
        let empty_at = self.0.map_or(now, |empty_at| empty_at.max(now)) + interval;
        let is_allowed = empty_at <= now + interval * burst;
        if is_allowed {
            self.0 = Some(empty_at);
        }
        is_allowed
    }
}

/// A holder's usage of the store's limits.
#[derive(Debug, Default)]
pub(super) struct Share {
    pub values: usize,
    pub rate: RateLimiter,
}

#[derive(Debug, Default)]
pub(super) struct Shares {
    /// The holders that have values.
    pub used: HashMap<Holder, Share>,
    /// The funding of each payer of a declared feed.
    funding: BTreeMap<Payer, Funding>,
    /// How often funds have been read.
    readings: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Funding {
    is_funded: bool,
    /// The number of the reading that showed it; zero before the first one.
    reading: u64,
}

impl Shares {
    /// Sets the payers of the declared feeds. A new one counts as unfunded until its funds are read.
    pub(super) fn set_payers(&mut self, payers: impl Iterator<Item = Payer>) {
        self.funding = payers.map(|payer| (payer, self.funding.get(&payer).copied().unwrap_or_default())).collect();
    }

    pub(super) fn holder(&self, payer: Payer) -> Holder {
        self.funding.get(&payer).is_some_and(|funding| funding.is_funded).then_some(payer)
    }

    /// The payers whose funds were read longest ago.
    pub(super) fn next_payers(&self, limit: usize) -> BTreeSet<Payer> {
        let mut payers: Vec<_> = self.funding.iter().map(|(payer, funding)| (funding.reading, *payer)).collect();
        payers.sort_unstable();
        payers.into_iter().take(limit).map(|(_, payer)| payer).collect()
    }

    pub(super) fn set_funded(&mut self, payers: impl Iterator<Item = (Payer, bool)>) {
        self.readings += 1;
        for (payer, is_funded) in payers {
            if let Some(funding) = self.funding.get_mut(&payer) {
                *funding = Funding { is_funded, reading: self.readings };
            }
        }
    }

    /// Counts the holders' values again.
    pub(super) fn recount(&mut self, feeds: impl Iterator<Item = (Holder, usize)>) {
        for share in self.used.values_mut() {
            share.values = 0;
        }
        for (holder, values) in feeds {
            self.used.entry(holder).or_default().values += values;
        }
        self.used.retain(|_, share| share.values > 0);
    }

    pub(super) fn total(&self) -> usize {
        self.used.values().map(|share| share.values).sum()
    }

    /// The holder with most values, which gives one up when the store is full.
    pub(super) fn largest(&self) -> Holder {
        self.used.iter().max_by_key(|(holder, share)| (share.values, **holder)).and_then(|(holder, _)| *holder)
    }
}
