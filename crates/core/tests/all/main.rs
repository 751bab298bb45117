//! What needs neither a node nor a process of its own: one binary, because each one compiles and links the whole crate.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod telemetry;
mod terms;
