//! Detects that a run reached the end of its stack.
//!
//! The engine refuses a call when the native stack is full, and a workflow may catch that and continue. The number
//! of calls that fit depends on the size of the compiler's stack frames: on the build, and on whether a template or
//! the zygote forked the run. So nothing that depends on it may become a verdict. A run that survived a refused
//! call, or came so close that it might have been refused in another build, ends as [`Outcome::OutOfMemory`], for
//! which operators abstain.
//!
//! The last pages of the stack are zero when a run starts. Deep calls leave traces there.

use crate::engine::port::{Answer, Port};
use crate::message::JobHead;
use crate::outcome::Outcome;

/// x86_64 has one page size.
const PAGE: usize = 4096;
/// Size of the checked range: the engine needs some 10 KiB beyond its limit to create the exception, and frame
/// sizes may differ by as much between builds, summed over the deepest stack.
const WINDOW: usize = 12 * PAGE;
/// Range below the caller in which the end of the engine's stack (1 MiB by default) is searched.
const SEARCHED: usize = 3 << 20;
/// Excluded range: functions called during the search use it.
const NEAR: usize = 64 << 10;

#[derive(Clone, Copy)]
pub(super) struct Watermark {
    start: usize,
}

impl Watermark {
    /// Lets `overflow` fill the engine's stack once, and finds how far that went. Only on the main thread: its
    /// stack grows wherever it is accessed, within its limit. `None` if there is no trace, or one deeper than any
    /// engine's.
    pub(super) fn find(overflow: impl FnOnce()) -> Option<Watermark> {
        let local = 0u8;
        let here = &raw const local as usize;
        let end = (here - NEAR) / PAGE * PAGE;
        let start = end - SEARCHED;
        forget(start, SEARCHED);
        overflow();
        let deepest = (start..end).step_by(size_of::<u64>()).find(|address| word(*address) != 0)?;
        // Otherwise every fork would have to share a megabyte.
        forget(start, SEARCHED);
        (deepest >= start + PAGE).then_some(Watermark { start: deepest / PAGE * PAGE })
    }

    /// Called before a run: compiling its module may have gone as deep.
    pub(super) fn clear(self) {
        forget(self.start, WINDOW);
        // One call for all pages, which `reached` reads after every run; if the kernel refuses it, reading them creates
        // them.
        // SAFETY: makes pages of this thread's stack present, without changing them.
        unsafe { libc::madvise(self.start as *mut libc::c_void, WINDOW, libc::MADV_POPULATE_READ) };
    }

    /// Called after the run.
    pub(super) fn reached(self) -> bool {
        let (first, rest) = (self.start as *const libc::c_void, WINDOW - size_of::<u64>());
        // All words are zero if the first one is, and each equals the one before it. The C library compares many at
        // once.
        // SAFETY: both ranges are within the window, which is mapped like the rest of the stack; see `word`.
        word(self.start) != 0 || unsafe { libc::memcmp(first, first.byte_add(size_of::<u64>()), rest) } != 0
    }
}

/// Sets pages of this thread's unused stack to zero.
fn forget(start: usize, length: usize) {
    // SAFETY: the pages are at least `NEAR` below every frame in use, so their content is not needed. If the kernel
    // refuses (nothing mapped there yet), they are zero when they are created.
    unsafe { libc::madvise(start as *mut libc::c_void, length, libc::MADV_DONTNEED) };
}

fn word(address: usize) -> u64 {
    // SAFETY: aligned, and within the main thread's stack, which the kernel maps as zero wherever it was not used.
    unsafe { std::ptr::read_volatile(address as *const u64) }
}

/// A run's connection to its host that also checks the stack.
pub(super) struct Watched {
    pub(super) port: Box<dyn Port>,
    pub(super) mark: Watermark,
}

impl Port for Watched {
    fn read(&mut self, chain_id: u64, method: &str, params: &str) {
        self.port.read(chain_id, method, params);
    }

    fn log(&mut self, line: &str) {
        self.port.log(line);
    }

    fn next_answer(&mut self) -> Option<Answer> {
        self.port.next_answer()
    }

    fn reads_only(&mut self) {
        self.port.reads_only();
    }

    fn end(&mut self, outcome: Outcome) -> ! {
        // An uncaught stack overflow is the author's mistake, and is reported as an exception.
        let keeps_outcome = matches!(outcome, Outcome::Threw { .. }) || outcome.trouble();
        let outcome = if !keeps_outcome && self.mark.reached() { Outcome::OutOfMemory } else { outcome };
        self.port.end(outcome)
    }

    fn pause(&mut self, outcome: Outcome, over: bool) {
        if self.mark.reached() {
            self.port.end(Outcome::OutOfMemory);
        }
        self.port.pause(outcome, over);
    }

    fn leave(&mut self) -> ! {
        self.port.leave()
    }

    fn next_job(&mut self) -> JobHead {
        self.port.next_job()
    }
}
