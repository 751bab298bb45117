//! The operating system of a simulated node: time, random bytes, waiting, and the disk.
//!
//! The product gets all of this from libc, through the standard library, tokio, redb and others. A program that
//! defines libc's functions itself replaces them. So the product runs unchanged, and every part of it uses the
//! simulated clock. Until [`begin`], all calls go to the kernel, except those for random bytes, which come from the
//! seed at once.

use std::ffi::{c_int, c_uint, c_void};
use std::future::poll_fn;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU8, AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::task::{Poll, Waker};

use parking_lot::Mutex;
use serde::Deserialize;
use tokio::runtime::Runtime;

use crate::random::{Random, mix};

/// Unix time at which every simulation begins, in seconds.
pub const BEGINNING: u64 = 1_800_000_000;
/// The time for a runtime that only waits for other nodes.
pub const NEVER: u64 = u64::MAX;
/// The value for a runtime that still has work to do.
const BUSY: u64 = u64::MAX - 1;
/// Nanoseconds in a millisecond.
pub const MS: u64 = 1_000_000;
/// Nanoseconds in a second.
pub const SECOND: u64 = 1_000 * MS;

static ON: AtomicBool = AtomicBool::new(false);
/// Nanoseconds since the simulation's beginning.
static NOW: AtomicU64 = AtomicU64::new(0);
/// By how many milliseconds the current node's wall clock is ahead.
static AHEAD: AtomicI64 = AtomicI64::new(0);
static NODE: AtomicUsize = AtomicUsize::new(0);
static RANDOM: AtomicU64 = AtomicU64::new(7);
/// By how many nanoseconds the clock advances when it is read.
static STEP: AtomicU64 = AtomicU64::new(0);
/// The time until which the current runtime waits.
static IDLE: AtomicU64 = AtomicU64::new(BUSY);
static WAITS: Mutex<Option<Waker>> = Mutex::new(None);
/// The current node's disk: 0 works; any other value is the error of every write.
static DISK: AtomicU8 = AtomicU8::new(0);
/// The number of writes and syncs until the current node's power fails; [`NEVER`] if it does not, and 0 if it has.
static POWER: AtomicU64 = AtomicU64::new(NEVER);
/// The number of the aggregator's writes.
static WRITTEN: AtomicU64 = AtomicU64::new(0);
static UNSYNCED: Mutex<Vec<Written>> = Mutex::new(Vec::new());

/// Sets the seed of all random bytes.
pub fn seed(seed: u64) {
    RANDOM.store(seed, Relaxed);
}

/// Stops the time. From now on, only [`set_time`] changes it.
pub fn begin() {
    ON.store(true, Relaxed);
}

/// Runs a function with a clock that only advances when it is read. The metrics' recorder measures the processor's
/// counter against the clock, for up to 200 ms in every process.
pub fn in_no_time<R>(act: impl FnOnce() -> R) -> R {
    ON.store(true, Relaxed);
    STEP.store(SECOND / 10_000, Relaxed);
    let done = act();
    STEP.store(0, Relaxed);
    ON.store(false, Relaxed);
    NOW.store(0, Relaxed);
    done
}

/// Nanoseconds since the beginning.
pub fn now() -> u64 {
    NOW.load(Relaxed)
}

/// Sets the time.
pub fn set_time(ns: u64) {
    NOW.store(ns, Relaxed);
}

/// The running node. 0 is the aggregator, or no node.
pub fn node() -> usize {
    NODE.load(Relaxed)
}

/// Selects the node that runs next, with its clock and disk.
pub fn enter(node: usize, ahead_ms: i64, disk: Disk, power: u64) {
    POWER.store(power, Relaxed);
    NODE.store(node, Relaxed);
    AHEAD.store(ahead_ms, Relaxed);
    DISK.store(disk as u8, Relaxed);
}

/// The number of writes and syncs until the current node's power fails; 0 if it has.
pub fn power() -> u64 {
    POWER.load(Relaxed)
}

/// How often the aggregator has written to its disk.
pub fn written() -> u64 {
    WRITTEN.load(Relaxed)
}

/// Loses some of the writes since the last sync, as a power failure does.
pub fn lose(random: &mut Random) {
    let mut unsynced = UNSYNCED.lock();
    for Written { file, at, before } in unsynced.drain(..).rev() {
        if random.happens(500) {
            // A removed file has nothing to lose.
            drop(std::fs::OpenOptions::new().write(true).open(file).and_then(|file| file.write_all_at(&before, at)));
        }
    }
}

/// A write without a later sync, with the earlier content.
struct Written {
    file: PathBuf,
    at: u64,
    before: Vec<u8>,
}

/// A disk's response to writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[repr(u8)]
pub enum Disk {
    /// Writes succeed.
    #[default]
    Works = 0,
    /// There is no space left.
    Full = libc::ENOSPC as u8,
    /// Writes fail.
    Broken = libc::EIO as u8,
}

/// Runs a runtime until it has nothing to do. Returns the time until which it waits, in nanoseconds since the
/// beginning.
pub fn run_until_idle(runtime: &Runtime) -> u64 {
    IDLE.store(BUSY, Relaxed);
    // Earlier writes without a sync count as written: only the current ones may be lost.
    UNSYNCED.lock().clear();
    runtime.block_on(poll_fn(|context| {
        if IDLE.load(Relaxed) != BUSY {
            return Poll::Ready(());
        }
        *WAITS.lock() = Some(context.waker().clone());
        Poll::Pending
    }));
    IDLE.load(Relaxed)
}

