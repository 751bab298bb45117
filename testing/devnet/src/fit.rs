//! Chooses slots that this machine can serve (`--fit-slots`).

use std::time::{Duration, Instant};

use crate::observe::speed::Speed;
use crate::options::Options;

/// A slot of the demo takes a debug build as long as some 3,000 signatures. The rest is a margin for bursts.
const SLOT_SIGNATURES: f64 = 5_000.0;
/// Long enough for the scheduler to share the processors out among all programs.
const PROBE: Duration = Duration::from_secs(1);
/// The demo's four operators hardly use more processors.
const MOST_THREADS: usize = 4;
/// With longer slots, the demo would take over ten minutes.
const LONGEST_SECONDS: u64 = 40;

/// Measures the machine, and lengthens the slots if it is slow or busy.
pub(crate) fn slots(options: Options) -> Options {
    let (asked, speed) = (options.slot_seconds, signatures_per_second());
    tracing::debug!(speed, "signatures in a second");
    let options = fitted(options, speed);
    if options.slot_seconds > asked && !options.quiet {
        println!("This machine is slow or busy, so slots last {} s instead of {asked} s.", options.slot_seconds);
    }
    options
}

fn fitted(options: Options, signatures_per_second: f64) -> Options {
    // The cast saturates if nothing was signed.
    let needed = (SLOT_SIGNATURES / signatures_per_second).ceil() as u64;
    let slot_seconds = needed.min(LONGEST_SECONDS).max(options.slot_seconds);
    // The nodes start more slowly, too.
    let ready_seconds = options.ready_seconds.saturating_mul(slot_seconds.div_ceil(options.slot_seconds));
    Options { slot_seconds, ready_seconds, ..options }
}

/// By the wall clock, so that other programs' load counts as well as the processors' speed.
fn signatures_per_second() -> f64 {
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(MOST_THREADS);
    let began = Instant::now();
    let sign = || {
        let (mut speed, mut signatures) = (Speed::default(), 0_u32);
        while began.elapsed() < PROBE {
            speed.sample();
            signatures += 1;
        }
        signatures
    };
    let signatures: u32 = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(sign)).collect();
        threads.into_iter().filter_map(|thread| thread.join().ok()).sum()
    });
    f64::from(signatures) / began.elapsed().as_secs_f64()
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[test]
    fn slots_grow_with_the_machines_slowness_and_never_shrink() {
        let fit = |asked: &str, speed: f64| {
            let options = fitted(Options::parse_from(["ditto-devnet", "--slot-seconds", asked]), speed);
            (options.slot_seconds, options.pin_lag(), options.ready_seconds)
        };
        assert_eq!(fit("2", SLOT_SIGNATURES * 10.0), (2, 0, 60));
        assert_eq!(fit("2", SLOT_SIGNATURES / 7.5), (8, 0, 240));
        assert_eq!(fit("2", 0.0).0, LONGEST_SECONDS);
        assert_eq!(fit("100", 0.0), (100, 0, 60));
    }
}
