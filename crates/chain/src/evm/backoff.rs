//! Backs off from local execution while nodes do not deliver state. Calls wait for each attempt, up to the request
//! timeout, so a node that runs calls well but limits large requests would otherwise cost slots.

use std::time::{Duration, Instant};

use ditto_daemon::backoff::Exponential;
use parking_lot::Mutex;

/// Consecutive failures before the first back-off: a block may be reorganised away, or a node restarted.
const FAILURES: u32 = 3;
/// The back-off in seconds, up to three quarters of an hour.
const SECONDS: Exponential = Exponential { first: 10, longest: 2_560 };

/// The back-off after failed state loads.
#[derive(Debug, Default)]
pub(super) struct Backoff(Mutex<Loads>);

#[derive(Debug, Default)]
struct Loads {
    /// Failures since the last success.
    failures: u32,
    until: Option<Instant>,
}

impl Backoff {
    pub(crate) fn is_active(&self, now: Instant) -> bool {
        self.0.lock().until.is_some_and(|until| until > now)
    }

    /// Records whether a load succeeded. Returns the length of the back-off, if one begins.
    pub(crate) fn record(&self, succeeded: bool, now: Instant) -> Option<Duration> {
        let mut loads = self.0.lock();
        if succeeded {
            *loads = Loads::default();
            return None;
        }
        // Loads that fail together count as one.
        if loads.until.is_some_and(|until| until > now) {
            return None;
        }
        loads.failures = loads.failures.saturating_add(1);
        let backoff = Duration::from_secs(SECONDS.delay(loads.failures.checked_sub(FAILURES)?));
        loads.until = Some(now + backoff);
        Some(backoff)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_failures_lengthen_the_backoff_and_a_success_resets_it() {
        let (backoff, mut now) = (Backoff::default(), Instant::now());
        assert_eq!([false, false].map(|succeeded| backoff.record(succeeded, now)), [None; 2]);
        assert!(!backoff.is_active(now));
        for seconds in [10, 20, 40] {
            assert_eq!(backoff.record(false, now), Some(Duration::from_secs(seconds)));
            assert_eq!(backoff.record(false, now), None, "it began already");
            assert!(backoff.is_active(now));
            now += Duration::from_secs(seconds);
            assert!(!backoff.is_active(now));
        }
        assert_eq!([true, false, false].map(|succeeded| backoff.record(succeeded, now)), [None; 3]);
        assert_eq!(backoff.record(false, now), Some(Duration::from_secs(10)));
    }
}
