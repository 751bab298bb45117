//! One binary, because each one compiles and links the whole sandbox.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod determinism;
mod hostile;
mod hostile_corpus;
mod observed;
mod reads;
mod runs;
mod scripts;
mod sdk_features;
mod sdk_reads;
mod state;
#[path = "../support/mod.rs"]
mod support;
mod viem;

use std::sync::LazyLock;

use ditto_sandbox::Sandbox;

/// A sandbox for all runs that have nothing to do with each other, because starting one costs more than a run.
static SHARED: LazyLock<Sandbox> = LazyLock::new(|| support::sandbox(1));
