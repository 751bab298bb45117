//! Answers the reads of runs at the slot's pins, each distinct read once.
//!
//! A read means the same as a single request by block hash, with a fixed sender and gas. Identical reads of a block
//! are sent once, whichever run, workflow or slot comes first, and concurrent callers share the request. A failure
//! reaches all callers that wait, and is not cached: the next caller tries again.

mod answer;
mod config;
pub mod fuzz_api;
pub mod prefetch;
mod reader;

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use alloy::primitives::B256;
use ditto_chain::RpcError;
use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::{Read, ReadAnswer};
use metrics::Counter;
use moka::future::Cache;
use moka::policy::EvictionPolicy;
use parking_lot::Mutex;

use crate::slot::Chains;
pub use config::ReadsConfig;
pub use reader::Reader;

/// Estimated size of an entry besides its answer: its key, and the cache's overhead.
const ENTRY_BYTES: u64 = 512;
/// Time after which an unused answer is removed: its slot is over.
const IDLE: Duration = Duration::from_secs(120);
/// Longest call data that is remembered for prefetching, in bytes.
const MAX_PREFETCH_BYTES: usize = 4_096;
/// Slots whose reads are remembered: the last one, and those in progress.
const SLOTS: usize = 4;

/// The cache of reads, shared by all chains and slots.
#[derive(Debug)]
pub struct ReadCache {
    chains: Arc<Chains>,
    answers: Cache<Key, Arc<CacheEntry>>,
    prefetch: usize,
    /// The reads of the last slots' runs.
    used: Mutex<BTreeMap<Slot, Arc<Used>>>,
    meters: Meters,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Key {
    chain_id: u64,
    block: B256,
    read: Read,
}

#[derive(Debug)]
struct CacheEntry {
    answer: ReadAnswer,
    /// Prefetched, and not used by a run yet.
    is_unused_prefetch: AtomicBool,
}

/// The reads of a slot's runs, by chain.
type Used = Mutex<BTreeMap<u64, HashSet<Read>>>;

struct Meters {
    hits: Counter,
    joined: Counter,
    misses: Counter,
    prefetched: Counter,
    prefetch_used: Counter,
    failed: Counter,
    refused: Counter,
}

impl std::fmt::Debug for Meters {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Meters")
    }
}

impl Meters {
    fn new() -> Self {
        let zeroed = |counter: Counter| {
            counter.increment(0);
            counter
        };
        Self {
            hits: zeroed(metrics::counter!("ditto_reads_total", "cache" => "hit")),
            joined: zeroed(metrics::counter!("ditto_reads_total", "cache" => "joined")),
            misses: zeroed(metrics::counter!("ditto_reads_total", "cache" => "miss")),
            prefetched: zeroed(metrics::counter!("ditto_reads_prefetched_total")),
            prefetch_used: zeroed(metrics::counter!("ditto_reads_prefetch_used_total")),
            failed: zeroed(metrics::counter!("ditto_reads_failed_total", "reason" => "node")),
            refused: zeroed(metrics::counter!("ditto_reads_failed_total", "reason" => "refused")),
        }
    }
}

impl ReadCache {
    /// Creates a cache for these chains.
    #[must_use]
    pub fn new(chains: Arc<Chains>, config: &ReadsConfig) -> Arc<Self> {
        // The minimum weight of an entry, so that no more than `cache_entries` fit.
        let least = config.cache_bytes.div_ceil(config.cache_entries.max(1)).max(ENTRY_BYTES);
        let weigh = move |key: &Key, entry: &Arc<CacheEntry>| {
            let bytes = (read_size(&key.read) + answer_size(&entry.answer)) as u64 + ENTRY_BYTES;
            u32::try_from(bytes.max(least)).unwrap_or(u32::MAX)
        };
        let answers = Cache::builder()
            .max_capacity(config.cache_bytes)
            .weigher(weigh)
            // A new slot's reads are worth more than an old slot's popular ones.
            .eviction_policy(EvictionPolicy::lru())
            .time_to_idle(IDLE)
            .build();
        Arc::new(Self { chains, answers, prefetch: config.prefetch, used: Mutex::default(), meters: Meters::new() })
    }

