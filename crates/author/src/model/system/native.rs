//! The operating system.

use std::io::{Error, Result, Seek, Write};
use std::path::Path;
use std::process::Command;

use ditto_protocol::clock::{Clock, SystemClock};

use super::{Entry, Output};

pub(crate) fn now_ms() -> u64 {
    SystemClock.now_ms()
}

pub(crate) fn entry(path: &Path) -> Result<Entry> {
    let metadata = path.metadata()?;
    Ok(Entry { path: path.canonicalize()?, bytes: metadata.is_file().then_some(metadata.len()) })
}

pub(crate) fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path)
}

pub(crate) fn run(program: &Path, arguments: &[String], dir: &Path, input: &str) -> Result<Output> {
    let mut file = tempfile::tempfile()?;
    file.write_all(input.as_bytes())?;
    file.rewind()?;
    let output = Command::new(program).args(arguments).current_dir(dir).stdin(file).output()?;
    Ok(Output {
        success: output.status.success(),
        stdout: String::from_utf8(output.stdout).map_err(Error::other)?,
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}
