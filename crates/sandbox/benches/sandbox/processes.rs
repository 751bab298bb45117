//! Reads from /proc what the bench needs to know about itself and its zygotes, templates and runs.

use std::time::Duration;

/// The children of all threads of this process.
pub fn children_of(pid: u32) -> Vec<u32> {
    let mut found = Vec::new();
    for task in std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten() {
        let text = std::fs::read_to_string(task.path().join("children")).unwrap_or_default();
        found.extend(text.split_whitespace().filter_map(|pid| pid.parse::<u32>().ok()));
    }
    found
}

/// All zygotes, templates and runs.
pub fn sandboxed() -> Vec<u32> {
    let zygotes = children_of(std::process::id());
    let below: Vec<u32> = zygotes.iter().flat_map(|zygote| children_of(*zygote)).collect();
    [zygotes, below].concat()
}

/// Resources that this process and all sandboxed processes, living and ended, have used.
#[derive(Clone, Copy, Default)]
pub struct Usage {
    pub user: Duration,
    pub system: Duration,
    /// Page faults that needed no disk access.
    pub faults: u64,
}

impl Usage {
    pub fn now() -> Usage {
        let mut sum = Usage::default();
        for pid in std::iter::once(std::process::id()).chain(sandboxed()) {
            let text = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
            // The name may contain spaces; proc_pid_stat(5) numbers the fields after it from 3.
            let rest = text.rsplit_once(')').map_or("", |(_, rest)| rest);
            let fields: Vec<u64> = rest.split_whitespace().map(|field| field.parse().unwrap_or(0)).collect();
            let field = |number: usize| fields.get(number - 3).copied().unwrap_or(0);
            // For programs a tick is a hundredth of a second, whatever the kernel uses itself.
            sum.user += Duration::from_millis(10 * (field(14) + field(16)));
            sum.system += Duration::from_millis(10 * (field(15) + field(17)));
            sum.faults += field(10) + field(11);
        }
        sum
    }

    pub fn since(self, before: Usage) -> Usage {
        Usage {
            user: self.user - before.user,
            system: self.system - before.system,
            faults: self.faults - before.faults,
        }
    }

    pub fn cpu(self) -> Duration {
        self.user + self.system
    }
}

/// A number of kilobytes from a process's `file`, in bytes.
fn kilobytes(pid: u32, file: &str, field: &str) -> u64 {
    let text = std::fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    let line = text.lines().find_map(|line| line.strip_prefix(field));
    line.and_then(|rest| rest.split_whitespace().next()?.parse::<u64>().ok()).unwrap_or(0) * 1024
}

/// Resident memory in bytes, with shared pages counted once (proportional set size).
pub fn resident(pids: &[u32]) -> u64 {
    pids.iter().map(|pid| kilobytes(*pid, "smaps_rollup", "Pss:")).sum()
}

/// Dead children of the sandbox's processes that were not reaped.
pub fn zombies() -> usize {
    let state = |pid: u32| std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    sandboxed().into_iter().filter(|pid| state(*pid).contains(") Z ")).count()
}

/// Keeps this process and its children on these cores.
pub fn pin(cores: &[usize]) {
    // SAFETY: a zeroed set is an empty one; it lives through the call.
    unsafe {
        let mut set: libc::cpu_set_t = std::mem::zeroed();
        for core in cores {
            libc::CPU_SET(*core, &mut set);
        }
        libc::sched_setaffinity(0, size_of::<libc::cpu_set_t>(), &set);
    }
}
