//! Measures the free space on the disks with the service's state.

use std::fs;
use std::path::{Path, PathBuf};

use metrics::{Unit, describe_gauge, gauge};
use parking_lot::Mutex;
use rustix::fs::statvfs;

use crate::Check;

const FREE: &str = "ditto_disk_free_bytes";

/// With less, journal and ledger may soon be unable to grow. The alert `DittoDiskFull` has the same threshold.
pub const LITTLE: u64 = 256 << 20;

/// With less, not even one group of changes is certain to fit.
const FULL: u64 = 1 << 20;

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
#[allow(clippy::cast_precision_loss)] // exact up to nine petabytes
pub(super) fn measure() {
    if let Some(space) = FreeSpace::now() {
        gauge!(FREE).set(space.free as f64);
    }
}

/// The directory with the least free space.
pub(crate) struct FreeSpace {
    pub(crate) path: PathBuf,
    pub(crate) free: u64,
}

impl FreeSpace {
    /// `None` if no directory is set, or nothing is known of its disk.
    pub(crate) fn now() -> Option<Self> {
        let state_dir = STATE_DIR.lock().clone()?;
        Self::least(&state_dir, |path| {
            // Some file systems do not report their size.
            let found = statvfs(path).ok().filter(|found| found.f_blocks > 0)?;
            Some(found.f_bavail.saturating_mul(found.f_frsize))
        })
    }

    pub(crate) fn least(state_dir: &Path, free: impl Fn(&Path) -> Option<u64>) -> Option<Self> {
        let below = fs::read_dir(state_dir).into_iter().flatten().flatten().map(|entry| entry.path());
        let directories = std::iter::once(state_dir.to_owned()).chain(below.filter(|path| path.is_dir()));
        let measured = directories.filter_map(|path| Some(Self { free: free(&path)?, path }));
        // On a tie, the first wins, which is `state_dir` itself.
        measured.min_by_key(|space| space.free)
    }

    pub(crate) fn is_full(&self) -> bool {
        self.free < FULL
    }

    pub(crate) fn report(check: &Check) {
        match Self::now() {
            Some(space) if space.is_full() => check.not_ready(space.message()),
            Some(space) if space.free < LITTLE => check.warn(space.message()),
            Some(_) | None => check.ready(),
        }
    }

    pub(crate) fn message(&self) -> String {
        let Self { path, free } = self;
        let path = path.display();
        let state = if self.is_full() { "is full" } else { "gets full" };
        let free = if self.is_full() { format!("{} KiB", free >> 10) } else { format!("{} MiB", free >> 20) };
        format!("the disk of {path} {state}: {free} are free. Make room: without it, nothing is signed or submitted")
    }
}
