//! Decides how many of a slot's occurrences a busy operator attempts, before it begins any.
//!
//! The quota is what the operator has lately done in the time of a slot. It is a little less while the operator is behind, and more
//! while it is ahead. So an overloaded operator works like one that has just enough to do: early, in large groups, and to the end.
//! Operators need not agree on the number, because they take the same [order](crate::ingest::due::Position) from its beginning.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ditto_core::clock::Slot;
use tokio::sync::Notify;

/// How long before the next slot's pins are known the last occurrence should begin, in slots. A longer lead would leave the processors
/// idle. With a shorter one, a slow moment would make the work miss the performer's cut-off.
const LEAD: f64 = 0.15;
/// The part of a difference from that lead that one slot makes up for. More would let the quotas of equal machines jump apart.
const GAIN: f64 = 0.5;
/// A longer lead counts up to this much. The operations of a much larger quota would reach the chain late.
const MOST_GAINED: f64 = 0.3;
/// The weight of a slot's time with work in the measured capacity. Operations end in groups, so one slot's count is off by up to a fifth.
const WEIGHT: f64 = 0.25;
/// An operator that was busy for less than this part of the time can do much more than it assumed, and does not wait for further slots.
const IDLE: f64 = 0.5;
/// An operator that was busy for more than this part of the time, with at least so many occurrences, is near its limit. It has a quota
/// before it is overloaded, because a burst would cost it several slots. With fewer, it may only have waited for a slow one.
const BUSY: f64 = 0.6;
const MANY: usize = 24;
/// While an operator does all that is due, its quota is at least so many times as much, or so many times its capacity if that is less.
const ROOM: f64 = 1.3;
/// The least quota: with fewer, a slot's fixed work would be all that is measured.
const LEAST: usize = 8;
/// An operator checks so many times the triggers that it needs, because some are not due: in the first slot with a quota, which may
/// follow a single burst, and in later ones.
const FIRST_RESERVE: f64 = 2.0;
const RESERVE: f64 = 1.1;
/// For so many slots, a slot's counts say something about the load.
const SLOTS: u64 = 8;

/// The quotas of an operator's slots.
#[derive(Debug)]
pub struct Quota {
    /// The length of a slot.
    slot: Duration,
    /// Notified when no admitted occurrence of a slot waits any more.
    begun: Notify,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    slots: BTreeMap<Slot, Counts>,
    /// Occurrences in the time of a slot, while there is a quota.
    capacity: Option<f64>,
    /// The plans and occurrences in work, and since when there are any.
    working: Option<(usize, Instant)>,
    /// The time with work, and the occurrences that ended, since the last plan.
    busy: Duration,
    done: usize,
}

/// What happened in a slot.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    quota: Option<usize>,
    planned: Option<Instant>,
    /// Workflows whose triggers were checked, and those that were left out.
    looked: usize,
    left_out: usize,
    /// Those that were due, those within the quota, and those that began.
    due: usize,
    admitted: usize,
    begun: usize,
    last_begun: Option<Instant>,
}

impl Counts {
    fn admit(&mut self, due: usize) -> usize {
        let admitted = self.quota.map_or(due, |quota| due.min(quota.saturating_sub(self.admitted)));
        self.due += due;
        self.admitted += admitted;
        admitted
    }

    fn have_all_begun(&self) -> bool {
        self.begun >= self.admitted
    }

    fn has_put_off(&self) -> bool {
        self.left_out > 0 || self.admitted < self.due
    }

    fn is_overloaded(&self) -> bool {
        self.has_put_off() || !self.have_all_begun()
    }
}

/// When a slot is planned.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    pub now: Instant,
    /// The time until the slot begins.
    pub until_start: Duration,
    /// How long before their slots pins are known, so that the operator can work ahead.
    pub ahead: Duration,
}

impl Timing {
    /// How much earlier than wanted the last slot's last occurrence began, in slots. Negative if the operator is behind.
    fn spare(&self, last: &Counts, length: Duration) -> f64 {
        let ready = last.last_begun.filter(|_| last.have_all_begun()).unwrap_or(self.now);
        let lead = (self.now + self.until_start).saturating_duration_since(ready);
        lead.div_duration_f64(length) - self.ahead.div_duration_f64(length) - LEAD
    }
}

/// Counts as time with work until it is dropped.
#[derive(Debug)]
pub struct Work {
    quota: Arc<Quota>,
    is_occurrence: bool,
}

impl Drop for Work {
    fn drop(&mut self) {
        let mut state = self.quota.state();
        state.done += usize::from(self.is_occurrence);
        state.count_time(Instant::now());
        state.working = state.working.and_then(|(count, since)| (count > 1).then(|| (count - 1, since)));
    }
}

impl Quota {
    /// `slot` is the length of a slot.
    #[must_use]
    pub fn new(slot: Duration) -> Arc<Self> {
        metrics::gauge!("ditto_operator_quota").set(0.0);
        Arc::new(Self { slot, begun: Notify::new(), state: Mutex::default() })
    }

    /// Sets the quota of a slot, and returns how many of its `triggers` to check.
    pub fn open(&self, slot: Slot, timing: Timing, triggers: usize) -> usize {
        let mut state = self.state();
        let looked = state.open(slot, timing, self.slot, triggers);
        let quota = state.slots.get(&slot).and_then(|counts| counts.quota);
        metrics::gauge!("ditto_operator_quota").set(quota.unwrap_or_default() as f64);
        looked
    }

