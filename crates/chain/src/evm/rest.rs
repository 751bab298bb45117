//! Leaves calls to nodes that do not deliver state. Each attempt may take as long as a request may, and calls wait for it: a node
//! that runs calls well must not cost slots because it has limits for large ones.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Failures in a row before the first rest: a block may be reorganised away, and a node restarted.
const FAILURES: u32 = 3;
/// The first rest. Each failure after it doubles the next one.
const FIRST: Duration = Duration::from_secs(10);
/// Doublings at most, up to three quarters of an hour.
const DOUBLINGS: u32 = 8;

/// How loading state went.
#[derive(Debug, Default)]
pub(super) struct Rest(Mutex<Loads>);

#[derive(Debug, Default)]
struct Loads {
    /// Failures since the last success.
    failures: u32,
    until: Option<Instant>,
}

impl Rest {
    pub fn is_on(&self, now: Instant) -> bool {
        self.lock().until.is_some_and(|until| until > now)
    }

    /// Notes whether state came. Returns the rest that begins.
    pub fn note(&self, came: bool, now: Instant) -> Option<Duration> {
        let mut loads = self.lock();
        if came {
            *loads = Loads::default();
            return None;
        }
        // Loads that fail together count as one.
        if loads.until.is_some_and(|until| until > now) {
            return None;
        }
        loads.failures = loads.failures.saturating_add(1);
        let rest = FIRST * 2_u32.pow(loads.failures.checked_sub(FAILURES)?.min(DOUBLINGS));
        loads.until = Some(now + rest);
        Some(rest)
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, Loads> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_failures_lead_to_longer_rests_and_a_success_ends_them() {
        let (rest, mut now) = (Rest::default(), Instant::now());
        assert_eq!([false, false].map(|came| rest.note(came, now)), [None; 2]);
        assert!(!rest.is_on(now));
        for seconds in [10, 20, 40] {
            assert_eq!(rest.note(false, now), Some(Duration::from_secs(seconds)));
            assert_eq!(rest.note(false, now), None, "it began already");
            assert!(rest.is_on(now));
            now += Duration::from_secs(seconds);
            assert!(!rest.is_on(now));
        }
        assert_eq!([true, false, false].map(|came| rest.note(came, now)), [None; 3]);
        assert_eq!(rest.note(false, now), Some(FIRST));
    }
}
