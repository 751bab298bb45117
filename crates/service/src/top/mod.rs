//! `top`: shows the running pipeline in a terminal. [`fetch`] reads a running binary's `/status`, [`draw`] converts
//! it into a frame, and [`screen`] shows frame after frame until the user presses `q`.
//!
//! A frame consists only of lines of text, so `--once` prints the same for pipes and tests.

pub mod draw;
pub mod fetch;
mod screen;
mod status_line;

use std::io::{IsTerminal, Write};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use ditto_chain::RpcUrl;
use draw::Sample;
use fetch::FetchError;
use screen::{Key, Screen};

pub use self::status_line::log_status;

/// Options of `top`.
#[derive(Clone, Debug)]
pub struct TopOptions {
    /// URL of the binary: its `telemetry.listen`, such as `http://127.0.0.1:9400`.
    pub url: RpcUrl,
    /// Whether to print one frame and end.
    pub once: bool,
    /// Pause between two updates.
    pub every: Duration,
}

/// Why `top` failed.
#[derive(Debug, thiserror::Error)]
pub enum TopError {
    /// Nothing answers, or another program.
    #[error(transparent)]
    Fetch(#[from] FetchError),
    /// There is no terminal for a live display.
    #[error("this is not a terminal: give `--once` for one frame")]
    NoTerminal,
    /// The terminal cannot be written.
    #[error("the terminal: {0}")]
    Terminal(#[from] std::io::Error),
}

/// The address at which to reach a service that listens on this one. A service that listens on all addresses also
/// answers on the loopback address.
#[must_use]
pub fn url_of(mut listens: SocketAddr) -> String {
    if listens.ip().is_unspecified() {
        listens.set_ip(if listens.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() });
    }
    format!("http://{listens}")
}

/// Shows the pipeline. If the binary does not answer at the start, that is an error. If it stops answering later,
/// the frame says so, and `top` keeps trying.
///
/// # Errors
/// When nothing answers, or there is no terminal.
pub async fn run(options: &TopOptions) -> Result<(), TopError> {
    let first = Sample::now(fetch::status(&options.url).await?);
    if options.once {
        let frame = draw::frame(&first, None, "", draw::WIDTH);
        // Removes colours when the output is not a terminal.
        let mut out = anstream::stdout().lock();
        return match writeln!(out, "{}", frame.join("\n")) {
            // `head` has read enough.
            Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => Ok(()),
            written => Ok(written?),
        };
    }
    if !std::io::stdout().is_terminal() {
        return Err(TopError::NoTerminal);
    }
    let mut screen = Screen::open()?;
    let mut last = first;
    let mut before = None;
    let mut trouble = String::new();
    loop {
        let (width, height) = screen.size();
        let frame = draw::frame(&last, before.as_ref(), &trouble, width);
        screen.show(&frame, width, height)?;
        match screen.wait(options.every).await? {
            Key::Quit => return Ok(()),
            Key::Other => continue,
            Key::None => {}
        }
        match fetch::status(&options.url).await {
            Ok(status) => {
                before = Some(std::mem::replace(&mut last, Sample::now(status)));
                trouble.clear();
            }
            Err(error) => trouble = error.to_string(),
        }
    }
}
