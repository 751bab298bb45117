//! Measures an endpoint's round-trip time.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Long enough to include an answer that did not queue at a busy node. Two periods are kept.
const PERIOD: Duration = Duration::from_secs(5);
/// The average follows about this many answers.
const AVERAGED: u32 = 8;

/// The shortest durations of recent answers.
#[derive(Debug, Default)]
pub(super) struct RoundTrips(Mutex<Option<Minima>>);

#[derive(Clone, Copy, Debug)]
struct Minima {
    /// The start of the current period.
    since: Instant,
    current: Duration,
    previous: Duration,
    average: Duration,
}

impl RoundTrips {
    pub(super) fn record(&self, duration: Duration, now: Instant) {
        let mut minima = self.0.lock();
        let average = minima.map_or(duration, |last| (last.average * (AVERAGED - 1) + duration) / AVERAGED);
        *minima = Some(match *minima {
            Some(last) if now < last.since + PERIOD => Minima { current: last.current.min(duration), average, ..last },
            last => {
                Minima { since: now, current: duration, previous: last.map_or(duration, |last| last.current), average }
            }
        });
    }

    /// How much longer than the minimum recent answers took, on average.
    pub(super) fn queueing(&self) -> Duration {
        let average = self.0.lock().map_or(Duration::ZERO, |minima| minima.average);
        average.saturating_sub(self.shortest())
    }

    /// The minimum, so that slow calls and queues do not count as network latency. Zero before the first answer.
    pub(super) fn shortest(&self) -> Duration {
        self.0.lock().map_or(Duration::ZERO, |minima| minima.current.min(minima.previous))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_of_slow_answers_is_not_distance_but_lasting_ones_are() {
        let near = Duration::from_millis(2);
        let far = Duration::from_millis(300);
        let start = Instant::now();
        let round_trips = RoundTrips::default();
        round_trips.record(near, start);
        for _ in 0..1_000 {
            round_trips.record(far, start + PERIOD);
        }
        assert_eq!(round_trips.shortest(), near);
        assert!(round_trips.queueing() > far - 2 * near);
        round_trips.record(far, start + 2 * PERIOD);
        assert_eq!(round_trips.shortest(), far);
    }
}
