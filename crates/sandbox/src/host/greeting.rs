//! Identifies the process at the other end of a run's socket. A run that a template forked sends one byte, and the
//! kernel names its sender. So a compromised template can identify no process but itself and its own forks.

use std::{
    io,
    mem::MaybeUninit,
    os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd},
};

use rustix::{
    io::Errno,
    process::{Pid, PidfdFlags, pidfd_open},
};

/// SCM_PIDFD of linux/socket.h.
const SCM_PIDFD: libc::c_int = 4;

pub(crate) struct Greeting {
    pub(crate) pid: u32,
    /// `None` if the sender ended and the zygote reaped it before this read: only the newest kernels keep a
    /// descriptor of such a process. Its messages are still valid.
    pub(crate) pidfd: Option<OwnedFd>,
}

/// Makes the kernel name every sender on this socket.
pub(crate) fn enable_credentials(socket: impl AsFd) -> Result<(), Errno> {
    set(&socket, libc::SO_PASSCRED)?;
    // Since Linux 6.5; on older kernels the descriptor is opened by pid.
    set(&socket, libc::SO_PASSPIDFD).ok();
    Ok(())
}

fn set(socket: &impl AsFd, option: libc::c_int) -> Result<(), Errno> {
    let on: libc::c_int = 1;
    // SAFETY: `on` outlives the call, which reads exactly its size.
    let failed = unsafe {
        let socket = socket.as_fd().as_raw_fd();
        let size = size_of_val(&on) as libc::socklen_t;
        libc::setsockopt(socket, libc::SOL_SOCKET, option, (&raw const on).cast(), size)
    };
    if failed != 0 { Err(last_errno()) } else { Ok(()) }
}

/// The first byte and its sender; `None` when the other end was closed without a message. `zygote` is the sender's
/// parent.
pub(crate) fn receive(socket: impl AsFd, zygote: u32) -> Result<Option<Greeting>, Errno> {
    let mut byte = 0u8;
    let mut slice = libc::iovec { iov_base: (&raw mut byte).cast(), iov_len: 1 };
    // Room for both control messages and a few more, aligned like their headers.
    let mut space = [0u64; 16];
    let mut message = MaybeUninit::<libc::msghdr>::zeroed();
    let mut credentials: Option<libc::ucred> = None;
    let mut pidfd = None;
    // SAFETY: the header's pointers refer to locals that outlive the call, with correct lengths. The library's
    // macros iterate over the control messages within the kernel's length; a received descriptor belongs only to
    // us.
    unsafe {
        let message = message.assume_init_mut();
        message.msg_iov = &raw mut slice;
        message.msg_iovlen = 1;
        message.msg_control = space.as_mut_ptr().cast();
        message.msg_controllen = size_of_val(&space);
        let length = libc::recvmsg(socket.as_fd().as_raw_fd(), message, libc::MSG_DONTWAIT | libc::MSG_CMSG_CLOEXEC);
        if length < 0 {
            return Err(last_errno());
        }
        let mut header = libc::CMSG_FIRSTHDR(message);
        while let Some(found) = header.as_ref() {
            let data = libc::CMSG_DATA(header);
            match (found.cmsg_level, found.cmsg_type) {
                (libc::SOL_SOCKET, libc::SCM_CREDENTIALS) => {
                    credentials = Some(data.cast::<libc::ucred>().read_unaligned())
                }
                (libc::SOL_SOCKET, SCM_PIDFD) => {
                    let fd = data.cast::<libc::c_int>().read_unaligned();
                    pidfd = (fd >= 0).then(|| OwnedFd::from_raw_fd(fd));
                }
                _ => {}
            }
            header = libc::CMSG_NXTHDR(message, header);
        }
        if length == 0 {
            return Ok(None);
        }
    }
    let pid = credentials.map(|credentials| credentials.pid).filter(|pid| *pid > 0).ok_or(Errno::SRCH)?;
    let pidfd = match pidfd.map_or_else(|| open_child(pid, zygote), Ok) {
        Err(Errno::SRCH) => None,
        opened => Some(opened?),
    };
    Ok(Some(Greeting { pid: pid.unsigned_abs(), pidfd }))
}

