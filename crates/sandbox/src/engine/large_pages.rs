//! Moves the zygote's heap to large pages, which makes its forks cheaper.
//!
//! A fork copies the parent's page table, and an exit clears it again. A large page (2 MiB on x86_64) has a single
//! entry: forking a process with 6 MiB of heap and ending it takes 126 µs of CPU time with large pages, and 330 µs
//! with small ones. A child that writes to a large page copies only the small page that it wrote to.
//!
//! If the kernel has no large pages available, everything works as before, but slower.

/// The size on x86_64.
const LARGE: usize = 2 << 20;
/// The C library maps blocks of this size or more separately: while the engine loads, its temporary blocks then
/// leave no large holes. Afterwards, mapping and unmapping would cost a run more than it saves.
const MAPPED_ALONE_FIRST: libc::c_int = 128 << 10;
const MAPPED_ALONE: libc::c_int = 8 << 20;
/// Free memory at the heap's end that the C library keeps: a run would only request it again.
const KEPT_FREE: libc::c_int = 16 << 20;

/// The part of the heap that starts at a large page's boundary.
pub(super) struct LargePages {
    start: usize,
}

impl LargePages {
    /// Call this before anything large is on the heap.
    pub(super) fn begin() -> LargePages {
        // SAFETY: changes settings of the allocator, and extends the heap by unused memory; the process has one
        // thread. The C library supports other callers of sbrk.
        unsafe {
            libc::mallopt(libc::M_MMAP_THRESHOLD, MAPPED_ALONE_FIRST);
            libc::mallopt(libc::M_TRIM_THRESHOLD, KEPT_FREE);
            let end = libc::sbrk(0) as usize;
            libc::sbrk((end.next_multiple_of(LARGE) - end) as libc::intptr_t);
            LargePages { start: libc::sbrk(0) as usize }
        }
    }

    /// Call this when the heap is in the state that the children inherit.
    pub(super) fn collapse(&self) {
        // SAFETY: allocates and frees a block, so that the heap's last large page exists completely. The advice
        // keeps the pages' content; if the kernel refuses it, they stay small.
        unsafe {
            libc::mallopt(libc::M_MMAP_THRESHOLD, MAPPED_ALONE);
            let used = libc::sbrk(0) as usize - libc::mallinfo2().keepcost;
            // Prevents the compiler from removing the unused allocation.
            libc::free(std::hint::black_box(libc::malloc(2 * LARGE)));
            let mut page = self.start;
            // Converting the last page wastes memory if little of it is in use.
            while page + LARGE / 4 <= used && page + LARGE <= libc::sbrk(0) as usize {
                libc::madvise(page as *mut libc::c_void, LARGE, libc::MADV_COLLAPSE);
                page += LARGE;
            }
        }
    }
}
