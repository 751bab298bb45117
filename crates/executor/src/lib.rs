//! Runs the workflows that vaults register at the `DittoEntryPoint`, and is paid for it.
//!
//! One executor is on duty in each slot of blocks. At every block it finds the workflows that would succeed in the next
//! one, and sends them in one transaction. See [`pipeline`] for the flow, `docs/executors-guide.md` for running an
//! executor, and `docs/entry-point.md` for the contract.
//!
//! Two rules prevent a workflow from running twice:
//!
//! - Only one transaction is in flight. A stuck transaction is replaced, never followed by another.
//! - A list of workflows is sent only if no earlier transaction was mined since its simulation, because that
//!   transaction may have run the same workflows.
//!
//! Modules, in the order of the flow: [`situation`] (the executor's state at a block), [`epochs`] (arranging the next
//! epoch), [`workflows`] (the active list), [`trial`] (simulation), [`packing`] (filling a transaction), `selection` (keeping
//! vaults from crowding each other out), `takeover`, `departures` (the turns of executors that have left), [`choose`],
//! [`send`] and [`receipt`] (results). [`observe`] and [`checks`] record other executors' turns, and [`verdict`] judges
//! them. [`turn`] detects missed turns, and [`skip_reason`] lists the causes. [`schedule`] tracks the turns that pass
//! while no block arrives.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

#[cfg(not(target_family = "wasm"))]
pub mod backoff;
mod batch;
pub mod budget;
#[cfg(not(target_family = "wasm"))]
pub mod checks;
#[cfg(not(target_family = "wasm"))]
pub mod choose;
pub mod config;
pub mod contracts;
mod decision;
#[cfg(not(target_family = "wasm"))]
mod departures;
mod discovery;
#[cfg(not(target_family = "wasm"))]
pub mod duty;
#[cfg(not(target_family = "wasm"))]
pub mod epochs;
#[cfg(not(target_family = "wasm"))]
pub mod flight;
#[cfg(not(target_family = "wasm"))]
pub mod metrics;
pub mod node;
#[cfg(not(target_family = "wasm"))]
pub mod observe;
#[cfg(not(target_family = "wasm"))]
pub mod order;
pub mod packing;
#[cfg(not(target_family = "wasm"))]
pub mod pipeline;
pub mod prices;
#[cfg(not(target_family = "wasm"))]
pub mod receipt;
#[cfg(not(target_family = "wasm"))]
mod released;
#[cfg(not(target_family = "wasm"))]
pub mod schedule;
#[cfg(not(target_family = "wasm"))]
mod selection;
#[cfg(not(target_family = "wasm"))]
pub mod send;
#[cfg(not(target_family = "wasm"))]
pub mod service;
pub mod situation;
#[cfg(not(target_family = "wasm"))]
pub mod skip_reason;
#[cfg(not(target_family = "wasm"))]
pub mod status;
#[cfg(not(target_family = "wasm"))]
mod takeover;
#[cfg(not(target_family = "wasm"))]
pub mod tally;
pub mod trial;
#[cfg(not(target_family = "wasm"))]
pub mod turn;
#[cfg(not(target_family = "wasm"))]
pub mod verdict;
#[cfg(not(target_family = "wasm"))]
pub mod workflows;

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
pub mod internal {
    pub use crate::decision::{Decision, decide, probe, unprofitable_terms};
    pub use crate::discovery::entry_point_at;
}

// Released names.
#[doc(hidden)]
#[cfg(not(target_family = "wasm"))]
pub use {backoff as doubts, skip_reason as hindrance, status as standing};
