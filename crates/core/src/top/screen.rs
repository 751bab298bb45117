//! Full-screen terminal output that restores the terminal at the end.

use std::io::{Stdin, Write, stdin, stdout};
use std::time::Duration;

use rustix::termios::{LocalModes, OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcgetwinsize, tcsetattr};
use tokio::io::unix::AsyncFd;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::draw::{cut, fold};

/// Switches to the alternate screen and hides the cursor; and back.
const ENTER: &str = "\x1b[?1049h\x1b[?25l";
const LEAVE: &str = "\x1b[?25h\x1b[?1049l";
/// The default size, if the terminal does not report one (`TIOCGWINSZ`).
const DEFAULT_SIZE: (usize, usize) = (100, 30);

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
    /// The settings to restore; `None` if the input is no terminal.
    saved_settings: Option<Termios>,
    keys: Option<AsyncFd<Stdin>>,
    terminate: Signal,
    interrupt: Signal,
    resized: Signal,
}

impl Screen {
    pub(super) fn open() -> std::io::Result<Self> {
        let terminate = signal(SignalKind::terminate())?;
        let interrupt = signal(SignalKind::interrupt())?;
        let resized = signal(SignalKind::window_change())?;
        // Keys are optional: without a terminal for input, signals end the program.
        let saved_settings = unbuffer_input().ok();
        let keys = if saved_settings.is_some() {
            // SAFETY: `Stdin` refers to descriptor 0 as long as the process lives; nothing here closes it.
            unsafe { AsyncFd::register(stdin()) }.ok()
        } else {
            None
        };
        let screen = Self { saved_settings, keys, terminate, interrupt, resized };
        write(ENTER)?;
        Ok(screen)
    }

    /// Columns and rows.
    pub(super) fn size(&self) -> (usize, usize) {
        match tcgetwinsize(stdout()) {
            Ok(size) if size.ws_col > 0 && size.ws_row > 0 => (size.ws_col.into(), size.ws_row.into()),
            _ => DEFAULT_SIZE,
        }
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
        tokio::select! {
            () = tokio::time::sleep(at_most) => Ok(Key::None),
            _ = self.terminate.recv() => Ok(Key::Quit),
            _ = self.interrupt.recv() => Ok(Key::Quit),
            _ = self.resized.recv() => Ok(Key::Other),
            key = next_key(self.keys.as_ref()) => Ok(key),
        }
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // A closed terminal needs no restoring.
        let _gone = write(LEAVE);
        if let Some(settings) = &self.saved_settings {
            let _gone = tcsetattr(stdin(), OptionalActions::Now, settings);
        }
    }
}

/// Turns off line buffering and echo. Returns the old settings.
fn unbuffer_input() -> rustix::io::Result<Termios> {
    let before = tcgetattr(stdin())?;
    let mut settings = before.clone();
    // Ctrl-C stays a signal, so that it ends the program even when it hangs.
    settings.local_modes.remove(LocalModes::ICANON | LocalModes::ECHO);
    settings.special_codes[SpecialCodeIndex::VMIN] = 0;
    settings.special_codes[SpecialCodeIndex::VTIME] = 0;
    tcsetattr(stdin(), OptionalActions::Now, &settings)?;
    Ok(before)
}

async fn next_key(keys: Option<&AsyncFd<Stdin>>) -> Key {
    let Some(keys) = keys else { return std::future::pending().await };
    let Ok(mut ready) = keys.readable().await else { return std::future::pending().await };
    let mut bytes = [0_u8; 32];
    // With VMIN and VTIME of zero, the read does not wait.
    let count = rustix::io::read(stdin(), &mut bytes[..]);
    ready.clear_ready();
    match count {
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