/// Opens a descriptor by pid. The pid may have been reused, but only a child of the zygote is accepted. `SRCH` if
/// there is none.
fn open_child(pid: i32, zygote: u32) -> Result<OwnedFd, Errno> {
    let pidfd = pidfd_open(Pid::from_raw(pid).ok_or(Errno::SRCH)?, PidfdFlags::empty())?;
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).map_err(|_| Errno::SRCH)?;
    // The name in brackets may contain anything; after it come the state and the parent.
    let parent = stat.rsplit_once(')').and_then(|(_, rest)| rest.split_whitespace().nth(1)?.parse::<u32>().ok());
    if parent == Some(zygote) { Ok(pidfd) } else { Err(Errno::SRCH) }
}

fn last_errno() -> Errno {
    Errno::from_io_error(&io::Error::last_os_error()).unwrap_or(Errno::IO)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::expect_used)]
mod tests {
    use rustix::{
        net::{AddressFamily, SendFlags, SocketFlags, SocketType, send, socketpair},
        process::{Signal, WaitOptions, pidfd_send_signal, waitpid},
    };

    use super::*;

    /// Also the end of the stream may come late, because the forks of other tests inherit the sender's socket.
    fn wait_until_readable(socket: &OwnedFd) {
        let mut readable = [rustix::event::PollFd::new(socket, rustix::event::PollFlags::IN)];
        let patience = rustix::event::Timespec { tv_sec: 240, tv_nsec: 0 };
        assert_eq!(rustix::event::poll(&mut readable, Some(&patience)).unwrap(), 1);
    }

    #[test]
    fn the_kernel_identifies_the_sender() {
        let (ours, theirs) = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None).unwrap();
        enable_credentials(&ours).unwrap();
        assert_eq!(receive(&ours, 0).err(), Some(Errno::AGAIN));
        // SAFETY: the child only makes system calls and exits.
        let child = unsafe { libc::fork() };
        if child == 0 {
            send(&theirs, b"x", SendFlags::empty()).ok();
            // SAFETY: waits for the signal below, then exits.
            unsafe {
                libc::pause();
                libc::_exit(0)
            }
        }
        drop(theirs);
        wait_until_readable(&ours);
        let greeting = receive(&ours, std::process::id()).unwrap().unwrap();
        assert_eq!(greeting.pid, child as u32);
        // Also by pid, for older kernels; but not when it is another process's child.
        assert!(open_child(child, std::process::id()).is_ok());
        assert_eq!(open_child(child, 1).err(), Some(Errno::SRCH));
        pidfd_send_signal(greeting.pidfd.unwrap(), Signal::KILL).unwrap();
        waitpid(Pid::from_raw(child), WaitOptions::empty()).unwrap();
        wait_until_readable(&ours);
        assert!(receive(&ours, 0).unwrap().is_none());
    }

    #[test]
    fn a_sender_that_has_exited_is_still_identified() {
        let (ours, theirs) = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None).unwrap();
        // As before Linux 6.5.
        set(&ours, libc::SO_PASSCRED).unwrap();
        // SAFETY: the child only makes system calls and exits.
        let child = unsafe { libc::fork() };
        if child == 0 {
            send(&theirs, b"x", SendFlags::empty()).ok();
            // SAFETY: ends the child.
            unsafe { libc::_exit(0) }
        }
        drop(theirs);
        waitpid(Pid::from_raw(child), WaitOptions::empty()).unwrap();
        let greeting = receive(&ours, std::process::id()).unwrap().unwrap();
        assert_eq!((greeting.pid, greeting.pidfd.is_none()), (child as u32, true));
        wait_until_readable(&ours);
        assert!(receive(&ours, 0).unwrap().is_none());
    }
}
