//! One binary, because each one links the whole operator.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod build;
mod command_line;
mod imports;
#[path = "../../crates/chain/tests/all/proxy.rs"]
mod proxy;
mod reads;
mod vaults_guide;
