//! Checks the disk of the journal: free space, permissions, whether it survives a reboot, and whether writes can be
//! made durable.

use std::fs::{self, File, OpenOptions};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ditto_daemon::owner;
use ditto_p2p::{KeyFileError, known_peer_id};
use ditto_telemetry::disk::LITTLE;
use rustix::fs::{statfs, statvfs};

use crate::doctor::finding::Findings;

const SECTION: &str = "disk";
/// Below this, space should be freed soon.
const GOOD_FREE: u64 = 2 << 30;
/// Every vote waits for one sync.
const GOOD_SYNC: Duration = Duration::from_millis(50);
/// Number of syncs that are tried; the slowest counts.
const SYNCS: usize = 5;
/// `f_type` of file systems that a reboot clears, and of those that other machines share.
const TMPFS: u32 = 0x0102_1994;
const RAMFS: u32 = 0x8584_58f6;
const NFS: u32 = 0x6969;

/// Checks the state directory and its disk.
pub fn examine(findings: &mut Findings, state_dir: &Path) {
    let shown = state_dir.display().to_string();
    let Some((directory, exists)) = nearest_directory(state_dir) else {
        findings.fail(SECTION, "state_dir", format!("{shown} cannot be inspected"), "Name another in `state_dir`.");
        return;
    };
    if exists {
        check_permissions(findings, state_dir, &shown);
        check_owners(findings, state_dir);
    } else {
        findings.ok(SECTION, "state_dir", format!("{shown} does not exist yet; the first start makes it"));
    }
    check_file_system(findings, &directory);
    check_durable_writes(findings, &directory, exists);
}

/// Checks an aggregator's p2p key, and reports its peer id. Operators have a new one at each start.
pub fn peer_id(findings: &mut Findings, state_dir: &Path) {
    match known_peer_id(state_dir) {
        Ok(None) => {}
        Ok(Some(peer)) => findings.ok(SECTION, "p2p.key", format!("peer {peer}")),
        Err(error @ KeyFileError::Malformed { .. }) => {
            findings.fail(SECTION, "p2p.key", error.to_string(), "The service does not start with this one.");
        }
        Err(error) => {
            let fix = "`run` does not start until it can read this file. If the service has its own user, run the \
                doctor as that user.";
            findings.fail(SECTION, "p2p.key", error.to_string(), fix);
        }
    }
}

/// The directory itself or its nearest existing parent, and whether it is the directory itself.
fn nearest_directory(path: &Path) -> Option<(PathBuf, bool)> {
    let absolute = std::path::absolute(path).ok()?;
    let directory = absolute.ancestors().find(|above| above.is_dir())?;
    Some((directory.to_owned(), directory == absolute))
}

fn check_permissions(findings: &mut Findings, state_dir: &Path, shown: &str) {
    let Ok(metadata) = fs::metadata(state_dir) else { return };
    let mode = metadata.mode() & 0o777;
    if mode & 0o077 == 0 {
        findings.ok(SECTION, "state_dir", format!("{shown}, for its owner alone"));
    } else {
        let fix = format!("`chmod 700 {shown}`: the service alone needs it.");
        findings.warn(SECTION, "state_dir", format!("other users can read {shown} (mode {mode:03o})"), fix);
    }
}

/// Finds files that do not belong to the directory's owner: a service that runs as that user cannot open them.
fn check_owners(findings: &mut Findings, state_dir: &Path) {
    let Ok(service) = fs::metadata(state_dir).map(|found| found.uid()) else { return };
    // Root opens everything.
    if service == 0 {
        return;
    }
    let within = |directory: &Path| fs::read_dir(directory).into_iter().flatten().flatten().collect::<Vec<_>>();
    let mut entries = within(state_dir);
    let below: Vec<_> = entries.iter().flat_map(|entry| within(&entry.path())).collect();
    entries.extend(below);
    let foreign: Vec<String> = entries
        .iter()
        .filter(|entry| entry.metadata().is_ok_and(|found| found.uid() != service))
        .map(|entry| entry.path().strip_prefix(state_dir).unwrap_or(&entry.path()).display().to_string())
        .collect();
    let Some(first) = foreign.first() else { return };
    let others = if foreign.len() > 1 { format!(" and {} more", foreign.len() - 1) } else { String::new() };
    let detail = format!(
        "{first}{others} belongs to another user than the directory (user {service}): the service cannot open it"
    );
    let fix = format!("As root, run {}. A command was probably run as root.", owner::chown(state_dir));
    findings.fail(SECTION, "owner", detail, fix);
}

fn check_file_system(findings: &mut Findings, directory: &Path) {
    if let Ok(kind) = statfs(directory).map(|found| found.f_type as u32) {
        if kind == TMPFS || kind == RAMFS {
            let detail = "it is in memory: a reboot forgets what was signed";
            let fix = "Put `state_dir` on a disk. An operator that loses its journal but not its key can sign \
                contradictions.";
            findings.fail(SECTION, "lasting", detail, fix);
        } else if kind == NFS {
            let fix = "A local disk is better: two machines must never share one journal, and locks over NFS are weak.";
            findings.warn(SECTION, "lasting", "it is on a network file system (NFS)", fix);
        }
    }
    match statvfs(directory) {
        Err(cause) => findings.warn(SECTION, "room", format!("cannot measure free space: {cause}"), "Look with `df`."),
        Ok(found) => {
            let free = found.f_bavail.saturating_mul(found.f_frsize);
            let detail = format!("{} MiB are free", free >> 20);
            if free < LITTLE {
                findings.fail(
                    SECTION,
                    "room",
                    detail,
                    "Free disk space. Without it, the service signs and submits nothing.",
                );
            } else if free < GOOD_FREE {
                findings.warn(SECTION, "room", detail, "Free disk space soon.");
            } else {
                findings.ok(SECTION, "room", detail);
            }
        }
    }
}

