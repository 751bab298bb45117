//! The verified values of the feeds that published workflows declare.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{B256, Bytes};
use ditto_protocol::paymaster::Payer;
use ditto_workflow::feeds::signed::MAX_PERIOD_SECONDS;
use ditto_workflow::feeds::{Feed, Held, Invalid, Missing, Source, Value, only};
use ditto_workflow::registry::Workflow;
use parking_lot::Mutex;

use super::shares::{Holder, RateLimiter, Shares};
use super::{FeedsConfig, Inputs};

/// Most values of one feed: one per second, despite the longest pin lags.
const MAX_VALUES_PER_FEED: usize = 64;
/// New values that a feed may deliver at once.
const BURST: u32 = 16;
/// A known value is gossiped again after this time, for operators that have restarted.
const REPEAT_INTERVAL: Duration = Duration::from_secs(30);
/// Values are repeated for this long after a peer has connected. It needs some slots to read the workflows, and gossip
/// drops a message that it has seen lately.
const REPEAT_WINDOW: Duration = Duration::from_secs(150);

/// The in-memory store of signed values.
#[derive(Debug, Default)]
pub struct Feeds {
    chain_id: u64,
    config: FeedsConfig,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    declared: HashMap<B256, Declared>,
    shares: Shares,
    /// The values from before a restart, until the first plan has declared the feeds.
    restored: Vec<(B256, Vec<Vec<u8>>)>,
    /// The feeds whose values differ from those in the file.
    changed: BTreeSet<B256>,
    /// The feeds that have values.
    active: HashMap<B256, ActiveFeed>,
    /// The pin time of the last planned slot.
    time: u64,
    /// The pin time of the oldest slot that may still be judged.
    oldest: u64,
    gossip: RateLimiter,
    repeat_until: Option<Instant>,
}

/// A feed that a published workflow declares.
#[derive(Clone, Debug)]
struct Declared {
    /// The feed's name and source.
    definition: Arc<(String, Source)>,
    /// The holder whose share the feed uses.
    holder: Holder,
}

impl Declared {
    fn feed(&self) -> Feed<'_> {
        let (name, source) = &*self.definition;
        Feed { name, source }
    }
}

/// A feed that has values.
#[derive(Debug, Default)]
struct ActiveFeed {
    /// Ordered by the start of their periods.
    values: Vec<Stored>,
    rate: RateLimiter,
}

#[derive(Debug)]
struct Stored {
    value: Arc<Value>,
    /// When it was last gossiped.
    gossiped_at: Option<Instant>,
}

/// A value that the store has.
#[derive(Debug)]
pub struct Added {
    /// The copy that arrived first.
    pub value: Arc<Value>,
    /// Whether another value's period overlaps its own.
    pub conflicts: bool,
    /// Whether to pass it on to other operators.
    pub gossip: bool,
}

/// Why a value is not stored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("no published workflow declares this feed: publish one, and wait until operators have read it")]
    Undeclared,
    #[error(transparent)]
    Invalid(#[from] Invalid),
    #[error(
        "the value applies to no time within the next two days: check its times, which are Unix seconds, and the clock"
    )]
    OutOfTime,
    #[error("this feed has delivered too many values: try again later")]
    Limited,
}

impl Feeds {
    /// An empty store, for a network with this target chain.
    #[must_use]
    pub fn new(chain_id: u64, config: FeedsConfig) -> Self {
        Self { chain_id, config, state: Mutex::default() }
    }

