//! Estimates how many runs a slot has time for. The operator does not use this module; it is kept for programs that do
//! (docs/design/compatibility.md).
//!
//! A burst gets no quota. If the overload continues, the quota is what the caller has been finishing: a little less while
//! it is behind, and more while it is ahead. Operators can [agree](crate::load::offers) on the number.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::clock::Slot;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use crate::load::resource::BASE;
use crate::load::throughput::{InProgress, Meter};

/// The quota begins when this many of the last [`RECENT_SLOTS`] were overloaded, and ends when none was. A single one may
/// have waited for a stalled endpoint, and a burst's first slot also compiles code and loads contracts.
const OVERLOADED_SLOTS: usize = 2;
const RECENT_SLOTS: usize = 3;
/// Work that takes this part of a slot counts as an overload too, because its last results miss the performer's cut-off.
const LONG: f64 = 0.9;
/// The weight of a measurement in the capacity. Operations end in groups, so a count is off by up to a fifth.
const WEIGHT: f64 = 0.3;
/// Equal machines' measurements differ by up to this factor. An operator follows an agreed quota up to that multiple of
/// its own, and a measurement that is further off counts in full.
const SPREAD: f64 = 1.4;
/// The capacity changes by at most these factors in a slot. It rises faster, because the resources limit runs anyway.
const MOST_FALL: f64 = 1.5;
const MOST_RISE: f64 = 4.0;
/// How long before the next slot's pins are known the last run should begin, in slots. A longer lead would leave the
/// processors idle. With a shorter one, a brief delay would make the work miss the performer's cut-off.
const LEAD: f64 = 0.15;
/// The same for an operator that works ahead. It has more runs in progress, and the last ones take longer.
const EARLY_LEAD: f64 = 0.35;
/// The part of a deviation from that lead that one slot corrects. More would make equal machines' quotas diverge.
const GAIN: f64 = 0.5;
/// A longer lead counts up to this much. The operations of a much larger quota would reach the chain late.
const MOST_GAINED: f64 = 0.3;
/// The minimum quota: with less, only a slot's fixed overhead would be measured.
const MIN_QUOTA: usize = 8;
/// An operator checks this multiple of the triggers that it expects to need.
const RESERVE: f64 = 1.15;
/// The number of slots whose counts are kept.
const SLOTS: u64 = 8;

/// The quotas of an operator's slots.
#[derive(Debug)]
pub struct Quota {
    /// The length of a slot.
    slot: Duration,
    /// Notified when no admitted run of a slot waits any more.
    begun: Notify,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    slots: BTreeMap<Slot, Counts>,
    meter: Meter,
    /// Runs in the time of a slot, while the overload lasts.
    capacity: Option<f64>,
}

/// The counts of one slot.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    quota: Option<usize>,
    /// The operator's offer for the next slot.
    offered: Option<usize>,
    /// The operator's [lead](Timing::spare) when the slot was planned.
    spare: f64,
    /// Workflows whose triggers were checked, and those that were left out.
    checked: usize,
    left_out: usize,
    /// Runs that were due, that were within the quota, and that began.
    due: usize,
    admitted: usize,
    begun: usize,
    last_begun: Option<Instant>,
    /// Whether its work took most of a slot or longer, even if every run began.
    took_long: bool,
}

impl Counts {
    fn admit(&mut self, due: usize) -> usize {
        self.due += due;
        let admitted = self.quota.map_or(due, |quota| due.min(quota.saturating_sub(self.admitted)));
        self.admitted += admitted;
        admitted
    }

    /// How many triggers the next slot checks to fill its quota. Checking all would halve throughput at ten times the load.
    fn triggers_to_check(&self, quota: usize) -> usize {
        // Infinite if none was due.
        let checks_per_run = self.checked.max(self.due).max(1) as f64 / self.due as f64;
        (quota.saturating_add(MIN_QUOTA) as f64 * RESERVE * checks_per_run) as usize
    }

    fn have_all_begun(&self) -> bool {
        self.begun >= self.admitted
    }

    fn has_deferred(&self) -> bool {
        self.left_out > 0 || self.admitted < self.due
    }

    fn is_overloaded(&self) -> bool {
        self.has_deferred() || !self.have_all_begun()
    }
}

/// When a slot is planned.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    pub now: Instant,
    /// The time until the slot begins.
    pub until_start: Duration,
    /// How long before its slot a pin is known, so that the operator can work ahead.
    pub ahead: Duration,
}

impl Timing {
    /// How much earlier than wanted the last slot's last run began, in slots. Negative if the operator is behind.
    fn spare(&self, last: &Counts, length: Duration) -> f64 {
        let ready = if last.have_all_begun() { last.last_begun.unwrap_or(self.now) } else { self.now };
        let lead = (self.now + self.until_start).saturating_duration_since(ready);
        let ahead = self.ahead.div_duration_f64(length);
        let wanted = if self.ahead.is_zero() { LEAD } else { ahead + EARLY_LEAD };
        lead.div_duration_f64(length) - wanted
    }
}

/// The quota that makes up for a part of a [lead](Timing::spare).
fn with_lead(capacity: f64, spare: f64) -> usize {
    ((capacity * (1.0 + GAIN * spare.min(MOST_GAINED))) as usize).max(MIN_QUOTA)
}

/// A guard that counts as busy time until it is dropped.
#[derive(Debug)]
pub struct Work {
    quota: Arc<Quota>,
    /// Its part of the work in progress.
    share: InProgress,
}

impl Drop for Work {
    fn drop(&mut self) {
        let meter = &mut self.quota.state().meter;
        meter.done += self.share.runs;
        let in_progress = meter.at(Instant::now());
        in_progress.others -= self.share.others;
        in_progress.runs -= self.share.runs;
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
        self.work(InProgress { others: 1, runs: 0 })
    }

