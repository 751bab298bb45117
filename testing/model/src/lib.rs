//! The reference model of workflows, from the fourth edition on. `docs/protocol.md` states the same rules in prose.
//!
//! [`History`] holds the final chains and the authors' actions. `owed` computes from scratch which run a workflow is
//! owed in a slot, or why none is. `ledger` records what the executions have settled, `expiry` how long events wait, and
//! `payments` what stops a payment. [`History::judge`] compares that with what executed. `curator` says which
//! release a follower runs, and `overlap` judges the workflows that are not serial. `price` bounds what an operation pays for
//! its certificate.
//!
//! The model says what executes, and not in which slot or in how many operations: retries, nonces, gas and load are the
//! network's business.

mod curator;
mod expiry;
mod history;
mod judge;
mod ledger;
mod overlap;
mod owed;
mod payments;
mod price;
mod run;
mod violation;

pub use history::{
    Action, Block, Condition, Curator, Effect, Event, Execution, Fifth, Filter, History, Part, Payments, Release,
    Schedule, Version, Workflow,
};
pub use judge::Patience;
pub use price::PricedBatch;
pub use violation::{Reason, Violation};

#[cfg(test)]
mod tests;
