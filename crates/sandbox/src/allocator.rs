//! Lets a program that embeds the sandbox use another allocator than its zygotes.
//!
//! A zygote needs the C library's: its memory limits and the layout of its heap depend on it.

use std::{
    alloc::{GlobalAlloc, Layout, System},
    sync::LazyLock,
};

use crate::zygote::has_zygote_environment;

/// Decided at the first allocation, which may come before `main`.
static IS_ZYGOTE: LazyLock<bool> = LazyLock::new(has_zygote_environment);

/// A global allocator that is `A`, except in zygotes and their forks.
pub struct HostAllocator<A>(pub A);

// SAFETY: a process passes all its calls, unchanged, to the same allocator.
unsafe impl<A: GlobalAlloc> GlobalAlloc for HostAllocator<A> {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's guarantees apply.
        unsafe { if *IS_ZYGOTE { System.alloc(layout) } else { self.0.alloc(layout) } }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's guarantees apply.
        unsafe { if *IS_ZYGOTE { System.alloc_zeroed(layout) } else { self.0.alloc_zeroed(layout) } }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: the caller's guarantees apply.
        unsafe { if *IS_ZYGOTE { System.realloc(block, layout, size) } else { self.0.realloc(block, layout, size) } }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the caller's guarantees apply.
        unsafe { if *IS_ZYGOTE { System.dealloc(block, layout) } else { self.0.dealloc(block, layout) } }
    }
}
