//! Limits the occurrences in progress at once, so that an overloaded operator finishes some of them.
//!
//! An operator that begins everything and finishes little by the end of the slot has wasted its work. So it begins
//! another occurrence only when it can finish it soon. When the next slot's occurrences arrive, those that have not
//! begun are deferred, except the proposed ones, which need votes. From then on a [`Quota`] decides how many are
//! attempted.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_runtime::stage::Deadline;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot, watch};

use crate::load::quota::Quota;

/// The outcome of a deferred occurrence.
pub const DEFERRED: &str = "put_off";

/// The part of a slot that an occurrence may take from its start to its operation. A longer time would lose more work
/// at the slot's end, and a shorter one would leave processors and endpoints idle.
const PART_OF_SLOT: u32 = 8;
/// The same for early work: the slot's end is far, and more occurrences at once share more requests.
const EARLY_PART_OF_SLOT: u32 = 3;
/// With a distant endpoint even a single occurrence is slow. Only time beyond this multiple of it counts as queueing.
const WAITING: u32 = 2;
/// An occurrence that takes this many times longer than usual releases its permit. Otherwise a few workflows with
/// slow reads could hold all permits.
const SLOW: u32 = 4;
/// The initial and the minimum limit.
const INITIAL_LIMIT: f64 = 16.0;
const MIN_LIMIT: f64 = 4.0;
/// The largest changes of the limit in one step.
const DOWN: f64 = 0.5;
const UP: f64 = 1.25;
/// The usual time is that of the fastest quarter of this many operations, so that slow workflows do not change it.
const SAMPLE_SIZE: usize = 8;
/// After this many measurements, the shortest time is measured again, because endpoints change.
const SERIES_LENGTH: u32 = 64;
/// Most slots that are remembered.
const SLOTS: usize = 4;

/// Counts deferred occurrences.
pub fn count_deferred(count: usize) {
    metrics::counter!("ditto_operator_put_off_total").increment(count as u64);
}

/// Limits the occurrences in progress.
#[derive(Debug)]
pub struct LoadControl {
    /// How many occurrences of a slot are attempted.
    pub quota: Arc<Quota>,
    permits: Arc<Semaphore>,
    most: f64,
    /// The length of a slot.
    slot: Duration,
    /// The last slot whose occurrences have arrived.
    newest: watch::Sender<Slot>,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    limit: f64,
    /// The permits that exist, free or taken.
    permits: usize,
    /// How often the limit has fallen.
    falls: u64,
    times: Times,
    proposed: BTreeMap<Slot, HashSet<Occurrence>>,
}

/// The times that occurrences took from their start to their operation.
#[derive(Debug, Default)]
struct Times {
    last: Vec<Duration>,
    usual: Option<Duration>,
    /// The shortest usual times of the current and the previous series of measurements.
    shortest: [Option<Duration>; 2],
    measured: u32,
}

/// The permit of an occurrence in progress. Dropping it releases it.
#[derive(Debug)]
pub struct Permit {
    control: Arc<LoadControl>,
    since: Instant,
    is_early: bool,
    /// How often the limit had fallen when it began.
    falls: u64,
    /// Dropping this releases the permit.
    _held: oneshot::Sender<()>,
}

impl LoadControl {
    /// At most `most` occurrences are in progress. `slot` is the length of a slot.
    #[must_use]
    pub fn new(most: usize, slot: Duration) -> Arc<Self> {
        let most = (most as f64).max(MIN_LIMIT);
        let limit = INITIAL_LIMIT.min(most);
        let permits = limit as usize;
        let state = Mutex::new(State { limit, permits, falls: 0, times: Times::default(), proposed: BTreeMap::new() });
        let (permits, newest) = (Arc::new(Semaphore::new(permits)), watch::Sender::new(0));
        Arc::new(Self { quota: Quota::new(slot), permits, most, slot, newest, state })
    }

    /// Records that a slot's occurrences have arrived. They take precedence over earlier ones.
    pub fn begin(&self, slot: Slot) {
        self.newest.send_if_modified(|newest| {
            let later = slot > *newest;
            *newest = slot.max(*newest);
            later
        });
    }

