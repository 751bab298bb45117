//! Decides how many of a slot's occurrences a busy operator attempts, before it begins any.
//!
//! The quota is what the operator has lately done in the time of a slot. It is a little less while the operator is behind, and more
//! while it is ahead. So an overloaded operator works like one that has just enough to do: early, in large groups, and to the end.
//! All operators take the same [order](crate::ingest::due::Position) from its beginning. Overloaded ones also [agree](crate::offers)
//! on the number.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ditto_core::clock::Slot;
use tokio::sync::Notify;

/// How long before the next slot's pins are known the last occurrence should begin, in slots. A longer lead would leave the processors
/// idle. With a shorter one, a slow moment would make the work miss the performer's cut-off.
const LEAD: f64 = 0.15;
/// The same for an operator that works ahead. It has more occurrences in work at once, and the last ones take longer.
const EARLY_LEAD: f64 = 0.35;
/// The part of a difference from that lead that one slot makes up for. More would let the quotas of equal machines jump apart.
const GAIN: f64 = 0.5;
/// A longer lead counts up to this much. The operations of a much larger quota would reach the chain late.
const MOST_GAINED: f64 = 0.3;
/// The weight of a slot's time with work in the measured capacity. Operations end in groups, so one slot's count is off by up to a fifth.
const WEIGHT: f64 = 0.25;
/// With a longer lead, a higher speed has twice that weight. The first measurement is often far too low, because all work was new.
const LONG_LEAD: f64 = 0.1;
/// An operator that was busy for less than this part of the time can do much more than it assumed, and does not wait for further slots.
const IDLE: f64 = 0.5;
/// An operator that was busy for more than this part of the time, with at least so many occurrences, is near its limit. It has a quota
/// before it is overloaded, because a burst would cost it several slots. With fewer, it may only have waited for a slow one.
const BUSY: f64 = 0.6;
const MANY: usize = 24;
/// While an operator does all that is due, it has room for so many times as much, as far as its capacity allows.
const ROOM: f64 = 1.3;
/// The speed with workflows that an operator has not run lately, as a part of that with others: it must fetch their state first.
const NEW: f64 = 0.7;
/// An operator follows the agreed quota if that is at most so many times its own. Equal machines measure themselves that differently.
const STRETCH: f64 = 1.4;
/// The least quota: with fewer, a slot's fixed work would be all that is measured.
const LEAST: usize = 8;
/// An operator checks so many times the triggers that it needs, because some are not due: in the first slot with a quota, which may
/// follow a single burst, and in later ones.
const FIRST_RESERVE: f64 = 2.0;
const RESERVE: f64 = 1.15;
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
    /// If no more than so many are due, all are attempted in spite of the quota.
    room: usize,
    planned: Option<Instant>,
    /// The operator's [lead](Timing::spare) when the slot was planned.
    spare: f64,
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
    /// The most that are attempted, by what is known to be due.
    fn limit(&self) -> Option<usize> {
        let fits = self.left_out == 0 && self.due <= self.room;
        self.quota.map(|quota| if fits { quota.max(self.room) } else { quota })
    }

    fn admit(&mut self, due: usize) -> usize {
        self.due += due;
        let admitted = self.limit().map_or(due, |limit| due.min(limit.saturating_sub(self.admitted)));
        self.admitted += admitted;
        admitted
    }

    /// How many triggers the next slot checks to fill its quota.
    fn looks_for(&self, quota: usize) -> usize {
        let reserve = if self.has_put_off() { RESERVE } else { FIRST_RESERVE };
        // Infinite if none was due.
        (quota.saturating_add(LEAST) as f64 * reserve * self.looked.max(self.due).max(1) as f64 / self.due as f64)
            as usize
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
        let wanted = if self.ahead.is_zero() { LEAD } else { self.ahead.div_duration_f64(length) + EARLY_LEAD };
        lead.div_duration_f64(length) - wanted
    }
}