    /// Accepts values only for the feeds of these workflows, each with its payer.
    pub(crate) fn declare<'a>(&self, workflows: impl Iterator<Item = (&'a Workflow, Payer)>) {
        let feeds = workflows.flat_map(|(workflow, payer)| workflow.feeds().map(move |feed| (feed.id(), feed, payer)));
        let feeds: Vec<_> = feeds.collect();
        let restored = {
            let state = &mut *self.state.lock();
            state.shares.set_payers(feeds.iter().map(|(.., payer)| *payer));
            state.declared.clear();
            for (id, feed, payer) in feeds {
                let declared = state.declared.entry(id).or_insert_with(|| Declared {
                    definition: Arc::new((feed.name.to_owned(), feed.source.clone())),
                    holder: None,
                });
                declared.holder = declared.holder.or(state.shares.holder(payer));
            }
            state.prune();
            state.changed.extend(state.restored.iter().map(|(id, _)| *id));
            std::mem::take(&mut state.restored)
        };
        for (id, values) in restored {
            let Some(declared) = self.state.lock().declared.get(&id).cloned() else { continue };
            for bytes in &values {
                // Values that are invalid or have expired are dropped.
                if let Ok(value) = self.verify(declared.feed(), bytes) {
                    drop(self.insert(id, value, None));
                }
            }
        }
    }

    /// Notes a planned slot's pin time, and drops the values that have ended by `oldest`.
    pub fn advance(&self, time: u64, oldest: u64) {
        let mut state = self.state.lock();
        state.time = time;
        state.oldest = oldest;
        state.prune();
    }

    /// The payers whose funds should be read next.
    pub(crate) fn next_payers(&self, limit: usize) -> BTreeSet<Payer> {
        self.state.lock().shares.next_payers(limit)
    }

    /// Records whether payers can pay for an operation. The next declaration uses it.
    pub(crate) fn set_funded(&self, payers: impl Iterator<Item = (Payer, bool)>) {
        self.state.lock().shares.set_funded(payers);
    }

    pub(super) fn restore(&self, values: Vec<(B256, Vec<Vec<u8>>)>) {
        self.state.lock().restored = values;
    }

    /// The feeds that have changed since the last call, with all their values.
    pub(super) fn take_changed(&self) -> Vec<(B256, Vec<Vec<u8>>)> {
        let state = &mut *self.state.lock();
        let changed = std::mem::take(&mut state.changed).into_iter();
        changed.map(|id| (id, state.values(id).map(|value| value.bytes.to_vec()).collect())).collect()
    }

    pub(super) fn mark_changed(&self, ids: Vec<B256>) {
        self.state.lock().changed.extend(ids);
    }

    pub(crate) fn peer_connected(&self, now: Instant) {
        self.state.lock().repeat_until = Some(now + REPEAT_WINDOW);
    }

    /// Returns one second's batch of the values that a peer may have missed, and marks them as gossiped. It leaves three
    /// quarters of the rate to new values.
    pub(crate) fn repeat(&self, now: Instant) -> Vec<(B256, Bytes)> {
        let state = &mut *self.state.lock();
        let is_due = |last| Some(last) < state.repeat_until && last + REPEAT_INTERVAL <= now;
        let declared = state.active.iter_mut().filter(|(id, _)| state.declared.contains_key(*id));
        let values = declared.flat_map(|(id, feed)| feed.values.iter_mut().map(move |stored| (*id, stored)));
        let mut due: Vec<_> = values.filter(|(_, stored)| stored.gossiped_at.is_none_or(is_due)).collect();
        due.sort_unstable_by_key(|(id, stored)| (stored.gossiped_at, *id));
        due.truncate(self.config.values_per_second.get().div_ceil(4) as usize);
        for (_, stored) in &mut due {
            stored.gossiped_at = Some(now);
        }
        due.into_iter().map(|(id, stored)| (id, stored.value.bytes.clone())).collect()
    }

    /// Verifies and stores a value. One that conflicts with another is stored too, so that neither is used.
    ///
    /// # Errors
    /// When the value is invalid or beyond a limit.
    pub fn add(&self, id: B256, bytes: &[u8], now: Instant) -> Result<Added, Refusal> {
        let declared = self.state.lock().declared.get(&id).cloned().ok_or(Refusal::Undeclared)?;
        let value = self.verify(declared.feed(), bytes)?;
        self.insert(id, value, Some(now))
    }

    fn verify(&self, feed: Feed<'_>, bytes: &[u8]) -> Result<Arc<Value>, Invalid> {
        let stored = self.state.lock().values(feed.id()).find(|value| value.bytes[..] == *bytes).cloned();
        match stored {
            Some(value) => Ok(value),
            None => feed.verify(self.chain_id, bytes).map(Arc::new),
        }
    }

    /// Stores a verified value. `now` is `None` for one that is restored from the file: no rate limit applies to it, and
    /// it is gossiped later.
    fn insert(&self, id: B256, value: Arc<Value>, now: Option<Instant>) -> Result<Added, Refusal> {
        let state = &mut *self.state.lock();
        // The next value of a feed with the longest period is signed before the current one begins at the pin.
        if value.until <= state.oldest.max(value.from) || value.from > state.time + 2 * MAX_PERIOD_SECONDS {
            return Err(Refusal::OutOfTime);
        }
        let rate = self.config.values_per_second.get();
        let interval = Duration::from_secs(1) / rate;
        if !state.values(id).any(|stored| stored.is_copy_of(&value)) {
            let holders = state.shares.used.len().max(1) as u32;
            let share = state.shares.used.entry(state.holder(id)).or_default();
            let feed = state.active.entry(id).or_default();
            let burst = BURST.max(rate.saturating_mul(2) / holders);
            if let Some(now) = now {
                let is_allowed = feed.rate.try_acquire(Duration::from_secs(1), BURST, now)
                    && share.rate.try_acquire(interval * holders, burst, now);
                if !is_allowed {
                    return Err(Refusal::Limited);
                }
            }
            let index = feed.values.partition_point(|stored| stored.value.from <= value.from);
            feed.values.insert(index, Stored { value: value.clone(), gossiped_at: None });
            share.values += 1;
            state.changed.insert(id);
            state.make_room(id, self.config.max_values);
        }
        let values = &mut state.active.entry(id).or_default().values;
        let overlapping =
            values.iter().filter(|other| other.value.from < value.until && value.from < other.value.until).count();
        // The value overlaps itself.
        let conflicts = overlapping > 1;
        // `make_room` may have evicted it again.
        let stored = values.iter_mut().find(|stored| stored.value.is_copy_of(&value)).ok_or(Refusal::Limited)?;
        // The bursts of many feeds together would get this operator banned.
        let gossip = now.is_some_and(|now| {
            stored.gossiped_at.is_none_or(|last| last + REPEAT_INTERVAL <= now)
                && state.gossip.try_acquire(interval, rate.saturating_mul(2), now)
        });
        if gossip {
            stored.gossiped_at = now;
        }
        Ok(Added { value: stored.value.clone(), conflicts, gossip })
    }

    /// A feed's value for a pin time.
    ///
    /// # Errors
    /// When it has none, or several.
    pub fn at(&self, feed: Feed<'_>, time: u64) -> Result<Arc<Value>, Missing> {
        only(self.state.lock().values(feed.id()).filter(|value| value.covers(time))).cloned()
    }

    /// A workflow's values for a pin time.
    #[must_use]
    pub fn inputs(&self, workflow: &Workflow, time: u64) -> Inputs {
        let value = |feed: Feed<'_>| self.at(feed, time).map_err(|why| format!("feed `{}`: {why}", feed.name));
        match workflow.feeds().map(value).collect() {
            Ok(values) => Inputs { time, values, missing: None },
            Err(why) => Inputs { time, values: Vec::new(), missing: Some(why) },
        }
    }

    /// Verifies and stores the values in a proposal. Returns them if they apply to the time, and no other value does.
    pub fn proposed(&self, workflow: &Workflow, time: u64, carried: &[Bytes], now: Instant) -> Option<Inputs> {
        if carried.len() != workflow.feeds().count() {
            return None;
        }
        let usable = |(feed, bytes): (Feed<'_>, &Bytes)| {
            let value = self.verify(feed, bytes).ok()?;
            self.insert(feed.id(), value.clone(), Some(now)).ok()?;
            self.at(feed, time).is_ok_and(|only| only.is_copy_of(&value)).then_some(value)
        };
        let values = workflow.feeds().zip(carried).map(usable).collect::<Option<_>>()?;
        Some(Inputs { time, values, missing: None })
    }

    /// A declared feed's values, for its author.
    #[must_use]
    pub fn held(&self, id: B256) -> Option<Held> {
        let state = self.state.lock();
        let bytes = |value: &Arc<Value>| value.bytes.clone();
        let current = state.values(id).filter(|value| value.covers(state.time)).take(2).map(bytes).collect();
        let last = state.values(id).max_by_key(|value| value.until).map(bytes);
        state.declared.contains_key(&id).then_some(Held { time: state.time, current, last })
    }
}

