//! Removes privileges from zygote, template and run before they touch untrusted code.
//!
//! System call filters are layered, because attaching one costs time in every process. The zygote attaches the long
//! allow-list once, and its forks inherit it. A run adds a short one, so that only `CHILD` remains. A
//! template adds a deny-list that also leaves `TEMPLATE`, and its runs add the short one too. Every layer
//! kills the process on a violation. Memory can never become executable.

use std::{
    collections::BTreeMap,
    os::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, OwnedFd},
};

use landlock::{ABI, Access, AccessFs, AccessNet, CompatLevel, Compatible, Ruleset, RulesetAttr, Scope};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule, TargetArch,
};
use thiserror::Error;

use crate::{run_filter, supervision};

#[derive(Debug, Error)]
pub(crate) enum ConfineError {
    #[error("system-call filter: {0}")]
    Filter(#[from] seccompiler::BackendError),
    #[error("system-call filter: {0}")]
    Apply(#[from] seccompiler::Error),
    #[error("{0}: {1}")]
    Call(&'static str, std::io::Error),
}

/// System calls of a run: use its socket, manage its memory, read clocks, exit.
const CHILD: [libc::c_long; 12] = [
    libc::SYS_recvfrom,
    libc::SYS_sendto,
    libc::SYS_munmap,
    libc::SYS_mremap,
    libc::SYS_brk,
    libc::SYS_madvise,
    libc::SYS_exit_group,
    libc::SYS_futex,
    libc::SYS_clock_gettime,
    libc::SYS_getrusage,
    libc::SYS_getrandom,
    libc::SYS_rt_sigreturn,
];

/// Further system calls of the zygote: fork, confine, reap, and communicate with its worker.
const ZYGOTE: [libc::c_long; 22] = [
    libc::SYS_clone,
    libc::SYS_wait4,
    libc::SYS_pidfd_open,
    libc::SYS_recvmsg,
    libc::SYS_sendmsg,
    libc::SYS_poll,
    libc::SYS_ppoll,
    libc::SYS_read,
    libc::SYS_close,
    libc::SYS_close_range,
    libc::SYS_dup3,
    libc::SYS_prlimit64,
    libc::SYS_setrlimit,
    libc::SYS_prctl,
    libc::SYS_seccomp,
    libc::SYS_getppid,
    libc::SYS_getpid,
    libc::SYS_gettid,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigaction,
    libc::SYS_sigaltstack,
    libc::SYS_restart_syscall,
];

/// The ones that a template keeps: to fork when the host allows it, and to confine its forks.
const TEMPLATE: [libc::c_long; 8] = [
    libc::SYS_clone,
    libc::SYS_recvmsg,
    libc::SYS_close_range,
    libc::SYS_prlimit64,
    libc::SYS_setrlimit,
    libc::SYS_prctl,
    libc::SYS_seccomp,
    libc::SYS_getppid,
];

/// Descriptors of a template: its own socket, and the one received for the next run.
const TEMPLATE_DESCRIPTORS: u64 = 2;

fn filter(calls: impl Iterator<Item = libc::c_long>) -> Result<BpfProgram, ConfineError> {
    let mut rules = listed(calls);
    // The third argument is the protection: any value with PROT_EXEC does not match, and so kills the process.
    let executable = SeccompCmpOp::MaskedEq(libc::PROT_EXEC as u64);
    for call in [libc::SYS_mmap, libc::SYS_mprotect] {
        let never_executable = SeccompCondition::new(2, SeccompCmpArgLen::Dword, executable.clone(), 0)?;
        rules.insert(call, vec![SeccompRule::new(vec![never_executable])?]);
    }
    // Debug builds check descriptors before closing them: allow that call of fcntl, and no other.
    let look = SeccompCondition::new(1, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, libc::F_GETFD as u64)?;
    rules.insert(libc::SYS_fcntl, vec![SeccompRule::new(vec![look])?]);
    let filter = SeccompFilter::new(rules, SeccompAction::KillProcess, SeccompAction::Allow, TargetArch::x86_64)?;
    Ok(filter.try_into()?)
}

/// Rules that match these calls with any arguments.
fn listed(calls: impl Iterator<Item = libc::c_long>) -> BTreeMap<i64, Vec<SeccompRule>> {
    calls.map(|call| (call, Vec::new())).collect()
}

/// Kills on these calls and allows every other; the layer below allows only its own list.
fn layer(rules: BTreeMap<i64, Vec<SeccompRule>>) -> Result<BpfProgram, ConfineError> {
    let filter = SeccompFilter::new(rules, SeccompAction::Allow, SeccompAction::KillProcess, TargetArch::x86_64)?;
    Ok(filter.try_into()?)
}

/// The layers above the zygote's. The zygote builds them once, and its forks only attach them.
pub(crate) struct Filters {
    child: BpfProgram,
    template: BpfProgram,
}

impl Filters {
    /// `heap_end` is the address at which the heap of a run or template must end. If the kernel refuses memory, the
    /// engine throws an error that a workflow may catch, and the available memory differs between machines. So the
    /// process is killed before the kernel would refuse.
    pub(crate) fn new(heap_end: u64) -> Result<Filters, ConfineError> {
        let beyond = SeccompCondition::new(0, SeccompCmpArgLen::Qword, SeccompCmpOp::Gt, heap_end)?;
        let outgrows = vec![SeccompRule::new(vec![beyond])?];
        // The zygote's filter checks the arguments of the last three.
        let child: Vec<_> = CHILD.into_iter().chain([libc::SYS_mmap, libc::SYS_mprotect, libc::SYS_fcntl]).collect();
        let mut template = listed(ZYGOTE.into_iter().filter(|call| !TEMPLATE.contains(call)));
        template.insert(libc::SYS_brk, outgrows);
        // Only one kind of fork: no threads, no namespaces, and always with the zygote as the parent that reaps the
        // child.
        let flags = supervision::FORK_FLAGS as u64;
        let other = SeccompCondition::new(0, SeccompCmpArgLen::Qword, SeccompCmpOp::Ne, flags)?;
        template.insert(libc::SYS_clone, vec![SeccompRule::new(vec![other])?]);
        Ok(Filters { child: run_filter::allow(&child, heap_end), template: layer(template)? })
    }
}

/// Confines the zygote and all its children: no new privileges, no files, no network, no signals to other
/// processes, and only the necessary system calls.
pub(crate) fn confine_zygote() -> Result<(), ConfineError> {
    drop_capabilities()?;
    set(libc::PR_SET_NO_NEW_PRIVS, 1, "no new privileges")?;
    // As far as the kernel supports it: the filter below allows no call that opens a file, so this is a second
    // protection.
    no_files().ok();
    seccompiler::apply_filter(&filter(CHILD.into_iter().chain(ZYGOTE))?)?;
    Ok(())
}

fn no_files() -> Result<(), landlock::RulesetError> {
    let abi = ABI::V6;
    Ruleset::default()
        .set_compatibility(CompatLevel::BestEffort)
        .handle_access(AccessFs::from_all(abi))?
        .handle_access(AccessNet::from_all(abi))?
        .scope(Scope::from_all(abi))?
        .create()?
        .restrict_self()?;
    Ok(())
}

/// Limits of a child, set by the host before the fork.
pub(crate) struct ChildLimits {
    pub(crate) address_space: u64,
    pub(crate) cpu_seconds: u64,
}

/// Confines a new child to its socket.
pub(crate) fn confine_child(
    socket: i32,
    zygote: i32,
    filters: &Filters,
    limits: &ChildLimits,
) -> Result<(), ConfineError> {
    die_with(zygote)?;
    close_all_but(socket)?;
    limit(libc::RLIMIT_NOFILE, 0)?;
    limit(libc::RLIMIT_CORE, 0)?;
    limit(libc::RLIMIT_FSIZE, 0)?;
    limit(libc::RLIMIT_NPROC, 0)?;
    limit(libc::RLIMIT_CPU, limits.cpu_seconds)?;
    limit(libc::RLIMIT_AS, limits.address_space)?;
    seccompiler::apply_filter(&filters.child)?;
    Ok(())
}

/// Requests a signal when the zygote dies.
pub(crate) fn die_with(zygote: i32) -> Result<(), ConfineError> {
    set(libc::PR_SET_PDEATHSIG, libc::SIGKILL as libc::c_ulong, "parent-death signal")?;
    // SAFETY: takes nothing and cannot fail.
    if unsafe { libc::getppid() } != zygote {
        // The zygote died before the line above, so the signal would never arrive.
        return Err(ConfineError::Call("parent", std::io::Error::from_raw_os_error(libc::ESRCH)));
    }
    Ok(())
}

/// Confines a new template to its socket, which it returns as descriptor 0. `hand_over` sends the host the
/// descriptor by which it supervises the template's forks.
pub(crate) fn confine_template(
    socket: OwnedFd,
    zygote: i32,
    filters: &Filters,
    address_space: u64,
    hand_over: impl FnOnce(BorrowedFd<'_>, BorrowedFd<'_>) -> Result<(), rustix::io::Errno>,
) -> Result<OwnedFd, ConfineError> {
    die_with(zygote)?;
    // SAFETY: descriptor 0 is the zygote's socket, which this process does not use from here on.
    if unsafe { libc::dup3(socket.as_raw_fd(), 0, libc::O_CLOEXEC) } != 0 {
        return Err(ConfineError::Call("dup3", std::io::Error::last_os_error()));
    }
    std::mem::forget(socket);
    close_all_but(0)?;
    // SAFETY: made above, and owned by nobody else.
    let control = unsafe { OwnedFd::from_raw_fd(0) };
    // No CPU time limit, because it would include all forks. The host gives the template time only to compile and
    // fork, and ends it when it takes longer. No process limit either, because it would include all processes of
    // the user.
    limit(libc::RLIMIT_CORE, 0)?;
    limit(libc::RLIMIT_FSIZE, 0)?;
    limit(libc::RLIMIT_AS, address_space)?;
    let listener = supervision::supervise_forks().map_err(|error| ConfineError::Call("supervision", error))?;
    hand_over(control.as_fd(), listener.as_fd()).map_err(|error| ConfineError::Call("send", error.into()))?;
    drop(listener);
    limit(libc::RLIMIT_NOFILE, TEMPLATE_DESCRIPTORS)?;
    seccompiler::apply_filter(&filters.template)?;
    Ok(control)
}

/// Confines a template's fork to its socket. The fork inherits everything that the template gave up.
pub(crate) fn confine_run(socket: i32, cpu_seconds: u64, filters: &Filters) -> Result<(), ConfineError> {
    close_all_but(socket)?;
    limit(libc::RLIMIT_NOFILE, 0)?;
    limit(libc::RLIMIT_NPROC, 0)?;
    limit(libc::RLIMIT_CPU, cpu_seconds)?;
    seccompiler::apply_filter(&filters.child)?;
    Ok(())
}

/// Ends this process after this much CPU time in total; `None` removes the limit. The process could remove the
/// limit itself: the host's deadline is the binding one.
pub(crate) fn limit_processor_time(seconds: Option<u64>) -> Result<(), ConfineError> {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: `limit` lives through both calls.
    let set = unsafe {
        libc::getrlimit(libc::RLIMIT_CPU, &mut limit) == 0 && {
            limit.rlim_cur = seconds.unwrap_or(limit.rlim_max).min(limit.rlim_max);
            libc::setrlimit(libc::RLIMIT_CPU, &limit) == 0
        }
    };
    if !set {
        return Err(ConfineError::Call("setrlimit", std::io::Error::last_os_error()));
    }
    Ok(())
}

/// Drops root's capabilities, in case the embedding program runs as root: many limits do not bind root.
fn drop_capabilities() -> Result<(), ConfineError> {
    #[repr(C)]
    struct Header {
        version: u32,
        pid: i32,
    }
    // _LINUX_CAPABILITY_VERSION_3 of linux/capability.h: two words each of effective, permitted and inheritable ones.
    let mut header = Header { version: 0x2008_0522, pid: 0 };
    let none = [[0u32; 3]; 2];
    // Without capabilities there is nothing to drop, and the call need not be allowed: a service manager's filter
    // may forbid it.
    let mut held = [[u32::MAX; 3]; 2];
    // SAFETY: both live through the call, which writes to them.
    if unsafe { libc::syscall(libc::SYS_capget, &mut header, &mut held) } == 0 && held == none {
        return Ok(());
    }
    // SAFETY: both live through the call, which reads them.
    if unsafe { libc::syscall(libc::SYS_capset, &header, &none) } != 0 {
        return Err(ConfineError::Call("capset", std::io::Error::last_os_error()));
    }
    Ok(())
}

fn close_all_but(socket: i32) -> Result<(), ConfineError> {
    let keep = socket as libc::c_uint;
    let ranges = [(0, keep.checked_sub(1)), (keep + 1, Some(libc::c_uint::MAX))];
    for (first, last) in ranges {
        let Some(last) = last else { continue };
        // SAFETY: closes descriptors by number; from here on the child uses only `socket`.
        if unsafe { libc::close_range(first, last, 0) } != 0 {
            return Err(ConfineError::Call("close_range", std::io::Error::last_os_error()));
        }
    }
    Ok(())
}

fn set(option: libc::c_int, value: libc::c_ulong, what: &'static str) -> Result<(), ConfineError> {
    // SAFETY: both options take one number and access no memory.
    if unsafe { libc::prctl(option, value, 0, 0, 0) } != 0 {
        return Err(ConfineError::Call(what, std::io::Error::last_os_error()));
    }
    Ok(())
}

fn limit(resource: libc::__rlimit_resource_t, value: u64) -> Result<(), ConfineError> {
    let limit = libc::rlimit { rlim_cur: value, rlim_max: value };
    // SAFETY: `limit` lives through the call.
    if unsafe { libc::setrlimit(resource, &limit) } != 0 {
        return Err(ConfineError::Call("setrlimit", std::io::Error::last_os_error()));
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// As under systemd, whose filter forbids `capset` to a service without capabilities.
    #[test]
    fn a_process_without_capabilities_does_not_need_capset() {
        // Capabilities and filters belong to a thread.
        let confined = std::thread::spawn(|| {
            drop_capabilities().unwrap();
            set(libc::PR_SET_NO_NEW_PRIVS, 1, "no new privileges").unwrap();
            let refuse = SeccompAction::Errno(libc::EPERM as u32);
            let rules = listed([libc::SYS_capset].into_iter());
            let filter = SeccompFilter::new(rules, SeccompAction::Allow, refuse, TargetArch::x86_64).unwrap();
            let program: BpfProgram = filter.try_into().unwrap();
            seccompiler::apply_filter(&program).unwrap();
            // SAFETY: the filter refuses the call before the kernel reads the pointers.
            let asked = unsafe { libc::syscall(libc::SYS_capset, 0, 0) };
            assert_eq!((asked, std::io::Error::last_os_error().raw_os_error()), (-1, Some(libc::EPERM)));
            drop_capabilities().unwrap();
        });
        confined.join().unwrap();
    }
}
