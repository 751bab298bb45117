//! Finds the last block at a given time, among the ancestors of a pin.
//!
//! Ancestors are read by number, anchored at the pin: only an endpoint with the pin in its chain answers. The
//! position of an earlier result is tried first. A recent result is checked again for every pin, so a reorganisation
//! leaves no stale data. A search that outlasts its slot continues between the blocks that it has seen.
//!
//! Searches for old times run in the background, a few at a time, and may outlast the slot. On a rate-limited endpoint,
//! none would finish if all ran at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use ditto_chain::{Header, Request, last_at};
use ditto_daemon::cache::Cache;
use ditto_daemon::store::Writer;
use ditto_protocol::proposal::Pin;
use ditto_sandbox::{Read, ReadAnswer};
use ditto_workflow::reads::ReadCache;
use futures::future::{BoxFuture, FutureExt, Shared};
use parking_lot::Mutex;
use tokio::sync::{OnceCell, Semaphore};

use super::block_store::BlockStore;
use super::{SETTLED_SECONDS, Unknown};

/// Blocks behind the pin that a reorganisation may still replace; the registry uses the same number.
pub(crate) const REORG_DEPTH: u64 = 64;
/// A result this far behind its pin is not checked again. Until then the check needs only cached headers.
const FINAL_DEPTH: u64 = 8 * REORG_DEPTH;
/// Most remembered results, in some 15 MB. Each workflow with events needs one or two.
const MAX_CACHED_BLOCKS: usize = 100_000;
/// Most remembered pins. Every slot adds one, and retries need only the recent ones.
const MAX_PINS: usize = 1_024;
/// Most blocks that searches remember as starting points. A search adds at most a few dozen.
const MAX_SEEN_BLOCKS: usize = 4_096;
/// Concurrent searches for old times, for each purpose. More would use up the rate limit of a small RPC subscription.
const OLD_SEARCHES: usize = 4;
/// Most searches that are queued or running. A check that finds the queue full is repeated in a later slot.
const MAX_WAITING: usize = 1_024;
/// The block of a time this soon after a seen block is extrapolated. This covers the expiry time of events, which
/// advances a minute at a time.
const NEAR_SECONDS: u64 = 120;

type OldSearch = Shared<BoxFuture<'static, Result<Option<Pin>, Unknown>>>;

/// Why a block is needed. At a first start, a schedule's last result must not wait for all event triggers.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    Trigger,
    Execution,
}

pub(crate) struct Blocks {
    reads: Arc<ReadCache>,
    /// By time and chain: the last block at that time.
    cache: Cache<(u64, u64), CachedBlock, MAX_CACHED_BLOCKS>,
    /// Like `cache`, for the times of slots' pins. They would fill `cache` with entries that are soon useless.
    pins: Cache<(u64, u64), CachedBlock, MAX_PINS>,
    /// The blocks that searches have read, by chain, time and number. They may have been replaced since.
    seen: Mutex<BTreeMap<(u64, u64, u64), Header>>,
    /// The searches that are queued or running, by time and chain.
    old_searches: Mutex<BTreeMap<(u64, u64), OldSearch>>,
    /// Limits the running searches, for each [`Purpose`].
    permits: [Semaphore; 2],
    store: Option<BlockStore>,
    /// By chain: whether the stored blocks are still canonical after the operator's downtime.
    is_store_valid: BTreeMap<u64, OnceCell<bool>>,
}

#[derive(Clone, Copy)]
struct CachedBlock {
    block: Pin,
    /// The pin among whose ancestors it was found. For that one it need not be checked again.
    found_from: Option<BlockNumHash>,
    is_final: bool,
}

fn id_of(pin: Pin) -> BlockNumHash {
    BlockNumHash::new(pin.number, pin.hash)
}

impl Blocks {
    pub(crate) fn new(reads: Arc<ReadCache>, store: Option<Writer>) -> Self {
        let is_store_valid = reads.chains().keys().map(|chain| (*chain, OnceCell::new())).collect();
        let store = store.map(BlockStore::start);
        Self {
            reads,
            cache: Cache::default(),
            pins: Cache::default(),
            seen: Mutex::default(),
            old_searches: Mutex::default(),
            permits: [OLD_SEARCHES; 2].map(Semaphore::new),
            store,
            is_store_valid,
        }
    }

    /// Remembers the position of the last block at a time.
    pub(crate) fn note(&self, block: &Pin, seconds: u64) {
        // Its position is a guess until it is checked, because a later block may be earlier than `seconds` too.
        self.pins.insert((seconds, block.chain_id), CachedBlock { block: *block, found_from: None, is_final: false });
    }

