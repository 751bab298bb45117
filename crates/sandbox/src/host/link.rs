//! A zygote from its worker's point of view: a process and a datagram socket.

use std::{
    io,
    os::fd::{AsFd, BorrowedFd, OwnedFd},
    os::unix::process::CommandExt,
    path::PathBuf,
    process::{Child, Command, Stdio},
};

use rustix::{
    io::Errno,
    net::{AddressFamily, SocketFlags, SocketType, socketpair},
    process::{Pid, Signal, WaitOptions, kill_process_group, waitpgid},
};

use crate::{
    config::SandboxConfig,
    fd_passing,
    orders::{NOTICE_BYTES, Notice, Order},
    zygote::{CEILING, MARKER},
};

pub(crate) struct Link {
    process: Child,
    control: OwnedFd,
}

impl Link {
    /// Starts a zygote; it sends `Notice::Ready` when it can fork.
    pub(crate) fn start(config: &SandboxConfig) -> io::Result<Link> {
        let (control, theirs) = socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)?;
        rustix::io::ioctl_fionbio(&control, true)?;
        let program = config.program.clone().unwrap_or_else(|| PathBuf::from("/proc/self/exe"));
        let process = Command::new(program)
            .arg(MARKER)
            .env_clear()
            .env(CEILING, config.limits.memory_bytes.to_string())
            // Otherwise the engine would keep an unverified bytecode cache on disk.
            .env("V82JSC_NO_BC_CACHE", "1")
            .env("TZ", "UTC0")
            .current_dir("/")
            .stdin(Stdio::from(theirs))
            .stdout(Stdio::null())
            .stderr(Stdio::inherit())
            // A separate process group, which its descendants cannot leave, so that all of them can be killed
            // together.
            .process_group(0)
            .spawn()?;
        Ok(Link { process, control })
    }

    /// Makes the zygote fork. `socket` is the child's end of its pair.
    pub(crate) fn fork(&self, order: Order, socket: BorrowedFd<'_>) -> Result<(), Errno> {
        fd_passing::send(&self.control, &order.to_bytes(), Some(socket))
    }

    pub(crate) fn pid(&self) -> u32 {
        self.process.id()
    }

    /// The next message, if any. An error means that the zygote is gone.
    pub(crate) fn notice(&self) -> Result<Option<(Notice, Option<OwnedFd>)>, Errno> {
        let mut buffer = [0; NOTICE_BYTES];
        match fd_passing::receive(&self.control, &mut buffer) {
            Ok((0, _)) => Err(Errno::PIPE),
            Ok((length, fd)) => match Notice::from_bytes(buffer.get(..length).unwrap_or_default()) {
                Some(notice) => Ok(Some((notice, fd))),
                None => Err(Errno::BADMSG),
            },
            Err(Errno::AGAIN) => Ok(None),
            Err(Errno::INTR) => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn fd(&self) -> BorrowedFd<'_> {
        self.control.as_fd()
    }
}

impl Drop for Link {
    /// Also kills everything that it forked, and all forks of templates that are not known yet.
    fn drop(&mut self) {
        // The zygote is not reaped yet, so its pid still identifies its group. It may already be dead.
        let group = i32::try_from(self.process.id()).ok().and_then(Pid::from_raw);
        if let Some(group) = group {
            kill_process_group(group, Signal::KILL).ok();
        }
        self.process.kill().ok();
        self.process.wait().ok();
        // If this process inherits orphans, as the first process of a container does, the zygote's children must be
        // reaped here. Otherwise there are none to wait for.
        while group.is_some_and(|group| matches!(waitpgid(group, WaitOptions::empty()), Ok(_) | Err(Errno::INTR))) {}
    }
}
