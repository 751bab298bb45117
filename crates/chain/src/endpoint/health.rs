//! An endpoint's health: whether it is paused after failures, and for which blocks it is set aside. Pure state
//! without clock or network, so that tests cover every transition.

use std::time::{Duration, Instant};

use alloy::primitives::B256;
use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};

use crate::RpcLimits;

/// Blocks for which a set-aside endpoint is remembered: more than the pins of overlapping slots.
const MAX_ASIDE: usize = 8;
/// An endpoint that is missing a block may only lag, and have it soon.
const UNKNOWN_PAUSE: Duration = Duration::from_millis(500);
/// An endpoint with another block is on a fork, and stays there for a while.
const CONTRADICTS_PAUSE: Duration = Duration::from_secs(10);

/// Why an endpoint is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PauseReason {
    /// No answer, or an invalid one. A later request must probe whether it has recovered.
    Failed,
    /// It rate-limited us.
    Limited,
}

/// Why an endpoint is set aside for a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Aside {
    /// It does not have the block.
    Unknown,
    /// It has another block at that number.
    Contradicts,
}

impl Aside {
    pub(crate) const ALL: [Self; 2] = [Self::Unknown, Self::Contradicts];

    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Contradicts => "contradicts",
        }
    }
}

#[derive(Debug)]
pub(crate) struct Health {
    backoff: ExponentialBuilder,
    longest: Duration,
    paused: Option<(PauseReason, Instant)>,
    /// The remaining pauses, while failures follow each other.
    pauses: Option<ExponentialBackoff>,
    aside: Vec<(B256, Aside, Instant)>,
}

impl Health {
    pub(crate) fn new(limits: &RpcLimits) -> Self {
        let longest = Duration::from_millis(limits.backoff_max_ms);
        let backoff = ExponentialBuilder::new()
            .with_min_delay(Duration::from_millis(limits.backoff_ms))
            .with_max_delay(longest)
            .with_jitter()
            .without_max_times();
        Self { backoff, longest, paused: None, pauses: None, aside: Vec::new() }
    }

    /// Records a failure: the endpoint is paused, longer with every consecutive failure, and at least as long as it
    /// asked for. Returns whether it was healthy before.
    pub(crate) fn failed(&mut self, why: PauseReason, asked: Option<Duration>, now: Instant) -> bool {
        let was_healthy = self.pauses.is_none();
        // Concurrent batches that fail together count as one failure.
        if self.paused.is_some_and(|(_, until)| until > now) {
            return was_healthy;
        }
        let pause = self.pauses.get_or_insert_with(|| self.backoff.build()).next().unwrap_or(self.longest);
        // Jitter also ends at twice the longest pause.
        let pause = pause.max(asked.unwrap_or_default()).min(self.longest * 2);
        self.paused = Some((why, now + pause));
        was_healthy
    }

    /// Records an answer. Returns whether the endpoint had failed before. A pause for a rate limit continues, because
    /// this request may have been sent before it.
    pub(crate) fn answered(&mut self) -> bool {
        self.pauses = None;
        self.paused.take_if(|(why, _)| *why == PauseReason::Failed).is_some()
    }

    /// Why the endpoint is paused, and until when.
    pub(crate) fn paused(&self, now: Instant) -> Option<(PauseReason, Instant)> {
        self.paused.filter(|(_, until)| *until > now)
    }

    /// Sets the endpoint aside for this block. Returns whether that is new.
    pub(crate) fn set_aside(&mut self, block: B256, why: Aside, now: Instant) -> bool {
        let is_new = !self.aside.iter().any(|(hash, reason, _)| *hash == block && *reason == why);
        self.aside.retain(|(hash, ..)| *hash != block);
        if self.aside.len() == MAX_ASIDE {
            self.aside.remove(0);
        }
        let pause = if why == Aside::Unknown { UNKNOWN_PAUSE } else { CONTRADICTS_PAUSE };
        self.aside.push((block, why, now + pause));
        is_new
    }

    /// Records that the endpoint has this block.
    pub(crate) fn agrees(&mut self, block: B256) {
        self.aside.retain(|(hash, ..)| *hash != block);
    }

    /// Whether the endpoint is set aside for this block or, without a block, whether it is on another fork.
    pub(crate) fn is_aside(&self, block: Option<B256>, now: Instant) -> bool {
        self.aside.iter().any(|(hash, why, until)| {
            *until > now
                && match block {
                    Some(block) => *hash == block,
                    None => *why == Aside::Contradicts,
                }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn health() -> (Health, Instant) {
        (Health::new(&RpcLimits { backoff_ms: 100, backoff_max_ms: 1_000, ..RpcLimits::default() }), Instant::now())
    }

    #[test]
    fn pauses_grow_while_failures_follow_each_other() {
        let (mut health, mut now) = health();
        assert!(health.failed(PauseReason::Failed, None, now), "the endpoint was healthy until now");
        let mut least = 100;
        for round in 0..20 {
            let (why, until) = health.paused(now).unwrap_or_else(|| panic!("round {round}: no pause"));
            let pause = until - now;
            assert_eq!(why, PauseReason::Failed);
            assert!(pause >= Duration::from_millis(least) && pause <= Duration::from_millis(2_000), "{pause:?}");
            health.failed(PauseReason::Failed, None, now);
            assert_eq!(health.paused(now), Some((why, until)), "failures at the same moment count once");
            now = until;
            assert_eq!(health.paused(now), None);
            assert!(!health.failed(PauseReason::Failed, None, now));
            least = (least * 2).min(1_000);
        }
        assert!(health.answered() && !health.answered());
        assert!(health.failed(PauseReason::Limited, None, now), "the endpoint was healthy again");
        assert!(health.paused(now).is_some_and(|(_, until)| until - now <= Duration::from_millis(200)));
    }

    #[test]
    fn a_requested_pause_is_honoured_within_bounds() {
        let (mut health, now) = health();
        health.failed(PauseReason::Limited, Some(Duration::from_secs(3_600)), now);
        assert_eq!(health.paused(now), Some((PauseReason::Limited, now + Duration::from_secs(2))));
    }

    #[test]
    fn an_endpoint_is_set_aside_per_block_and_temporarily() {
        let (mut health, now) = health();
        let (one, two) = (B256::repeat_byte(1), B256::repeat_byte(2));
        assert!(health.set_aside(one, Aside::Unknown, now));
        assert!(!health.set_aside(one, Aside::Unknown, now), "the endpoint was already set aside for this block");
        assert!(health.is_aside(Some(one), now) && !health.is_aside(Some(two), now));
        assert!(!health.is_aside(None, now), "an endpoint that lags may answer all other requests");
        assert!(health.set_aside(one, Aside::Contradicts, now));
        assert!(health.is_aside(None, now), "an endpoint on another fork may answer none");
        assert!(!health.is_aside(Some(one), now + CONTRADICTS_PAUSE));
        health.agrees(one);
        assert!(!health.is_aside(Some(one), now) && !health.is_aside(None, now));
        for byte in 0..=u8::MAX {
            health.set_aside(B256::repeat_byte(byte), Aside::Unknown, now);
        }
        assert_eq!(health.aside.len(), MAX_ASIDE);
    }
}
