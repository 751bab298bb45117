//! Platform services: the clock, files, subprocesses, the terminal, the script compiler and the EVM. In WebAssembly the
//! JavaScript host provides them, except for the EVM.

#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
mod wasm;

use alloy::primitives::{Address, Bytes, U256};
use ditto_config::{ConfigError, Layers};
// This module is the crate's facade for `ditto_host`, whose items differ between the targets.
pub(crate) use ditto_host::*;
#[cfg(not(target_family = "wasm"))]
pub(crate) use native::{PROGRAM, client, compile_module, program_dirs, replace, run, trace};
#[cfg(target_family = "wasm")]
pub(crate) use wasm::{PROGRAM, client, compile_module, program_dirs, replace, run, trace};

/// Whether this program has sockets, the operators' compiler and an EVM.
pub(crate) const IS_NATIVE: bool = cfg!(not(target_family = "wasm"));

/// A call in a trace: the traced one, or one that a contract made.
pub(crate) struct TracedCall {
    /// 0 for the traced call, 1 for the calls that it makes, and so on.
    pub depth: usize,
    pub to: Address,
    /// The address of the running code. It differs from `to` in a delegate call, and is `None` for a creation.
    pub code: Option<Address>,
    pub value: U256,
    pub data: Bytes,
    pub end: End,
}

/// How a traced call ended.
pub(crate) enum End {
    Returned,
    Reverted(Bytes),
    /// It broke a rule of the EVM.
    Halted(&'static str),
}

/// A subprocess's result.
#[derive(serde::Deserialize)]
pub(crate) struct Output {
    pub success: bool,
    pub stdout: String,
    pub stderr: String,
}

pub(crate) fn is_empty_dir(path: &std::path::Path) -> bool {
    list_dir(path).is_ok_and(|entries| entries.is_empty())
}

pub(crate) fn read_text(path: &std::path::Path) -> std::io::Result<String> {
    ditto_host::text::read(path)
}

/// Configuration layers with this file as the first one.
pub(crate) fn layers(path: &std::path::Path) -> Result<Layers, ConfigError> {
    let text = read_text(path).map_err(|cause| ConfigError::Unreadable { path: path.to_owned(), cause })?;
    let mut layers = Layers::new();
    layers.text(path, &text)?;
    Ok(layers)
}
