//! Where an endpoint is: on its chain, or on another one, whose answers would be wrong. Pure state without clock or
//! network, so that tests cover every transition.

use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

/// For so long, what an endpoint said about its chain is believed. [`super::Clients::watch`] asks more often; other
/// users of an endpoint ask with their next request.
pub(super) const BELIEVED: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(super) struct Whereabouts {
    /// The chain for which the endpoint is configured.
    chain: u64,
    believed: Duration,
    /// The chain that it reported last, and when.
    said: Mutex<Option<(u64, Instant)>>,
}

impl Whereabouts {
    pub(super) fn new(chain: u64, believed: Duration) -> Self {
        Self { chain, believed, said: Mutex::default() }
    }

    /// Records the chain that the endpoint reports. Returns whether it is news that it is on that other chain.
    pub(super) fn heard(&self, found: u64, now: Instant) -> bool {
        let before = self.said().replace((found, now));
        found != self.chain && before.is_none_or(|(before, _)| before != found)
    }

    /// The other chain on which the endpoint was when it last said so.
    pub(super) fn elsewhere(&self) -> Option<u64> {
        let (found, _) = (*self.said())?;
        (found != self.chain).then_some(found)
    }

    /// Whether the endpoint said lately that it is on its chain.
    pub(super) fn is_right(&self, now: Instant) -> bool {
        self.said_lately(now).is_some_and(|found| found == self.chain)
    }

    /// Whether the endpoint is passed over. After a while, it gets a chance to say that it has moved.
    pub(super) fn is_left_out(&self, now: Instant) -> bool {
        self.said_lately(now).is_some_and(|found| found != self.chain)
    }

    fn said_lately(&self, now: Instant) -> Option<u64> {
        let (found, at) = (*self.said())?;
        (now.saturating_duration_since(at) < self.believed).then_some(found)
    }

    fn said(&self) -> MutexGuard<'_, Option<(u64, Instant)>> {
        self.said.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endpoint_is_left_out_while_it_is_elsewhere_and_asked_again_later() {
        let (place, now) = (Whereabouts::new(1, BELIEVED), Instant::now());
        assert!(!place.is_right(now) && !place.is_left_out(now) && place.elsewhere().is_none(), "nothing is known yet");
        assert!(!place.heard(1, now) && place.is_right(now));
        assert!(!place.is_right(now + BELIEVED), "it may have moved");
        assert!(place.heard(5, now) && !place.heard(5, now), "it is news once");
        assert!(place.elsewhere() == Some(5) && place.is_left_out(now) && !place.is_right(now));
        assert!(!place.is_left_out(now + BELIEVED) && place.elsewhere() == Some(5));
        assert!(place.heard(6, now), "yet another chain");
        assert!(!place.heard(1, now) && place.is_right(now) && place.elsewhere().is_none());
    }
}
