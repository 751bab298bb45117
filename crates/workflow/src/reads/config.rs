//! The `[reads]` table.

use serde::{Deserialize, Serialize};

/// Limits of the read cache. They never change a run's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ReadsConfig {
    /// Most bytes of cached answers, over all slots and chains. The least recently used ones are removed first.
    pub cache_bytes: u64,
    /// Most cached answers.
    pub cache_entries: u64,
    /// Most reads of the last slot, per chain, to prefetch as soon as the next slot's block is known; 0 disables
    /// it.
    pub prefetch: usize,
}

impl Default for ReadsConfig {
    fn default() -> Self {
        Self { cache_bytes: 64 << 20, cache_entries: 65_536, prefetch: 1_024 }
    }
}
