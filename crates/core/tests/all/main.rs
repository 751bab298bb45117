//! Tests that need no node and no process of their own. They share one binary, because each links the whole crate.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod telemetry;
mod terms;
