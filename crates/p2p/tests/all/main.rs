//! Networks of real nodes on loopback, and the messages between them.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod network;
mod wire;
