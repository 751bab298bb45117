//! Dry runs of workflows, and the checks and diagnoses that rest on them.

pub(crate) mod attempt;
pub(crate) mod compile;
pub(crate) mod diagnosis;
pub(crate) mod examination;
pub(crate) mod expected;
pub(crate) mod explain;
pub(crate) mod failure;
pub(crate) mod hazards;
pub(crate) mod listing;
pub(crate) mod location;
pub(crate) mod no_address;
pub(crate) mod notes;
pub(crate) mod operation;
pub(crate) mod overdue;
pub(crate) mod recorder;
pub(crate) mod report;
pub(crate) mod returned;
pub(crate) mod sample;
pub(crate) mod scheduled;
pub(crate) mod simulation;
pub(crate) mod sleep;
pub(crate) mod sources;
pub(crate) mod typecheck;
pub(crate) mod unread;
pub(crate) mod vaults;
pub(crate) mod verdict;