impl State {
    fn holder(&self, id: B256) -> Holder {
        self.declared.get(&id).and_then(|declared| declared.holder)
    }

    /// Drops the values that have ended.
    ///
    /// Those of a feed that is no longer declared stay, in the share of the unfunded payers. Its workflow may be resumed or
    /// published again, and an operator sees that late: it may have accepted a value for the new publication before it saw
    /// the old one end.
    fn prune(&mut self) {
        self.active.retain(|id, feed| {
            let before = feed.values.len();
            feed.values.retain(|stored| stored.value.until > self.oldest);
            if feed.values.len() < before {
                self.changed.insert(*id);
            }
            !feed.values.is_empty()
        });
        let feeds: Vec<_> = self.active.iter().map(|(id, feed)| (self.holder(*id), feed.values.len())).collect();
        self.shares.recount(feeds.into_iter());
    }

    /// Evicts one value if the new value of the feed `added` exceeds a limit.
    ///
    /// If that feed has too many values, it loses one. If the store is full, the largest holder loses one: from an
    /// undeclared feed, or else from its largest feed. The latest value goes, because anybody can deliver values that
    /// were signed in advance.
    fn make_room(&mut self, added: B256, max_values: usize) {
        let victim = if self.values(added).count() > MAX_VALUES_PER_FEED {
            Some(added)
        } else if self.shares.total() > max_values {
            let largest = self.shares.largest();
            let feeds = self.active.iter().filter(|(id, _)| self.holder(**id) == largest);
            let is_undeclared = |id: &B256| !self.declared.contains_key(id);
            let ranked = feeds.map(|(id, feed)| (is_undeclared(id), feed.values.len(), *id == added, *id));
            ranked.max().map(|(.., id)| id)
        } else {
            None
        };
        let Some(id) = victim else { return };
        self.active.entry(id).or_default().values.pop();
        self.shares.used.entry(self.holder(id)).and_modify(|share| share.values -= 1);
        self.changed.insert(id);
    }

    fn values(&self, id: B256) -> impl Iterator<Item = &Arc<Value>> {
        self.active.get(&id).into_iter().flat_map(|feed| &feed.values).map(|stored| &stored.value)
    }
}
