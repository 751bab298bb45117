//! Decides how many of a slot's occurrences a busy operator attempts, before it begins any.
//!
//! The quota is the operator's [capacity](crate::load::capacity) for one slot. It is a little less while the operator
//! is behind, and more while it is ahead. So an overloaded operator works like one that has just enough to do: it
//! starts early, works in large groups, and finishes its work. All operators take occurrences from the start of the
//! same [order](crate::pipeline::plan::due::Position). Overloaded ones also [agree](crate::load::offers) on the number.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::clock::Slot;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use crate::load::capacity::{Meter, Period};

/// How long before the next slot's pins are known the last occurrence should begin, in slots. A longer lead would
/// leave the processors idle. With a shorter one, a brief delay would make the work miss the performer's cut-off.
const LEAD: f64 = 0.15;
/// The same for an operator that works ahead. It has more occurrences in progress, and the last ones take longer.
const EARLY_LEAD: f64 = 0.35;
/// The part of a deviation from that lead that one slot corrects. More would make equal machines' quotas diverge.
const GAIN: f64 = 0.5;
/// A longer lead counts up to this much. The operations of a much larger quota would reach the chain late.
const MOST_GAINED: f64 = 0.3;
/// An operator that keeps up may attempt this multiple of its recent load or its capacity, if it can finish in time.
const HEADROOM: f64 = 1.3;
/// The part of the slot by which an operator that works ahead must finish. Using up a lead costs nothing, whereas
/// deferred work waits for several slots. Any later, the performer's cut-off would divide the work between ranks.
const IN_TIME: f64 = 0.7;
/// An operator follows an agreed quota up to this multiple of its own. Equal machines' measurements differ that much.
const STRETCH: f64 = 1.4;
/// The minimum quota: with less, only a slot's fixed overhead would be measured.
const MIN_QUOTA: usize = 8;
/// An operator checks this multiple of the triggers that it needs, because some are not due: in the first slot with a
/// quota, which may follow a single burst, and in later ones.
const FIRST_RESERVE: f64 = 2.0;
const RESERVE: f64 = 1.15;
/// The number of slots for which a slot's counts are relevant to the load.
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
    meter: Meter,
}

/// The counts of one slot.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    quota: Option<usize>,
    /// If at most this many are due, all are attempted in spite of the quota: that costs only lead.
    ceiling: usize,
    /// Whether operators have agreed on the quota.
    is_agreed: bool,
    /// The operator's offer for the next slot.
    offered: Option<usize>,
    planned: Option<Instant>,
    /// Whether pins are known before their slots.
    works_ahead: bool,
    /// The operator's [lead](Timing::spare) when the slot was planned.
    spare: f64,
    /// Workflows whose triggers were checked, and those that were left out.
    checked: usize,
    left_out: usize,
    /// Occurrences that were due, that were within the quota, and that began.
    due: usize,
    admitted: usize,
    begun: usize,
    last_begun: Option<Instant>,
    /// Admitted occurrences for which the chain had no room.
    skipped: usize,
}

impl Counts {
    /// The most occurrences to attempt, given the number known to be due.
    fn limit(&self) -> Option<usize> {
        let beyond = self.due.saturating_sub(self.ceiling);
        let ceiling = match beyond {
            _ if self.left_out > 0 => 0,
            1.. if self.is_agreed => 0,
            // Without a step, so that operators with nearly the same ceiling attempt nearly the same.
            _ => self.ceiling.saturating_sub(beyond),
        };
        self.quota.map(|quota| quota.max(ceiling))
    }

    fn admit(&mut self, due: usize) -> usize {
        self.due += due;
        let admitted = self.limit().map_or(due, |limit| due.min(limit.saturating_sub(self.admitted)));
        self.admitted += admitted;
        admitted
    }

    /// How many triggers the next slot checks to fill its quota. Checking all would halve throughput at ten times the load.
    fn triggers_to_check(&self, quota: usize) -> usize {
        let reserve = if self.has_deferred() { RESERVE } else { FIRST_RESERVE };
        // Infinite if none was due.
        (quota.saturating_add(MIN_QUOTA) as f64 * reserve * self.checked.max(self.due).max(1) as f64 / self.due as f64)
            as usize
    }

