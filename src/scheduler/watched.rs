//! The reads that sleeping workflows depend on: their last answers, and the order in which stale ones are repeated.
//!
//! Equal reads are one entry, which counts against the richest payer that uses it.
//!
//! Nobody pays for sleeping workflows, so one payer must not be able to delay all others. Payers get equal shares of
//! gas, and each payer's cheapest reads come first. A read for which no time was left gets an earlier turn in the
//! next slot, and meanwhile counts as stale.
//!
//! Once the mirror holds more than `watchers.free_entries` entries, each payer has an allowance that grows with its
//! funds. A read beyond the allowance loads its state again in every slot, which counts against the payer's share of
//! time. Each operator applies this limit by itself: charging rent instead would need consensus, and no contract
//! could verify it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::primitives::U256;
use alloy::primitives::map::HashMap;
use ditto_chain::mirror::{FULL_GAS, Job, Query, QueryId};
use ditto_protocol::clock::Slot;
use ditto_protocol::paymaster::Payer;
use ditto_workflow::watching::LIGHT_GAS;

use super::answer::Answer;

/// A call that runs out of gas gets this many times as much, so that it does not wait behind far heavier ones.
const GAS_STEP: u64 = 5;
/// Funds are checked again when a read has used this much gas, or about a tenth of a second. Otherwise one deposit could
/// move from payer to payer.
const GAS_PER_FUNDS_CHECK: u64 = 100_000_000;
/// The assumed gas of a read that has not run yet.
const USUAL_GAS: u64 = 30_000;
/// A payer's allowance of mirrored state: this many entries, and one more for each 0.001 ether of its funds.
const FREE_ENTRIES: usize = 64;
const WEI_PER_ENTRY: u64 = 1_000_000_000_000_000;

struct Watch {
    chain: u64,
    query: Arc<Query>,
    answer: Answer,
    /// Whether it has had a turn, even one that failed.
    is_answered: bool,
    payer: Payer,
    /// The gas of its last run.
    gas: u64,
    /// The gas limit of its next run.
    limit: u64,
    /// The gas of all its runs.
    spent: u64,
    /// The state entries that count against its payer's allowance.
    entries: usize,
}

impl Watch {
    fn is_heavy(&self) -> bool {
        self.limit > LIGHT_GAS
    }
}

/// A payer's share of the mirrored state.
#[derive(Default)]
struct Usage {
    /// The allowance beyond [`FREE_ENTRIES`].
    funded: usize,
    entries: usize,
}

/// The numbers of watched reads, by their state.
#[derive(Default)]
pub(super) struct ReadCounts {
    pub current: usize,
    pub stale: usize,
    /// Those on chains that have not advanced to the slot's pin.
    pub unknown: usize,
}

/// The reads of one chain.
#[derive(Default)]
pub(super) struct OnChain {
    ids: HashMap<Arc<Query>, QueryId>,
    /// The reads whose answers may be outdated, with the slot since which they are.
    stale: BTreeMap<QueryId, Slot>,
    /// The reads that become stale with the next slot.
    volatile: Vec<QueryId>,
    /// The reads that the mirror has yet to forget.
    pub dropped: Vec<QueryId>,
    /// The stale reads that have had their turn in this slot.
    tried: BTreeSet<QueryId>,
    /// Whether `stale` includes the changes up to this slot's pin.
    pub is_advanced: bool,
    /// Whether reads were added since the last queue.
    pub has_new: bool,
}

#[derive(Default)]
pub(super) struct Watched {
    /// Boxed, because a hash table is up to half empty.
    watches: HashMap<QueryId, Box<Watch>>,
    chains: BTreeMap<u64, OnChain>,
    /// At most one for each publication, like the registry's own records.
    payers: HashMap<Payer, Usage>,
    last_id: QueryId,
    slot: Slot,
}

