//! Whether this process uses threads for work that would block a runtime.
//!
//! Stages that compute, and the writers of stores, have their own threads. A simulation runs a whole network in one
//! thread, so that equal seeds give equal runs. There, the caller does this work itself.

use std::sync::atomic::{AtomicBool, Ordering};

static DISABLED: AtomicBool = AtomicBool::new(false);

/// Makes callers do this work themselves from now on. Call it before the first pipeline is declared and the first
/// store is opened.
pub fn do_without() {
    DISABLED.store(true, Ordering::Relaxed);
}

/// Whether blocking work may run on other threads.
#[must_use]
pub fn enabled() -> bool {
    !DISABLED.load(Ordering::Relaxed)
}
