//! The reference model of serial workflows in the newest edition. `docs/protocol.md` states the same rules in prose.
//!
//! [`History`] holds the final chains and the authors' actions. `owed` computes from scratch which run a workflow is
//! owed in a slot, or why none is. [`History::judge`] compares that with what executed.
//!
//! The model says what executes, and not in which slot: retries, nonces and load are the network's business.

mod history;
mod judge;
mod owed;

pub use history::{Action, Block, Condition, Effect, Event, Execution, Filter, History, Schedule, Version, Workflow};
pub use judge::{Patience, Violation};
pub use owed::Reason;

#[cfg(test)]
mod tests;
