//! Runs the workflows that vaults register at the `DittoEntryPoint`, and is paid for it.
//!
//! One executor is on duty in each slot of blocks. At every block it finds the workflows that would succeed in the next
//! one, and sends them in one transaction. See [`pipeline`] for the flow, `docs/operator/executor.md` for running an
//! executor, and `docs/workflows/vaults.md` for the contract.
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

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

mod batch;
pub mod budget;
pub mod config;
pub mod contracts;
mod decision;
mod discovery;
pub mod node;
pub mod packing;
pub mod prices;
pub mod situation;
pub mod trial;

cfg_select! {
    not(target_family = "wasm") => {
        pub mod backoff;
        pub mod checks;
        pub mod choose;
        mod departures;
        pub mod duty;
        pub mod epochs;
        pub mod flight;
        pub mod metrics;
        pub mod observe;
        pub mod order;
        pub mod pipeline;
        pub mod receipt;
        pub mod schedule;
        mod selection;
        pub mod send;
        pub mod service;
        pub mod skip_reason;
        pub mod status;
        mod takeover;
        pub mod tally;
        pub mod turn;
        pub mod verdict;
        pub mod workflows;
    }
    _ => {}
}

pub use decision::{Decision, decide, probe, unprofitable_terms};
pub use discovery::entry_point_at;
