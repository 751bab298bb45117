//! Measures an endpoint's distance.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;

/// Enough answers to include a poll for the head, which costs a node almost nothing.
const SAMPLES: usize = 16;

/// The durations of the last answers.
#[derive(Debug, Default)]
pub(super) struct RoundTrips(Mutex<VecDeque<Duration>>);

impl RoundTrips {
    pub(super) fn record(&self, duration: Duration) {
        let mut samples = self.0.lock();
        if samples.len() == SAMPLES {
            samples.pop_front();
        }
        samples.push_back(duration);
    }

    /// The minimum, so that slow calls do not count as distance. Zero before the first answer.
    pub(super) fn shortest(&self) -> Duration {
        self.0.lock().iter().min().copied().unwrap_or_default()
    }
}
