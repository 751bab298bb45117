//! The clock, files, programs, the terminal, the compiler of scripts and the EVM. WebAssembly has none of its own, and asks
//! its host or goes without.

#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(target_family = "wasm")]
mod wasm;

use alloy::primitives::{Address, Bytes, U256};
use ditto_core::config::{ConfigError, Layers};
pub(crate) use ditto_system::internal::*;
#[cfg(not(target_family = "wasm"))]
pub(crate) use native::*;
#[cfg(target_family = "wasm")]
pub use wasm::*;

/// Whether this program has sockets, the operators' compiler and an EVM.
pub(crate) const IS_NATIVE: bool = cfg!(not(target_family = "wasm"));

/// A call in a trace: the traced one, or one that a contract made.
pub(crate) struct TracedCall {
    /// 0 for the traced call, 1 for the calls that it makes, and so on.
    pub depth: usize,
    pub to: Address,
    /// Where the code is that runs: elsewhere when a contract delegates, `None` for a new contract.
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

/// What a program has written.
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
    ditto_core::text::of(&read(path)?)
}

/// A configuration that begins with a file.
pub(crate) fn layers(path: &std::path::Path) -> Result<Layers, ConfigError> {
    let text = read_text(path).map_err(|cause| ConfigError::Unreadable { path: path.to_owned(), cause })?;
    let mut layers = Layers::new();
    layers.text(path, &text)?;
    Ok(layers)
}
