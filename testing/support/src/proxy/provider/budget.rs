//! Accounts for one customer's requests against a provider's rate.

use std::time::Duration;

use tokio::time::Instant;

use super::RateRefusal;
use super::presets::Limits;

const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// A token bucket, which starts full. Refused requests cost nothing.
#[derive(Debug, Default)]
pub struct RateBudget {
    /// When the bucket is full again.
    full_at: Option<Instant>,
}

impl RateBudget {
    /// Whether these units may pass now. If so, they are spent.
    pub(super) fn spend(&mut self, units: u64, limits: &Limits) -> bool {
        let Some(rate) = limits.rate else { return true };
        let now = Instant::now();
        let before = self.full_at.map_or(Duration::ZERO, |full_at| full_at.saturating_duration_since(now));
        let after = before + Duration::from_nanos(units.saturating_mul(NANOS_PER_SECOND) / rate);
        let burst = Duration::from_secs(limits.burst_seconds);
        let passes = if limits.rate_refuses == RateRefusal::StrictBatch { after <= burst } else { before < burst };
        if passes {
            self.full_at = Some(now + after);
        }
        passes
    }
}
