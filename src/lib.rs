//! The Ditto operator.
//!
//! In every slot, an operator finds the due workflows and runs their TypeScript in a sandbox at pinned blocks. It
//! converts the returned calls into ERC-4337 operations, and proposes these if it is the slot's performer. It
//! compares other operators' proposals with its own results, and signs votes on them.
//!
//! - [`pipeline`]: the stages of that work; start reading here;
//! - `scheduler`: which workflows a slot evaluates, so that idle ones cost nothing;
//! - `due`: whether their triggers have fired;
//! - `index`: the stored indexes of events, executions and blocks, on which `due` relies;
//! - `slot_state`: a slot's context, and the records that all of the above share;
//! - [`load`]: how much work the operator takes on;
//! - [`workers`]: running idle scripts on other machines;
//! - [`slashing_protection`]: the journal that prevents contradictory signatures;
//! - [`duties`]: work beside the pipeline, such as standing by for the aggregator;
//! - [`observe`]: history, statistics, status and readiness checks;
//! - `verification`: checking executed batches as an outsider;
//! - [`node`], [`config`], [`keyring`]: start-up;
//! - [`commands`], [`transactions`]: the command line, and its calls to contracts.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

// Only the binary uses these.
use clap_complete as _;
use clap_mangen as _;
use libmimalloc_sys as _;
use mimalloc as _;

mod cache_file;
pub mod commands;
pub mod config;
mod due;
pub mod duties;
pub mod feeds;
mod index;
pub mod keyring;
pub mod load;
pub mod membership;
pub mod node;
pub mod observe;
pub mod pipeline;
mod scheduler;
pub mod slashing_protection;
mod slot_state;
#[cfg(test)]
mod test_disk;
pub mod transactions;
mod verification;
pub mod workers;
