//! Fuzz targets for every decoder and parser that receives external input.
//!
//! A target is a plain function. This crate's tests run each one on its seeds, and `scripts/fuzz.sh` runs them under
//! libFuzzer. Private parts of other crates are reached through their hidden `fuzz_api` modules.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
// A target reports a fault by panicking, and ignores a result if the call only has to return.
#![allow(clippy::expect_used, clippy::let_underscore_must_use)]

// Only the binary uses it.
#[cfg(feature = "program")]
use libfuzzer_sys as _;

mod seeds;
mod targets;

use seeds::golden;
pub use targets::Target;
