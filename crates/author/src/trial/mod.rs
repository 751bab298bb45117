//! Dry runs of workflows, and the checks that rest on them.

pub(crate) mod assessment;
pub(crate) mod attempt;
pub(crate) mod bad_address;
pub(crate) mod calls;
pub(crate) mod compile;
mod curated_calls;
pub(crate) mod dry_run;
pub(crate) mod evaluation;
pub(crate) mod expected;
pub(crate) mod explain;
pub(crate) mod failure;
pub(crate) mod first_attempt;
pub(crate) mod followers;
pub(crate) mod hazards;
mod in_progress;
pub(crate) mod listing;
pub(crate) mod location;
#[cfg(not(target_family = "wasm"))]
mod log_layer;
pub(crate) mod log_notes;
pub(crate) mod losses;
pub(crate) mod notes;
pub(crate) mod open_items;
pub(crate) mod overdue;
pub(crate) mod payer;
pub(crate) mod policy_check;
#[cfg(not(target_family = "wasm"))]
mod read_recorder;
pub(crate) mod recipients;
pub(crate) mod recorder;
pub(crate) mod report;
pub(crate) mod runner;
pub(crate) mod sample;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod sandbox;
pub(crate) mod scheduled;
pub(crate) mod simulation;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod sleep;
pub(crate) mod sources;
pub(crate) mod status;
pub(crate) mod summary;
#[cfg(target_family = "wasm")]
mod test_engine;
pub(crate) mod typecheck;
pub(crate) mod vaults;

#[cfg(not(target_family = "wasm"))]
pub(crate) use sandbox::SandboxRunner as ScriptRunner;
#[cfg(target_family = "wasm")]
pub(crate) use test_engine::TestEngine as ScriptRunner;
