//! Tools for workflow authors: commands, document import, and a web page. No pipeline stage uses them.
//!
//! Each layer imports only those before it: `model`, `chain`, `trial`, `send`, `package`, and then `commands` and
//! `author_api`. Only `commands` prints.
//!
//! The npm package runs this crate as WebAssembly (`scripts/module.sh`), which leaves out the items marked `cfg(unix)`.

#![cfg_attr(unix, warn(unreachable_pub))]

#[cfg(unix)]
pub mod author_api;
mod chain;
#[cfg_attr(not(unix), path = "commands/portable.rs")]
mod commands;
mod model;
mod package;
#[cfg(unix)]
mod released;
mod send;
mod trial;

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
#[cfg(unix)]
pub mod internal {
    pub use crate::commands::command_line::AuthorCommand;
    pub use crate::commands::export::simulate;
}

#[cfg(unix)]
pub use released::{document, workflow};
