//! Detects whether a run used input that differs between slots: the clock, random numbers, or a field of `ctx` that is
//! not a constant of the workflow. The engine watches the fields: see `engine/accessed.c`.

use std::cell::Cell;

use deno_core::v8;

unsafe extern "C" {
    fn ditto_watch(context: *const v8::Context, value: *const v8::Value);
    fn ditto_accessed() -> bool;
}

thread_local! {
    static REPORTED: Cell<bool> = const { Cell::new(false) };
}

/// Starts a run with the `ctx` that its driver returned.
pub(super) fn watch(scope: &mut v8::PinScope<'_, '_>, ctx: v8::Local<'_, v8::Value>) {
    REPORTED.set(false);
    let context = scope.get_current_context();
    // SAFETY: both are handles of this thread's engine, and outlive the call.
    unsafe { ditto_watch(&raw const *context, &raw const *ctx) }
}

/// The SDK revealed such input through a function.
pub(super) fn report() {
    REPORTED.set(true);
}

/// Whether the run has used such input so far.
pub(super) fn slot() -> bool {
    // SAFETY: reads an object that the C code keeps alive; the process has one thread.
    REPORTED.get() || unsafe { ditto_accessed() }
}
