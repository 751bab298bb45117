//! A template from its worker's point of view: a process that compiles, or waits for permission to fork.

use std::{
    os::fd::{AsFd, BorrowedFd, OwnedFd},
    sync::Arc,
    time::{Duration, Instant},
};

use rustix::{
    io::Errno,
    net::{SendFlags, send},
    process::{Signal, pidfd_send_signal},
};

use crate::{
    fd_passing,
    supervision::{Supervisor, Waiting},
    template,
};

pub(crate) struct Template {
    pub(crate) code: Arc<[u8]>,
    pub(crate) nesting: u32,
    /// Whether it also evaluates the module, which ends it if the result depends on the run.
    pub(crate) evaluates: bool,
    socket: OwnedFd,
    /// The code to send, and how much of it is sent.
    out: Vec<u8>,
    sent: usize,
    process: Option<(u32, OwnedFd)>,
    supervisor: Option<Supervisor>,
    /// Set while it waits in `clone`.
    waiting: Option<Waiting>,
    /// Runs whose sockets it has, but that it was not allowed to fork yet.
    pending_forks: u32,
    compiled: bool,
    patience: Duration,
    /// The deadline of the current compilation or fork. `None` while it waits for the host.
    pub(crate) deadline: Option<Instant>,
    /// Its private memory, in bytes.
    pub(crate) bytes: u64,
    pub(crate) last_use: u64,
    /// Recent runs of its code.
    pub(crate) uses: u32,
}

