//! The system call filter that a run adds to its zygote's.
//!
//! The kernel compiles it for every run, in a time that grows with its length. `seccompiler` would emit five
//! instructions for each call, and this has one. The zygote's filter checks the architecture.

use std::mem::offset_of;

use libc::{BPF_ABS, BPF_JEQ, BPF_JGT, BPF_JMP, BPF_K, BPF_LD, BPF_RET, BPF_W, seccomp_data};
use seccompiler::{BpfProgram, sock_filter};

/// Allows fewer than 250 `calls`, and `brk` only up to `heap_end`. Any other call kills the process.
pub(crate) fn allow(calls: &[libc::c_long], heap_end: u64) -> BpfProgram {
    let step = |code: u32, k, jt, jf| sock_filter { code: code as u16, jt, jf, k };
    let load = |offset: usize| step(BPF_LD | BPF_W | BPF_ABS, offset as u32, 0, 0);
    // A jump skips one number of instructions if its test holds, and another otherwise.
    let jump = |test, value, holds, otherwise| step(BPF_JMP | test | BPF_K, value, holds, otherwise);
    let address = offset_of!(seccomp_data, args);
    let high = (heap_end >> 32) as u32;
    let low = heap_end as u32;
    let mut program = vec![
        jump(BPF_JEQ, libc::SYS_brk as u32, 0, 5),
        load(address + size_of::<u32>()),
        jump(BPF_JGT, high, 3, 0),
        jump(BPF_JEQ, high, 0, 3),
        load(address),
        jump(BPF_JGT, low, 0, 1),
        step(BPF_RET | BPF_K, libc::SECCOMP_RET_KILL_PROCESS, 0, 0),
        step(BPF_RET | BPF_K, libc::SECCOMP_RET_ALLOW, 0, 0),
    ];
    for call in calls.iter().filter(|call| **call != libc::SYS_brk) {
        program.insert(0, jump(BPF_JEQ, *call as u32, (program.len() - 1) as u8, 0));
    }
    program.insert(0, load(offset_of!(seccomp_data, nr)));
    program
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use rustix::process::{Pid, WaitOptions, waitpid};

    use super::*;

    const HEAP_END: u64 = (5 << 32) + 4096;

    fn survives(call: libc::c_long, argument: u64) -> bool {
        let program = allow(&[libc::SYS_getpid, libc::SYS_brk, libc::SYS_exit_group, libc::SYS_getuid], HEAP_END);
        // SAFETY: the child only makes system calls, and ends.
        let child = unsafe {
            let child = libc::fork();
            if child == 0 {
                libc::prctl(libc::PR_SET_DUMPABLE, 0);
                let failed = seccompiler::apply_filter(&program).is_err();
                libc::syscall(call, argument);
                libc::_exit(failed.into());
            }
            child
        };
        let (_, status) = waitpid(Pid::from_raw(child), WaitOptions::empty()).unwrap().unwrap();
        assert!(status.exit_status() == Some(0) || status.terminating_signal() == Some(libc::SIGSYS));
        status.exited()
    }

    #[test]
    fn only_listed_calls_pass() {
        for argument in [0, u64::MAX] {
            let calls = [libc::SYS_getpid, libc::SYS_getuid, libc::SYS_getppid, libc::SYS_close];
            assert_eq!(calls.map(|call| survives(call, argument)), [true, true, false, false]);
        }
    }

    #[test]
    fn both_halves_of_the_heap_limit_count() {
        for address in [0, (5 << 32) - 1, 5 << 32, HEAP_END, HEAP_END + 1, 6 << 32, u64::MAX] {
            assert_eq!(survives(libc::SYS_brk, address), address <= HEAP_END, "{address:#x}");
        }
    }
}
