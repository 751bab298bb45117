//! Tracks whether an endpoint is on the configured chain. Pure state without clock or network, so that tests cover
//! every transition.

use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

/// How long a reported chain id is trusted. [`crate::Clients::watch`] checks more often; other users of an endpoint
/// check with their next request.
pub(crate) const CHAIN_ID_TTL: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct ChainIdCheck {
    /// The chain for which the endpoint is configured.
    chain: u64,
    ttl: Duration,
    /// The chain that it reported last, and when.
    reported: Mutex<Option<(u64, Instant)>>,
}

impl ChainIdCheck {
    pub(crate) fn new(chain: u64, ttl: Duration) -> Self {
        Self { chain, ttl, reported: Mutex::default() }
    }

    /// Records the reported chain id. Returns whether it is wrong and differs from the previous report.
    pub(crate) fn record_chain_id(&self, found: u64, now: Instant) -> bool {
        let before = self.reported().replace((found, now));
        found != self.chain && before.is_none_or(|(before, _)| before != found)
    }

    /// The last reported chain id, if it is wrong.
    pub(crate) fn wrong_chain(&self) -> Option<u64> {
        let (found, _) = (*self.reported())?;
        (found != self.chain).then_some(found)
    }

    /// Whether the endpoint recently reported the configured chain id.
    pub(crate) fn is_right(&self, now: Instant) -> bool {
        self.recent_report(now).is_some_and(|found| found == self.chain)
    }

    /// Whether the endpoint is excluded. The exclusion expires, so that the chain id is checked again.
    pub(crate) fn is_left_out(&self, now: Instant) -> bool {
        self.recent_report(now).is_some_and(|found| found != self.chain)
    }

    fn recent_report(&self, now: Instant) -> Option<u64> {
        let (found, at) = (*self.reported())?;
        (now.saturating_duration_since(at) < self.ttl).then_some(found)
    }

    fn reported(&self) -> MutexGuard<'_, Option<(u64, Instant)>> {
        self.reported.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endpoint_on_the_wrong_chain_is_excluded_and_rechecked_later() {
        let (check, now) = (ChainIdCheck::new(1, CHAIN_ID_TTL), Instant::now());
        assert!(
            !check.is_right(now) && !check.is_left_out(now) && check.wrong_chain().is_none(),
            "nothing is known yet"
        );
        assert!(!check.record_chain_id(1, now) && check.is_right(now));
        assert!(!check.is_right(now + CHAIN_ID_TTL), "it may have moved");
        assert!(check.record_chain_id(5, now) && !check.record_chain_id(5, now), "a wrong id is reported once");
        assert!(check.wrong_chain() == Some(5) && check.is_left_out(now) && !check.is_right(now));
        assert!(!check.is_left_out(now + CHAIN_ID_TTL) && check.wrong_chain() == Some(5));
        assert!(check.record_chain_id(6, now), "yet another chain");
        assert!(!check.record_chain_id(1, now) && check.is_right(now) && check.wrong_chain().is_none());
    }
}
