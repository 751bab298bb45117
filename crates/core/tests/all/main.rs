//! What needs neither a node nor a process of its own: one binary, because each one compiles and links the whole crate.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod p2p;
mod released_paths;
mod stage;
mod store;
mod telemetry;
mod terms;
mod wire;