/// A violation of the protocol by a template, or its death.
#[derive(Debug)]
pub(crate) struct Fault(pub(crate) &'static str);

impl Template {
    pub(crate) fn new(code: Arc<[u8]>, nesting: u32, evaluates: bool, socket: OwnedFd, patience: Duration) -> Template {
        let mut out = Vec::new();
        template::write_code(&mut out, &code, nesting, evaluates);
        Template {
            code,
            nesting,
            evaluates,
            socket,
            out,
            sent: 0,
            process: None,
            supervisor: None,
            waiting: None,
            pending_forks: 0,
            compiled: false,
            patience,
            deadline: Some(Instant::now() + patience),
            bytes: 0,
            last_use: 0,
            uses: 0,
        }
    }

    /// The zygote reports its process. On a busy machine, this may come after the compilation.
    pub(crate) fn started(&mut self, pid: u32, pidfd: OwnedFd) -> Result<(), Fault> {
        self.process = Some((pid, pidfd));
        self.verify_forking_process()
    }

    /// Whether it can make runs.
    pub(crate) fn compiled(&self) -> bool {
        self.compiled
    }

    pub(crate) fn idle(&self) -> bool {
        self.pending_forks == 0
    }

    /// The descriptor to poll, and whether for writing. `None` while it waits for the host.
    pub(crate) fn fd(&self) -> Option<(BorrowedFd<'_>, bool)> {
        match &self.supervisor {
            None => Some((self.socket.as_fd(), false)),
            Some(_) if !self.out.is_empty() => Some((self.socket.as_fd(), true)),
            Some(supervisor) => self.waiting.is_none().then(|| (supervisor.fd(), false)),
        }
    }

    /// Called when `fd` is ready.
    pub(crate) fn proceed(&mut self) -> Result<(), Fault> {
        let Some(supervisor) = &self.supervisor else {
            let mut word = [0; 8];
            return match fd_passing::receive(&self.socket, &mut word) {
                Ok((1, Some(listener))) if word.starts_with(&template::SUPERVISE) => {
                    self.supervisor = Some(Supervisor::new(listener));
                    self.write()
                }
                Err(Errno::AGAIN | Errno::INTR) => Ok(()),
                _ => Err(Fault("cannot be supervised")),
            };
        };
        if !self.out.is_empty() {
            return self.write();
        }
        match supervisor.waiting() {
            Ok(waiting) => {
                self.waiting = Some(waiting);
                self.verify_forking_process()
            }
            Err(Errno::INTR | Errno::AGAIN) => Ok(()),
            Err(_) => Err(Fault("is gone")),
        }
    }

    /// The process that waits to fork must be the one that the zygote reported.
    fn verify_forking_process(&mut self) -> Result<(), Fault> {
        let Some((pid, _)) = &self.process else { return Ok(()) };
        let Some(waiting) = self.waiting else { return Ok(()) };
        if *pid != waiting.pid {
            return Err(Fault("was not the one to fork"));
        }
        self.compiled = true;
        self.deadline = None;
        self.allow_fork()
    }

    /// Sends as much of the code as the socket accepts.
    fn write(&mut self) -> Result<(), Fault> {
        while let Some(rest) = self.out.get(self.sent..).filter(|rest| !rest.is_empty()) {
            match send(&self.socket, rest, SendFlags::NOSIGNAL | SendFlags::DONTWAIT) {
                Ok(length) => self.sent += length,
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => return Ok(()),
                Err(_) => return Err(Fault("does not take its code")),
            }
        }
        self.out = Vec::new();
        Ok(())
    }

    /// Makes it fork a run, immediately or after the current fork.
    pub(crate) fn fork(&mut self, socket: BorrowedFd<'_>, cpu_seconds: u64) -> Result<(), Fault> {
        let order: [u8; template::RUN_BYTES] = cpu_seconds.to_le_bytes();
        fd_passing::send(&self.socket, &order, Some(socket)).map_err(|_| Fault("does not take orders"))?;
        self.pending_forks += 1;
        self.allow_fork()
    }

    fn allow_fork(&mut self) -> Result<(), Fault> {
        let Some(supervisor) = &self.supervisor else { return Ok(()) };
        let Some(waiting) = self.waiting else { return Ok(()) };
        if self.pending_forks == 0 {
            return Ok(());
        }
        supervisor.allow(waiting).map_err(|_| Fault("is gone"))?;
        self.pending_forks -= 1;
        self.waiting = None;
        self.deadline = Some(Instant::now() + self.patience);
        Ok(())
    }

    /// Measures its private memory. Once is enough, because from here on it only forks.
    pub(crate) fn measure_memory(&mut self) {
        let field = |text: &str, name: &str| -> Option<u64> {
            text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
        };
        let pid = self.process.as_ref().map_or(0, |(pid, _)| *pid);
        let text = std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
        let kilobytes = field(&text, "Private_Dirty:").map(|dirty| dirty + field(&text, "Private_Clean:").unwrap_or(0));
        self.bytes = kilobytes.map_or(ASSUMED_BYTES, |kilobytes| kilobytes * 1024);
    }
}

/// Assumed size of a template while it compiles, or if the kernel does not report it: more than most need.
pub(crate) const ASSUMED_BYTES: u64 = 4 << 20;

impl Drop for Template {
    /// Its forks continue, because they are the zygote's children.
    fn drop(&mut self) {
        if let Some((_, pidfd)) = &self.process {
            // It may already be dead.
            pidfd_send_signal(pidfd, Signal::KILL).ok();
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use rustix::{
        event::{PollFd, PollFlags, poll},
        net::{AddressFamily, SocketFlags, SocketType, socketpair},
        process::{Pid, PidfdFlags, WaitOptions, pidfd_open, waitpid},
    };

    use super::*;

    #[test]
    fn a_template_may_compile_before_the_zygote_reports_it() {
        let (ours, theirs) = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None).unwrap();
        // SAFETY: the child only makes system calls and exits.
        let child = unsafe { libc::fork() };
        if child == 0 {
            // SAFETY: sets a flag of this process, which seccomp filters require; accesses no memory.
            unsafe { libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) };
            if let Ok(listener) = crate::supervision::supervise_forks() {
                fd_passing::send(&theirs, &template::SUPERVISE, Some(listener.as_fd())).ok();
                // An open copy would keep the fork waiting.
                drop(listener);
                crate::supervision::fork().ok();
            }
            // SAFETY: ends the child.
            unsafe { libc::_exit(0) }
        }
        drop(theirs);
        let mut template = Template::new(Arc::from(&b"code"[..]), 256, false, ours, Duration::from_secs(60));
        // There is nothing to poll once it waits to fork.
        while let Some((fd, writes)) = template.fd() {
            let wanted = if writes { PollFlags::OUT } else { PollFlags::IN };
            poll(&mut [PollFd::from_borrowed_fd(fd, wanted)], None).unwrap();
            template.proceed().unwrap();
        }
        assert!(!template.compiled());
        let pid = Pid::from_raw(child).unwrap();
        template.started(child as u32, pidfd_open(pid, PidfdFlags::empty()).unwrap()).unwrap();
        assert!(template.compiled() && template.deadline.is_none());
        // Dropping it kills the process.
        drop(template);
        waitpid(Some(pid), WaitOptions::empty()).unwrap();
    }
}
