//! A stage's size and overflow policy.

use std::num::NonZeroUsize;

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StageConfig {
    /// Most items that wait. Together with the item size this bounds the stage's memory.
    pub queue: NonZeroUsize,
    /// Most items handled at once. An actor stage always has one worker.
    pub workers: NonZeroUsize,
    /// The policy for a full queue: `wait` or `drop`.
    pub overflow: Overflow,
}

/// The policy for a full queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Overflow {
    /// The sender waits for room until the item's deadline (back-pressure).
    Wait,
    /// The item is refused immediately and counted: for external input that may be sent again.
    Drop,
}

impl StageConfig {
    /// A stage whose senders wait when it is full. Zero counts as one.
    #[must_use]
    pub const fn waiting(queue: usize, workers: usize) -> Self {
        Self { queue: at_least_one(queue), workers: at_least_one(workers), overflow: Overflow::Wait }
    }

    /// A stage that drops items when it is full. Zero counts as one.
    #[must_use]
    pub const fn dropping(queue: usize, workers: usize) -> Self {
        Self { queue: at_least_one(queue), workers: at_least_one(workers), overflow: Overflow::Drop }
    }
}

const fn at_least_one(n: usize) -> NonZeroUsize {
    match NonZeroUsize::new(n) {
        Some(n) => n,
        None => NonZeroUsize::MIN,
    }
}
