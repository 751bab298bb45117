//! The `[watchers]` table.

use std::num::NonZeroUsize;

use serde::{Deserialize, Serialize};

/// How idle workflows are watched. No value changes a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct WatchersConfig {
    /// Number of idle workflows that are evaluated in full in each slot, in rotation, to detect missed changes.
    pub recheck: usize,
    /// Use block traces to find changes once this many storage slots are watched on a chain.
    pub trace_from: usize,
    /// Limit each payer to its allowance once this many state entries are watched on a chain.
    pub free_entries: usize,
    /// Most workflows that are evaluated because they are new or cannot sleep, per second of a slot. If there are more,
    /// they take turns. Small and large accounts each have this limit.
    pub awake_per_second: NonZeroUsize,
}

/// Ordering and deferring this many takes less than a tenth of a core.
const AWAKE_PER_SECOND: NonZeroUsize = NonZeroUsize::new(10_000).unwrap();

impl Default for WatchersConfig {
    fn default() -> Self {
        // At providers' prices, tracing every block costs about as much as reloading 45,000 slots.
        Self { recheck: 1, trace_from: 45_000, free_entries: 65_536, awake_per_second: AWAKE_PER_SECOND }
    }
}
