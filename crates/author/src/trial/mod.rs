//! The layer `trial` of `ditto-author-core`, and its modules that only commands and the page use.

pub(crate) mod attempt;
pub(crate) mod followers;
pub(crate) mod listing;
#[cfg(not(target_family = "wasm"))]
mod log_layer;
pub(crate) mod log_notes;
pub(crate) mod losses;
pub(crate) mod missed;
pub(crate) mod open_items;
#[cfg(not(target_family = "wasm"))]
mod read_recorder;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod sandbox;
pub(crate) mod scheduled;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod sleep;
pub(crate) mod sources;
pub(crate) mod status;
#[cfg(target_family = "wasm")]
mod test_engine;
pub(crate) mod vaults;

pub(crate) use ditto_author_core::internal::trial::*;
#[cfg(not(target_family = "wasm"))]
pub(crate) use sandbox::SandboxRunner as ScriptRunner;
#[cfg(target_family = "wasm")]
pub(crate) use test_engine::TestEngine as ScriptRunner;
