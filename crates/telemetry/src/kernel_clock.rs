//! The kernel's view of its clock: whether it is synchronised, and its estimated error.

use metrics::{Unit, describe_gauge, gauge};

/// The state of the kernel's clock (`adjtimex(2)`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KernelClock {
    /// A time service of this machine, or of its host, synchronises the clock.
    pub synchronised: bool,
    /// The estimated error, in microseconds.
    pub max_error_us: u64,
}

impl KernelClock {
    /// Reads the state without changing it.
    ///
    /// # Errors
    /// When the kernel does not reveal it, as in some containers.
    pub fn read() -> std::io::Result<Self> {
        // SAFETY: all zero is a valid `timex`, which has only integer fields; with modes 0, nothing is set.
        let mut timex: libc::timex = unsafe { std::mem::zeroed() };
        // SAFETY: `timex` outlives the call, which only writes to it.
        let state = unsafe { libc::adjtimex(&mut timex) };
        if state < 0 {
            return Err(std::io::Error::last_os_error());
        }
        let synchronised = state != libc::TIME_ERROR && timex.status & libc::STA_UNSYNC == 0;
        Ok(Self { synchronised, max_error_us: u64::try_from(timex.maxerror).unwrap_or_default() })
    }
}

pub(super) fn describe() {
    describe_gauge!(
        "ditto_clock_synchronised",
        Unit::Count,
        "1 if the kernel reports a synchronised clock (NTP). 0 is normal in a VM whose host keeps the time."
    );
    describe_gauge!(
        "ditto_clock_max_error_seconds",
        Unit::Seconds,
        "The kernel's estimate of the clock's error. Operators ignore proposals that are 0.2 s early."
    );
}

/// Updates the metrics; they keep their last values where the kernel reveals nothing.
#[allow(clippy::cast_precision_loss)] // the error is far below 2^53 microseconds
pub(super) fn measure() {
    if let Ok(clock) = KernelClock::read() {
        gauge!("ditto_clock_synchronised").set(if clock.synchronised { 1.0 } else { 0.0 });
        gauge!("ditto_clock_max_error_seconds").set(clock.max_error_us as f64 / 1e6);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernel_returns_its_clock_state_or_an_error() {
        if let Ok(clock) = KernelClock::read() {
            assert!(!clock.synchronised || clock.max_error_us < 60_000_000, "{clock:?}");
        }
    }

    #[test_fork::test]
    fn the_metrics_match_the_kernel_clock_state() {
        use crate::measured;
        let Ok(before) = KernelClock::read() else { return };
        let (kept, error) = (measured("ditto_clock_synchronised", &[]), measured("ditto_clock_max_error_seconds", &[]));
        let after = KernelClock::read().unwrap();
        // The time service may have started or stopped in between.
        if before.synchronised == after.synchronised {
            assert_eq!(kept > 0.5, before.synchronised);
            assert!(error >= before.max_error_us.min(after.max_error_us) as f64 / 1e6 - 1e-9, "{error}");
        }
    }
}