    fn have_all_begun(&self) -> bool {
        self.begun + self.skipped >= self.admitted
    }

    fn has_deferred(&self) -> bool {
        self.left_out > 0 || self.admitted < self.due
    }

    /// Whether time or the chain's room was short.
    fn is_limited(&self) -> bool {
        self.has_deferred() || self.skipped > 0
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
    /// How long before their slots pins are known, so that the operator can work ahead.
    pub ahead: Duration,
}

impl Timing {
    /// How much earlier than wanted the last slot's last occurrence began, in slots. Negative if the operator is
    /// behind.
    fn spare(&self, last: &Counts, length: Duration) -> f64 {
        let ready = last.last_begun.filter(|_| last.have_all_begun()).unwrap_or(self.now);
        let lead = (self.now + self.until_start).saturating_duration_since(ready);
        let ahead = self.ahead.div_duration_f64(length);
        let wanted = if self.ahead.is_zero() { LEAD } else { ahead + EARLY_LEAD };
        lead.div_duration_f64(length) - wanted
    }

    /// The time available for the slot's work, in slots, after the work `left` from the previous slot.
    fn time(&self, left: f64, length: Duration) -> f64 {
        let until = IN_TIME.max(1.0 - self.ahead.div_duration_f64(length));
        self.until_start.div_duration_f64(length) + until - left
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
    is_occurrence: bool,
    is_late: bool,
}

impl Work {
    /// Whether its time is spent waiting for a remote endpoint. Reset it before the work ends.
    pub(super) fn set_waiting(&self, is_waiting: bool) {
        self.quota.state().meter.set_waiting(is_waiting, Instant::now());
    }

