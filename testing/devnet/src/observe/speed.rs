//! Measures how fast the machine is. A virtual one shares its cores, and its speed may halve from one minute to the next.
//!
//! The benchmark is fixed work that does not depend on the load: BLS signatures per second of CPU time.

use std::hint::black_box;
use std::time::Duration;

use ditto_protocol::bls::{Purpose, SecretKey};
use rustix::time::{ClockId, clock_gettime};

/// The signatures since the speed was last taken.
#[derive(Debug, Default)]
pub struct Speed {
    signatures: u32,
    took: Duration,
}

impl Speed {
    /// Signs once, which takes about half a millisecond.
    pub fn sample(&mut self) {
        let Ok(key) = SecretKey::derive(&[1; 32]) else { return };
        let began = thread_time();
        black_box(key.sign(&[0; 32], Purpose::Vote));
        self.took += thread_time().saturating_sub(began);
        self.signatures += 1;
    }

    /// Signatures in a second of processor time, or 0 if there were none. The next measurement begins.
    pub fn take(&mut self) -> f64 {
        let Self { signatures, took } = std::mem::take(self);
        f64::from(signatures) / took.as_secs_f64().max(f64::MIN_POSITIVE)
    }
}

/// The processor time that this thread has used.
fn thread_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_measurement_has_its_own_samples() {
        let mut speed = Speed::default();
        speed.sample();
        assert!(speed.take() > 0.0);
        assert_eq!(speed.take().to_bits(), 0);
    }
}
