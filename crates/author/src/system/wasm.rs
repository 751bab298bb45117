//! The host of the WebAssembly module: `workflows/sdk/command/host.js`.

use std::io::Result;
use std::path::Path;
use std::sync::Arc;

use ditto_chain::{ChainConfig, Request, Rpc, RpcConfigError};
use ditto_host::{host, rename, write};
use ditto_sandbox_api::outcome::Outcome;
use serde_json::json;

use super::{Output, TracedCall};

/// What users type before a command's name.
pub(crate) const PROGRAM: &str = "ditto-workflow";

/// Replaces a file atomically.
pub(crate) fn replace(path: &Path, content: &[u8]) -> Result<()> {
    let partial = path.with_added_extension("partial");
    write(&partial, content)?;
    rename(&partial, path)
}

pub(crate) fn run(program: &Path, arguments: &[String], dir: &Path, input: &str) -> Result<Output> {
    host(&json!(["run", program, arguments, dir, input]))
}

pub(crate) fn program_dirs() -> Vec<std::path::PathBuf> {
    host(&json!(["programDirs"])).unwrap_or_default()
}

/// The host compiles with esbuild.
pub(crate) fn compile_module(code: &str, brackets: u32) -> std::result::Result<String, Outcome> {
    let refused = |message| Err(Outcome::Threw { message, line: None });
    if ditto_sandbox_api::nests_deeper(code, brackets) {
        return refused(format!("SyntaxError: the code nests deeper than {brackets} brackets"));
    }
    host(&json!(["compile", code])).unwrap_or_else(|error| refused(error.to_string()))
}

/// The module has no EVM.
pub(crate) async fn trace(_: &Rpc, _: &Request) -> Vec<TracedCall> {
    Vec::new()
}

/// A client of these endpoints. The host caches and batches its requests.
pub(crate) fn client(chain: u64, config: &ChainConfig) -> std::result::Result<Arc<Rpc>, RpcConfigError> {
    Rpc::new(chain, config).map(Arc::new)
}