    /// Acquires a permit; `None` when the occurrence is deferred. `useful` is the time until which a performer may
    /// still propose its operation, and `until` the time until which it could get votes.
    pub async fn acquire(
        self: &Arc<Self>,
        (slot, occurrence): (Slot, Occurrence),
        useful: Deadline,
        until: Deadline,
    ) -> Option<Permit> {
        let free = tokio::select! {
            biased;
            () = self.given_up(slot, occurrence, useful, until) => {
                count_deferred(1);
                return None;
            }
            free = self.permits.clone().acquire_owned() => free,
        };
        // The semaphore is never closed.
        let permit = free.ok()?;
        let work = self.quota.begin(slot);
        let (usual, falls) = {
            let state = self.state.lock();
            (state.times.usual.unwrap_or(self.slot / SLOW), state.falls)
        };
        let slow = usual.max(self.slot / PART_OF_SLOT) * SLOW;
        let (held, ended) = oneshot::channel::<()>();
        let control = self.clone();
        tokio::spawn(async move {
            // The permit is released when the occurrence ends or the timeout expires.
            tokio::time::timeout(slow, ended).await.ok();
            control.free(permit);
            drop(work);
        });
        Some(Permit { control: self.clone(), since: Instant::now(), is_early: false, falls, _held: held })
    }

    /// Passes a permit to the next occurrence, or discards it when there are more than the limit.
    fn free(&self, permit: OwnedSemaphorePermit) {
        let mut state = self.state.lock();
        if state.permits > state.limit as usize {
            state.permits -= 1;
            permit.forget();
        }
    }

    /// Waits until beginning an occurrence has become useless.
    async fn given_up(&self, slot: Slot, occurrence: Occurrence, useful: Deadline, until: Deadline) {
        let mut newest = self.newest.subscribe();
        tokio::select! {
            // The sender lives as long as `self`.
            _ = newest.wait_for(|newest| *newest > slot) => {}
            () = passed(useful) => {}
        }
        if self.state.lock().proposed.get(&slot).is_some_and(|proposed| proposed.contains(&occurrence)) {
            passed(until).await;
        }
    }

    /// Records the occurrences that a performer has proposed.
    pub fn proposed(&self, slot: Slot, occurrences: impl Iterator<Item = Occurrence>) {
        let mut state = self.state.lock();
        state.proposed.entry(slot).or_default().extend(occurrences);
        while state.proposed.len() > SLOTS {
            state.proposed.pop_first();
        }
    }

    /// Adapts the limit to the time that an operation took.
    fn measure(&self, took: Duration, is_early: bool) {
        let idle = self.permits.available_permits() > 0;
        let mut state = self.state.lock();
        let Some((usual, shortest)) = state.times.note(took) else { return };
        let part = if is_early { EARLY_PART_OF_SLOT } else { PART_OF_SLOT };
        let wanted = (self.slot / part).max(shortest * WAITING);
        let factor = (wanted.as_secs_f64() / usual.as_secs_f64().max(f64::MIN_POSITIVE)).clamp(DOWN, UP);
        // While no occurrence waits, a higher limit would change nothing.
        if factor > 1.0 && idle {
            return;
        }
        state.falls += u64::from(factor < 1.0);
        // A lower limit could not reach the measured capacity, and would only make smaller, costlier groups.
        let least = (self.quota.capacity().unwrap_or_default() / f64::from(part)).clamp(MIN_LIMIT, self.most);
        state.limit = (state.limit * factor).clamp(least, self.most);
        let more = (state.limit as usize).saturating_sub(state.permits);
        state.permits += more;
        self.permits.add_permits(more);
    }
}

impl Times {
    /// Adds a time. Returns the usual and the shortest usual time when there are enough new ones.
    fn note(&mut self, took: Duration) -> Option<(Duration, Duration)> {
        self.last.push(took);
        if self.last.len() < SAMPLE_SIZE {
            return None;
        }
        let (_, usual, _) = self.last.select_nth_unstable(SAMPLE_SIZE / 4);
        let usual = *usual;
        self.last.clear();
        self.usual = Some(usual);
        self.measured += 1;
        if self.measured > SERIES_LENGTH {
            (self.measured, self.shortest) = (0, [None, self.shortest[0]]);
        }
        self.shortest[0] = Some(self.shortest[0].map_or(usual, |shortest| shortest.min(usual)));
        Some((usual, self.shortest.into_iter().flatten().min().unwrap_or(usual)))
    }
}

impl Permit {
    /// Records whether the occurrence begins long before the slot's end.
    #[must_use]
    pub fn early(self, is_early: bool) -> Self {
        Self { is_early, ..self }
    }

    /// Records the time that the occurrence took to produce an operation, or to run out of time.
    pub fn measure(&self) {
        // Occurrences that began under a higher limit were slow because of it, and would lower the limit repeatedly.
        if self.control.state.lock().falls == self.falls {
            self.control.measure(self.since.elapsed(), self.is_early);
        }
    }
}