impl Watched {
    /// Begins a slot. No answer is current until its chain has advanced.
    pub(super) fn begin(&mut self, slot: Slot) {
        self.slot = slot;
        for chain in self.chains.values_mut() {
            chain.is_advanced = false;
            chain.tried = BTreeSet::new();
            let volatile = std::mem::take(&mut chain.volatile).into_iter();
            chain.stale.extend(volatile.filter(|id| self.watches.contains_key(id)).map(|id| (id, slot)));
        }
    }

    pub(super) fn chain_mut(&mut self, chain: u64) -> &mut OnChain {
        self.chains.entry(chain).or_default()
    }

    pub(super) fn set_funds(&mut self, payer: Payer, wei: U256) {
        self.payers.entry(payer).or_default().funded = (wei / U256::from(WEI_PER_ENTRY)).saturating_to();
    }

    /// Watches a read, or returns the id of an equal one. A richer payer takes over its cost.
    pub(super) fn add(&mut self, chain: u64, query: Query, payer: Payer) -> QueryId {
        let on_chain = self.chains.entry(chain).or_default();
        let Some((id, watch)) = on_chain.ids.get(&query).and_then(|id| Some((*id, self.watches.get_mut(id)?))) else {
            self.last_id += 1;
            let id = self.last_id;
            let query = Arc::new(query);
            on_chain.ids.insert(query.clone(), id);
            on_chain.stale.insert(id, self.slot);
            on_chain.has_new = true;
            let watch = Watch {
                chain,
                query,
                answer: Answer::Unknown,
                is_answered: false,
                payer,
                gas: USUAL_GAS,
                limit: LIGHT_GAS,
                spent: 0,
                entries: 0,
            };
            self.watches.insert(id, Box::new(watch));
            return id;
        };
        let funded = |payer| self.payers.get(&payer).map_or(0, |usage| usage.funded);
        if funded(payer) > funded(watch.payer) {
            self.payers.entry(watch.payer).or_default().entries -= watch.entries;
            self.payers.entry(payer).or_default().entries += watch.entries;
            watch.payer = payer;
        }
        id
    }

    pub(super) fn remove(&mut self, id: QueryId) {
        let Some(watch) = self.watches.remove(&id) else { return };
        self.payers.entry(watch.payer).or_default().entries -= watch.entries;
        let chain = self.chain_mut(watch.chain);
        chain.ids.remove(&watch.query);
        chain.stale.remove(&id);
        chain.dropped.push(id);
    }

    /// A read and its answer at the slot's pin; `None` while that is not known.
    pub(super) fn current(&self, id: QueryId) -> Option<(&Query, &Answer)> {
        let watch = self.watches.get(&id)?;
        let chain = self.chains.get(&watch.chain)?;
        (chain.is_advanced && !chain.stale.contains_key(&id)).then_some((&watch.query, &watch.answer))
    }

    /// A read and its last answer, even an outdated one; `None` before its first turn.
    pub(super) fn last(&self, id: QueryId) -> Option<(&Query, &Answer)> {
        let watch = self.watches.get(&id).filter(|watch| watch.is_answered)?;
        Some((&watch.query, &watch.answer))
    }

    pub(super) fn contains(&self, id: QueryId) -> bool {
        self.watches.contains_key(&id)
    }

    pub(super) fn is_heavy(&self, id: QueryId) -> bool {
        self.watches.get(&id).is_some_and(|watch| watch.is_heavy())
    }

    /// Whether a read is new, or its last attempt has failed.
    pub(super) fn is_unknown(&self, id: QueryId) -> bool {
        self.watches.get(&id).is_some_and(|watch| watch.answer == Answer::Unknown)
    }

    /// Records a chain's changes up to the slot's pin. Without a list, any answer may have changed.
    pub(super) fn advanced(&mut self, chain: u64, stale: Option<Vec<QueryId>>) {
        let chain = self.chains.entry(chain).or_default();
        let stale = stale.unwrap_or_else(|| chain.ids.values().copied().collect());
        for id in stale.into_iter().filter(|id| self.watches.contains_key(id)) {
            chain.stale.entry(id).or_insert(self.slot);
        }
        chain.is_advanced = true;
    }

