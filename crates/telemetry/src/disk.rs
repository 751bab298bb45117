//! Free space on the disks with the service's state. Without any, an operator signs nothing and an aggregator submits nothing.
//!
//! The history may be on another disk than the journal, so the directories in `state_dir` count, too. The one with the
//! least free space is reported.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use crate::free_space::FreeSpace;
pub use crate::free_space::{LITTLE, watch};
use crate::status::Status;
use crate::{Check, Metrics, Readiness, TelemetryConfig, TelemetryError, serve, supervisor};

/// Interval between two measurements.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Reports the free space to `check` at regular intervals, until `stop`.
pub fn follow(check: Check, stop: CancellationToken) {
    FreeSpace::report(&check);
    tokio::spawn(async move {
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(POLL_INTERVAL) => FreeSpace::report(&check),
            }
        }
    });
}

/// Waits while the disk is full, because then no store opens. Meanwhile the health and status routes report the cause
/// and `base_status`. Otherwise the process would be in a restart loop, and could not be queried.
///
/// # Errors
/// When the telemetry server cannot listen.
pub async fn wait_for_space(
    config: &TelemetryConfig,
    metrics: &Metrics,
    base_status: Status,
) -> Result<(), TelemetryError> {
    let Some(space) = FreeSpace::now().filter(FreeSpace::is_full) else { return Ok(()) };
    tracing::error!("waiting: {}", space.message());
    let readiness = Readiness::new();
    let stop = CancellationToken::new();
    let _stop_on_return = stop.clone().drop_guard();
    follow(readiness.check("disk"), stop.clone());
    let reported = readiness.clone();
    let status = move || {
        let checks = reported.report();
        let status = Status { ready: checks.ready, checks: checks.checks, ..base_status.clone() };
        // A status has only text and numbers, which always serialise.
        serde_json::to_value(status).unwrap_or_default()
    };
    let serving = serve(config, metrics.clone(), readiness.clone(), Arc::new(status)).await?;
    supervisor::up(readiness, stop);
    while FreeSpace::now().is_some_and(|space| space.is_full()) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    serving.shutdown().await;
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::measured;

    #[test_fork::test]
    fn the_free_space_of_the_state_disk_is_exported() {
        watch(Path::new("/"));
        assert!(measured("ditto_disk_free_bytes", &[]) > 0.0);
    }

    #[test]
    fn a_disk_is_reported_with_its_path_and_free_space() {
        let message = |free| FreeSpace { path: "/var/lib/x".into(), free }.message();
        assert!(message(200 << 20).starts_with("the disk of /var/lib/x gets full: 200 MiB are free. Make room"));
        assert!(message(12 << 10).starts_with("the disk of /var/lib/x is full: 12 KiB are free"));
    }

    #[test]
    fn a_directory_on_a_fuller_disk_counts() {
        let state_dir = tempfile::tempdir().unwrap();
        let history = state_dir.path().join("history");
        fs::create_dir(&history).unwrap();
        fs::write(state_dir.path().join("journal.redb"), "").unwrap();
        let least =
            |of_history| FreeSpace::least(state_dir.path(), |path| Some(if path == history { of_history } else { 9 }));
        assert_eq!(least(9).unwrap().path, state_dir.path());
        assert_eq!(least(8).unwrap().path, history);
        assert!(FreeSpace::least(state_dir.path(), |_| None).is_none());
    }
}
