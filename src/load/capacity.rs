//! Measures how many occurrences an operator can do in the time of a slot, for its [quota](crate::load::quota).

use std::time::{Duration, Instant};

/// The average progress of an occurrence that is in progress.
const AVERAGE_PROGRESS: f64 = 0.5;
/// With fewer occurrences in progress, time counts only in part: the operator waits for slow ones and could do more.
const FULL_CONCURRENCY: usize = 4;
/// The part of the wait for a remote endpoint that counts as busy. More runs would share it, so in full it would keep
/// the quota at its minimum.
const WAITING: f64 = 0.6;
/// The weight of a slot's busy time in the capacity. Operations end in groups, so a count is off by up to a fifth.
const WEIGHT: f64 = 0.25;
/// A faster slot counts this many times as much, because the first slots of a burst also check all triggers and load state.
const RISE: f64 = 2.0;
/// An operator that was busy for more than this part of the time, with at least [`MIN_OCCURRENCES`], is near its
/// limit. It gets a quota before it is overloaded, because a burst would cost it several slots. With fewer
/// occurrences, it may only have waited for a slow one.
const BUSY: f64 = 0.6;
const MIN_OCCURRENCES: usize = 24;
/// The speed in a process's first slot with work may be only this part of that in later ones: it also compiles code and loads contracts.
const COLD: f64 = 0.6;

/// Counts an operator's work, and the time that it takes.
#[derive(Debug, Default)]
pub(crate) struct Meter {
    /// Occurrences in the time of a slot. `None` while the operator is far from its limit.
    pub capacity: Option<f64>,
    /// The instant up to which time is counted.
    counted: Option<Instant>,
    /// The plans in progress.
    plans: usize,
    /// The occurrences in progress, now and at the last measurement.
    in_progress: usize,
    was_in_progress: usize,
    /// Those in progress that have taken no longer than their requests to a remote endpoint.
    waiting: usize,
    /// The busy time, and the occurrences that ended in time, since the last measurement.
    busy: Duration,
    done: usize,
    /// Whether an occurrence had ended before the last measurement.
    is_warm: bool,
    /// Whether the capacity is based on the first busy slot alone. The next measurement replaces it.
    is_guess: bool,
}

/// The slot that is measured.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Period {
    /// The time since it was planned.
    pub passed: Duration,
    /// The occurrences that began.
    pub begun: usize,
    /// Whether it had more work than time.
    pub is_overloaded: bool,
    /// The most occurrences in a recent earlier slot that was not overloaded.
    pub most_before: usize,
}

impl Meter {
    /// A plan or an occurrence begins.
    pub fn begin(&mut self, is_occurrence: bool, now: Instant) {
        self.count_time(now);
        *self.count_of(is_occurrence) += 1;
    }

    /// A plan or an occurrence ends.
    pub fn end(&mut self, is_occurrence: bool, now: Instant) {
        self.count_time(now);
        self.done += usize::from(is_occurrence);
        let count = self.count_of(is_occurrence);
        *count = count.saturating_sub(1);
    }

    /// An occurrence ends without a usable result. Its time counts, but it does not.
    pub fn end_late(&mut self, now: Instant) {
        self.count_time(now);
        self.in_progress = self.in_progress.saturating_sub(1);
    }

    /// An occurrence in progress begins or ceases to count as waiting.
    pub fn set_waiting(&mut self, is_waiting: bool, now: Instant) {
        self.count_time(now);
        self.waiting = self.waiting.saturating_add_signed(if is_waiting { 1 } else { -1 });
    }

    /// The work that has begun and is not done, in occurrences.
    pub fn left(&self) -> f64 {
        (1.0 - AVERAGE_PROGRESS) * self.in_progress as f64
    }

    /// Adapts the capacity to the work since the last measurement. `length` is that of a slot.
    pub fn measure(&mut self, period: Period, now: Instant, length: Duration) {
        self.count_time(now);
        let (busy, done) = (std::mem::take(&mut self.busy), std::mem::take(&mut self.done));
        let more_in_progress =
            self.in_progress as f64 - std::mem::replace(&mut self.was_in_progress, self.in_progress) as f64;
        let cold = if self.is_warm || period.is_overloaded { 1.0 } else { COLD };
        let was_guess = std::mem::replace(&mut self.is_guess, !self.is_warm);
        self.is_warm |= done > 0;
        let used = if busy < period.passed { busy.div_duration_f64(period.passed) } else { 1.0 };
        let is_near_limit = used > BUSY && period.begun >= MIN_OCCURRENCES;
        // Without a capacity, earlier slots had time to spare.
        let before = period.most_before as f64 / BUSY;
        if !period.is_overloaded && !is_near_limit {
            self.capacity = None;
            return;
        }
        if busy.is_zero() {
            self.capacity.get_or_insert(before);
            return;
        }
        let busy = busy.div_duration_f64(length);
        // With time to spare, an operator waits less for its node, and its work does not compete with its votes. So at its limit it
        // may be slower than it seems: the capacity lies between two bounds, which are equal when it was busy all the time.
        let most = (done as f64 + AVERAGE_PROGRESS * more_in_progress).max(0.0) / busy / cold;
        // A quota that defers work and leaves much time is far too low, as after a stalled endpoint, and has to rise quickly.
        let least = if period.is_overloaded && used < BUSY { most } else { most * used.sqrt().max(BUSY) };
        let weight = WEIGHT * busy.min(2.0);
        self.capacity = Some(match self.capacity {
            Some(known) if was_guess => known.max(least).min(most),
            Some(known) if known < least => known + (RISE * weight + 1.0 - used).min(1.0) * (least - known),
            Some(known) => known - weight * (known - most).max(0.0),
            // A single slow slot may have waited for an endpoint.
            None if period.is_overloaded => least.max(before),
            None => least.max(least.midpoint(before)),
        });
    }

