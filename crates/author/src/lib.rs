//! Tools for workflow authors: commands, document import, and a web page. No pipeline stage uses them.
//!
//! Each layer imports only those before it: `model`, `chain`, `trial`, `send`, and then `commands` and `author_api`. Only
//! `commands` prints.

#![warn(unreachable_pub)]

pub mod author_api;
mod chain;
mod commands;
mod model;
mod released;
mod send;
mod trial;

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
pub mod internal {
    pub use crate::commands::export::simulate;
}

pub use released::{document, workflow};
