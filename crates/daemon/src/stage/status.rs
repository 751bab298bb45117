//! The state of a stage, as `/status` shows it.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StageStatus {
    pub stage: String,
    /// Waiting items.
    pub queue: usize,
    /// Most waiting items.
    pub capacity: usize,
    /// Items being handled.
    pub busy: usize,
    /// Most items handled at once.
    pub workers: usize,
    /// Items handled since the start.
    pub handled_total: u64,
    /// Items dropped since the start, for any reason.
    pub dropped_total: u64,
}
