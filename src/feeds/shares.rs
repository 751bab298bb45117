//! Divides the store's limits among payers. All payers without funds share one part, because they cost nothing.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::{Duration, Instant};

use ditto_protocol::paymaster::Payer;

/// A payer with funds, or all others.
pub(super) type Holder = Option<Payer>;

/// A leaky bucket: the time at which it is empty.
#[derive(Debug, Default)]
pub(super) struct Rate(Option<Instant>);

impl Rate {
    pub(super) fn allows(&mut self, pause: Duration, burst: u32, now: Instant) -> bool {
        let empty = self.0.map_or(now, |empty| empty.max(now)) + pause;
        let allows = empty <= now + pause * burst;
        if allows {
            self.0 = Some(empty);
        }
        allows
    }
}

/// What a holder uses.
#[derive(Debug, Default)]
pub(super) struct Share {
    pub values: usize,
    pub rate: Rate,
}

#[derive(Debug, Default)]
pub(super) struct Shares {
    /// The holders that have values.
    pub used: HashMap<Holder, Share>,
    /// Whether each payer of a declared feed has funds, and the number of the reading that showed it.
    funds: BTreeMap<Payer, (bool, u64)>,
    readings: u64,
}

impl Shares {
    /// Sets the payers of the declared feeds. A new one counts as unfunded until its funds are read.
    pub(super) fn follow(&mut self, payers: impl Iterator<Item = Payer>) {
        self.funds = payers.map(|payer| (payer, self.funds.get(&payer).copied().unwrap_or_default())).collect();
    }

    pub(super) fn holder(&self, payer: Payer) -> Holder {
        self.funds.get(&payer).is_some_and(|(is_funded, _)| *is_funded).then_some(payer)
    }

    /// The payers whose funds were read longest ago.
    pub(super) fn next_payers(&self, most: usize) -> BTreeSet<Payer> {
        let mut payers: Vec<_> = self.funds.iter().map(|(payer, (_, reading))| (*reading, *payer)).collect();
        payers.sort_unstable();
        payers.into_iter().take(most).map(|(_, payer)| payer).collect()
    }

    pub(super) fn set_funded(&mut self, payers: impl Iterator<Item = (Payer, bool)>) {
        self.readings += 1;
        for (payer, is_funded) in payers {
            self.funds.entry(payer).and_modify(|funds| *funds = (is_funded, self.readings));
        }
    }

    /// Counts the holders' values again.
    pub(super) fn recount(&mut self, feeds: impl Iterator<Item = (Holder, usize)>) {
        self.used.values_mut().for_each(|share| share.values = 0);
        feeds.for_each(|(holder, values)| self.used.entry(holder).or_default().values += values);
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
