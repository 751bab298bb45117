//! One binary, because each one links the whole operator.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod build;
mod command_line;
#[path = "../../crates/chain/tests/all/proxy.rs"]
mod proxy;
mod reads;
mod rooms;
mod vaults_guide;
