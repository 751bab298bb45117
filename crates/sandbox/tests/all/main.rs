//! One binary, because each one compiles and links the whole sandbox.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod determinism;
mod hostile;
mod hostile_corpus;
mod observed;
mod reads;
mod runs;
mod scripts;
mod sdk_reads;
mod second_edition;
mod state;
mod viem;

use ditto_harness::sandbox as support;
