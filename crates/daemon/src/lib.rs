//! The building blocks of a daemon, without knowledge of chains or the protocol.
//!
//! - [`stage`]: pipelines of bounded, measured stages;
//! - [`store`]: durable files that detect a rollback;
//! - [`health`]: the checks that decide whether a process is ready;
//! - [`backoff`]: delays that double with each failure;
//! - [`cache`]: a shared map of bounded size;
//! - [`threads`], [`owner`], [`ports`], [`panics`]: the process, its files and its ports.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]

mod atomic_file;
pub mod backoff;
pub mod cache;
mod condition;
pub mod health;
pub mod owner;
pub mod ports;
pub mod stage;
pub mod store;
pub mod threads;

pub use atomic_file::{write_atomically, write_atomically_with};
pub use condition::{Condition, Wait};
pub use ditto_host::state_home;
