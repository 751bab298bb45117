//! Tests that count, inspect or kill the processes of all sandboxes in this one, and so run one after the other.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod housekeeping;
mod queue;
mod reuse;
#[path = "../support/mod.rs"]
mod support;
mod templates;

use parking_lot::{Mutex, MutexGuard};

/// Waits until no other test runs.
fn alone() -> MutexGuard<'static, ()> {
    static ALONE: Mutex<()> = Mutex::new(());
    let alone = ALONE.lock();
    // Sandboxes that start earlier are not measured.
    support::measured("");
    alone
}

fn children_of(pid: u32) -> Vec<u32> {
    let mut found = Vec::new();
    for task in std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten() {
        let text = std::fs::read_to_string(task.path().join("children")).unwrap_or_default();
        found.extend(text.split_whitespace().filter_map(|pid| pid.parse::<u32>().ok()));
    }
    found
}

/// Living processes that zygotes forked: only templates when no run is in progress.
fn templates() -> Vec<u32> {
    children_of(std::process::id()).into_iter().flat_map(children_of).collect()
}

/// Whether a template can take the next run.
fn waits_to_fork(pid: u32) -> bool {
    // System call 56 is clone on x86_64.
    std::fs::read_to_string(format!("/proc/{pid}/syscall")).is_ok_and(|text| text.starts_with("56 "))
}
