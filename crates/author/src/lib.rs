//! Tools for workflow authors: commands, document import, and a web page. No pipeline stage uses them.
//!
//! Each layer imports only those before it: `system`, `model`, `chain`, `trial`, `send`, `package`, and then `commands`
//! and `author_api`. Only `commands` prints.
//!
//! What the npm package also runs is in `ditto-author-core`, which has the same layers. This crate re-exports each of
//! them, and adds the modules that need sockets, keys or the sandbox, or that only its commands use.

#![warn(unreachable_pub)]

pub mod author_api;
mod chain;
mod commands;
#[cfg(test)]
mod fixtures;
mod model;
mod released;
mod send;
mod trial;

use ditto_author_core::internal::{package, system};

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
pub mod internal {
    pub use crate::commands::command_line::AuthorCommand;
    pub use crate::commands::export::simulate;
}

pub use released::{document, workflow};
