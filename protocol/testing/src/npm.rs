//! Programs and contracts that `scripts/setup.sh` installs from npm.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use alloy_core::primitives::Bytes;

/// Why a file of an npm package is unavailable.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// No `node_modules` contains the file.
    #[error("cannot find node_modules/{0}: run scripts/setup.sh (npm ci) in the repository")]
    Missing(String),
    /// The file is unreadable.
    #[error("cannot read {0}")]
    Read(PathBuf, #[source] io::Error),
    /// The file is not a compiled contract.
    #[error("{0} has no bytecode")]
    Format(PathBuf, #[source] serde_json::Error),
}

/// Finds a file in `node_modules`: above the working directory, above this program, or in the repository.
///
/// # Errors
/// When none of these directories has it.
pub fn find(file: &str) -> Result<PathBuf, Error> {
    let starts = [env::current_dir().ok(), env::current_exe().ok(), Some(env!("CARGO_MANIFEST_DIR").into())];
    let mut candidates =
        starts.iter().flatten().flat_map(|start| start.ancestors()).map(|above| above.join("node_modules").join(file));
    candidates.find(|path| path.is_file()).ok_or_else(|| Error::Missing(file.to_owned()))
}

/// Finds a Foundry program such as `anvil`, in `node_modules` or else in `PATH`.
///
/// Returns the platform's binary, because the package's launcher needs node and would intercept signals.
///
/// # Errors
/// When the program is not installed.
pub fn foundry(program: &str) -> Result<PathBuf, Error> {
    let architecture = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    find(&format!("@foundry-rs/{program}-linux-{architecture}/bin/{program}")).or_else(|missing| {
        let search_path = env::var_os("PATH").unwrap_or_default();
        env::split_paths(&search_path).map(|dir| dir.join(program)).find(|path| path.is_file()).ok_or(missing)
    })
}

/// The creation code of a contract in `@account-abstraction/contracts`, such as `EntryPoint` (v0.7).
///
/// # Errors
/// When the package is not installed, or has no such contract.
pub fn account_abstraction(contract: &str) -> Result<Bytes, Error> {
    bytecode(&find(&format!("@account-abstraction/contracts/artifacts/{contract}.json"))?)
}

fn bytecode(artifact: &Path) -> Result<Bytes, Error> {
    let text = fs::read(artifact).map_err(|error| Error::Read(artifact.into(), error))?;
    serde_json::from_slice::<serde_json::Value>(&text)
        .and_then(|mut json| serde_json::from_value(json["bytecode"].take()))
        .map_err(|error| Error::Format(artifact.into(), error))
}