    /// The chains that it reads.
    #[must_use]
    pub fn chains(&self) -> &Chains {
        &self.chains
    }

    /// The reads of a slot at its pins.
    #[must_use]
    pub fn slot(self: &Arc<Self>, slot: Slot, pins: &[Pin]) -> SlotReads {
        let used = {
            let mut slots = self.used.lock();
            let used = slots.entry(slot).or_default().clone();
            while slots.len() > SLOTS {
                slots.pop_first();
            }
            used
        };
        metrics::gauge!("ditto_reads_cache_entries").set(self.answers.entry_count() as f64);
        metrics::gauge!("ditto_reads_cache_bytes").set(self.answers.weighted_size() as f64);
        let pins = pins.iter().map(|pin| (pin.chain_id, *pin)).collect();
        SlotReads { cache: self.clone(), pins, used, warned: AtomicBool::new(false) }
    }

    /// Repeats the previous slot's reads of a chain at this slot's pin, and returns their number. If the slot before that had reads,
    /// only those of both are repeated: an overloaded operator runs other workflows in every slot. Dropping the future cancels
    /// requests that no run waits for.
    pub async fn prefetch(self: &Arc<Self>, slot: Slot, pin: Pin) -> usize {
        let last = self.used_in(slot.checked_sub(1), pin.chain_id);
        let before = self.used_in(slot.checked_sub(2), pin.chain_id);
        let recurs = |read: &Read| before.is_empty() || before.contains(read);
        let reads: Vec<Read> = last.into_iter().filter(recurs).take(self.prefetch).collect();
        let count = reads.len();
        let fetches = reads.into_iter().map(|read| {
            let cache = self.clone();
            // An error is reported when a run asks.
            async move { drop(cache.fetch(read, pin, true).await) }
        });
        futures::future::join_all(fetches).await;
        count
    }

    /// The reads of a slot's runs on a chain.
    fn used_in(&self, slot: Option<Slot>, chain_id: u64) -> HashSet<Read> {
        let used = slot.and_then(|slot| self.used.lock().get(&slot).cloned());
        used.and_then(|used| used.lock().get(&chain_id).cloned()).unwrap_or_default()
    }

    /// Reads at any block. `Failed` means that this operator cannot read it.
    pub async fn at(&self, pin: Pin, read: Read) -> ReadAnswer {
        self.try_at(pin, read).await.unwrap_or_else(|error| {
            tracing::warn!(chain = pin.chain_id, block = pin.number, %error, "a read failed");
            ReadAnswer::Failed
        })
    }

    /// As [`Self::at`], with the endpoint's error.
    pub async fn try_at(&self, pin: Pin, read: Read) -> Result<ReadAnswer, Arc<RpcError>> {
        if let Some(answer) = answer::without_request(&read, &pin) {
            return Ok(answer);
        }
        self.fetch(read, pin, false).await.inspect_err(|_| self.meters.failed.increment(1))
    }

    /// The answer from the cache, a pending request, or a new one.
    async fn fetch(&self, read: Read, pin: Pin, is_prefetch: bool) -> Result<ReadAnswer, Arc<RpcError>> {
        let Some(node) = self.chains.get(&pin.chain_id) else {
            return Err(Arc::new(RpcError::shape(pin.chain_id, "the chain is not configured")));
        };
        let key = Key { chain_id: pin.chain_id, block: pin.hash, read };
        let mut asked = false;
        let cached = self.answers.get(&key).await;
        let hit = cached.is_some();
        let entry = match cached {
            Some(entry) => Ok(entry),
            None => {
                let ask = async {
                    asked = true;
                    let answer = answer::ask(node, &key.read, &pin).await?;
                    Ok(Arc::new(CacheEntry { answer, is_unused_prefetch: AtomicBool::new(is_prefetch) }))
                };
                self.answers.try_get_with_by_ref(&key, ask).await
            }
        };
        let meters = &self.meters;
        if is_prefetch {
            meters.prefetched.increment(u64::from(asked));
        } else {
            let counter = if hit {
                &meters.hits
            } else if asked {
                &meters.misses
            } else {
                &meters.joined
            };
            counter.increment(1);
            if let Ok(entry) = &entry
                && entry.is_unused_prefetch.swap(false, Ordering::Relaxed)
            {
                meters.prefetch_used.increment(1);
            }
        }
        entry.map(|entry| entry.answer.clone())
    }
}

