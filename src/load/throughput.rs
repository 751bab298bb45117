//! Measures how many runs an operator finishes in the time in which it is busy.

use std::time::{Duration, Instant};

/// The average progress of a run that is in progress.
const AVERAGE_PROGRESS: f64 = 0.5;
/// With fewer runs, time counts only in part: the operator waits for slow ones and could do more.
const FULL_CONCURRENCY: usize = 4;
/// A shorter busy time than this part of a slot is too short to measure.
const LEAST_BUSY: f64 = 0.1;

/// The work in progress.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct InProgress {
    /// Plans, and waits for a resource. The operator is busy during each.
    pub others: usize,
    pub runs: usize,
}

/// Counts an operator's work, and the time that it takes.
#[derive(Debug, Default)]
pub(super) struct Meter {
    pub in_progress: InProgress,
    /// The runs that ended in time since the last measurement.
    pub done: usize,
    busy: Duration,
    /// The runs in progress at the last measurement.
    left: usize,
    /// The instant up to which time is counted.
    counted: Option<Instant>,
}

impl Meter {
    /// Adds the busy time up to `now`, and returns the work in progress for the caller to update.
    pub fn at(&mut self, now: Instant) -> &mut InProgress {
        let InProgress { others, runs } = self.in_progress;
        let working = if others > 0 { FULL_CONCURRENCY } else { runs.min(FULL_CONCURRENCY) };
        let since = self.counted.unwrap_or(now);
        self.busy += now.saturating_duration_since(since).mul_f64(working as f64 / FULL_CONCURRENCY as f64);
        self.counted = Some(since.max(now));
        &mut self.in_progress
    }

    /// The busy time since the last measurement.
    pub fn busy(&mut self, now: Instant) -> Duration {
        self.at(now);
        self.busy
    }

    /// The runs per busy slot since the last measurement. `length` is that of a slot.
    pub fn measure(&mut self, now: Instant, length: Duration) -> f64 {
        let left = self.at(now).runs;
        let more_in_progress = left as f64 - std::mem::replace(&mut self.left, left) as f64;
        let work = std::mem::take(&mut self.done) as f64 + AVERAGE_PROGRESS * more_in_progress;
        work.max(0.0) / std::mem::take(&mut self.busy).div_duration_f64(length).max(LEAST_BUSY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SLOT: Duration = Duration::from_secs(2);

    #[test]
    fn a_run_in_progress_at_a_measurement_counts_for_both_slots() {
        let mut meter = Meter::default();
        let zero = Instant::now();
        meter.at(zero).runs = 100;
        assert_eq!(meter.measure(zero + SLOT, SLOT) as usize, 50);
        meter.at(zero + SLOT * 2).runs = 0;
        meter.done = 100;
        assert_eq!(meter.measure(zero + SLOT * 2, SLOT) as usize, 50);
    }
}
