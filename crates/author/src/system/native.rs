//! The platform services of a native build.

mod clients;

use std::io::{Error, Result, Seek, Write};
use std::path::Path;
use std::process::Command;

use ditto_chain::{Request, Rpc};
pub(crate) use ditto_keys::keystore::replace;
pub(crate) use ditto_sandbox::compile_module;

pub(crate) use self::clients::client;
use super::{End, Output, TracedCall};

/// What users type before a command's name.
pub(crate) const PROGRAM: &str = "ditto-operator workflow";

pub(crate) fn run(program: &Path, arguments: &[String], dir: &Path, input: &str) -> Result<Output> {
    let mut file = tempfile::tempfile()?;
    file.write_all(input.as_bytes())?;
    file.rewind()?;
    let output = Command::new(program).args(arguments).current_dir(dir).stdin(file).output()?;
    Ok(Output {
        success: output.status.success(),
        stdout: String::from_utf8(output.stdout).map_err(Error::other)?,
        stderr: String::from_utf8_lossy_owned(output.stderr),
    })
}

/// The directories in `PATH`.
pub(crate) fn program_dirs() -> Vec<std::path::PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).filter(|dir| dir.is_absolute()).collect()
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