async fn passed(deadline: Deadline) {
    match deadline.instant() {
        Some(at) => tokio::time::sleep_until(at.into()).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    const SLOT: Duration = Duration::from_secs(2);

    fn name(workflow: u64, slot: Slot) -> (Slot, Occurrence) {
        (slot, Occurrence { workflow, slot })
    }

    /// Whether an occurrence gets a permit at once (`Some(true)`), is deferred (`Some(false)`), or waits.
    async fn try_acquire(load: &Arc<LoadControl>, name: (Slot, Occurrence), held: &mut Vec<Permit>) -> Option<bool> {
        let acquire = load.acquire(name, Deadline::none(), Deadline::none());
        let acquire = tokio::time::timeout(Duration::from_millis(5), acquire).await.ok()?;
        let got = acquire.is_some();
        held.extend(acquire);
        Some(got)
    }

    #[tokio::test]
    async fn the_next_slot_defers_waiting_occurrences_that_are_not_proposed() {
        let load = LoadControl::new(4, SLOT);
        load.begin(7);
        let mut held = Vec::new();
        for workflow in 0..4 {
            assert_eq!(try_acquire(&load, name(workflow, 7), &mut held).await, Some(true));
        }
        assert_eq!(try_acquire(&load, name(4, 7), &mut held).await, None, "four are in progress");
        load.proposed(7, [name(5, 7).1].into_iter());
        load.begin(8);
        let count = || ditto_core::telemetry::measured("ditto_operator_put_off_total", &[]) as u64;
        let before = count();
        assert_eq!(try_acquire(&load, name(4, 7), &mut held).await, Some(false));
        assert!(count() > before);
        assert_eq!(try_acquire(&load, name(5, 7), &mut held).await, None, "the proposal still needs votes");
        held.pop();
        assert_eq!(try_acquire(&load, name(5, 7), &mut held).await, Some(true));
    }

    #[tokio::test]
    async fn the_limit_follows_the_time_of_operations() {
        let load = LoadControl::new(128, SLOT);
        let limit = || load.state.lock().limit;
        let note = |times: usize, ms: u64| {
            (0..times * SAMPLE_SIZE).for_each(|_| load.measure(Duration::from_millis(ms), false))
        };
        note(1, 100);
        assert_eq!(limit(), INITIAL_LIMIT, "permits are free, so the limit does not matter");
        note(2, 1_000);
        assert_eq!(limit(), INITIAL_LIMIT / 4.0, "an eighth of a slot is 250 ms");
        for slow in 0..4 * SAMPLE_SIZE {
            load.measure(Duration::from_millis(if slow % 2 == 0 { 3_000 } else { 100 }), false);
        }
        assert_eq!(limit(), INITIAL_LIMIT / 4.0, "half of the workflows are slow, which is not the load");
        note(20, 60_000);
        assert_eq!(limit(), MIN_LIMIT);
    }

    #[tokio::test]
    async fn the_limit_leaves_room_for_the_measured_capacity() {
        let load = LoadControl::new(128, SLOT);
        load.quota.overload(96);
        for took in [100, 60_000, 60_000, 60_000, 60_000] {
            (0..SAMPLE_SIZE).for_each(|_| load.measure(Duration::from_millis(took), true));
        }
        assert_eq!(load.state.lock().limit, 32.0, "each may take a third of a slot");
    }

    #[tokio::test]
    async fn the_limit_falls_once_for_all_that_were_slow_together() {
        let load = LoadControl::new(16, SLOT);
        (0..SAMPLE_SIZE).for_each(|_| load.measure(Duration::from_millis(100), false));
        let mut held = Vec::new();
        for workflow in 0..16 {
            try_acquire(&load, name(workflow, 7), &mut held).await;
        }
        for mut acquire in held {
            acquire.since -= SLOT;
            acquire.measure();
        }
        assert_eq!(load.state.lock().limit, INITIAL_LIMIT * DOWN);
    }

    #[tokio::test]
    async fn permits_are_discarded_when_the_limit_has_fallen() {
        let load = LoadControl::new(16, SLOT);
        load.begin(7);
        let mut held = Vec::new();
        for workflow in 0..16 {
            assert_eq!(try_acquire(&load, name(workflow, 7), &mut held).await, Some(true));
        }
        for took in [100, 1_000, 1_000] {
            (0..SAMPLE_SIZE).for_each(|_| load.measure(Duration::from_millis(took), false));
        }
        held.clear();
        for workflow in 16..20 {
            assert_eq!(try_acquire(&load, name(workflow, 7), &mut held).await, Some(true));
        }
        assert_eq!(try_acquire(&load, name(20, 7), &mut held).await, None, "the limit is four now");
    }
}
