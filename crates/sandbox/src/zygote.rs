//! The zygote: a process with one thread and the engine loaded. It forks a child for every socket that it receives,
//! and reaps all dead children, including the forks of its templates, whose parent it is.
//!
//! It is this executable, started again with a marker and an empty environment. Its standard input is a datagram
//! socket to its worker. It reads no untrusted bytes: the host sends a job directly to the child.

use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd};

use rustix::{
    event::{PollFd, PollFlags, poll},
    process::{PidfdFlags, pidfd_open},
};
use thiserror::Error;

use crate::{
    child,
    confine::{self, ChildLimits, ConfineError, Filters},
    engine::{Engine, EngineError},
    fd_passing,
    orders::{Notice, ORDER_BYTES, Order},
    supervision, template,
};

/// Both are required, so that no caller starts a zygote by accident. The variable contains the maximum heap size in
/// bytes.
pub(crate) const MARKER: &str = "--ditto-sandbox-zygote";
pub(crate) const CEILING: &str = "DITTO_SANDBOX_ZYGOTE";

/// Address space in addition to the zygote's own and twice the JavaScript heap: for heap fragmentation
/// (`SPARE_HEAP`), the engine's headroom, the compiler and the stack. Enough that the kernel never refuses memory
/// to a run, see `Filters`.
const SPARE_ADDRESS_SPACE: u64 = 128 << 20;
/// How much a process's heap may exceed the limit of its JavaScript data.
const SPARE_HEAP: u64 = 64 << 20;
/// More runs and templates than a zygote has with the default limits.
const USUAL_CHILDREN: usize = 1_024;

#[derive(Debug, Error)]
enum ZygoteError {
    #[error("{CEILING} is not a number of bytes")]
    Ceiling,
    #[error("{0} threads run; enter_if_zygote must be called first thing in main")]
    Threads(usize),
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    Confine(#[from] ConfineError),
    #[error("{0}: {1}")]
    Call(&'static str, std::io::Error),
}

/// Call this first in `main` of every executable that embeds the sandbox, before any thread starts. In a process
/// that was started as a zygote it never returns; otherwise it does nothing.
pub fn enter_if_zygote() {
    if std::env::args_os().nth(1).is_none_or(|arg| arg != MARKER) {
        return;
    }
    let Some(ceiling) = std::env::var_os(CEILING) else { return };
    let ceiling = ceiling.to_str().and_then(|text| text.parse().ok());
    let result = ceiling.ok_or(ZygoteError::Ceiling).and_then(serve);
    // The worker is gone (a normal end), or the start failed: the worker shows the last line of this in its error.
    if let Err(error) = result {
        eprintln!("ditto-sandbox zygote: {error}");
        std::process::exit(1);
    }
    std::process::exit(0);
}

/// Whether [`CEILING`] is set. Allocates nothing.
pub(crate) fn has_zygote_environment() -> bool {
    let mut name = [0; CEILING.len() + 1];
    for (to, from) in name.iter_mut().zip(CEILING.bytes()) {
        *to = from;
    }
    // SAFETY: the name ends with a zero.
    !unsafe { libc::getenv(name.as_ptr().cast()) }.is_null()
}

struct Child {
    pid: i32,
    token: u64,
}

/// The priority of runs below the host's own threads, as a step of `nice`: they get a third of the host's share of a
/// busy processor.
const NICE: libc::c_int = 5;

/// Lowers the priority of the zygote and all its forks. So an overloaded machine finishes building, judging and
/// signing the simulated operations before it simulates more, and completes part of the work in time.
fn lower_priority() {
    // SAFETY: passes only numbers. A service's filter may forbid it, and then runs have an equal share.
    unsafe { libc::nice(NICE) };
}

fn serve(memory_ceiling: u64) -> Result<(), ZygoteError> {
    let call = |what| move |error: rustix::io::Errno| ZygoteError::Call(what, error.into());
    // SAFETY: requests a signal for the death of the worker's thread; accesses no memory.
    unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL as libc::c_ulong, 0, 0, 0) };
    lower_priority();
    // Allocated before the engine's large pages, because a write after a fork would split one.
    let mut children: Vec<Child> = Vec::with_capacity(USUAL_CHILDREN);
    let engine = Engine::new(memory_ceiling)?;
    // From here on a panic must neither unwind into the engine's frames nor print from a confined child.
    std::panic::set_hook(Box::new(|_| {
        // SAFETY: ends this process at once.
        unsafe { libc::_exit(101) }
    }));
    let threads = std::fs::read_dir("/proc/self/task").map_or(1, |list| list.count());
    if threads != 1 {
        return Err(ZygoteError::Threads(threads));
    }
    let address_space = address_space() + SPARE_ADDRESS_SPACE;
    let deaths = watch_children()?;
    // SAFETY: returns the end of the heap.
    let heap_end = unsafe { libc::sbrk(0) } as u64;
    let filters = Filters::new(heap_end.saturating_add(memory_ceiling).saturating_add(SPARE_HEAP))?;
    confine::confine_zygote()?;
    let control = std::io::stdin();
    let control = control.as_fd();
    // SAFETY: takes nothing, cannot fail.
    let own_pid = unsafe { libc::getpid() };
    fd_passing::send(control, &Notice::Ready.to_bytes(), None).map_err(call("send"))?;