    /// A slot is being planned.
    pub fn planning(self: &Arc<Self>) -> Work {
        self.work(false)
    }

    /// How many of so many more due occurrences are attempted.
    pub fn admit(&self, slot: Slot, due: usize) -> usize {
        self.state().slots.get_mut(&slot).map_or(due, |counts| counts.admit(due))
    }

    /// An admitted occurrence begins.
    pub fn begin(self: &Arc<Self>, slot: Slot) -> Work {
        if let Some(counts) = self.state().slots.get_mut(&slot) {
            counts.begun += 1;
            counts.last_begun = Some(Instant::now());
            if counts.have_all_begun() {
                self.begun.notify_waiters();
            }
        }
        self.work(true)
    }

    /// Whether a slot's quota leaves something out.
    pub fn has_put_off(&self, slot: Slot) -> bool {
        self.state().slots.get(&slot).is_some_and(Counts::has_put_off)
    }

    /// Whether a recent slot's quota left something out.
    pub fn has_lately_put_off(&self) -> bool {
        self.state().slots.values().any(Counts::has_put_off)
    }

    /// Whether a slot had more work than time.
    pub fn is_overloaded(&self, slot: Slot) -> bool {
        self.state().slots.get(&slot).is_some_and(Counts::is_overloaded)
    }

    /// The occurrences that this operator does in the time of a slot, while it has a quota.
    pub fn capacity(&self) -> Option<f64> {
        self.state().capacity
    }

    /// Waits until all of a planned slot's quota has begun. Never ends if the slot had time for everything.
    pub async fn used_up(&self, slot: Slot) {
        loop {
            let begun = self.begun.notified();
            if self.state().slots.get(&slot).is_some_and(|of| of.has_put_off() && of.have_all_begun()) {
                return;
            }
            begun.await;
        }
    }

    fn work(self: &Arc<Self>, is_occurrence: bool) -> Work {
        self.state().working.get_or_insert_with(|| (0, Instant::now())).0 += 1;
        Work { quota: self.clone(), is_occurrence }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // Every update leaves a usable state, also when it was incomplete because of a panic.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn count_time(&mut self, now: Instant) {
        if let Some((_, since)) = &mut self.working {
            self.busy += now.saturating_duration_since(std::mem::replace(since, now));
        }
    }

    fn open(&mut self, slot: Slot, timing: Timing, length: Duration, triggers: usize) -> usize {
        let now = timing.now;
        self.slots.retain(|earlier, _| (slot.saturating_sub(SLOTS)..slot).contains(earlier));
        self.count_time(now);
        let (busy, done) = (std::mem::take(&mut self.busy), std::mem::take(&mut self.done));
        let last = self.slots.values().next_back().copied().unwrap_or_default();
        let passed = last.planned.map_or(length, |planned| now.saturating_duration_since(planned));
        let is_near_limit = busy > passed.mul_f64(BUSY) && last.begun >= MANY;
        if !last.is_overloaded() && !is_near_limit {
            self.capacity = None;
            self.slots.insert(slot, Counts { planned: Some(now), looked: triggers, ..Counts::default() });
            return triggers;
        }
        let measured = (!busy.is_zero()).then(|| done as f64 / busy.div_duration_f64(length));
        let weight = WEIGHT * busy.div_duration_f64(length).min(2.0);
        let capacity = match (self.capacity, measured) {
            (Some(known), Some(measured)) if busy < passed.mul_f64(IDLE) => known.max(measured),
            (Some(known), Some(measured)) => known + weight * (measured - known),
            (Some(known), None) => known,
            (None, _) if !last.is_overloaded() => measured.unwrap_or_default(),
            // The last slot may have waited for an endpoint. Before it, the operator had time to spare.
            (None, _) => measured.unwrap_or_default().max(self.most_done() / BUSY),
        };
        self.capacity = Some(capacity);
        // A slot in which the operator sat out gives it no lead.
        let follows = self.slots.contains_key(&slot.saturating_sub(1));
        let spare = if follows { timing.spare(&last, length) } else { 0.0 };
        // What has begun may be far from finished, so the capacity counts too.
        let least = if last.is_overloaded() { 0.0 } else { ROOM * self.most_done().min(capacity) };
        let quota = ((capacity * (1.0 + GAIN * spare.min(MOST_GAINED))).max(least) as usize).max(LEAST);
        tracing::debug!(slot, quota, capacity, done, ?busy, spare, "this operator has a quota");
        let reserve = if last.has_put_off() { RESERVE } else { FIRST_RESERVE };
        // Infinite if none was due.
        let needed = (quota + LEAST) as f64 * reserve * last.looked.max(last.due).max(1) as f64 / last.due as f64;
        let looked = triggers.min(needed as usize);
        self.slots.insert(
            slot,
            Counts { quota: Some(quota), planned: Some(now), looked, left_out: triggers - looked, ..Counts::default() },
        );
        looked
    }

    /// The most occurrences of a recent slot that had time for all.
    fn most_done(&self) -> f64 {
        let whole = self.slots.values().filter(|counts| !counts.is_overloaded());
        whole.map(|counts| counts.begun).max().unwrap_or_default() as f64
    }
}

#[cfg(test)]
#[path = "quota_tests.rs"]
mod tests;
