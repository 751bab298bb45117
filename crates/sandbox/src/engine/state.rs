//! Detects whether a run left something behind that the next run in its process would see. The engine compares its own
//! objects: see `engine/unchanged.c`.

use deno_core::v8;

unsafe extern "C" {
    fn ditto_remember(context: *const v8::Context, namespace: *const v8::Value) -> bool;
    fn ditto_unchanged(context: *const v8::Context) -> bool;
    fn ditto_idle(context: *const v8::Context) -> bool;
}

/// Records everything that an evaluated module holds, once per process. Returns whether [`unchanged`] can compare it.
pub(super) fn remember(scope: &mut v8::PinScope<'_, '_>, namespace: v8::Local<'_, v8::Value>) -> bool {
    let context = scope.get_current_context();
    // SAFETY: both are handles of this thread's engine, and outlive the call.
    unsafe { ditto_remember(&raw const *context, &raw const *namespace) }
}

/// Whether the next run would find everything as it was recorded.
pub(super) fn unchanged(scope: &mut v8::PinScope<'_, '_>) -> bool {
    let context = scope.get_current_context();
    // SAFETY: a handle of this thread's engine, which outlives the call.
    unsafe { ditto_unchanged(&raw const *context) }
}

/// Whether no microtask waits.
pub(super) fn idle(scope: &mut v8::PinScope<'_, '_>) -> bool {
    let context = scope.get_current_context();
    // SAFETY: a handle of this thread's engine, which outlives the call.
    unsafe { ditto_idle(&raw const *context) }
}
