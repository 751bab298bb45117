//! Dry runs of workflows, and the checks that rest on them.

#[cfg(unix)]
pub(crate) mod attempt;
pub(crate) mod call_check;
pub(crate) mod compile;
pub(crate) mod dry_run;
pub(crate) mod evaluation;
pub(crate) mod expected;
pub(crate) mod explain;
#[cfg(unix)]
pub(crate) mod failure;
pub(crate) mod hazards;
pub(crate) mod health;
mod in_progress;
pub(crate) mod listing;
pub(crate) mod location;
#[cfg(unix)]
pub(crate) mod losses;
#[cfg(unix)]
pub(crate) mod missed;
#[cfg(unix)]
pub(crate) mod next_attempt;
pub(crate) mod next_run;
pub(crate) mod no_address;
pub(crate) mod notes;
#[cfg(unix)]
pub(crate) mod open_items;
pub(crate) mod open_run;
pub(crate) mod operation;
pub(crate) mod overdue;
pub(crate) mod policy_check;
pub(crate) mod recorder;
pub(crate) mod report;
pub(crate) mod returned;
#[cfg_attr(not(unix), path = "runner/wasm.rs")]
pub(crate) mod runner;
pub(crate) mod sample;
#[cfg(unix)]
pub(crate) mod scheduled;
pub(crate) mod simulation;
#[cfg(unix)]
pub(crate) mod sleep;
#[cfg(unix)]
pub(crate) mod sources;
#[cfg(unix)]
pub(crate) mod status;
pub(crate) mod summary;
pub(crate) mod typecheck;
pub(crate) mod unread;
#[cfg(unix)]
pub(crate) mod vaults;
