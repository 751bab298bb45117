//! Tools for workflow authors: commands, document import, and a web page. No pipeline stage uses them.
//!
//! Each layer imports only those before it: `system`, `model`, `chain`, `lint`, `dry_run`, `status`, `vaults`, `send`, `npm`, `anvil`, and then
//! `commands` and `author_api`. Only `commands` prints.
//!
//! The crate also compiles to WebAssembly for the npm package, without the modules that need a listening socket or the sandbox.
//! Dapps call only `npm`, and the linker removes the rest from their module.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]
// Callers name concrete types, whose futures show whether they are `Send`.
#![allow(async_fn_in_trait)]
// WebAssembly leaves out the page. The native build reports the items that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused, unreachable_pub))]

mod anvil;
#[cfg(not(target_family = "wasm"))]
pub mod author_api;
mod chain;
mod commands;
mod dry_run;
#[cfg(test)]
mod fixtures;
mod lint;
mod model;
mod npm;
mod send;
mod status;
mod system;
mod vaults;

pub use chain::account::NewAccount;
pub use commands::AuthorCommand;
pub use commands::export::simulate;
#[cfg(target_family = "wasm")]
pub use commands::npm::main as npm_command;
pub use model::manifest::Manifest;
pub use npm::answer;
pub use npm::channel::Channel;

/// Converts Ditto workflow documents.
pub mod document {
    pub use crate::model::document::{Import, ImportError, ImportedJob, Options, import};
}
