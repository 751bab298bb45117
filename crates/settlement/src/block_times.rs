//! Predicts the timestamps of a chain's next blocks, to compare them with the end of a batch's validity.

use ditto_chain::Heads;

/// Number of recent block intervals that are considered.
const PAUSES: u64 = 4;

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

    /// The earliest possible time of the next block.
    pub fn next(self) -> u64 {
        self.latest.saturating_add(self.pause)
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
    fn a_late_block_is_awaited_and_an_empty_slot_is_not() {
        let times = BlockTimes { latest: 100, pause: 12 };
        assert_eq!([102, 119, 120, 132, 143, 144].map(|now| times.remaining(137, now)), [3, 3, 2, 1, 1, 0]);
        assert_eq!(times.remaining(111, 100), 0);
        assert_eq!(BlockTimes { latest: 100, pause: 0 }.remaining(106, 102), 4);
    }
}
