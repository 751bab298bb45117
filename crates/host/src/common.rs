//! Helpers that work on both targets, built on the functions of `native` or `wasm`.

use std::ffi::OsString;
use std::io::Result;
use std::path::{Path, PathBuf};

use crate::target::{create_dir_all, entry, home_dir, read_line, variables, write_file};

/// `println!` for both targets.
#[macro_export]
macro_rules! print_line {
    () => { $crate::print("") };
    ($($format:tt)+) => { $crate::print(&format!($($format)+)) };
}

/// `eprintln!` for both targets.
#[macro_export]
macro_rules! print_error_line {
    ($($format:tt)+) => { $crate::print_error(&format!($($format)+)) };
}

pub fn exists(path: &Path) -> bool {
    entry(path).is_ok()
}

pub fn is_file(path: &Path) -> bool {
    entry(path).is_ok_and(|entry| entry.bytes.is_some())
}

pub fn is_dir(path: &Path) -> bool {
    entry(path).is_ok_and(|entry| entry.is_dir)
}

/// Whether it is a file that is not empty.
pub fn has_content(path: &Path) -> bool {
    entry(path).is_ok_and(|entry| entry.bytes.is_some_and(|bytes| bytes > 0))
}

/// Also creates the file's directory.
pub fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    path.parent().map_or(Ok(()), create_dir_all)?;
    write_file(path, content)
}

pub fn variable(name: &str) -> Option<OsString> {
    variables().find(|(key, _)| key == name).map(|(_, value)| value)
}

/// The directory `name` in `$XDG_STATE_HOME`, or else in `~/.local/state`.
pub fn state_home(name: &str) -> Option<PathBuf> {
    let configured = variable("XDG_STATE_HOME").map(PathBuf::from).filter(|base| base.has_root());
    Some(configured.or_else(|| Some(home_dir()?.join(".local/state")))?.join(name))
}

/// Asks on the terminal, and returns whether the answer is yes. `None` if standard input is not a terminal.
pub fn confirm(question: &str) -> Result<Option<bool>> {
    let answer = read_line(&format!("\n{question} [y/N] "))?;
    Ok(answer.map(|answer| matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")))
}