    /// Whether a chain has to advance, or has stale reads that have not had their turn.
    pub(super) fn has_work(&self, chain: u64) -> bool {
        self.chains.get(&chain).is_some_and(|chain| {
            !chain.ids.is_empty() && (!chain.is_advanced || chain.stale.keys().any(|id| !chain.tried.contains(id)))
        })
    }

    /// The stale reads that have not had their turn, each with its expected gas.
    ///
    /// Payers get equal gas, and each one's cheapest reads come first. A read moves up with every slot that it waits.
    pub(super) fn queue(&mut self, chain: u64) -> Vec<(Job, u64)> {
        let OnChain { stale, tried, has_new, .. } = self.chains.entry(chain).or_default();
        *has_new = false;

        let mut queue = Vec::new();
        for (id, since) in stale.iter() {
            if tried.insert(*id)
                && let Some(watch) = self.watches.get(id)
            {
                let cost = watch.gas / (self.slot.saturating_sub(*since) + 1);
                queue.push((cost, *id, watch));
            }
        }
        queue.sort_unstable_by_key(|(cost, id, _)| (*cost, *id));
        let mut used: HashMap<Payer, u64> = HashMap::default();
        for (cost, _, watch) in &mut queue {
            let used = used.entry(watch.payer).or_default();
            // A heavy read never overtakes the first light reads of other payers, and lighter heavy ones only slowly.
            *cost = *used
                + if watch.is_heavy() { LIGHT_GAS + (watch.gas * *cost).isqrt() } else { watch.gas.midpoint(*cost) };
            *used += watch.gas;
        }
        queue.sort_by_key(|(turn, ..)| *turn);
        let job = |id, watch: &Watch| Job { id, query: watch.query.clone(), gas: watch.limit };
        queue.into_iter().map(|(_, id, watch)| (job(id, watch), watch.gas)).collect()
    }

    /// Returns reads to the next queue.
    pub(super) fn requeue(&mut self, chain: u64, ids: impl Iterator<Item = QueryId>) {
        let tried = &mut self.chain_mut(chain).tried;
        for id in ids {
            tried.remove(&id);
        }
    }

    /// Gives a call more gas from now on, and another turn in this slot.
    pub(super) fn needs_gas(&mut self, id: QueryId) {
        if let Some(watch) = self.watches.get_mut(&id) {
            watch.limit = FULL_GAS.min(GAS_STEP * watch.limit);
            watch.gas = watch.limit;
            self.chains.entry(watch.chain).or_default().tried.remove(&id);
        }
    }

    /// Records the cost of a local run. Returns whether the read's state may stay mirrored.
    pub(super) fn charge(&mut self, id: QueryId, gas: u64, entries: usize, is_crowded: bool) -> bool {
        let Some(watch) = self.watches.get_mut(&id) else { return false };
        let usage = self.payers.entry(watch.payer).or_default();
        let others = usage.entries - watch.entries;
        let fits = !is_crowded || others + entries <= usage.funded.saturating_add(FREE_ENTRIES);
        watch.gas = gas;
        watch.entries = if fits { entries } else { 0 };
        usage.entries = others + watch.entries;
        fits
    }

    /// Stores the answer at the slot's pin. Returns the old and the new one.
    pub(super) fn answered(&mut self, id: QueryId, answer: Answer, is_volatile: bool) -> Option<(Answer, &Answer)> {
        let watch = self.watches.get_mut(&id)?;
        let chain = self.chains.entry(watch.chain).or_default();
        chain.stale.remove(&id);
        watch.spent += watch.gas;
        watch.is_answered = true;
        if is_volatile {
            chain.volatile.push(id);
        }
        Some((std::mem::replace(&mut watch.answer, answer), &watch.answer))
    }

