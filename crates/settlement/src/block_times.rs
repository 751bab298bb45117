//! Predicts the timestamps of a chain's next blocks, to compare them with the end of a batch's validity.

use std::time::Duration;

use ditto_chain::{Heads, Rpc, delivery_time};

/// Number of recent block intervals that are considered.
const PAUSES: u64 = 4;
/// With blocks at least this far apart, a transaction can wait for half of that time and still reach the next one.
pub(crate) const SLOW_BLOCK: Duration = Duration::from_secs(6);
/// Turns that begin with one block are this many times closer together. Four seconds become one, in which a transaction
/// reaches other nodes' pools.
const STAGGER_DIVISOR: u32 = 4;

/// Whether a validity that ends with the second `until` is over in the first block after a transaction reaches the endpoint.
pub(crate) fn is_too_late(rpc: &Rpc, heads: &Heads, now_ms: u64, until: u64) -> bool {
    let arrival = Duration::from_millis(now_ms) + delivery_time(rpc);
    !BlockTimes::from_heads(heads).can_include(arrival, until)
}

/// All times are in seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BlockTimes {
    /// The head's timestamp.
    pub latest: u64,
    /// The shortest recent interval between blocks; 0 where blocks share timestamps.
    pub pause: u64,
}

impl BlockTimes {
    pub fn from_heads(heads: &Heads) -> Self {
        let times = (0..=PAUSES).map_while(|blocks| heads.followed_by(blocks)).map(|head| head.timestamp);
        let times: Vec<u64> = times.collect();
        let pause = times.windows(2).map(|pair| pair[0].saturating_sub(pair[1])).min();
        Self { latest: times.first().copied().unwrap_or_default(), pause: pause.unwrap_or_default() }
    }

    /// The time of the first block after this Unix time. Earlier blocks may have been missed, or not have arrived yet.
    /// If blocks come at irregular times, it can be one pause too late, which costs a retry but no fee.
    fn first_after(self, time: Duration) -> u64 {
        let pause = self.pause.max(1);
        let passed = time.as_secs().saturating_sub(self.latest) / pause;
        self.latest.saturating_add(pause.saturating_mul(passed + 1))
    }

    /// Whether a block can include a transaction that arrives at this Unix time, and is valid until the second `until`.
    fn can_include(self, arrival: Duration, until: u64) -> bool {
        self.first_after(arrival) <= until
    }

    /// How long a standby whose turn began at `turn` still waits, if the head arrived `elapsed` ago.
    ///
    /// Turns count in the chain's time, so several begin with the same slow block. The standbys then keep their order, behind
    /// the aggregator, and each finds the earlier ones' transactions in the pool. None waits into the last quarter of the
    /// pause.
    pub fn stagger(self, turn: u64, elapsed: Duration, now_ms: u64) -> Duration {
        let pause = Duration::from_secs(self.pause);
        if pause < SLOW_BLOCK {
            return Duration::ZERO;
        }
        let after_previous_block = pause.saturating_sub(Duration::from_secs(self.latest.saturating_sub(turn)));
        let wanted = (after_previous_block / STAGGER_DIVISOR).saturating_sub(elapsed);
        let last_chance = Duration::from_secs(self.latest) + pause * 3 / 4;
        wanted.min(last_chance.saturating_sub(Duration::from_millis(now_ms)))
    }

    /// The number of blocks up to the time `until` that may still arrive.
    ///
    /// A block counts as missed two thirds of a pause after its time. On Ethereum a timely block has arrived by then,
    /// and four seconds remain to reach the next one.
    pub fn remaining(self, until: u64, now: u64) -> u64 {
        let blocks_until = |time: u64| time.saturating_sub(self.latest) / self.pause.max(1);
        let missed = blocks_until(now.saturating_sub(self.pause.saturating_mul(2) / 3));
        blocks_until(until).saturating_sub(missed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turns_that_begin_with_one_slow_block_keep_their_order() {
        let times = BlockTimes { latest: 100, pause: 12 };
        let wait = |turn, elapsed, now_ms| times.stagger(turn, Duration::from_millis(elapsed), now_ms).as_millis();
        assert_eq!([80, 95, 99].map(|turn| wait(turn, 0, 101_000)), [0, 1_750, 2_750]);
        assert_eq!(wait(99, 2_000, 103_000), 750);
        assert_eq!(wait(99, 0, 108_500), 500, "the block came late");
        assert_eq!(BlockTimes { latest: 100, pause: 2 }.stagger(100, Duration::ZERO, 100_000), Duration::ZERO);
    }

    #[test]
    fn a_transaction_must_arrive_in_time_for_a_block_within_its_validity() {
        let times = BlockTimes { latest: 100, pause: 12 };
        assert!(times.can_include(Duration::from_millis(111_999), 112));
        assert!(!times.can_include(Duration::from_secs(112), 112));
        assert!(!times.can_include(Duration::from_secs(101), 111));
        assert!(!times.can_include(Duration::from_secs(113), 123), "the block at 112 is late or was missed");
        assert!(times.can_include(Duration::from_secs(113), 124));
        let subsecond = BlockTimes { latest: 100, pause: 0 };
        assert!(subsecond.can_include(Duration::from_millis(105_999), 106));
        assert!(!subsecond.can_include(Duration::from_secs(106), 106));
    }

    #[test]
    fn a_late_block_is_awaited_and_an_empty_slot_is_not() {
        let times = BlockTimes { latest: 100, pause: 12 };
        assert_eq!([102, 119, 120, 132, 143, 144].map(|now| times.remaining(137, now)), [3, 3, 2, 1, 1, 0]);
        assert_eq!(times.remaining(111, 100), 0);
        assert_eq!(BlockTimes { latest: 100, pause: 0 }.remaining(106, 102), 4);
    }
}
