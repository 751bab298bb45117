//! Writes log lines without letting the reader stop the node.
//!
//! The threads of the runtime write the log themselves, so a stalled reader would block all of them. A line that cannot
//! be written is dropped and counted. There is no queue, so lines keep their order and none is lost at exit.

use std::io::{self, Write};
use std::os::fd::AsFd;
use std::sync::Arc;

use metrics::{Unit, counter, describe_counter};
use parking_lot::Mutex;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;

const DROPPED: &str = "ditto_log_dropped_total";
/// A writable pipe accepts this many bytes without blocking (`PIPE_BUF`).
const CHUNK: usize = 4_096;
/// The wait for a reader that has accepted all lines so far. It covers a burst, and is paid once for each stall.
const GRACE: Timespec = Timespec { tv_sec: 0, tv_nsec: 100_000_000 };

pub(super) fn describe() {
    describe_counter!(
        DROPPED,
        Unit::Count,
        "Log lines that were dropped because the output was closed, full or stalled."
    );
    counter!(DROPPED).increment(0);
}

/// An output that takes one line in each write, and never fails. Clones write to the same output.
pub(super) struct Lossy<F>(Arc<Mutex<Output<F>>>);

struct Output<F> {
    fd: F,
    /// The last line was dropped.
    is_failing: bool,
    /// The output ends with a part of a line.
    is_cut: bool,
}

impl<F> Lossy<F> {
    pub(super) fn new(fd: F) -> Self {
        Self(Arc::new(Mutex::new(Output { fd, is_failing: false, is_cut: false })))
    }
}

impl<F> Clone for Lossy<F> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<F: AsFd> Write for Lossy<F> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut output = self.0.lock();
        let written = output.send_line(line);
        output.is_failing = written.is_err();
        if output.is_failing {
            counter!(DROPPED).increment(1);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<F: AsFd> Output<F> {
    /// First ends a line that an earlier failure has cut.
    fn send_line(&mut self, line: &[u8]) -> Result<(), Errno> {
        if self.is_cut {
            self.send(b"\n")?;
        }
        self.send(line)
    }

    fn send(&mut self, mut bytes: &[u8]) -> Result<(), Errno> {
        let wait = if self.is_failing { Timespec::default() } else { GRACE };
        while !bytes.is_empty() {
            let written = match poll(&mut [PollFd::new(&self.fd, PollFlags::OUT)], Some(&wait)) {
                Ok(0) => Err(Errno::AGAIN),
                Ok(_) => rustix::io::write(&self.fd, &bytes[..bytes.len().min(CHUNK)]),
                Err(error) => Err(error),
            };
            match written {
                Ok(0) => return Err(Errno::IO),
                Ok(count) => bytes = &bytes[count..],
                Err(Errno::INTR) => continue,
                Err(error) => return Err(error),
            }
            self.is_cut = !bytes.is_empty();
        }
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::io::Read;

    use super::*;
    use crate::measured;

    #[test_fork::test]
    fn a_closed_full_or_stalled_output_drops_and_counts_lines() {
        let dropped = || measured("ditto_log_dropped_total", &[]) as usize;
        assert_eq!(dropped(), 0);

        let (_, closed) = io::pipe().unwrap();
        Lossy::new(closed).write_all(b"line\n").unwrap();
        Lossy::new(std::fs::File::options().write(true).open("/dev/full").unwrap()).write_all(b"line\n").unwrap();
        assert_eq!(dropped(), 2);

        // The reader stalls in the middle of a line, and continues later.
        let (mut reader, writer) = io::pipe().unwrap();
        let mut log = Lossy::new(writer);
        log.write_all(&vec![b'x'; 4 << 20]).unwrap();
        for _ in 0..1_000 {
            log.write_all(b"lost\n").unwrap();
        }
        assert_eq!(dropped(), 1_003);
        assert!(reader.read(&mut vec![0; 4 << 20]).unwrap() > 0);
        log.write_all(b"next\n").unwrap();
        drop(log);
        assert_eq!(io::read_to_string(reader).unwrap(), "\nnext\n");
        assert_eq!(dropped(), 1_003);
    }
}
