//! Prepares the heap for forks: fills its holes, makes its objects immortal, and postpones garbage collection.
//!
//! After loading the SDK and compiling a module, the heap has many holes from temporary objects. Children would
//! allocate in these holes, and the first write to each page that is shared since the fork makes the kernel copy
//! it: that is most of a short run's cost. With the holes filled, a child's allocations are adjacent, on new pages.
//! QuickJS allocates small blocks of each size from its own arenas; the C library allocates the others.

//! A collection visits every object, and so touches nearly every page. The engine collects when the heap is one and
//! a half times as large as after the last collection, which happens soon after loading; short runs must not pay
//! for that.

use deno_core::v8;

/// Bytes by which the heap is enlarged temporarily, so that the next collection happens only after a run has
/// allocated more. Half of the smallest configurable heap.
const BALLAST: usize = 8 << 20;

unsafe extern "C" {
    fn ditto_make_immortal(context: *const v8::Context);
    fn ditto_renew_arenas(context: *const v8::Context);
}

/// Stops counting the references to everything that exists now, so that forks can use it without copying its pages.
pub(super) fn make_immortal(scope: &mut v8::PinScope<'_, '_>) {
    let context = scope.get_current_context();
    // SAFETY: it is a handle of this thread's engine, and outlives the call.
    unsafe { ditto_make_immortal(&raw const *context) }
}

/// Collects now, and not again before a run has allocated more than `BALLAST`.
pub(super) fn postpone_collection(scope: &mut v8::PinScope<'_, '_>) {
    v8::scope!(let scope, scope);
    // Released with the scope. As UTF-8, because the engine converts other bytes one by one.
    let _ballast = v8::String::new_from_utf8(scope, &vec![b'x'; BALLAST], v8::NewStringType::Normal);
    // The engine checks whether to collect when it creates an object, and sets the next threshold by the current
    // heap size.
    v8::Object::new(scope);
}

/// Fills every hole permanently. Completely free pages are returned to the kernel, because pages that do not exist
/// need not be forked.
pub(super) fn fill(scope: &mut v8::PinScope<'_, '_>) {
    let context = scope.get_current_context();
    // SAFETY: releases free memory; the process has one thread.
    unsafe { libc::malloc_trim(0) };
    fill_library();
    // SAFETY: it is a handle of this thread's engine, and outlives the call.
    unsafe { ditto_renew_arenas(&raw const *context) }
}

/// The start of the unused end of the C library's heap.
fn top() -> usize {
    // SAFETY: reads counters, and the end of the heap.
    unsafe { (libc::sbrk(0) as usize).saturating_sub(libc::mallinfo2().keepcost) }
}

/// Fills every free chunk below the top of the C library's heap.
fn fill_library() {
    let top = top();
    let large = (0..7).map(|power| (64 << 10) >> power);
    let small = (1..=64).rev().map(|step| step * 16 + 8);
    for size in large.chain(small).chain([1]) {
        loop {
            // SAFETY: the block is either freed immediately or, intentionally, never used and never freed.
            unsafe {
                let block = libc::malloc(size);
                if block.is_null() {
                    return;
                }
                // Compare with the header of the top chunk, which is two words before its usable memory.
                if block as usize >= top {
                    libc::free(block);
                    break;
                }
            }
        }
    }
}
