//! Observation: the operator's records and reports of its work.
//!
//! - [`history`], [`slot_stats`]: the events of each occurrence, and counts for each slot;
//! - [`agreement`], [`performances`]: how this operator's results compare with those of others;
//! - [`checks`], [`status`], [`metrics`], [`income`]: readiness, `/status`, metric descriptions and earnings.

pub mod agreement;
pub(crate) mod certificates;
pub mod checks;
pub mod failures;
pub(crate) mod governance;
pub mod history;
pub mod income;
pub mod metrics;
mod old_state;
pub(crate) mod participation;
pub mod performances;
pub(crate) mod reaction;
pub mod slot_stats;
pub mod status;