/// libc's `epoll_wait`, which tokio uses to wait. It does not wait, but records the time until which it would have
/// waited.
///
/// # Safety
/// As libc's.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn epoll_wait(
    epoll: c_int,
    events: *mut libc::epoll_event,
    most: c_int,
    timeout_ms: c_int,
) -> c_int {
    if !ON.load(Relaxed) {
        let none: *const libc::sigset_t = std::ptr::null();
        // SAFETY: the arguments are the caller's, and no signal mask is given.
        let ready = unsafe { libc::syscall(libc::SYS_epoll_pwait, epoll, events, most, timeout_ms, none, 8usize) };
        return c_int::try_from(ready).unwrap_or(-1);
    }
    // Nothing arrives from outside: there are no sockets, and no other threads.
    if timeout_ms != 0 {
        let until = u64::try_from(timeout_ms).map_or(NEVER, |ms| now() + ms * (SECOND / 1_000));
        IDLE.store(until, Relaxed);
        if let Some(waker) = WAITS.lock().take() {
            waker.wake();
        }
    }
    0
}

/// libc's `clock_gettime`.
///
/// # Safety
/// As libc's.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, time: *mut libc::timespec) -> c_int {
    let processor = matches!(clock, libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID);
    if !ON.load(Relaxed) || processor {
        // SAFETY: the arguments are the caller's.
        return c_int::try_from(unsafe { libc::syscall(libc::SYS_clock_gettime, clock, time) }).unwrap_or(-1);
    }
    let now = NOW.fetch_add(STEP.load(Relaxed), Relaxed);
    let wall = matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE);
    let since = if wall {
        (BEGINNING * SECOND + now).saturating_add_signed(AHEAD.load(Relaxed) * 1_000_000)
    } else {
        // An instant must allow subtraction, as on a machine that has run for a while.
        now + 1_000_000 * SECOND
    };
    let (seconds, nanoseconds) = (since / SECOND, since % SECOND);
    // SAFETY: the caller passes a valid pointer.
    unsafe { *time = libc::timespec { tv_sec: seconds.cast_signed(), tv_nsec: nanoseconds.cast_signed() } };
    0
}

/// libc's `getrandom`: returns bytes from the seed.
///
/// # Safety
/// As libc's.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getrandom(buffer: *mut c_void, length: usize, _flags: c_uint) -> isize {
    // SAFETY: the caller passes a buffer of this length.
    let bytes = unsafe { std::slice::from_raw_parts_mut(buffer.cast::<u8>(), length) };
    for chunk in bytes.chunks_mut(8) {
        let state = RANDOM.load(Relaxed).wrapping_add(0x9e37_79b9_7f4a_7c15);
        RANDOM.store(state, Relaxed);
        chunk.copy_from_slice(&mix(state).to_le_bytes()[..chunk.len()]);
    }
    length.cast_signed()
}

/// libc's `fdatasync`. A simulated disk keeps all writes, unless the simulation makes it fail.
#[unsafe(no_mangle)]
pub extern "C" fn fdatasync(file: c_int) -> c_int {
    sync(libc::SYS_fdatasync, file)
}

/// libc's `fsync`.
#[unsafe(no_mangle)]
pub extern "C" fn fsync(file: c_int) -> c_int {
    sync(libc::SYS_fsync, file)
}

fn sync(call: libc::c_long, file: c_int) -> c_int {
    if ON.load(Relaxed) {
        if failed() {
            return -1;
        }
        if POWER.load(Relaxed) != NEVER {
            let synced = path(file);
            UNSYNCED.lock().retain(|written| written.file != synced);
        }
        return 0;
    }
    // SAFETY: the argument is a number.
    c_int::try_from(unsafe { libc::syscall(call, file) }).unwrap_or(-1)
}

/// libc's `pwrite64`, which the stores use to write.
///
/// # Safety
/// As libc's.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pwrite64(file: c_int, bytes: *const c_void, length: usize, at: libc::off64_t) -> isize {
    if NODE.load(Relaxed) == 0 {
        WRITTEN.fetch_add(1, Relaxed);
    }
    if failed() {
        return -1;
    }
    if POWER.load(Relaxed) != NEVER {
        let (mut before, from) = (vec![0; length], at.cast_unsigned());
        // SAFETY: the buffer has room for this many bytes.
        let read = unsafe { libc::syscall(libc::SYS_pread64, file, before.as_mut_ptr(), length, at) };
        before.truncate(usize::try_from(read).unwrap_or(0));
        let written = Written { file: path(file), at: from, before };
        UNSYNCED.lock().push(written);
    }
    // SAFETY: the arguments are the caller's.
    isize::try_from(unsafe { libc::syscall(libc::SYS_pwrite64, file, bytes, length, at) }).unwrap_or(-1)
}

/// The path of an open file.
fn path(file: c_int) -> PathBuf {
    std::fs::read_link(format!("/proc/self/fd/{file}")).unwrap_or_default()
}

/// Whether the current node's disk fails. If so, `errno` has the error.
fn failed() -> bool {
    let power = POWER.load(Relaxed);
    if power != NEVER {
        POWER.store(power.saturating_sub(1), Relaxed);
    }
    let error = if power <= 1 { Disk::Broken as u8 } else { DISK.load(Relaxed) };
    if error != 0 {
        // SAFETY: libc returns a valid pointer to this thread's `errno`.
        unsafe { *libc::__errno_location() = error.into() };
    }
    error != 0
}