/// Writes a small file and syncs it, as every vote does.
fn check_durable_writes(findings: &mut Findings, directory: &Path, exists: bool) {
    let path = directory.join(format!(".ditto-doctor.{}", std::process::id()));
    let slowest_sync = measure_syncs(&path);
    // The file does not exist if it could not be created.
    fs::remove_file(&path).ok();
    match slowest_sync {
        Ok(worst) if worst > GOOD_SYNC => {
            let detail = format!("a write takes up to {} ms to be durable", worst.as_millis());
            findings.warn(
                SECTION,
                "durable writes",
                detail,
                "Each vote and each submission waits for such a write: use a faster disk.",
            );
        }
        Ok(worst) => {
            findings.ok(SECTION, "durable writes", format!("{:.1} ms at worst", worst.as_secs_f64() * 1_000.0))
        }
        // If the service manager creates the directory, the service needs no write access to its parent.
        Err(cause) if !exists && !refuses(&cause) => {
            let detail = format!("{} cannot be written to: {cause}", directory.display());
            let fix = "Run the doctor as the service's user, or create `state_dir` for that user, as systemd's \
                StateDirectory does.";
            findings.warn(SECTION, "durable writes", detail, fix);
        }
        Err(cause) => {
            let detail = format!("{} cannot be written to: {cause}", directory.display());
            let fix = match cause.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "Free disk space.",
                ErrorKind::ReadOnlyFilesystem => {
                    "It is mounted read-only, as after an error: look at `dmesg`, and remount it read-write."
                }
                _ => "Make the service's user the owner of the directory.",
            };
            findings.fail(SECTION, "durable writes", detail, fix);
        }
    }
}

/// Whether the disk refuses writes from every user.
#[must_use]
pub fn refuses(cause: &std::io::Error) -> bool {
    matches!(cause.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::ReadOnlyFilesystem)
}

/// The longest time that one of [`SYNCS`] writes takes to become durable.
fn measure_syncs(path: &Path) -> std::io::Result<Duration> {
    let mut file: File = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    let mut worst = Duration::ZERO;
    for _ in 0..SYNCS {
        let began = Instant::now();
        file.write_all(&[0; 4_096])?;
        file.sync_all()?;
        worst = worst.max(began.elapsed());
    }
    Ok(worst)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::os::unix::fs::PermissionsExt;

    use super::*;
    use crate::doctor::finding::{Finding, Status};

    fn examined(path: &Path) -> Vec<Finding> {
        let mut findings = Findings::default();
        examine(&mut findings, path);
        findings.list()
    }

    fn status(found: &[Finding], what: &str) -> Option<Status> {
        found.iter().find(|finding| finding.what == what).map(|finding| finding.status)
    }

    #[test]
    fn a_directory_that_others_can_read_is_reported() {
        let dir = tempfile::tempdir().unwrap();
        fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o755)).unwrap();
        let found = examined(dir.path());
        assert_eq!(status(&found, "state_dir"), Some(Status::Warn));
        assert!(found.iter().any(|finding| finding.fix.as_deref().is_some_and(|fix| fix.contains("chmod 700"))));
        fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o700)).unwrap();
        let found = examined(dir.path());
        assert_eq!(status(&found, "state_dir"), Some(Status::Ok));
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 0, "the check leaves no file");
    }

    #[test]
    fn a_file_that_the_service_cannot_open_is_a_fault() {
        if !rustix::process::geteuid().is_root() {
            return;
        }
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("history")).unwrap();
        fs::write(dir.path().join("history/1.jsonl"), "").unwrap();
        assert_eq!(status(&examined(dir.path()), "owner"), None, "the service is root");
        std::os::unix::fs::chown(dir.path(), Some(997), None).unwrap();
        let found = examined(dir.path());
        let owner = found.iter().find(|finding| finding.what == "owner").unwrap();
        assert!(owner.status == Status::Fail && owner.detail.contains("history and 1 more"), "{owner:?}");
        assert!(owner.fix.as_deref().unwrap().contains("chown -R --reference="));
    }

    #[test]
    fn an_invalid_p2p_key_is_found_before_the_start() {
        let dir = tempfile::tempdir().unwrap();
        let key = || {
            let mut findings = Findings::default();
            peer_id(&mut findings, dir.path());
            status(&findings.list(), "p2p.key")
        };
        assert_eq!(key(), None, "the first start makes it");
        ditto_p2p::load_or_create(dir.path()).unwrap();
        assert_eq!(key(), Some(Status::Ok));
        fs::write(dir.path().join("p2p.key"), "junk").unwrap();
        assert_eq!(key(), Some(Status::Fail));
    }

    #[test]
    fn a_journal_on_a_memory_file_system_is_reported() {
        // Every Linux system has it; if it is of another type, there is nothing to test.
        let shm = Path::new("/dev/shm");
        if statfs(shm).is_ok_and(|found| found.f_type as u32 == TMPFS) {
            assert_eq!(status(&examined(shm), "lasting"), Some(Status::Fail));
        }
    }

    #[test]
    fn a_missing_directory_is_not_a_failure() {
        let dir = tempfile::tempdir().unwrap();
        let found = examined(&dir.path().join("a/b"));
        assert_eq!(status(&found, "state_dir"), Some(Status::Ok));
        assert_ne!(status(&found, "durable writes"), Some(Status::Fail));
    }
}
