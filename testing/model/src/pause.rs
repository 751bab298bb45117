//! What follows consecutive reverts.

use crate::expiry::DAY;
use crate::history::{History, Urgency};
use crate::ledger::REVERTS;

/// Consecutive reverts that suspend even a version that pauses.
const MOST_REVERTS: usize = 128;

impl History {
    /// The slots from the last of these reverts until the next attempt; `None` if they suspend the version.
    ///
    /// The first pause is one period between retries. Each further revert doubles it, up to a day.
    pub(crate) fn pause(&self, urgency: Urgency, reverts: usize) -> Option<u64> {
        if reverts < REVERTS {
            return Some(0);
        }
        let doubled = |pause: u64, _| (2 * pause).min(DAY / self.slot_seconds);
        (urgency.pauses && reverts < MOST_REVERTS).then(|| (REVERTS..reverts).fold(self.period(), doubled))
    }
}
