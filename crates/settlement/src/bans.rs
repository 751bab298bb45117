//! Bans operators whose vote had an invalid signature, for longer every time.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_daemon::backoff::Exponential;
use parking_lot::Mutex;

use crate::config::VerificationConfig;

/// One operator's bans.
#[derive(Clone, Copy, Debug)]
struct Offender {
    until_ms: u64,
    /// When the last ban began.
    last_ms: u64,
    bans: u32,
}

/// The banned operators. Only members of an operator set get here, so the map is as small as the sets.
#[derive(Clone, Debug, Default)]
pub struct Bans {
    config: VerificationConfig,
    offenders: Arc<Mutex<HashMap<Address, Offender>>>,
}

impl Bans {
    /// Starts empty; the configuration sets the durations.
    #[must_use]
    pub fn new(config: VerificationConfig) -> Self {
        Self { config, offenders: Arc::default() }
    }

    /// Bans an operator from now, for twice as long as the last time, and returns the duration. Votes that were
    /// queued before the ban do not extend it.
    pub fn ban(&self, operator: Address, now_ms: u64) -> Duration {
        let mut offenders = self.offenders.lock();
        let VerificationConfig { ban_ms, ban_max_ms, ban_forget_ms, .. } = self.config;
        offenders.retain(|_, offender| {
            offender.last_ms.saturating_add(ban_forget_ms) > now_ms || offender.until_ms > now_ms
        });
        let offender = offenders.entry(operator).or_insert(Offender { until_ms: 0, last_ms: now_ms, bans: 0 });
        if offender.until_ms <= now_ms {
            let length = Exponential { first: ban_ms, longest: ban_max_ms }.delay(offender.bans);
            offender.until_ms = now_ms.saturating_add(length);
            offender.last_ms = now_ms;
            offender.bans = offender.bans.saturating_add(1);
        }
        Duration::from_millis(offender.until_ms - now_ms)
    }

    /// Whether the operator is banned.
    #[must_use]
    pub fn holds(&self, operator: Address, now_ms: u64) -> bool {
        self.offenders.lock().get(&operator).is_some_and(|offender| offender.until_ms > now_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bans_double_up_to_the_longest_and_are_forgotten() {
        let config =
            VerificationConfig { ban_ms: 10, ban_max_ms: 50, ban_forget_ms: 1_000, ..VerificationConfig::default() };
        let (bans, who) = (Bans::new(config), Address::repeat_byte(1));
        let mut now = 100;
        for length in [10, 20, 40, 50, 50] {
            assert_eq!(bans.ban(who, now), Duration::from_millis(length));
            assert_eq!(
                bans.ban(who, now + 3),
                Duration::from_millis(length - 3),
                "votes that were already queued do not extend the ban"
            );
            assert!(bans.holds(who, now + length - 1) && !bans.holds(who, now + length));
            now += length;
        }
        assert!(!bans.holds(Address::ZERO, now));
        assert_eq!(
            bans.ban(who, now + 1_000),
            Duration::from_millis(10),
            "after `ban_forget_ms` the bans start short again"
        );
    }

    #[test]
    fn no_number_of_bans_overflows() {
        let bans = Bans::new(VerificationConfig {
            ban_ms: u64::MAX,
            ban_max_ms: 1,
            ban_forget_ms: u64::MAX,
            ..Default::default()
        });
        for _ in 0..70 {
            assert_eq!(bans.ban(Address::ZERO, 1), Duration::from_millis(u64::MAX - 1));
        }
    }
}
