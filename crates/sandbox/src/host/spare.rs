//! Processes whose run left no state behind, and that wait for another run of the same code.
//!
//! The next run in such a process costs less than half: there is no fork, confinement or reaping, and the pages
//! that it writes to are already its own. No run can notice the difference: `engine::holdings` selects the code for
//! which this is possible, and the process checks its state before each run. A source that compromises such a
//! process can only affect runs of the same source.

use std::{
    collections::HashSet,
    fs::File,
    os::fd::{AsFd, BorrowedFd, OwnedFd},
    os::unix::fs::FileExt,
    time::{Duration, Instant},
};

use rustix::{
    io::Errno,
    net::{RecvFlags, recv},
    process::{Signal, pidfd_send_signal},
};

use crate::{
    frame::Decoder,
    limits::Limits,
    message::{self, FromChild},
};

/// Timeout for the check for leftover state, including the run's last microtasks.
const CHECK_TIMEOUT: Duration = Duration::from_millis(50);
/// How long the process is kept for another run: until the next slot, if slots are short.
const IDLE_TIMEOUT: Duration = Duration::from_secs(3);
/// Most memory that a process may gain after its first run, because it keeps the garbage of all: up to some 30 KiB each.
const MAX_GARBAGE_BYTES: u64 = 2 << 20;
/// Most CPU time of one process, so that every run has the time that its limits allow.
pub(crate) const MAX_CPU_TIME: Duration = Duration::from_secs(1);
/// Most resident memory of one process, most of it shared with the zygote.
const MAX_MEMORY_BYTES: u64 = 32 << 20;
/// Most distinct sources for which a worker keeps processes. One source may have many: runs that wait for reads
/// together also end together, and as many runs follow them.
const MAX_SOURCES: usize = 16;

/// The process of a run, and the resources of its earlier runs.
pub(crate) struct Process {
    pub(crate) pid: u32,
    pub(crate) pidfd: OwnedFd,
    pub(crate) counters: Counters,
    pub(crate) socket: OwnedFd,
    /// Its resident memory after its first run.
    pub(crate) first_memory: u64,
    pub(crate) time: Duration,
}

/// The kernel's counters of a process.
pub(crate) struct Counters {
    clock: Option<libc::clockid_t>,
    /// Its `/proc/PID/statm`, which stays open, because opening it takes longer than reading it.
    memory: Option<File>,
}

impl Counters {
    pub(crate) fn open(pid: u32) -> Counters {
        let mut clock = 0;
        // SAFETY: the out-parameter outlives the call.
        let has_clock = unsafe { libc::clock_getcpuclockid(pid as i32, &mut clock) } == 0;
        Counters { clock: has_clock.then_some(clock), memory: File::open(format!("/proc/{pid}/statm")).ok() }
    }

    /// Its CPU time and resident memory in bytes so far, according to the kernel.
    pub(crate) fn read(&self) -> (Duration, u64) {
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: the out-parameter outlives the call.
        let has_time = self.clock.is_some_and(|clock| unsafe { libc::clock_gettime(clock, &mut time) } == 0);
        let time = Duration::new(time.tv_sec as u64, time.tv_nsec as u32);
        let mut text = [0; 128];
        let length = self.memory.as_ref().and_then(|file| file.read_at(&mut text, 0).ok()).unwrap_or(0);
        let text = str::from_utf8(text.get(..length).unwrap_or_default()).unwrap_or_default();
        let pages = text.split(' ').nth(1).and_then(|pages| pages.parse::<u64>().ok()).unwrap_or(0);
        // x86_64 has one page size.
        (if has_time { time } else { Duration::ZERO }, pages * 4096)
    }
}

impl Process {
    fn end(&self) {
        // It may already be dead.
        pidfd_send_signal(&self.pidfd, Signal::KILL).ok();
    }
}

struct Spare {
    /// The template of its code.
    template: u64,
    process: Process,
    decoder: Decoder,
    limits: Limits,
    /// It has reported that its run left no state behind.
    ready: bool,
    deadline: Instant,
}

#[derive(Default)]
pub(crate) struct Spares(Vec<Spare>);

