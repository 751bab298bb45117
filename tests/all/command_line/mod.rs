//! Runs the operator's binary as its users do. One test binary for all commands, because each one links the whole
//! operator.

mod config;
mod doctor;
mod dry_runs;
mod editions;
mod environment;
mod imported_sheets;
mod instances;
mod keys;
mod minimal_file;
mod mistakes;
mod on_chain;
mod owed_runs;
mod rewards;
mod snapshots;
mod stake;
mod start;
mod support;
mod toolchains;
mod top;
mod verify;
mod workflow;

const BINARY: &str = env!("CARGO_BIN_EXE_ditto-operator");
