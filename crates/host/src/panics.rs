//! Catches panics of libraries that panic on bad input.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};

thread_local! {
    static CAUGHT: Cell<bool> = const { Cell::new(false) };
}

/// Runs code that may panic on bad input. The panic hook prints nothing, because the caller reports a clear error.
///
/// # Errors
/// When the code panicked.
pub fn quietly<T>(work: impl FnOnce() -> T) -> std::thread::Result<T> {
    let before = CAUGHT.replace(true);
    let done = catch_unwind(AssertUnwindSafe(work));
    CAUGHT.set(before);
    done
}

/// Whether this thread is inside [`quietly`].
#[must_use]
pub fn are_caught() -> bool {
    CAUGHT.get()
}
