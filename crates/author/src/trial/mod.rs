//! The layer `trial` of `ditto-author-core`, and its modules that only native programs use.

pub(crate) mod attempt;
pub(crate) mod forecasts;
pub(crate) mod listing;
pub(crate) mod log_notes;
pub(crate) mod losses;
pub(crate) mod missed;
pub(crate) mod next_attempt;
pub(crate) mod open_items;
mod read_recorder;
pub(crate) mod sandbox;
pub(crate) mod scheduled;
pub(crate) mod sleep;
pub(crate) mod sources;
pub(crate) mod status;
pub(crate) mod vaults;

pub(crate) use ditto_author_core::internal::trial::*;
