//! Dry runs of workflows, and the checks and diagnoses that rest on them.

#[cfg(unix)]
pub(crate) mod attempt;
#[cfg(unix)]
pub(crate) mod compile;
#[cfg(unix)]
pub(crate) mod diagnosis;
pub(crate) mod evaluation;
#[cfg(unix)]
pub(crate) mod examination;
#[cfg(unix)]
pub(crate) mod expected;
#[cfg(unix)]
pub(crate) mod explain;
#[cfg(unix)]
pub(crate) mod failure;
pub(crate) mod hazards;
pub(crate) mod judgement;
mod later_items;
pub(crate) mod listing;
pub(crate) mod location;
#[cfg(unix)]
pub(crate) mod losses;
#[cfg(unix)]
pub(crate) mod missed;
pub(crate) mod next_run;
#[cfg(unix)]
pub(crate) mod no_address;
#[cfg(unix)]
pub(crate) mod notes;
pub(crate) mod open_run;
pub(crate) mod operation;
pub(crate) mod outlook;
pub(crate) mod overdue;
pub(crate) mod recorder;
mod refusal;
pub(crate) mod report;
#[cfg(unix)]
pub(crate) mod returned;
#[cfg(unix)]
pub(crate) mod sample;
#[cfg(unix)]
pub(crate) mod scheduled;
#[cfg(unix)]
pub(crate) mod simulation;
#[cfg(unix)]
pub(crate) mod sleep;
#[cfg(unix)]
pub(crate) mod sources;
#[cfg(unix)]
pub(crate) mod typecheck;
#[cfg(unix)]
pub(crate) mod unread;
#[cfg(unix)]
pub(crate) mod vaults;
pub(crate) mod verdict;
