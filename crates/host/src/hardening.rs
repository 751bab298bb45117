//! Protects the memory of a process that holds keys. Call it before reading the first key.

use rustix::process::{DumpableBehavior, Resource, Rlimit, set_dumpable_behavior, setrlimit};

/// Keeps the process's memory from disks and other processes: no core dumps (`prctl(2)`, `PR_SET_DUMPABLE`, and an
/// `RLIMIT_CORE` of zero, which child processes inherit), and no debugger of the same user. The limit survives
/// `exec`; the dumpable flag does not.
///
/// # Errors
/// When the kernel refuses.
pub fn forbid_dumps() -> std::io::Result<()> {
    // Set the hard limit, too, so that an attacker in this process cannot raise it again.
    setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) })?;
    set_dumpable_behavior(DumpableBehavior::NotDumpable)?;
    Ok(())
}
