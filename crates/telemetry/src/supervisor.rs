//! Reports the process's state to systemd: started, waiting, alive, stopping.
//!
//! The protocol is `sd_notify(3)`. Without systemd (no `NOTIFY_SOCKET`) nothing is sent.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sd_notify::NotifyState;
use tokio_util::sync::CancellationToken;

use super::Readiness;

/// How often the status line is updated.
const STATUS_INTERVAL: Duration = Duration::from_secs(2);
/// The time that each report of progress adds to a start: the units' `TimeoutStartSec`.
const START_EXTENSION_US: u32 = 120_000_000;

/// Whether [`up`] was called: a reload before that must not report readiness.
static UP: AtomicBool = AtomicBool::new(false);

/// Reports that the process is up: its configuration is valid, its keys are read, its state is open, `/status`
/// responds. Missing RPC endpoints and peers appear only in the status line: if the start waited for them, systemd
/// would kill an operator whose RPC node is down.
///
/// From now on it feeds the watchdog, from the threads that run the pipeline: if these hang for the unit's
/// `WatchdogSec`, systemd restarts the process.
pub fn up(readiness: Readiness, stop: CancellationToken) {
    UP.store(true, Ordering::Relaxed);
    notify(&[NotifyState::Ready]);
    let watchdog = sd_notify::watchdog_enabled();
    // Twice as often as systemd requires, as sd_watchdog_enabled(3) recommends.
    let period =
        watchdog.map_or(STATUS_INTERVAL, |limit| STATUS_INTERVAL.min(limit / 2)).max(Duration::from_millis(100));
    tokio::spawn(async move {
        let mut every = tokio::time::interval(period);
        let mut last_status = String::new();
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                _ = every.tick() => {}
            }
            if watchdog.is_some() {
                notify(&[NotifyState::Watchdog]);
            }
            let line = readiness.line();
            if line != last_status {
                notify(&[NotifyState::Status(&line)]);
                last_status = line;
            }
        }
    });
}

/// Reports progress before [`up`], so that systemd does not end a long start.
pub fn still_starting(status: &str) {
    if !UP.load(Ordering::Relaxed) {
        notify(&[NotifyState::ExtendTimeoutUsec(START_EXTENSION_US), NotifyState::Status(status)]);
    }
}

/// Reports that the process drains, so that systemd does not take its silence for a hang.
pub fn stopping() {
    notify(&[NotifyState::Stopping, NotifyState::Status("draining: finishing the work in progress")]);
}

/// Reports that a reload starts; [`reloaded`] ends it.
pub fn reloading() {
    if !UP.load(Ordering::Relaxed) {
        return;
    }
    match NotifyState::monotonic_usec_now() {
        Ok(now) => notify(&[NotifyState::Reloading, now]),
        Err(error) => tracing::debug!(%error, "cannot read the monotonic clock for systemd"),
    }
}

/// Reports that the reload has ended, successfully or not.
pub fn reloaded() {
    if UP.load(Ordering::Relaxed) {
        notify(&[NotifyState::Ready]);
    }
}

fn notify(states: &[NotifyState<'_>]) {
    // The process continues when the service manager cannot be reached.
    if let Err(error) = sd_notify::notify(states) {
        tracing::debug!(%error, "cannot notify systemd");
    }
}
