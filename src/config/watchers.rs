//! The `[watchers]` table.

use std::num::NonZeroUsize;

use serde::{Deserialize, Serialize};

/// How idle workflows are watched. No value changes a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct WatchersConfig {
    /// Workflows that are evaluated in full in each slot even if they sleep, in rotation.
    pub recheck: usize,
    /// The number of watched storage slots on a chain from which on block traces select the slots to reload.
    pub trace_from: usize,
    /// The number of watched state entries on a chain from which on each payer is limited to its allowance.
    pub free_entries: usize,
    /// Most workflows that are new or cannot sleep, per second of a slot. More take turns. Small and large accounts
    /// each have this limit.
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