    /// The last block at or before `seconds`; `None` when the chain did not exist yet.
    pub(crate) async fn at(self: &Arc<Self>, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown> {
        self.at_for(Purpose::Trigger, pin, seconds).await
    }

    /// Like [`Self::at`], for a purpose with its own limit of concurrent searches.
    pub(crate) async fn at_for(
        self: &Arc<Self>,
        purpose: Purpose,
        pin: Pin,
        seconds: u64,
    ) -> Result<Option<Pin>, Unknown> {
        let key = (seconds, pin.chain_id);
        let cached = self.pins.get(&key).or_else(|| self.cache.get(&key));
        if let Some(cached) = cached
            && (cached.is_final || cached.found_from == Some(id_of(pin)))
        {
            return Ok(Some(cached.block));
        }
        if cached.is_none()
            && let Some(block) = Box::pin(self.stored(pin, seconds)).await?
        {
            self.cache.insert(key, CachedBlock { block, found_from: None, is_final: true });
            return Ok(Some(block));
        }
        if cached.is_none() && seconds.saturating_add(SETTLED_SECONDS) < self.time(pin, pin.number).await? {
            let found = self.search_old(purpose, pin, seconds)?.await?;
            // On a slow chain, the result of another pin's search may have been replaced.
            if found.is_none_or(|block| block.number + FINAL_DEPTH <= pin.number) {
                return Ok(found);
            }
        }
        self.check(pin, seconds).await
    }

    /// Starts the search of an old time, unless it is in progress.
    fn search_old(self: &Arc<Self>, purpose: Purpose, pin: Pin, seconds: u64) -> Result<OldSearch, Unknown> {
        let key = (seconds, pin.chain_id);
        let mut searches = self.old_searches.lock();
        if searches.len() >= MAX_WAITING {
            return searches.get(&key).cloned().ok_or(Unknown);
        }
        let blocks = self.clone();
        let search = async move {
            // The semaphore is never closed.
            let _permit = blocks.permits[purpose as usize].acquire().await;
            if blocks.extrapolate(pin, seconds).await != Ok(true) {
                // This only saves requests: if it fails, `check` does the whole search with anchored reads.
                blocks.approach(pin, seconds).await.ok();
            }
            let found = blocks.check(pin, seconds).await;
            blocks.old_searches.lock().remove(&key);
            found
        };
        let start = || tokio::spawn(search).map(|joined| joined.unwrap_or(Err(Unknown))).boxed().shared();
        Ok(searches.entry(key).or_insert_with(start).clone())
    }

    /// Reads the two blocks that a steady block time predicts for a time just after a seen block. Returns whether they
    /// surround it.
    async fn extrapolate(&self, pin: Pin, seconds: u64) -> Result<bool, Unknown> {
        let (before, _) = self.nearest_seen(pin, seconds);
        let Some(before) = before else { return Ok(false) };
        if seconds - before.timestamp > NEAR_SECONDS {
            return Ok(false);
        }
        let passed = self.time(pin, pin.number).await?.saturating_sub(before.timestamp);
        let blocks = pin.number - before.number;
        // Where blocks share timestamps, no prediction is exact.
        if passed < blocks {
            return Ok(false);
        }
        // The middle of the second, so that a small error in the block time does not move the result.
        let number = before.number + (2 * (seconds - before.timestamp) + 1) * blocks / (2 * passed);
        let (block, next) =
            tokio::try_join!(self.read_and_remember(pin, number), self.read_and_remember(pin, number + 1))?;
        Ok(block.timestamp <= seconds && seconds < next.timestamp)
    }

    /// Narrows the search for an old time with reads that are not anchored at the pin, because anchoring triples the
    /// requests. These blocks serve only as starting points.
    async fn approach(&self, pin: Pin, seconds: u64) -> Result<(), Unknown> {
        let rpc = self.reads.chains().get(&pin.chain_id).ok_or(Unknown)?.rpc();
        let read = |number| async move {
            match rpc.ask_for::<Header>(Request::block(number)).await {
                Ok(block) if block.number == number => {
                    self.remember(pin, block);
                    Ok(block)
                }
                Ok(_) | Err(_) => Err(Unknown),
            }
        };
        let (before, after) = self.nearest_seen(pin, seconds);
        last_at(after.unwrap_or(self.block(pin, pin.number).await?), before, seconds, read).await.map(drop)
    }

    /// Checks the remembered result at this pin, or searches.
    async fn check(&self, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown> {
        let key = (seconds, pin.chain_id);
        let cached_pin = self.pins.get(&key);
        let cached = cached_pin.or_else(|| self.cache.get(&key));
        let found = match cached {
            Some(cached) if self.holds_at(&cached, pin) => Some(cached.block),
            _ => self.find(pin, cached.map(|cached| cached.block.number), seconds).await?,
        };
        if let Some(block) = found {
            let is_final = block.number + FINAL_DEPTH <= pin.number;
            let checked = CachedBlock { block, found_from: Some(id_of(pin)), is_final };
            if cached_pin.is_some() {
                self.pins.insert(key, checked);
            } else {
                if is_final && let Some(store) = &self.store {
                    store.insert(seconds, block);
                }
                self.cache.insert(key, checked);
            }
        }
        Ok(found)
    }

    /// Looks a time up on disk. The first call for a chain clears its stored blocks if they are no longer canonical.
    async fn stored(&self, pin: Pin, seconds: u64) -> Result<Option<Pin>, Unknown> {
        let chain = pin.chain_id;
        let Some((store, is_valid)) = self.store.as_ref().zip(self.is_store_valid.get(&chain)) else { return Ok(None) };
        let check = || async {
            let Some(newest) = store.newest(chain) else { return Ok(false) };
            let is_valid = newest.number <= pin.number && self.block(pin, newest.number).await?.hash == newest.hash;
            if !is_valid {
                store.clear(chain);
            }
            Ok::<_, Unknown>(is_valid)
        };
        if !*is_valid.get_or_try_init(check).await? {
            return Ok(None);
        }
        Ok(store.get(chain, seconds))
    }

    /// Whether cached headers show that a result and its successor are ancestors of this pin too.
    fn holds_at(&self, cached: &CachedBlock, pin: Pin) -> bool {
        let Some((checked, node)) = cached.found_from.zip(self.reads.chains().get(&pin.chain_id)) else { return false };
        let mut pins = [checked, id_of(pin)];
        pins.sort_by_key(|pin| pin.number);
        let [older, newer] = pins;
        cached.block.number < older.number && node.rpc().descends(newer, older) == Some(true)
    }

    /// Tries the `likely` block number first, and searches if that is wrong.
    async fn find(&self, pin: Pin, likely: Option<u64>, seconds: u64) -> Result<Option<Pin>, Unknown> {
        let found = match self.around(pin, likely, seconds).await? {
            Some(found) => Some(found),
            None => Box::pin(self.search(pin, seconds)).await?,
        };
        Ok(found.map(|block| Pin { chain_id: pin.chain_id, number: block.number, hash: block.hash }))
    }

    /// Searches between the nearest blocks that earlier searches have read, and checks the result at the pin.
    async fn search(&self, pin: Pin, seconds: u64) -> Result<Option<Header>, Unknown> {
        let top = self.block(pin, pin.number).await?;
        let read = |number| self.read_and_remember(pin, number);
        let (before, after) = self.nearest_seen(pin, seconds);
        if top.timestamp > seconds && (before.is_some() || after.is_some()) {
            let likely = last_at(after.unwrap_or(top), before, seconds, read).await?;
            if let Some(found) = self.around(pin, likely.map(|block| block.number), seconds).await? {
                return Ok(Some(found));
            }
            // No reorganisation replaces the first block.
            if likely.is_none() {
                return Ok(None);
            }
            self.seen.lock().retain(|(chain, ..), _| *chain != pin.chain_id);
        }
        last_at(top, None, seconds, read).await
    }

    /// The last remembered block at or before a time, and the first one after it.
    fn nearest_seen(&self, pin: Pin, seconds: u64) -> (Option<Header>, Option<Header>) {
        let seen = self.seen.lock();
        let chain = pin.chain_id;
        let split = (chain, seconds, u64::MAX);
        let before = seen.range((chain, 0, 0)..=split).next_back().map(|(_, block)| *block);
        let after = seen.range(split..=(chain, u64::MAX, u64::MAX)).next().map(|(_, block)| *block);
        let after = after.filter(|block| block.number <= pin.number);
        let end = after.map_or(pin.number, |block| block.number);
        (before.filter(|block| block.number < end), after)
    }

    async fn read_and_remember(&self, pin: Pin, number: u64) -> Result<Header, Unknown> {
        self.block(pin, number).await.inspect(|block| self.remember(pin, *block))
    }

    fn remember(&self, pin: Pin, block: Header) {
        let mut seen = self.seen.lock();
        if seen.len() >= MAX_SEEN_BLOCKS {
            seen.clear();
        }
        seen.insert((pin.chain_id, block.timestamp, block.number), block);
    }

    /// The block at the remembered position, if it is still the right one.
    async fn around(&self, pin: Pin, cached: Option<u64>, seconds: u64) -> Result<Option<Header>, Unknown> {
        let Some(number) = cached.filter(|number| *number <= pin.number) else { return Ok(None) };
        let later = async {
            // Every block after the pin is later than `seconds`, so the pin itself may be the last block.
            if number == pin.number { Ok(true) } else { Ok(self.block(pin, number + 1).await?.timestamp > seconds) }
        };
        let (block, later) = tokio::try_join!(self.block(pin, number), later)?;
        Ok((block.timestamp <= seconds && later).then_some(block))
    }

    /// The timestamp of an ancestor of the pin, in Unix seconds.
    pub(crate) async fn time(&self, pin: Pin, number: u64) -> Result<u64, Unknown> {
        Ok(self.block(pin, number).await?.timestamp)
    }

    async fn block(&self, pin: Pin, number: u64) -> Result<Header, Unknown> {
        match self.reads.at(pin, Read::Block { number: Some(number) }).await {
            ReadAnswer::Ok(json) => {
                let block: Header = serde_json::from_str(&json).map_err(|_| Unknown)?;
                if block.number == number { Ok(block) } else { Err(Unknown) }
            }
            ReadAnswer::Reverted(_) | ReadAnswer::Failed => Err(Unknown),
        }
    }
}