impl Spares {
    /// Keeps a process whose run has ended, if it is within the limits. `decoder` has its later messages.
    pub(crate) fn keep(&mut self, template: u64, process: Process, memory: u64, decoder: Decoder, limits: Limits) {
        let exceeds_limits =
            process.time > MAX_CPU_TIME || memory > MAX_MEMORY_BYTES.min(process.first_memory + MAX_GARBAGE_BYTES);
        if exceeds_limits || !self.has_room_for(template) {
            return process.end();
        }
        let mut spare =
            Spare { template, process, decoder, limits, ready: false, deadline: Instant::now() + CHECK_TIMEOUT };
        if spare.accept_bytes(&[]) { self.0.push(spare) } else { spare.process.end() }
    }

    fn has_room_for(&self, template: u64) -> bool {
        let templates = || self.0.iter().map(|spare| spare.template);
        templates().any(|kept| kept == template) || templates().collect::<HashSet<_>>().len() < MAX_SOURCES
    }

    /// Ends the oldest processes, until at most `MAX_SOURCES + more_runs` remain.
    pub(crate) fn end_surplus(&mut self, more_runs: usize) {
        let surplus = self.0.len().saturating_sub(MAX_SOURCES.saturating_add(more_runs));
        for spare in self.0.drain(..surplus) {
            spare.process.end();
        }
    }

    /// Takes a process that can run this template's code immediately.
    pub(crate) fn take(&mut self, template: u64) -> Option<Process> {
        // The most recently used one, because its caches are the warmest.
        let index = self.0.iter().rposition(|spare| spare.ready && spare.template == template)?;
        Some(self.0.remove(index).process)
    }

    /// Number of processes that still check for leftover state, and so use CPU time.
    pub(crate) fn checking(&self) -> usize {
        self.0.iter().filter(|spare| !spare.ready).count()
    }

    pub(crate) fn deadlines(&self) -> impl Iterator<Item = Instant> {
        self.0.iter().map(|spare| spare.deadline)
    }

    /// The sockets of the processes that are not ready yet. The zygote reports the end of the others.
    pub(crate) fn fds(&self) -> impl Iterator<Item = (u32, BorrowedFd<'_>)> {
        self.0.iter().filter(|spare| !spare.ready).map(|spare| (spare.process.pid, spare.process.socket.as_fd()))
    }

    /// Reads a process's messages; ends it if it sends anything but that it is ready.
    pub(crate) fn receive(&mut self, pid: u32, chunk: &mut [u8]) {
        let Some(index) = self.0.iter().position(|spare| spare.process.pid == pid) else { return };
        let Some(spare) = self.0.get_mut(index) else { return };
        let is_valid = match recv(&spare.process.socket, &mut *chunk, RecvFlags::DONTWAIT) {
            Ok((length @ 1.., _)) => spare.accept_bytes(chunk.get(..length).unwrap_or_default()),
            Err(Errno::AGAIN | Errno::INTR) => true,
            // It ended, because its run left state behind.
            Ok(_) | Err(_) => false,
        };
        if !is_valid {
            self.0.remove(index).process.end();
        }
    }

    /// Ends processes that were not needed in time, or whose check took too long.
    pub(crate) fn end_late(&mut self, now: Instant) {
        self.0.retain(|spare| {
            let late = spare.deadline <= now;
            if late {
                spare.process.end();
            }
            !late
        });
    }

    /// Removes a process that is gone.
    pub(crate) fn forget(&mut self, pid: u32) {
        self.0.retain(|spare| spare.process.pid != pid);
    }

    /// Removes all processes, which died with their zygote.
    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}

impl Spare {
    /// Decodes bytes from the process. Returns whether its messages so far are valid.
    fn accept_bytes(&mut self, bytes: &[u8]) -> bool {
        self.decoder.push(bytes);
        match self.decoder.next() {
            Ok(None) => true,
            Ok(Some((tag, payload))) if !self.ready => {
                self.ready = message::from_child(tag, payload, &self.limits) == Ok(FromChild::Again);
                self.deadline = Instant::now() + IDLE_TIMEOUT;
                self.ready && matches!(self.decoder.next(), Ok(None)) && self.decoder.missing() == 0
            }
            Ok(Some(_)) | Err(_) => false,
        }
    }
}
