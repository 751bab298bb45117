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

use super::shares::{Holder, Rate, Shares};
use super::{FeedsConfig, Inputs};

/// Most values of one feed: one per second, despite the longest pin lags.
const MOST_VALUES: usize = 64;
/// New values that a feed may deliver at once.
const BURST: u32 = 16;
/// A known value is gossiped again after this time, for operators that have restarted.
const REPEAT: Duration = Duration::from_secs(30);
/// Values are repeated for this long after a peer has connected. It needs some slots to read the workflows, and gossip
/// drops a message that it has seen lately.
const RETURN: Duration = Duration::from_secs(150);

/// The store.
#[derive(Debug, Default)]
pub struct Feeds {
    chain_id: u64,
    config: FeedsConfig,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Each with the holder whose share it uses.
    declared: HashMap<B256, (Arc<(String, Source)>, Holder)>,
    shares: Shares,
    /// The values from before a restart, until the first plan has declared the feeds.
    restored: Vec<(B256, Vec<Vec<u8>>)>,
    /// The feeds whose values differ from those in the file.
    changed: BTreeSet<B256>,
    /// The feeds that have values.
    active: HashMap<B256, Active>,
    /// The pin time of the last planned slot.
    time: u64,
    /// The pin time of the oldest slot that may still be judged.
    oldest: u64,
    gossip: Rate,
    repeat_until: Option<Instant>,
}

#[derive(Debug, Default)]
struct Active {
    /// Ordered by the start of their periods, each with the time of its last gossip.
    values: Vec<(Arc<Value>, Option<Instant>)>,
    rate: Rate,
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

