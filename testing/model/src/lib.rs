//! The reference model of workflows. `docs/spec/protocol.md` states the same rules in prose.
//!
//! [`History`] holds the final chains and the authors' actions. `owed` computes from scratch which run a workflow is
//! owed in a slot, or why none is. `ledger` records what the executions have settled, `expiry` how long events wait, and
//! `payments` what stops a payment. [`History::judge`] compares that with what executed. `curator` says which
//! release a follower runs, `pause` what follows reverts, and `overlap` judges the workflows that are not serial.
//!
//! Those rules say what executes, and not in which slot or in how many operations: retries, nonces and load are the
//! network's business. [`Batch::judge`] checks on which terms it executes, with the bounds in `price`.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

mod batch;
mod curator;
mod expiry;
mod history;
mod judge;
mod ledger;
mod overlap;
mod owed;
mod pause;
mod payments;
mod price;
mod run;
mod violation;
mod wait;

pub use batch::{Batch, Operation, Pin, Receipt, Shape};
pub use history::{
    Action, Block, Condition, Curator, Effect, Event, Execution, Filter, History, Part, Payments, Release, Schedule,
    Urgency, Version, Workflow,
};
pub use judge::Patience;
pub use violation::{BatchViolation, Reason, Violation};

#[cfg(test)]
mod tests;