    /// If a read's last run has crossed a multiple of [`GAS_PER_FUNDS_CHECK`], the sequence number of that check.
    pub(super) fn funds_check(&self, id: QueryId) -> Option<usize> {
        let watch = self.watches.get(&id)?;
        // The offset spreads the checks of reads that began together.
        let spent = watch.spent + id * USUAL_GAS;
        (spent % GAS_PER_FUNDS_CHECK < watch.gas).then_some((spent / GAS_PER_FUNDS_CHECK) as usize)
    }

    /// Puts first the reads that have been stale the longest.
    pub(super) fn sort_by_age(&mut self, chain: u64, jobs: &mut [Job]) {
        let stale = &self.chain_mut(chain).stale;
        jobs.sort_by_cached_key(|job| stale.get(&job.id).copied());
    }

    pub(super) fn counts(&self) -> ReadCounts {
        let mut counts = ReadCounts::default();
        for chain in self.chains.values() {
            if chain.is_advanced {
                counts.current += chain.ids.len() - chain.stale.len();
                counts.stale += chain.stale.len();
            } else {
                counts.unknown += chain.ids.len();
            }
        }
        counts
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Address;

    use super::*;

    fn payer(number: u64) -> Payer {
        Payer::Account(Address::left_padding_from(&number.to_be_bytes()))
    }

    fn watch(watched: &mut Watched, number: u64, of: u64) -> QueryId {
        watched.add(1, Query::Storage(Address::ZERO, U256::from(number)), payer(of))
    }

    #[test]
    fn expensive_reads_do_not_delay_cheap_ones_however_long_they_wait() {
        let mut watched = Watched::default();
        for number in 0..10_000 {
            let id = watch(&mut watched, number, number % 1_000);
            if number % 2 == 0 { watched.needs_gas(id) } else { _ = watched.charge(id, LIGHT_GAS, 1, false) }
        }
        watched.begin(100_000);
        let cheap: Vec<QueryId> =
            (0..30).map(|number| watch(&mut watched, 20_000 + number, 5_000 + number % 10)).collect();
        assert!(watched.queue(1)[..30].iter().all(|(job, _)| cheap.contains(&job.id)));
    }

    #[test]
    fn a_somewhat_heavy_read_comes_before_the_heaviest_although_they_have_waited() {
        let mut watched = Watched::default();
        for number in 0..10_000 {
            let id = watch(&mut watched, number, number % 1_000);
            for _ in 0..3 {
                watched.needs_gas(id);
            }
        }
        // The time in which one core runs each of them once.
        watched.begin(370);
        let id = watch(&mut watched, 20_000, 5_000);
        watched.needs_gas(id);
        let queue = watched.queue(1);
        assert_eq!((queue[0].0.id, queue[0].0.gas, queue[1].0.gas), (id, 1_500_000, FULL_GAS));
    }

    #[test]
    fn funds_are_checked_in_proportion_to_gas() {
        let mut watched = Watched::default();
        let checks = [USUAL_GAS, 25_000_000].map(|gas| {
            let id = watch(&mut watched, gas, 1);
            watched.charge(id, gas, 1, false);
            (0..100)
                .filter(|_| watched.answered(id, Answer::Unknown, true).is_some() && watched.funds_check(id).is_some())
                .count()
        });
        assert_eq!(checks, [0, 25]);
    }

    #[test]
    fn a_crowded_mirror_keeps_state_in_proportion_to_funds() {
        let mut watched = Watched::default();
        watched.set_funds(payer(2), U256::from(100 * WEI_PER_ENTRY));
        let [poor, other, rich] = [(1, 1), (2, 1), (3, 2)].map(|(number, of)| watch(&mut watched, number, of));
        assert_eq!([poor, other].map(|id| watched.charge(id, 0, 40, true)), [true, false]);
        assert_eq!([165, 164].map(|entries| watched.charge(rich, 0, entries, true)), [false, true]);
        watched.remove(poor);
        assert!(watched.charge(other, 0, 40, true) && watched.charge(other, 0, 9_000, false));
    }
}
