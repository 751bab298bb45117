//! The rate of requests to an endpoint: a token bucket, whose rate is the configured one or follows the refusals.
//!
//! Providers weigh methods differently and share a limit among clients, so no rate stays right. After a refusal, the rate
//! begins below the one that the endpoint has recently served. It then grows with the cube of time, as in TCP CUBIC.
//!
//! The rate begins at 80% of the served one, and at no less than 25 requests a second. It doubles in five seconds, and
//! the limit is forgotten after 30 seconds.

use std::num::NonZeroU32;
use std::time::{Duration, Instant};

/// The share of the served rate with which requests continue after a refusal.
const DECREASE: f64 = 0.8;
/// Requests per second with which an operator still follows a chain. Pauses enforce lower limits.
const LEAST_RATE: f64 = 25.0;
/// The rate has doubled after this many seconds, so a busy client is refused about once in that time.
const DOUBLING_SECONDS: f64 = 5.0;
/// By then, the rate has grown more than two hundredfold.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(30);
/// The served rate is averaged over about this many seconds, which covers the bursts of a short slot.
const AVERAGE_SECONDS: f64 = 2.0;

#[derive(Clone, Copy, Debug)]
struct Lowered {
    rate: f64,
    since: Instant,
}

#[derive(Debug)]
pub(super) struct Pace {
    configured: Option<NonZeroU32>,
    lowered: Option<Lowered>,
    /// The tokens that the bucket lacks. It holds those of one second.
    used: f64,
    /// The moving average of answered requests per second.
    served: f64,
    updated: Instant,
}

impl Pace {
    pub(super) fn new(configured: Option<NonZeroU32>, now: Instant) -> Self {
        Self { configured, lowered: None, used: 0.0, served: 0.0, updated: now }
    }

    /// Requests per second; `None` without a limit.
    pub(super) fn rate(&self, now: Instant) -> Option<f64> {
        let learned = self.lowered(now).map(|Lowered { rate, since }| {
            let doublings = now.duration_since(since).as_secs_f64() / DOUBLING_SECONDS;
            rate * (1.0 + doublings.powi(3))
        });
        let configured = self.configured.map(|rate| f64::from(rate.get()));
        learned.into_iter().chain(configured).reduce(f64::min)
    }

    /// Takes the tokens for a batch, or returns how long it has to wait.
    pub(super) fn take(&mut self, requests: usize, now: Instant) -> Result<(), Duration> {
        self.update(now);
        let Some(rate) = self.rate(now) else { return Ok(()) };
        let requests = requests as f64;
        let missing = self.used + requests.min(rate) - rate;
        if missing > 0.0 {
            // Timers have a resolution of a millisecond.
            return Err(Duration::from_secs_f64(missing / rate) + Duration::from_millis(1));
        }
        self.used += requests;
        Ok(())
    }

    /// Whether the bucket is at least half full.
    pub(super) fn has_spare(&mut self, now: Instant) -> bool {
        self.update(now);
        self.rate(now).is_none_or(|rate| self.used <= rate / 2.0)
    }

    pub(super) fn answered(&mut self, requests: usize, now: Instant) {
        self.update(now);
        self.served += requests as f64 / AVERAGE_SECONDS;
    }

    /// Lowers the rate, and empties the bucket. Returns whether this is the first refusal for a while.
    pub(super) fn refused(&mut self, now: Instant) -> bool {
        self.update(now);
        let is_first = self.lowered(now).is_none();
        self.lowered = Some(Lowered { rate: (self.served * DECREASE).max(LEAST_RATE), since: now });
        self.used = self.rate(now).unwrap_or_default();
        is_first
    }

    fn lowered(&self, now: Instant) -> Option<Lowered> {
        self.lowered.filter(|lowered| now.duration_since(lowered.since) < FORGOTTEN_AFTER)
    }

    fn update(&mut self, now: Instant) {
        let seconds = now.duration_since(self.updated).as_secs_f64();
        self.used = self.rate(now).map_or(0.0, |rate| (self.used - rate * seconds).max(0.0));
        self.served *= (-seconds / AVERAGE_SECONDS).exp();
        self.updated = self.updated.max(now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECONDS: u32 = 120;

    /// Sends as many requests as the pace allows to an endpoint with a limit. Returns the answered and the refused ones.
    fn saturate(pace: &mut Pace, limit: u32) -> (u32, u32) {
        let began = pace.updated;
        let mut endpoint = Pace::new(NonZeroU32::new(limit), began);
        let mut answered = 0;
        let mut refused = 0;
        for tick in 0..SECONDS * 1_000 {
            let now = began + Duration::from_millis(tick.into());
            while pace.take(1, now).is_ok() {
                if endpoint.take(1, now).is_ok() {
                    pace.answered(1, now);
                    answered += 1;
                } else {
                    pace.refused(now);
                    refused += 1;
                }
            }
        }
        (answered, refused)
    }

    #[test]
    fn a_busy_client_uses_an_unknown_limit_with_few_refusals() {
        for limit in [50, 400] {
            let mut pace = Pace::new(None, Instant::now());
            let (answered, refused) = saturate(&mut pace, limit);
            assert!(answered >= limit * SECONDS * 9 / 10, "{answered} at {limit}");
            assert!(refused <= answered / 50, "{refused} of {answered}");
            assert!(pace.rate(pace.updated + FORGOTTEN_AFTER).is_none());
        }
    }

    #[test]
    fn a_configured_rate_is_an_upper_bound() {
        let mut pace = Pace::new(NonZeroU32::new(10), Instant::now());
        pace.refused(pace.updated);
        let (answered, refused) = saturate(&mut pace, 50);
        assert!((9 * SECONDS..=10 * SECONDS).contains(&answered), "{answered}");
        assert_eq!(refused, 0);
        assert!(!pace.has_spare(pace.updated));
    }
}
