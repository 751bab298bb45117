//! One binary, because each one links the whole operator.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod build;
mod command_line;
mod imports;
mod reads;
mod schemas;
mod vaults_guide;

use ditto_harness::proxy;
