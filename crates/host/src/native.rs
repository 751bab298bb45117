//! The native implementation, which calls the operating system.

pub use std::env::{args_os as arguments, current_dir, vars_os as variables};
pub use std::fs::{create_dir_all, read, remove_dir_all as remove_dir, remove_file, rename, write as write_file};
use std::io::{IsTerminal, Read, Result, Write, stderr, stdin, stdout};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

pub use tokio::signal::ctrl_c as interrupted;
pub use tokio::time::{Instant, sleep};

use crate::entry::Entry;

pub fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis().try_into().unwrap_or(u64::MAX))
}

pub fn entry(path: &Path) -> Result<Entry> {
    let metadata = path.metadata()?;
    Ok(Entry {
        path: path.canonicalize()?,
        bytes: metadata.is_file().then_some(metadata.len()),
        is_dir: metadata.is_dir(),
    })
}

/// Reads at most the first `most` bytes of a file.
pub fn read_start(path: &Path, most: u64) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    std::fs::File::open(path)?.take(most).read_to_end(&mut bytes)?;
    Ok(bytes)
}

pub fn list_dir(path: &Path) -> Result<Vec<PathBuf>> {
    path.read_dir()?.map(|entry| Ok(entry?.path())).collect()
}

pub(crate) fn home_dir() -> Option<PathBuf> {
    std::env::home_dir().filter(|home| home.is_absolute())
}

pub fn print(line: &str) {
    anstream::println!("{line}");
}

pub fn print_error(line: &str) {
    anstream::eprintln!("{line}");
}

/// Whether standard error is a terminal.
pub fn shows_errors() -> bool {
    stderr().is_terminal()
}

pub(crate) fn read_line(prompt: &str) -> Result<Option<String>> {
    if !stdin().is_terminal() {
        return Ok(None);
    }
    let output: &mut dyn Write = if shows_errors() { &mut stderr() } else { &mut stdout() };
    output.write_all(prompt.as_bytes())?;
    output.flush()?;
    let mut answer = String::new();
    stdin().read_line(&mut answer)?;
    Ok(Some(answer))
}

/// `None` if standard input is not a terminal.
pub fn read_password(prompt: &str) -> Result<Option<String>> {
    stdin().is_terminal().then(|| rpassword::prompt_password(prompt)).transpose()
}