    /// Records that its occurrence has missed the deadline for results. It then adds nothing to the capacity.
    pub(super) fn mark_late(&mut self) {
        self.is_late = true;
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        let meter = &mut self.quota.state().meter;
        if self.is_late {
            meter.end_late(Instant::now());
        } else {
            meter.end(self.is_occurrence, Instant::now());
        }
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

    /// Returns how many of `due` further due occurrences are attempted.
    pub fn admit(&self, slot: Slot, due: usize) -> usize {
        let mut state = self.state();
        let Some(counts) = state.slots.get_mut(&slot) else { return due };
        let admitted = counts.admit(due);
        metrics::gauge!("ditto_operator_quota").set(counts.limit().unwrap_or_default() as f64);
        admitted
    }

    /// This operator's offer for the slot after a planned one, if that one defers work. The offer is binding.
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

    /// Whether the operator can work ahead around this slot.
    pub(super) fn works_ahead(&self, slot: Slot) -> bool {
        self.state().slots.get(&slot).is_some_and(|counts| counts.works_ahead)
    }

    /// An admitted occurrence does not begin, because the chain has no room for it.
    pub(super) fn skip(&self, slot: Slot) {
        if let Some(counts) = self.state().slots.get_mut(&slot) {
            counts.skipped += 1;
            if counts.have_all_begun() {
                self.begun.notify_waiters();
            }
        }
    }

    /// Whether a slot's quota defers work.
    pub fn has_deferred(&self, slot: Slot) -> bool {
        self.state().slots.get(&slot).is_some_and(Counts::has_deferred)
    }

    /// Whether a recent slot deferred work, for lack of time or of room on the chain.
    pub fn has_recently_deferred(&self) -> bool {
        self.state().slots.values().any(Counts::is_limited)
    }

    /// Whether a slot had more work than time.
    pub fn is_overloaded(&self, slot: Slot) -> bool {
        self.state().slots.get(&slot).is_some_and(Counts::is_overloaded)
    }

    /// The occurrences that this operator does in the time of a slot, while it has a quota.
    pub fn capacity(&self) -> Option<f64> {
        self.state().meter.capacity
    }

    /// Waits until all of a planned slot's quota has begun. Never ends if the slot had time for everything.
    pub async fn used_up(&self, slot: Slot) {
        loop {
            let begun = self.begun.notified();
            if self.state().slots.get(&slot).is_some_and(|of| of.is_limited() && of.have_all_begun()) {
                return;
            }
            begun.await;
        }
    }

    fn work(self: &Arc<Self>, is_occurrence: bool) -> Work {
        self.state().meter.begin(is_occurrence, Instant::now());
        Work { quota: self.clone(), is_occurrence, is_late: false }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn open(&mut self, slot: Slot, timing: Timing, length: Duration, triggers: usize, agreed: Option<usize>) -> usize {
        self.slots.retain(|earlier, _| (slot.saturating_sub(SLOTS)..slot).contains(earlier));
        let last = self.slots.values().next_back().copied().unwrap_or_default();
        let most_done = most_done(self.slots.values());
        // If the last slot only waited for an endpoint, this one can do what those before it did.
        let least = if self.meter.capacity.is_none() && last.is_overloaded() { most_done } else { 0 };
        let capacity = self.measure(&last, timing.now, length);
        let left = capacity.map_or(0.0, |capacity| self.meter.left() / capacity.max(MIN_QUOTA as f64));
        // A slot that the operator skipped gives it no lead.
        let follows = self.slots.contains_key(&slot.saturating_sub(1));
        let spare = if follows { timing.spare(&last, length) } else { 0.0 };
        let own = capacity.map(|capacity| with_lead(capacity, spare).max(least));
        let ceiling = capacity.map_or(0, |capacity| {
            let wanted = if last.is_overloaded() { capacity } else { HEADROOM * capacity.max(most_done as f64) };
            with_lead(capacity, spare).max(wanted.min(capacity * timing.time(left, length)) as usize)
        });
        // Peers rely on an offer. Operators are often delayed together; if they all did less, the rest would waste work.
        let offered = last.offered.filter(|_| follows).unwrap_or_default();
        let is_in_reach =
            |agreed: &usize| *agreed <= offered || own.is_none_or(|own| *agreed as f64 <= STRETCH * own as f64);
        let agreed = agreed.filter(is_in_reach);
        let quota = agreed.or(own).map(|quota| quota.max(MIN_QUOTA));
        let checked = quota.map_or(triggers, |quota| {
            tracing::debug!(slot, quota, ceiling, capacity, own, agreed, spare, "this operator has a quota");
            triggers.min(last.triggers_to_check(quota.max(ceiling)))
        });
        let (planned, left_out) = (Some(timing.now), triggers - checked);
        let is_agreed = agreed.is_some();
        self.slots.insert(
            slot,
            Counts {
                quota,
                ceiling,
                is_agreed,
                planned,
                works_ahead: !timing.ahead.is_zero(),
                spare,
                checked,
                left_out,
                ..Counts::default()
            },
        );
        checked
    }

    /// The capacity after the last slot's work.
    fn measure(&mut self, last: &Counts, now: Instant, length: Duration) -> Option<f64> {
        let period = Period {
            passed: last.planned.map_or(length, |planned| now.saturating_duration_since(planned)),
            begun: last.begun,
            is_overloaded: last.is_overloaded(),
            most_before: most_done(self.slots.values().rev().skip(1)),
        };
        self.meter.measure(period, now, length);
        self.meter.capacity
    }

    fn offer(&mut self, slot: Slot) -> Option<usize> {
        let (counts, capacity) =
            (self.slots.get_mut(&slot).filter(|counts| counts.has_deferred())?, self.meter.capacity?);
        // The lead that this slot's work will leave.
        let spare = counts.spare.min(MOST_GAINED) + 1.0 - counts.admitted as f64 / capacity.max(1.0);
        counts.offered = Some(with_lead(capacity, spare));
        counts.offered
    }
}

/// The most occurrences in any slot that was not overloaded.
fn most_done<'a>(slots: impl Iterator<Item = &'a Counts>) -> usize {
    slots.filter(|counts| !counts.is_overloaded()).map(|counts| counts.begun).max().unwrap_or_default()
}

#[cfg(test)]
mod tests;