/// Estimated heap size of a read.
fn read_size(read: &Read) -> usize {
    match read {
        Read::Call { data, .. } | Read::CallFrom { data, .. } => data.len(),
        Read::CallWith { data, codes, .. } => data.len() + codes.iter().map(|(_, code)| code.len()).sum::<usize>(),
        Read::Past { read, .. } => size_of::<Read>() + read_size(read),
        Read::Logs { address, topics, .. } => {
            20 * address.len() + topics.iter().map(|topic| 24 + 32 * topic.len()).sum::<usize>()
        }
        _ => 0,
    }
}

/// Heap size of an answer.
fn answer_size(answer: &ReadAnswer) -> usize {
    match answer {
        ReadAnswer::Ok(json) => json.len(),
        ReadAnswer::Reverted(data) => data.len(),
        ReadAnswer::Failed => 0,
    }
}

/// Whether the next slot will probably repeat the read, and it is small enough to remember. Reads that name block
/// numbers change with every slot, and long untrusted call data should not use memory for four slots.
fn recurs(read: &Read) -> bool {
    match read {
        Read::Call { .. } | Read::CallFrom { .. } => read_size(read) <= MAX_PREFETCH_BYTES,
        // Multicall3's code takes half of this.
        Read::CallWith { .. } => read_size(read) <= 2 * MAX_PREFETCH_BYTES,
        Read::Balance { .. } | Read::Code { .. } | Read::StorageAt { .. } => true,
        Read::Past { .. } | Read::BlockNumber | Read::Block { .. } | Read::Logs { .. } => false,
    }
}

/// The reads of one slot.
#[derive(Debug)]
pub struct SlotReads {
    cache: Arc<ReadCache>,
    pins: BTreeMap<u64, Pin>,
    used: Arc<Used>,
    /// Only the first failure of a slot is logged as a warning; the others are counted.
    warned: AtomicBool,
}

impl SlotReads {
    /// Reads at these pins with a separate cache: for a single run, and for tests.
    #[must_use]
    pub fn new(chains: Arc<Chains>, pins: &[Pin]) -> Self {
        ReadCache::new(chains, &ReadsConfig::default()).slot(0, pins)
    }

    /// The readable chains.
    #[must_use]
    pub fn chain_ids(&self) -> Vec<u64> {
        self.pins.keys().copied().collect()
    }

    /// The configured chains, including those without a pin.
    pub fn configured_chains(&self) -> impl Iterator<Item = u64> {
        self.cache.chains.keys().copied()
    }

    /// Reads at the slot's pin of that chain. `Failed` means that this operator cannot read it.
    pub async fn read(&self, chain_id: u64, read: Read) -> ReadAnswer {
        self.try_read(chain_id, read).await.unwrap_or_else(|error| {
            if self.warned.swap(true, Ordering::Relaxed) {
                tracing::debug!(chain = chain_id, %error, "a read failed");
            } else {
                tracing::warn!(chain = chain_id, %error, "a read failed; further failures in this slot are only counted");
            }
            ReadAnswer::Failed
        })
    }

    /// As [`Self::read`], with the endpoint's error.
    pub async fn try_read(&self, chain_id: u64, read: Read) -> Result<ReadAnswer, Arc<RpcError>> {
        let Some(pin) = self.pins.get(&chain_id) else {
            self.cache.meters.refused.increment(1);
            return Ok(ReadAnswer::Failed);
        };
        if recurs(&read) {
            let mut used = self.used.lock();
            let used = used.entry(chain_id).or_default();
            if used.len() < self.cache.prefetch {
                used.insert(read.clone());
            }
        }
        self.cache.try_at(*pin, read).await
    }
}

#[cfg(test)]
mod tests;
