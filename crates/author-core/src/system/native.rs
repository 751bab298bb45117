//! The operating system.

pub use std::env::vars_os as variables;
use std::io::{Error, Result, Seek, Write};
use std::path::Path;
use std::process::Command;

use ditto_chain::{Request, Rpc};
use ditto_protocol::clock::{Clock, SystemClock};
pub use ditto_sandbox::compile_module_of;

use super::{End, Entry, Output, TracedCall};

pub fn now_ms() -> u64 {
    SystemClock.now_ms()
}

pub fn entry(path: &Path) -> Result<Entry> {
    let metadata = path.metadata()?;
    Ok(Entry {
        path: path.canonicalize()?,
        bytes: metadata.is_file().then_some(metadata.len()),
        is_dir: metadata.is_dir(),
    })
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

/// Also creates the file's directory.
pub fn write(path: &Path, text: &str) -> Result<()> {
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    std::fs::write(path, text)
}

pub(crate) fn is_empty_dir(path: &Path) -> bool {
    std::fs::read_dir(path).is_ok_and(|mut entries| entries.next().is_none())
}

/// The directories in `PATH`.
pub(crate) fn program_dirs() -> Vec<std::path::PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).filter(|dir| dir.is_absolute()).collect()
}

pub fn print(line: &str) {
    anstream::println!("{line}");
}

/// The calls that an `eth_call` makes in the local EVM. Empty if it cannot run there.
pub(crate) async fn trace(rpc: &Rpc, request: &Request) -> Vec<TracedCall> {
    let traced = |ditto_evm::Step { depth, to, code, value, data, end }| {
        let end = match end {
            ditto_evm::End::Returned => End::Returned,
            ditto_evm::End::Reverted(data) => End::Reverted(data),
            ditto_evm::End::Halted(why) => End::Halted(why),
        };
        TracedCall { depth, to, code, value, data, end }
    };
    rpc.trace(request).await.unwrap_or_default().into_iter().map(traced).collect()
}
