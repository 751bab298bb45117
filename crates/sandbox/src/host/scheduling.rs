//! Tells the kernel how to schedule a worker. Its zygote and its runs inherit that. If the kernel refuses, everything
//! works as before, but slower.

use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

/// Keeps a woken worker or run from preempting the thread that woke it, so each handles more messages per switch.
pub(super) fn run_in_batches() {
    // SAFETY: the parameter outlives the call, which changes only this thread.
    unsafe { libc::sched_setscheduler(0, libc::SCHED_BATCH, &libc::sched_param { sched_priority: 0 }) };
}

/// Binds a worker to one processor, whose caches then hold what a new fork reads. Only if each processor has one worker:
/// otherwise some would be idle while workers wait. A thread that a callback started here would inherit the binding.
pub(super) fn bind(index: usize, workers: usize) {
    let Some(allowed) = sched_getaffinity(None).ok().filter(|set| set.count() as usize == workers) else { return };
    let Some(processor) = (0..CpuSet::MAX_CPU).filter(|processor| allowed.is_set(*processor)).nth(index) else {
        return;
    };
    let mut own = CpuSet::new();
    own.set(processor);
    sched_setaffinity(None, &own).ok();
}
