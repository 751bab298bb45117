//! Files, time and the terminal, for code that runs both natively and as WebAssembly. In WebAssembly the standard library's
//! functions for them compile, but fail or panic. [`Untrusted`] renders other people's text.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]

mod common;
#[cfg(not(target_family = "wasm"))]
pub mod console;
mod entry;
pub mod exposed;
#[cfg(not(target_family = "wasm"))]
pub mod hardening;
#[cfg(target_family = "wasm")]
mod host;
#[cfg(not(target_family = "wasm"))]
pub mod journald;
mod limited;
#[cfg(not(target_family = "wasm"))]
mod native;
#[cfg(not(target_family = "wasm"))]
pub mod panics;
mod plural;
pub mod terminal;
pub mod text;
mod untrusted;
#[cfg(target_family = "wasm")]
mod wasm;

pub use common::*;
pub use entry::Entry;
#[cfg(target_family = "wasm")]
pub use host::{finish_task, host, host_task};
#[cfg(not(target_family = "wasm"))]
pub use journald::with_priority;
pub use limited::{MAX_FILE_BYTES, read_limited, read_limited_from};
#[cfg(not(target_family = "wasm"))]
use native as target;
pub use plural::counted;
pub use target::*;
pub use untrusted::Untrusted;
#[cfg(target_family = "wasm")]
use wasm as target;

pub use crate::{print_error_line as eprintln, print_line as println};
