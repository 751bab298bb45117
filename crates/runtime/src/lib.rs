//! The building blocks of a daemon, without knowledge of chains or the protocol.
//!
//! - [`stage`]: pipelines of bounded, measured stages;
//! - [`store`]: durable files that detect a rollback;
//! - [`health`]: the checks that decide whether a process is ready;
//! - [`threads`], [`owner`], [`ports`], [`panics`]: the process, its files and its ports.
#![warn(unreachable_pub)]

pub mod health;
pub mod owner;
pub mod panics;
pub mod ports;
pub mod stage;
pub mod store;
pub mod threads;
