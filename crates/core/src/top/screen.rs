//! Full-screen terminal output that restores the terminal at the end.

use std::io::{Stdin, Write, stdin, stdout};
use std::mem::MaybeUninit;
use std::os::fd::RawFd;
use std::time::Duration;

use tokio::io::unix::AsyncFd;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::draw::{cut, fold};

const STDIN: RawFd = libc::STDIN_FILENO;
/// Switches to the alternate screen and hides the cursor; and back.
const ENTER: &str = "\x1b[?1049h\x1b[?25l";
const LEAVE: &str = "\x1b[?25h\x1b[?1049l";
/// The default size, if the terminal does not report one (`TIOCGWINSZ`).
const USUAL: (usize, usize) = (100, 30);

/// A pressed key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Key {
    /// `q`, Ctrl-C, or a termination signal.
    Quit,
    /// Another key, or a resized terminal: draw again.
    Other,
    None,
}

/// The terminal; dropping it restores the old state.
pub(super) struct Screen {
    before: Option<libc::termios>,
    keys: Option<AsyncFd<Stdin>>,
    ends: [Signal; 2],
    resized: Signal,
}

impl Screen {
    pub(super) fn open() -> std::io::Result<Self> {
        let ends = [signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?];
        let resized = signal(SignalKind::window_change())?;
        // Keys are optional: without a terminal for input, signals end the program.
        let before = quiet();
        // SAFETY: `Stdin` refers to descriptor 0 as long as the process lives; nothing here closes it.
        let keys = before.as_ref().and_then(|_| unsafe { AsyncFd::register(stdin()) }.ok());
        let screen = Self { before, keys, ends, resized };
        write(ENTER)?;
        Ok(screen)
    }

    /// Columns and rows.
    pub(super) fn size(&self) -> (usize, usize) {
        let mut size = MaybeUninit::<libc::winsize>::zeroed();
        // SAFETY: the request writes a `winsize`, for which there is room; all zero is a valid one.
        let (done, size) =
            unsafe { (libc::ioctl(libc::STDOUT_FILENO, libc::TIOCGWINSZ, size.as_mut_ptr()), size.assume_init()) };
        if done == 0 && size.ws_col > 0 && size.ws_row > 0 { (size.ws_col.into(), size.ws_row.into()) } else { USUAL }
    }

    /// Overwrites the old frame in place, which avoids flicker.
    pub(super) fn show(&mut self, frame: &[String], width: usize, height: usize) -> std::io::Result<()> {
        let mut text = String::from("\x1b[H");
        for line in frame.iter().flat_map(|line| fold(line, width)).take(height.saturating_sub(1)) {
            text.push_str(&cut(&line, width));
            // Resets the style and clears the rest of the old line.
            text.push_str("\x1b[0m\x1b[K\r\n");
        }
        text.push_str("\x1b[J\x1b[2mq quits\x1b[0m");
        write(&text)
    }

    /// Waits for a key, at most this long.
    pub(super) async fn wait(&mut self, at_most: Duration) -> std::io::Result<Key> {
        let [terminate, interrupt] = &mut self.ends;
        tokio::select! {
            () = tokio::time::sleep(at_most) => Ok(Key::None),
            _ = terminate.recv() => Ok(Key::Quit),
            _ = interrupt.recv() => Ok(Key::Quit),
            _ = self.resized.recv() => Ok(Key::Other),
            key = pressed(self.keys.as_ref()) => Ok(key),
        }
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // A closed terminal needs no restoring.
        let _gone = write(LEAVE);
        if let Some(before) = &self.before {
            // SAFETY: `before` is the result of tcgetattr for the same descriptor.
            unsafe { libc::tcsetattr(STDIN, libc::TCSANOW, before) };
        }
    }
}

/// Turns off line buffering and echo. Returns the old settings, or `None` without a terminal.
fn quiet() -> Option<libc::termios> {
    let mut before = MaybeUninit::<libc::termios>::zeroed();
    // SAFETY: tcgetattr writes a `termios`, for which there is room; it is read only on success.
    let before = unsafe {
        if libc::tcgetattr(STDIN, before.as_mut_ptr()) != 0 {
            return None;
        }
        before.assume_init()
    };
    let mut quiet = before;
    // Ctrl-C stays a signal, so that it ends the program even when it hangs.
    quiet.c_lflag &= !(libc::ICANON | libc::ECHO);
    quiet.c_cc[libc::VMIN] = 0;
    quiet.c_cc[libc::VTIME] = 0;
    // SAFETY: `quiet` is a complete `termios`, derived from this terminal's own.
    (unsafe { libc::tcsetattr(STDIN, libc::TCSANOW, &quiet) } == 0).then_some(before)
}

async fn pressed(keys: Option<&AsyncFd<Stdin>>) -> Key {
    let Some(keys) = keys else { return std::future::pending().await };
    let Ok(mut ready) = keys.readable().await else { return std::future::pending().await };
    let mut bytes = [0_u8; 32];
    // SAFETY: `bytes` has room for the requested length. With VMIN and VTIME of zero, the read does not wait.
    let count = unsafe { libc::read(STDIN, bytes.as_mut_ptr().cast(), bytes.len()) };
    ready.clear_ready();
    match usize::try_from(count) {
        // The terminal is closed.
        Ok(0) | Err(_) => Key::Quit,
        Ok(count) if bytes[..count].iter().any(|key| matches!(key, b'q' | b'Q' | 3)) => Key::Quit,
        Ok(_) => Key::Other,
    }
}

fn write(text: &str) -> std::io::Result<()> {
    let mut out = stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}
