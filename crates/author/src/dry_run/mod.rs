//! The dry run that serves `run`, `publish`, `status` and `test`.
//!
//! [`simulation`] runs the script, [`evaluation`] has the evaluator judge its outcome, and [`calls`] explains that verdict and adds
//! findings to it. [`attempt`] does all this for a published workflow.

pub(crate) mod attempt;
mod bad_address;
pub(crate) mod calls;
pub(crate) mod compile;
pub(crate) mod evaluation;
pub(crate) mod expected;
pub(crate) mod explain;
mod failure;
pub(crate) mod first_attempt;
mod in_progress;
#[cfg(not(target_family = "wasm"))]
mod log_layer;
pub(crate) mod log_notes;
pub(crate) mod notes;
pub(crate) mod payer;
pub(crate) mod policy_check;
#[cfg(not(target_family = "wasm"))]
mod read_recorder;
pub(crate) mod result;
pub(crate) mod runner;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod sandbox;
pub(crate) mod script_run;
pub(crate) mod simulation;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod sleep;
#[cfg(target_family = "wasm")]
mod test_engine;

#[cfg(not(target_family = "wasm"))]
pub(crate) use sandbox::SandboxRunner as ScriptRunner;
#[cfg(target_family = "wasm")]
pub(crate) use test_engine::TestEngine as ScriptRunner;