    fn count_of(&mut self, is_occurrence: bool) -> &mut usize {
        if is_occurrence { &mut self.in_progress } else { &mut self.plans }
    }

    fn count_time(&mut self, now: Instant) {
        let since = self.counted.unwrap_or(now);
        let share = |count: usize| count.min(FULL_CONCURRENCY) as f64 / FULL_CONCURRENCY as f64;
        let of_runs = share(self.in_progress.saturating_sub(self.waiting)).max(WAITING * share(self.waiting));
        let part = if self.plans > 0 { 1.0 } else { of_runs };
        self.busy += now.saturating_duration_since(since).mul_f64(part);
        self.counted = Some(since.max(now));
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const SLOT: Duration = Duration::from_secs(2);

    impl Meter {
        /// Runs `count` occurrences together, from one instant to another.
        pub(crate) fn work(&mut self, count: usize, from: Instant, to: Instant) {
            (0..count).for_each(|_| self.begin(true, from));
            (0..count).for_each(|_| self.end(true, to));
        }

        /// The occurrences that ended since the last measurement, and the plans and occurrences in progress.
        pub(crate) fn counts(&self) -> (usize, usize) {
            (self.done, self.plans + self.in_progress)
        }
    }

    fn overloaded(begun: usize) -> Period {
        Period { passed: SLOT, begun, is_overloaded: true, most_before: 0 }
    }

    /// The capacity after slots in each of which `count` occurrences took this part of the time.
    fn after(capacity: f64, slots: u32, count: usize, part: f64) -> f64 {
        let (mut meter, zero) = (Meter { capacity: Some(capacity), is_warm: true, ..Meter::default() }, Instant::now());
        for start in (0..slots).map(|slot| zero + SLOT * slot) {
            meter.work(count, start, start + SLOT.mul_f64(part));
            meter.measure(overloaded(count), start + SLOT, SLOT);
        }
        meter.capacity.unwrap().round()
    }

    #[test]
    fn time_to_spare_raises_the_capacity_soon_but_not_to_the_speed_that_it_suggests() {
        assert!((75.0..80.0).contains(&after(40.0, 3, 64, 0.64)));
        assert!((79.0..=80.0).contains(&after(40.0, 30, 64, 0.64)), "at that speed it would do 100");
        assert!((90.0..91.0).contains(&after(90.0, 30, 64, 0.64)), "nothing contradicts a capacity between the two");
        assert!((100.0..=101.0).contains(&after(200.0, 30, 64, 0.64)));
    }

    #[test]
    fn a_quota_that_leaves_half_of_each_slot_idle_recovers_within_seven_slots() {
        let recovered = (0..7).fold(32.0, |capacity, _| after(capacity, 1, capacity as usize, 0.5));
        assert!(recovered > 1_500.0, "{recovered}");
    }

    #[test]
    fn an_occurrence_in_progress_at_a_measurement_counts_for_both_slots() {
        let (mut meter, zero) = (Meter { is_warm: true, ..Meter::default() }, Instant::now());
        (0..100).for_each(|_| meter.begin(true, zero));
        meter.measure(overloaded(100), zero + SLOT, SLOT);
        assert_eq!((meter.capacity, meter.left() as usize), (Some(50.0), 50));
        (0..100).for_each(|_| meter.end(true, zero + SLOT * 2));
        meter.measure(overloaded(0), zero + SLOT * 2, SLOT);
        assert_eq!((meter.capacity, meter.left() as usize), (Some(50.0), 0));
    }

    #[test]
    fn a_slow_workflow_does_not_bring_an_operator_near_its_limit() {
        for (slow, is_near_limit) in [(1, false), (FULL_CONCURRENCY, true)] {
            let (mut meter, zero) = (Meter::default(), Instant::now());
            meter.work(30, zero, zero + SLOT / 10);
            meter.work(slow, zero + SLOT / 10, zero + SLOT);
            meter.measure(Period { is_overloaded: false, ..overloaded(30) }, zero + SLOT, SLOT);
            assert_eq!(meter.capacity.is_some(), is_near_limit, "{slow}");
        }
    }
}