/// The quota that makes up for a part of a [lead](Timing::spare).
fn with_lead(capacity: f64, spare: f64) -> usize {
    ((capacity * (1.0 + GAIN * spare.min(MOST_GAINED))) as usize).max(LEAST)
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

    /// Sets the quota of a slot, and returns how many of its `triggers` to check. More than `agreed` would find no quorum.
    pub fn open(&self, slot: Slot, timing: Timing, triggers: usize, agreed: Option<usize>) -> usize {
        self.state().open(slot, timing, self.slot, triggers, agreed)
    }

    /// A slot is being planned.
    pub fn planning(self: &Arc<Self>) -> Work {
        self.work(false)
    }

    /// How many of so many more due occurrences are attempted.
    pub fn admit(&self, slot: Slot, due: usize) -> usize {
        let mut state = self.state();
        let Some(counts) = state.slots.get_mut(&slot) else { return due };
        let admitted = counts.admit(due);
        metrics::gauge!("ditto_operator_quota").set(counts.limit().unwrap_or_default() as f64);
        admitted
    }

    /// What this operator can do in the slot after a planned one, if that one puts work off.
    pub fn offer(&self, slot: Slot) -> Option<usize> {
        self.state().offer(slot)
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

    fn open(&mut self, slot: Slot, timing: Timing, length: Duration, triggers: usize, agreed: Option<usize>) -> usize {
        self.slots.retain(|earlier, _| (slot.saturating_sub(SLOTS)..slot).contains(earlier));
        let last = self.slots.values().next_back().copied().unwrap_or_default();
        // A slot in which the operator sat out gives it no lead.
        let follows = self.slots.contains_key(&slot.saturating_sub(1));
        let spare = if follows { timing.spare(&last, length) } else { 0.0 };
        // If the last slot only waited for an endpoint, this one can do what those before it did.
        let least = if self.capacity.is_none() { self.most_done() as usize } else { 0 };
        self.capacity = self.measure(&last, timing.now, length, spare > LONG_LEAD);
        let (own, room) = match self.capacity {
            None => (None, 0),
            Some(capacity) if last.is_overloaded() => (Some(with_lead(capacity, spare).max(least)), 0),
            Some(capacity) => {
                // What has begun may be far from finished, so the capacity counts too. It may have been measured with new work.
                let room = (ROOM * self.most_done()).min(capacity / NEW);
                (Some(with_lead(capacity * NEW, spare)), with_lead(capacity, spare).max(room as usize))
            }
        };
        let is_in_reach = |agreed: &usize| own.is_none_or(|own| *agreed as f64 <= STRETCH * own as f64);
        let quota = agreed.filter(is_in_reach).or(own).map(|quota| quota.max(LEAST));
        let looked = quota.map_or(triggers, |quota| {
            tracing::debug!(
                slot,
                quota,
                room,
                capacity = self.capacity,
                own,
                agreed,
                spare,
                "this operator has a quota"
            );
            triggers.min(last.looks_for(quota.max(room)))
        });
        let (planned, left_out) = (Some(timing.now), triggers - looked);
        self.slots.insert(slot, Counts { quota, room, planned, spare, looked, left_out, ..Counts::default() });
        looked
    }

    /// The capacity after the work since the last plan. `None` if the operator is far from its limit.
    fn measure(&mut self, last: &Counts, now: Instant, length: Duration, is_ahead: bool) -> Option<f64> {
        self.count_time(now);
        let (busy, done) = (std::mem::take(&mut self.busy), std::mem::take(&mut self.done));
        let passed = last.planned.map_or(length, |planned| now.saturating_duration_since(planned));
        let is_near_limit = busy > passed.mul_f64(BUSY) && last.begun >= MANY;
        if !last.is_overloaded() && !is_near_limit {
            return None;
        }
        let measured = (!busy.is_zero()).then(|| done as f64 / busy.div_duration_f64(length));
        let weight = WEIGHT * busy.div_duration_f64(length).min(2.0);
        Some(match (self.capacity, measured) {
            // With little to do it waits less for its node and for processors that it shares, so it seems faster than it is.
            (Some(known), Some(measured)) if busy < passed.mul_f64(IDLE) => {
                known.max(known + weight * (measured - known)).max(measured * BUSY)
            }
            (Some(known), Some(measured)) if is_ahead && measured > known => {
                known + (2.0 * weight) * (measured - known)
            }
            (Some(known), Some(measured)) => known + weight * (measured - known),
            (Some(known), None) => known,
            (None, _) if !last.is_overloaded() => measured.unwrap_or_default(),
            // The last slot may have waited for an endpoint. Before it, the operator had time to spare.
            (None, _) => measured.unwrap_or_default().max(self.most_done() / BUSY),
        })
    }

    fn offer(&self, slot: Slot) -> Option<usize> {
        let (counts, capacity) = (self.slots.get(&slot).filter(|counts| counts.has_put_off())?, self.capacity?);
        // The lead that this slot's work will leave.
        let spare = counts.spare.min(MOST_GAINED) + 1.0 - counts.admitted as f64 / capacity.max(1.0);
        Some(with_lead(capacity, spare))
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