    /// Accepts values only for the feeds of these workflows.
    pub fn declare<'a>(&self, workflows: impl Iterator<Item = &'a Arc<Workflow>>) {
        self.declare_for(workflows.map(|workflow| (&**workflow, Payer::Account(workflow.account))));
    }

    /// The same, with the payer of each workflow.
    pub(crate) fn declare_for<'a>(&self, workflows: impl Iterator<Item = (&'a Workflow, Payer)>) {
        let feeds = workflows.flat_map(|(workflow, payer)| workflow.feeds().map(move |feed| (feed.id(), feed, payer)));
        let feeds: Vec<_> = feeds.collect();
        let restored = {
            let state = &mut *self.state.lock();
            state.shares.follow(feeds.iter().map(|(.., payer)| *payer));
            state.declared.clear();
            for (id, feed, payer) in feeds {
                let declared = || (Arc::new((feed.name.to_owned(), feed.source.clone())), None);
                let (_, holder) = state.declared.entry(id).or_insert_with(declared);
                *holder = holder.or(state.shares.holder(payer));
            }
            state.prune();
            state.changed.extend(state.restored.iter().map(|(id, _)| *id));
            std::mem::take(&mut state.restored)
        };
        for (id, values) in restored {
            let Some((declared, _)) = self.state.lock().declared.get(&id).cloned() else { continue };
            let feed = Feed { name: &declared.0, source: &declared.1 };
            // Those that have expired are dropped.
            values
                .iter()
                .flat_map(|bytes| self.verify(feed, bytes))
                .for_each(|value| drop(self.insert(id, value, None)));
        }
    }

    /// Notes a planned slot's pin time, and drops the values that have ended by `oldest`.
    pub fn advance(&self, time: u64, oldest: u64) {
        let mut state = self.state.lock();
        (state.time, state.oldest) = (time, oldest);
        state.prune();
    }

    /// The payers whose funds should be read next.
    pub(crate) fn next_payers(&self, most: usize) -> BTreeSet<Payer> {
        self.state.lock().shares.next_payers(most)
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
        self.state.lock().repeat_until = Some(now + RETURN);
    }

    /// A second's worth of the values that a peer may have missed, which then count as gossiped. It leaves three
    /// quarters of the rate to new values.
    pub(crate) fn repeat(&self, now: Instant) -> Vec<(B256, Bytes)> {
        let state = &mut *self.state.lock();
        let is_unheard = |last| Some(last) < state.repeat_until && last + REPEAT <= now;
        let declared = state.active.iter_mut().filter(|(id, _)| state.declared.contains_key(*id));
        let values = declared.flat_map(|(id, feed)| feed.values.iter_mut().map(move |value| (*id, value)));
        let mut unheard: Vec<_> = values.filter(|(_, (_, gossiped))| gossiped.is_none_or(is_unheard)).collect();
        unheard.sort_unstable_by_key(|(id, (_, gossiped))| (*gossiped, *id));
        unheard.truncate(self.config.values_per_second.get().div_ceil(4) as usize);
        unheard.iter_mut().for_each(|(_, (_, gossiped))| *gossiped = Some(now));
        unheard.into_iter().map(|(id, (value, _))| (id, value.bytes.clone())).collect()
    }

    /// Verifies and stores a value. One that conflicts with another is stored too, so that neither is used.
    ///
    /// # Errors
    /// When the value is invalid or beyond a limit.
    pub fn add(&self, id: B256, bytes: &[u8], now: Instant) -> Result<Added, Refusal> {
        let declared = self.state.lock().declared.get(&id).cloned().ok_or(Refusal::Undeclared)?.0;
        let value = self.verify(Feed { name: &declared.0, source: &declared.1 }, bytes)?;
        self.insert(id, value, Some(now))
    }

    fn verify(&self, feed: Feed<'_>, bytes: &[u8]) -> Result<Arc<Value>, Invalid> {
        let known = self.state.lock().values(feed.id()).find(|value| value.bytes[..] == *bytes).cloned();
        known.map_or_else(|| feed.verify(self.chain_id, bytes).map(Arc::new), Ok)
    }

    /// Without `now`, the value has been accepted before: no rate applies, and it is gossiped later.
    fn insert(&self, id: B256, value: Arc<Value>, now: Option<Instant>) -> Result<Added, Refusal> {
        let state = &mut *self.state.lock();
        // The next value of a feed with the longest period is signed before the current one begins at the pin.
        if value.until <= state.oldest.max(value.from) || value.from > state.time + 2 * MAX_PERIOD_SECONDS {
            return Err(Refusal::OutOfTime);
        }
        let rate = self.config.values_per_second.get();
        let pause = Duration::from_secs(1) / rate;
        if !state.values(id).any(|known| known.is_copy_of(&value)) {
            let holders = state.shares.used.len().max(1) as u32;
            let share = state.shares.used.entry(state.holder(id)).or_default();
            let feed = state.active.entry(id).or_default();
            let burst = BURST.max(rate.saturating_mul(2) / holders);
            let is_allowed = |now| {
                feed.rate.allows(Duration::from_secs(1), BURST, now) && share.rate.allows(pause * holders, burst, now)
            };
            if !now.is_none_or(is_allowed) {
                return Err(Refusal::Limited);
            }
            feed.values
                .insert(feed.values.partition_point(|(known, _)| known.from <= value.from), (value.clone(), None));
            share.values += 1;
            state.changed.insert(id);
            state.make_room(id, self.config.max_values);
        }
        let values = &mut state.active.entry(id).or_default().values;
        let conflicts =
            values.iter().filter(|(other, _)| other.from < value.until && value.from < other.until).count() > 1;
        let (value, gossiped) =
            values.iter_mut().find(|(known, _)| known.is_copy_of(&value)).ok_or(Refusal::Limited)?;
        // The bursts of many feeds together would get this operator banned.
        let gossip = now.is_some_and(|now| {
            gossiped.is_none_or(|last| last + REPEAT <= now) && state.gossip.allows(pause, rate.saturating_mul(2), now)
        });
        if gossip {
            *gossiped = now;
        }
        Ok(Added { value: value.clone(), conflicts, gossip })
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
        self.declared.get(&id).and_then(|(_, holder)| *holder)
    }

    /// Drops the values that have ended.
    ///
    /// Those of a feed that is no longer declared stay, in the share of the unfunded payers. Its workflow may be resumed or
    /// published again, and an operator sees that late: it may have accepted a value for the new publication before it saw
    /// the old one end.
    fn prune(&mut self) {
        self.active.retain(|id, feed| {
            let before = feed.values.len();
            feed.values.retain(|(value, _)| value.until > self.oldest);
            self.changed.extend((feed.values.len() < before).then_some(*id));
            !feed.values.is_empty()
        });
        let feeds: Vec<_> = self.active.iter().map(|(id, feed)| (self.holder(*id), feed.values.len())).collect();
        self.shares.recount(feeds.into_iter());
    }

    /// Drops a value if a feed's new one exceeds a limit: of that feed, or of the largest holder. That holder loses one
    /// of an undeclared feed, or else of its largest. It is the latest, because anybody can deliver values that were signed
    /// in advance.
    fn make_room(&mut self, added: B256, max_values: usize) {
        let from = if self.values(added).count() > MOST_VALUES {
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
        let Some(id) = from else { return };
        self.active.entry(id).or_default().values.pop();
        self.shares.used.entry(self.holder(id)).and_modify(|share| share.values -= 1);
        self.changed.insert(id);
    }

    fn values(&self, id: B256) -> impl Iterator<Item = &Arc<Value>> {
        self.active.get(&id).into_iter().flat_map(|feed| &feed.values).map(|(value, _)| value)
    }
}
