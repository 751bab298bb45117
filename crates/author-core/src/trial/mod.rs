//! Dry runs of workflows, and the checks that rest on them.

pub mod assessment;
pub(crate) mod call_check;
pub mod compile;
pub mod dry_run;
pub mod evaluation;
pub mod expected;
pub(crate) mod explain;
pub(crate) mod failure;
pub mod first_attempt;
pub mod hazards;
mod in_progress;
pub(crate) mod location;
pub(crate) mod no_address;
pub mod notes;
pub(crate) mod operation;
pub mod overdue;
pub(crate) mod policy_check;
pub mod recipients;
pub mod recorder;
pub mod report;
pub(crate) mod returned;
pub mod runner;
pub(crate) mod sample;
pub mod simulation;
pub mod summary;
pub(crate) mod typecheck;
pub(crate) mod unread;