    /// Returns how many of `due` further due runs are attempted.
    pub fn admit(&self, slot: Slot, due: usize) -> usize {
        let mut state = self.state();
        let Some(counts) = state.slots.get_mut(&slot) else { return due };
        metrics::gauge!("ditto_operator_quota").set(counts.quota.unwrap_or_default() as f64);
        counts.admit(due)
    }

    /// This operator's offer for the slot after a planned one, if that one defers work. The offer is binding.
    pub fn offer(&self, slot: Slot) -> Option<usize> {
        self.state().offer(slot)
    }

    /// An admitted run begins.
    pub fn begin(self: &Arc<Self>, slot: Slot) -> Work {
        self.count(slot, |counts| {
            counts.begun += 1;
            counts.last_begun = Some(Instant::now());
        });
        self.work(InProgress { others: 0, runs: 1 })
    }

    /// Whether a slot's quota defers work.
    pub fn has_deferred(&self, slot: Slot) -> bool {
        self.state().slots.get(&slot).is_some_and(Counts::has_deferred)
    }

    /// Whether a recent slot deferred work.
    pub fn has_recently_deferred(&self) -> bool {
        self.state().slots.values().any(Counts::has_deferred)
    }

    /// Whether a slot had more work than time.
    pub fn is_overloaded(&self, slot: Slot) -> bool {
        self.state().slots.get(&slot).is_some_and(Counts::is_overloaded)
    }

    /// The runs that this operator does in the time of a slot, while it has a quota.
    pub fn capacity(&self) -> Option<f64> {
        self.state().capacity
    }

    /// Waits until all of a planned slot's quota has begun. Never ends if the slot had time for everything.
    pub async fn used_up(&self, slot: Slot) {
        loop {
            let begun = self.begun.notified();
            if self.state().slots.get(&slot).is_some_and(|counts| counts.has_deferred() && counts.have_all_begun()) {
                return;
            }
            begun.await;
        }
    }

    fn count(&self, slot: Slot, change: impl FnOnce(&mut Counts)) {
        if let Some(counts) = self.state().slots.get_mut(&slot) {
            change(counts);
            if counts.have_all_begun() {
                self.begun.notify_waiters();
            }
        }
    }

    fn work(self: &Arc<Self>, share: InProgress) -> Work {
        let mut state = self.state();
        let in_progress = state.meter.at(Instant::now());
        in_progress.others += share.others;
        in_progress.runs += share.runs;
        Work { quota: self.clone(), share }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn open(&mut self, slot: Slot, timing: Timing, length: Duration, triggers: usize, agreed: Option<usize>) -> usize {
        self.slots.retain(|earlier, _| (slot.saturating_sub(SLOTS)..slot).contains(earlier));
        let last = self.slots.values().next_back().copied().unwrap_or_default();
        self.measure(timing.now, length);
        // A slot that the operator skipped gives it no lead.
        let follows = self.slots.contains_key(&slot.saturating_sub(1));
        let spare = if follows { timing.spare(&last, length) } else { 0.0 };
        let own = self.capacity.map(|capacity| with_lead(capacity, spare));
        // Peers rely on an offer. Operators are often delayed together; if they all did less, the rest would waste work.
        let offered = if follows { last.offered.unwrap_or_default() } else { 0 };
        let is_in_reach =
            |agreed: &usize| *agreed <= offered || own.is_none_or(|own| *agreed as f64 <= SPREAD * own as f64);
        let quota = agreed.filter(is_in_reach).or(own).map(|quota| quota.max(MIN_QUOTA));
        let checked = quota.map_or(triggers, |quota| {
            tracing::debug!(slot, quota, capacity = self.capacity, own, agreed, spare, "this operator has a quota");
            triggers.min(last.triggers_to_check(quota))
        });
        let left_out = triggers - checked;
        self.slots.insert(slot, Counts { quota, spare, checked, left_out, ..Counts::default() });
        checked
    }

    /// Updates the capacity with the work since the last slot was planned.
    fn measure(&mut self, now: Instant, length: Duration) {
        if let Some(last) = self.slots.values_mut().next_back() {
            last.took_long = last.begun > BASE && self.meter.busy(now) > length.mul_f64(LONG);
        }
        let measured = self.meter.measure(now, length).max(MIN_QUOTA as f64);
        let mut recent =
            self.slots.values().rev().take(RECENT_SLOTS).map(|counts| counts.is_overloaded() || counts.took_long);
        let needed = if self.capacity.is_some() { 1 } else { OVERLOADED_SLOTS };
        let is_lasting = recent.clone().filter(|is_overloaded| *is_overloaded).count() >= needed;
        if !is_lasting {
            self.capacity = None;
            return;
        }
        // A slot with little work does not show what the operator can do.
        if recent.next() == Some(false) {
            return;
        }
        self.capacity = Some(match self.capacity {
            Some(old) if (old / SPREAD..old * SPREAD).contains(&measured) => old + WEIGHT * (measured - old),
            Some(old) => measured.clamp(old / MOST_FALL, old * MOST_RISE),
            None => measured,
        });
    }

    fn offer(&mut self, slot: Slot) -> Option<usize> {
        let counts = self.slots.get_mut(&slot).filter(|counts| counts.has_deferred())?;
        let capacity = self.capacity?;
        // The lead that this slot's work will leave.
        let spare = counts.spare.min(MOST_GAINED) + 1.0 - counts.admitted as f64 / capacity.max(1.0);
        counts.offered = Some(with_lead(capacity, spare));
        counts.offered
    }
}

#[cfg(test)]
mod tests;
