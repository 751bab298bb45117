//! Free space on the disks with the service's state. Without any, an operator signs nothing and an aggregator submits nothing.
//!
//! The history may be on another disk than the journal, so the directories in `state_dir` count, too. The one with the
//! least free space is reported.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use metrics::{Unit, describe_gauge, gauge};
use parking_lot::Mutex;
use rustix::fs::statvfs;
use tokio_util::sync::CancellationToken;

use super::status::Status;
use super::{Check, Metrics, Readiness, TelemetryConfig, TelemetryError, serve, supervisor};

const FREE: &str = "ditto_disk_free_bytes";

/// With less, journal and ledger may soon be unable to grow. The alert `DittoDiskFull` has the same threshold.
pub const LITTLE: u64 = 256 << 20;
/// With less, not even one group of changes is certain to fit.
const FULL: u64 = 1 << 20;
/// Interval between two measurements.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

static STATE_DIR: Mutex<Option<PathBuf>> = Mutex::new(None);

/// Sets the directory whose disk is measured.
pub fn watch(state_dir: &Path) {
    *STATE_DIR.lock() = Some(state_dir.to_owned());
}

pub(super) fn describe() {
    describe_gauge!(
        FREE,
        Unit::Bytes,
        "Free space on the disk of `state_dir`, or of a directory in it that is on another disk and has less."
    );
}

/// Sets the metric, if a directory is set and exists.
#[allow(clippy::cast_precision_loss)] // half of nine petabytes is as good
pub(super) fn measure() {
    if let Some(room) = FreeSpace::now() {
        gauge!(FREE).set(room.free as f64);
    }
}

/// Reports to `check`, until `stop`.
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
/// and the `known` status. Otherwise the process would be in a restart loop, and could not be queried.
///
/// # Errors
/// When the telemetry server cannot listen.
pub async fn wait_for_space(config: &TelemetryConfig, metrics: &Metrics, known: Status) -> Result<(), TelemetryError> {
    let Some(room) = FreeSpace::now().filter(FreeSpace::is_full) else { return Ok(()) };
    tracing::error!("waiting: {}", room.message());
    let (readiness, stop) = (Readiness::new(), CancellationToken::new());
    let _stops = stop.clone().drop_guard();
    follow(readiness.check("disk"), stop.clone());
    let shown = readiness.clone();
    let status = move || {
        let checks = shown.report();
        let status = Status { ready: checks.ready, checks: checks.checks, ..known.clone() };
        // A status has only text and numbers, which always serialise.
        serde_json::to_value(status).unwrap_or_default()
    };
    let serving = serve(config, metrics.clone(), readiness.clone(), Arc::new(status)).await?;
    supervisor::up(readiness, stop);
    while FreeSpace::now().is_some_and(|room| room.is_full()) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    serving.shutdown().await;
    Ok(())
}

/// The directory with the least free space.
struct FreeSpace {
    path: PathBuf,
    free: u64,
}

impl FreeSpace {
    /// `None` if no directory is set, or nothing is known of its disk.
    fn now() -> Option<Self> {
        let state_dir = STATE_DIR.lock().clone()?;
        Self::least(&state_dir, |path| {
            // Some file systems do not report their size.
            let found = statvfs(path).ok().filter(|found| found.f_blocks > 0)?;
            Some(found.f_bavail.saturating_mul(found.f_frsize))
        })
    }

    fn least(state_dir: &Path, free: impl Fn(&Path) -> Option<u64>) -> Option<Self> {
        let below = fs::read_dir(state_dir).into_iter().flatten().flatten().map(|entry| entry.path());
        let directories = std::iter::once(state_dir.to_owned()).chain(below.filter(|path| path.is_dir()));
        let rooms = directories.filter_map(|path| Some(Self { free: free(&path)?, path }));
        // The first one of equals: `state_dir` itself.
        rooms.min_by_key(|room| room.free)
    }

    fn is_full(&self) -> bool {
        self.free < FULL
    }

    fn report(check: &Check) {
        match Self::now() {
            Some(room) if room.is_full() => check.not_ready(room.message()),
            Some(room) if room.free < LITTLE => check.warn(room.message()),
            Some(_) | None => check.ready(),
        }
    }

    fn message(&self) -> String {
        let Self { path, free } = self;
        let (path, state) = (path.display(), if self.is_full() { "is full" } else { "gets full" });
        let free = if self.is_full() { format!("{} KiB", free >> 10) } else { format!("{} MiB", free >> 20) };
        format!("the disk of {path} {state}: {free} are free. Make room: without it, nothing is signed or submitted")
    }
}

// Released names.
#[doc(hidden)]
pub use wait_for_space as wait_for_room;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::telemetry::measured;

    #[test]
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