    loop {
        let mut polled = [PollFd::new(&control, PollFlags::IN), PollFd::new(&deaths, PollFlags::IN)];
        match poll(&mut polled, None) {
            Ok(_) | Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(call("poll")(error)),
        }
        let [from_worker, from_children] = polled.map(|fd| !fd.revents().is_empty());
        if from_children {
            let mut drop_signals = [0u8; 1024];
            // Signals are merged, so their count is useless: the loop below reaps every dead child.
            rustix::io::read(&deaths, &mut drop_signals).ok();
            reap(&mut children, |notice| fd_passing::send(control, &notice.to_bytes(), None)).map_err(call("send"))?;
        }
        if !from_worker {
            continue;
        }
        let mut buffer = [0; ORDER_BYTES];
        let (length, socket) = match fd_passing::receive(control, &mut buffer) {
            Ok((0, _)) | Err(rustix::io::Errno::CONNRESET) => return Ok(()),
            Ok(received) => received,
            Err(rustix::io::Errno::INTR) => continue,
            Err(error) => return Err(call("receive")(error)),
        };
        let Some(order) = Order::from_bytes(buffer.get(..length).unwrap_or_default()) else { continue };
        let Some(socket) = socket else { continue };
        let token = match order {
            Order::Run(fork) => fork.token,
            Order::Template { token } => token,
        };
        match supervision::fork_with(libc::SIGCHLD) {
            Err(error) => {
                let errno = error.raw_os_error().unwrap_or(0) as u32;
                fd_passing::send(control, &Notice::ForkFailed { token, errno }.to_bytes(), None)
                    .map_err(call("send"))?;
            }
            Ok(0) => {
                become_child(engine, order, socket, own_pid, &filters, address_space, memory_ceiling);
                // SAFETY: an unconfined child must not continue; ends it immediately.
                unsafe { libc::_exit(100) }
            }
            Ok(pid) => {
                children.push(Child { pid, token });
                // The child is only reaped in this loop, so the pid still identifies it.
                let pidfd =
                    rustix::process::Pid::from_raw(pid).and_then(|pid| pidfd_open(pid, PidfdFlags::empty()).ok());
                let notice = Notice::Forked { token, pid: pid.unsigned_abs() }.to_bytes();
                fd_passing::send(control, &notice, pidfd.as_ref().map(|fd| fd.as_fd())).map_err(call("send"))?;
            }
        }
    }
}

/// Returns only when it cannot confine itself.
fn become_child(
    engine: Engine,
    order: Order,
    socket: OwnedFd,
    zygote: i32,
    filters: &Filters,
    address_space: u64,
    memory_ceiling: u64,
) {
    match order {
        Order::Template { .. } => template::serve(engine, socket, zygote, filters, address_space + 2 * memory_ceiling),
        Order::Run(fork) => {
            // Allows the maximum heap, whatever this run's own limit is.
            let address_space = address_space + memory_ceiling + fork.memory_bytes;
            let limits = ChildLimits { address_space, cpu_seconds: fork.cpu_seconds };
            if confine::confine_child(socket.as_raw_fd(), zygote, filters, &limits).is_ok() {
                child::run(engine, socket);
            }
        }
    }
}

/// A descriptor that is readable when a child has died.
fn watch_children() -> Result<OwnedFd, ZygoteError> {
    // SAFETY: sigemptyset initialises `set` before it is read, and `set` outlives every call.
    unsafe {
        let mut set = std::mem::MaybeUninit::<libc::sigset_t>::uninit();
        libc::sigemptyset(set.as_mut_ptr());
        libc::sigaddset(set.as_mut_ptr(), libc::SIGCHLD);
        libc::sigprocmask(libc::SIG_BLOCK, set.as_ptr(), std::ptr::null_mut());
        let fd = libc::signalfd(-1, set.as_ptr(), libc::SFD_CLOEXEC | libc::SFD_NONBLOCK);
        if fd < 0 {
            return Err(ZygoteError::Call("signalfd", std::io::Error::last_os_error()));
        }
        Ok(OwnedFd::from_raw_fd(fd))
    }
}

fn reap(
    children: &mut Vec<Child>,
    mut notify: impl FnMut(Notice) -> Result<(), rustix::io::Errno>,
) -> Result<(), rustix::io::Errno> {
    loop {
        let mut status = 0;
        let mut usage = std::mem::MaybeUninit::<libc::rusage>::zeroed();
        // SAFETY: both out-parameters outlive the call.
        let pid = unsafe { libc::wait4(-1, &mut status, libc::WNOHANG, usage.as_mut_ptr()) };
        // SAFETY: the kernel filled it, or it is still zeroed, which is also valid.
        let usage = unsafe { usage.assume_init() };
        if pid <= 0 {
            return Ok(());
        }
        let micros = |time: libc::timeval| time.tv_sec as u64 * 1_000_000 + time.tv_usec as u64;
        let cpu_us = micros(usage.ru_utime) + micros(usage.ru_stime);
        let peak_bytes = usage.ru_maxrss as u64 * 1024;
        notify(match children.iter().position(|child| child.pid == pid) {
            Some(index) => Notice::Reaped { token: children.swap_remove(index).token, cpu_us, peak_bytes },
            None => Notice::Gone { pid: pid.unsigned_abs(), cpu_us, peak_bytes },
        })?;
    }
}

/// This process's current address space in bytes; zero if the kernel does not report it.
fn address_space() -> u64 {
    let pages =
        std::fs::read_to_string("/proc/self/statm").ok().and_then(|text| text.split(' ').next()?.parse::<u64>().ok());
    // x86_64 has one page size.
    pages.unwrap_or(0) * 4096
}
