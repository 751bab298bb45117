//! Full-screen terminal output that restores the terminal at the end.

use std::io::{Result, Write, stdout};
use std::time::Duration;

use crossterm::event::{Event, EventStream, KeyCode, KeyModifiers};
use crossterm::style::{Attribute, Print, SetAttribute, Stylize};
use crossterm::terminal::{self, Clear, ClearType, EnterAlternateScreen, LeaveAlternateScreen};
use crossterm::{cursor, execute, queue};
use futures::StreamExt;
use tokio::signal::unix::{Signal, SignalKind, signal};

use super::draw::{cut, fold};

/// The size if the terminal reports none.
const DEFAULT_SIZE: (usize, usize) = (100, 30);

/// A pressed key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Key {
    /// `q`, Ctrl-C or a termination signal. A closed terminal ends the process with SIGHUP.
    Quit,
    /// Another key, or a resized terminal: draw again.
    Other,
    None,
}

/// The terminal; dropping it restores the old state.
pub(super) struct Screen {
    events: EventStream,
    terminate: Signal,
    interrupt: Signal,
}

impl Screen {
    pub(super) fn open() -> Result<Self> {
        let terminate = signal(SignalKind::terminate())?;
        let interrupt = signal(SignalKind::interrupt())?;
        terminal::enable_raw_mode()?;
        let screen = Self { events: EventStream::new(), terminate, interrupt };
        execute!(stdout(), EnterAlternateScreen, cursor::Hide)?;
        Ok(screen)
    }

    /// Columns and rows.
    pub(super) fn size(&self) -> (usize, usize) {
        match terminal::window_size() {
            Ok(size) if size.columns > 0 && size.rows > 0 => (size.columns.into(), size.rows.into()),
            _ => DEFAULT_SIZE,
        }
    }

    /// Overwrites the old frame in place, which avoids flicker.
    pub(super) fn show(&mut self, frame: &[String], width: usize, height: usize) -> Result<()> {
        let mut text = Vec::new();
        queue!(text, cursor::MoveTo(0, 0))?;
        for line in frame.iter().flat_map(|line| fold(line, width)).take(height.saturating_sub(1)) {
            queue!(text, Print(cut(&line, width)), SetAttribute(Attribute::Reset))?;
            queue!(text, Clear(ClearType::UntilNewLine), Print("\r\n"))?;
        }
        queue!(text, Clear(ClearType::FromCursorDown), Print("q quits".dim()))?;
        stdout().write_all(&text)?;
        stdout().flush()
    }

    /// Waits for a key, at most this long.
    pub(super) async fn wait(&mut self, at_most: Duration) -> Result<Key> {
        let event = tokio::select! {
            () = tokio::time::sleep(at_most) => return Ok(Key::None),
            _ = self.terminate.recv() => None,
            _ = self.interrupt.recv() => None,
            event = self.events.next() => event.transpose()?,
        };
        Ok(if event.is_none_or(|event| quits(&event)) { Key::Quit } else { Key::Other })
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // A closed terminal needs no restoring.
        let _gone = execute!(stdout(), cursor::Show, LeaveAlternateScreen);
        let _gone = terminal::disable_raw_mode();
    }
}

fn quits(event: &Event) -> bool {
    let Event::Key(key) = event else { return false };
    let is_interrupt = key.code == KeyCode::Char('c') && key.modifiers == KeyModifiers::CONTROL;
    is_interrupt || matches!(key.code, KeyCode::Char('q' | 'Q'))
}
