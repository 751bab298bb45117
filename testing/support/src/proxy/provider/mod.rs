//! A provider's limits, and its errors. The proxy and the simulator share them.

mod budget;
mod presets;
mod screening;
mod vendor;

use serde::{Deserialize, Serialize};

pub use self::budget::RateBudget;
use self::presets::Limits;
pub use self::presets::Preset;
pub use self::screening::Screening;

/// A preset, and the values that replace its own. 0 removes a limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Provider {
    pub preset: Preset,
    /// Most blocks in one `eth_getLogs`.
    pub log_blocks: Option<u64>,
    /// Most logs in its result.
    pub log_results: Option<u64>,
    /// Units per second. A request is one unit, unless the preset has prices.
    pub rate: Option<u64>,
    /// Unused units are kept for this long.
    pub burst_seconds: Option<u64>,
    pub rate_refuses: Option<RateRefusal>,
    /// Most requests in a batch.
    pub batch: Option<u64>,
    /// Only this many newest blocks have state.
    pub state_depth: Option<u64>,
    /// A search that begins before this many newest blocks is refused.
    pub log_depth: Option<u64>,
}

/// What happens to a batch that exceeds the rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RateRefusal {
    /// It gets HTTP 200, and an error for each request beyond the budget.
    Request,
    /// It passes while any budget is left. Later ones get HTTP 429 until the debt is paid.
    Batch,
    /// It gets HTTP 429 unless the budget covers all of it, so a batch that is larger than a burst never passes.
    StrictBatch,
}

/// The reason for a refusal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Limit {
    LogBlocks,
    LogResults,
    Rate,
    Batch,
    StateDepth,
    LogDepth,
}

impl Provider {
    fn limits(&self) -> Limits {
        let preset = self.preset.limits();
        let choose = |own: Option<u64>, usual| own.or(usual).filter(|limit| *limit > 0);
        Limits {
            log_blocks: choose(self.log_blocks, preset.log_blocks),
            log_results: choose(self.log_results, preset.log_results),
            rate: choose(self.rate, preset.rate),
            burst_seconds: self.burst_seconds.unwrap_or(preset.burst_seconds).max(1),
            rate_refuses: self.rate_refuses.unwrap_or(preset.rate_refuses),
            batch: choose(self.batch, preset.batch),
            state_depth: choose(self.state_depth, preset.state_depth),
            log_depth: choose(self.log_depth, preset.log_depth),
            ..preset
        }
    }

    /// As [`super::Faults::pruned_logs`].
    pub(super) fn pruned_logs(&self) -> Option<u64> {
        self.preset.limits().pruned_logs
    }
}

#[cfg(test)]
mod tests;
