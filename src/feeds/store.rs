//! The verified values of the feeds that published workflows declare.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{B256, Bytes};
use ditto_workflow::feeds::signed::MAX_PERIOD_SECONDS;
use ditto_workflow::feeds::{Feed, Held, Invalid, Missing, Source, Value, only};
use ditto_workflow::registry::Workflow;
use parking_lot::Mutex;

use super::{FeedsConfig, Inputs};

/// The bounds of one feed's share of `max_values`. The upper one holds a value per second despite the longest pin lags.
const LEAST_VALUES: usize = 4;
const MOST_VALUES: usize = 64;
/// New values that a feed may deliver at once.
const BURST: u32 = 16;
/// A known value is gossiped again after this time, for operators that have restarted.
const REPEAT: Duration = Duration::from_secs(30);

/// The store.
#[derive(Debug, Default)]
pub struct Feeds {
    chain_id: u64,
    config: FeedsConfig,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    declared: HashMap<B256, Arc<(String, Source)>>,
    /// The feeds that have values.
    active: HashMap<B256, Active>,
    /// The pin time of the last planned slot.
    time: u64,
    /// The pin time of the oldest slot that may still be judged.
    oldest: u64,
    gossip: Rate,
}

#[derive(Debug, Default)]
struct Active {
    /// Ordered by the start of their periods, each with the time of its last gossip.
    values: Vec<(Arc<Value>, Option<Instant>)>,
    rate: Rate,
}

/// A leaky bucket: the time at which it is empty.
#[derive(Debug, Default)]
struct Rate(Option<Instant>);

impl Rate {
    fn allows(&mut self, pause: Duration, burst: u32, now: Instant) -> bool {
        let empty = self.0.map_or(now, |empty| empty.max(now)) + pause;
        let allows = empty <= now + pause * burst;
        if allows {
            self.0 = Some(empty);
        }
        allows
    }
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
        let feeds = workflows.flat_map(|workflow| workflow.feeds());
        let declared = feeds.map(|feed| (feed.id(), Arc::new((feed.name.to_owned(), feed.source.clone())))).collect();
        let state = &mut *self.state.lock();
        state.declared = declared;
        state.active.retain(|id, _| state.declared.contains_key(id));
    }

    /// Notes a planned slot's pin time, and drops the values that have ended by `oldest`.
    pub fn advance(&self, time: u64, oldest: u64) {
        let mut state = self.state.lock();
        (state.time, state.oldest) = (time, oldest);
        state.active.retain(|_, feed| {
            feed.values.retain(|(value, _)| value.until > oldest);
            !feed.values.is_empty()
        });
    }

    /// Verifies and stores a value. One that conflicts with another is stored too, so that neither is used.
    ///
    /// # Errors
    /// When the value is invalid or beyond a limit.
    pub fn add(&self, id: B256, bytes: &[u8], now: Instant) -> Result<Added, Refusal> {
        let declared = self.state.lock().declared.get(&id).cloned().ok_or(Refusal::Undeclared)?;
        let value = self.verify(Feed { name: &declared.0, source: &declared.1 }, bytes)?;
        self.insert(id, value, now)
    }

    fn verify(&self, feed: Feed<'_>, bytes: &[u8]) -> Result<Arc<Value>, Invalid> {
        let known = self.state.lock().values(feed.id()).find(|value| value.bytes[..] == *bytes).cloned();
        known.map_or_else(|| feed.verify(self.chain_id, bytes).map(Arc::new), Ok)
    }

    fn insert(&self, id: B256, value: Arc<Value>, now: Instant) -> Result<Added, Refusal> {
        let state = &mut *self.state.lock();
        // The next value of a feed with the longest period is signed before the current one begins at the pin.
        if value.until <= state.oldest.max(value.from) || value.from > state.time + 2 * MAX_PERIOD_SECONDS {
            return Err(Refusal::OutOfTime);
        }
        let (sharing, rate) = (state.active.len().max(1), self.config.values_per_second.get());
        let pause = Duration::from_secs(1) / rate;
        let room = (self.config.max_values / sharing).clamp(LEAST_VALUES, MOST_VALUES);
        let feed = state.active.entry(id).or_default();
        let at = match feed.values.iter().position(|(known, _)| known.is_copy_of(&value)) {
            Some(at) => at,
            None => {
                let at = feed.values.partition_point(|(known, _)| known.from <= value.from);
                if at >= room
                    || !feed.rate.allows(pause.mul_f64(sharing as f64).max(Duration::from_secs(1)), BURST, now)
                {
                    return Err(Refusal::Limited);
                }
                // Anybody can deliver values that were signed in advance. They must not keep out the current one.
                feed.values.insert(at, (value.clone(), None));
                feed.values.truncate(room);
                at
            }
        };
        let overlapping = feed.values.iter().filter(|(other, _)| other.from < value.until && value.from < other.until);
        let conflicts = overlapping.count() > 1;
        let (value, gossiped) = &mut feed.values[at];
        // The bursts of many feeds together would get this operator banned.
        let gossip =
            gossiped.is_none_or(|last| last + REPEAT <= now) && state.gossip.allows(pause, rate.saturating_mul(2), now);
        if gossip {
            *gossiped = Some(now);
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
            self.insert(feed.id(), value.clone(), now).ok()?;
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
    fn values(&self, id: B256) -> impl Iterator<Item = &Arc<Value>> {
        self.active.get(&id).into_iter().flat_map(|feed| &feed.values).map(|(value, _)| value)
    }
}
