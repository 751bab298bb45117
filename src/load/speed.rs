//! Measures how fast runs begin while they have to wait for a resource of this machine.

use std::time::{Duration, Instant};

/// Runs that begin within this time of a wait have shared it.
const TOGETHER: Duration = Duration::from_millis(10);

/// A moving average of runs per second of waiting.
#[derive(Debug, Default)]
pub(super) struct Speed {
    runs: f64,
    seconds: f64,
    /// When a run last stopped waiting.
    last_wait: Option<Instant>,
    last_run: Option<Instant>,
}

impl Speed {
    /// Records a run that has begun after this wait. Older runs fade within a `window` of waiting.
    pub(super) fn record(&mut self, now: Instant, waited: Duration, window: Duration) {
        self.last_run = Some(now);
        if !waited.is_zero() {
            self.last_wait = Some(now);
        }
        if self.last_wait.is_some_and(|last| now - last <= TOGETHER) {
            let kept = (-waited.div_duration_f64(window)).exp();
            self.runs = self.runs * kept + 1.0;
            self.seconds = self.seconds * kept + waited.as_secs_f64();
        }
    }

    /// The runs in a second. Infinite if none has had to wait in the `recent` past, and `None` if none has begun then.
    pub(super) fn per_second(&self, now: Instant, recent: Duration) -> Option<f64> {
        let is_recent = |at: Option<Instant>| at.is_some_and(|at| now - at < recent);
        if is_recent(self.last_wait) {
            return Some(self.runs / self.seconds);
        }
        is_recent(self.last_run).then_some(f64::INFINITY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW: Duration = Duration::from_secs(2);
    const RECENT: Duration = Duration::from_secs(8);

    #[test]
    fn only_runs_that_have_waited_measure_the_speed() {
        let mut now = Instant::now();
        let mut speed = Speed::default();
        assert_eq!(speed.per_second(now, RECENT), None);
        speed.record(now, Duration::ZERO, WINDOW);
        assert_eq!(speed.per_second(now, RECENT), Some(f64::INFINITY));

        // Four runs begin after each wait of 100 ms.
        let wait = Duration::from_millis(100);
        for _ in 0..50 {
            now += wait;
            for waited in [wait, Duration::ZERO, Duration::ZERO, Duration::ZERO] {
                speed.record(now, waited, WINDOW);
            }
        }
        let measured = speed.per_second(now, RECENT);
        assert_eq!(measured.map(f64::round), Some(40.0));
        speed.record(now + WINDOW, Duration::ZERO, WINDOW);
        assert_eq!(speed.per_second(now + WINDOW, RECENT), measured);
        assert_eq!(speed.per_second(now + RECENT, RECENT), Some(f64::INFINITY));
        assert_eq!(speed.per_second(now + WINDOW + RECENT, RECENT), None);
    }
}
