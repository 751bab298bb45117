//! Tools for workflow authors: commands, document import, and a web page. No pipeline stage uses them.
//!
//! Each layer imports only those before it: `system`, `model`, `chain`, `trial`, `send`, `package`, `anvil`, and then `commands`
//! and `author_api`. Only `commands` prints.
//!
//! What dapps also run is in `ditto-author-core`, which has the same layers. This crate re-exports each of them, and adds
//! the commands. It also compiles to WebAssembly, without the modules that need a listening socket or the sandbox.

#![warn(unreachable_pub)]
// WebAssembly leaves out the page and the released paths. The native build reports the items that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused, unreachable_pub))]

mod anvil;
#[cfg(not(target_family = "wasm"))]
pub mod author_api;
mod chain;
mod commands;
#[cfg(test)]
mod fixtures;
mod model;
#[cfg(not(target_family = "wasm"))]
mod released;
mod send;
mod trial;

use ditto_author_core::internal::{package, system};

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
pub mod internal {
    pub use crate::commands::command_line::AuthorCommand;
    pub use crate::commands::export::simulate;
    #[cfg(target_family = "wasm")]
    pub use crate::commands::npm::main as npm_command;
}

#[cfg(not(target_family = "wasm"))]
pub use released::{document, workflow};
