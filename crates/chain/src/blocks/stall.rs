//! Detects a stalled chain, and estimates the block number that it should have reached.
//!
//! A frozen node answers everything, as of its last block. Only the clock shows that.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use chrono::DateTime;

use crate::Head;

/// A chain is stalled after this multiple of its longest recent block interval passes without a block.
const STALL_FACTOR: u32 = 3;
/// Lower bound of the stall threshold, because a node may be briefly busy.
const MIN_STALL: Duration = Duration::from_secs(10);
/// Upper bound, also used while the block intervals are unknown. No healthy chain pauses this long.
const MAX_STALL: Duration = Duration::from_secs(90);
/// Pause between two blocks of the slowest chain.
const SLOWEST_BLOCK_TIME: Duration = Duration::from_secs(12);
/// Number of blocks needed to estimate the block interval.
pub(crate) const ENOUGH: u64 = 64;

/// A stall of the chain or its node: the next block is overdue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stall {
    /// The newest block.
    pub newest: u64,
    /// Its time, in Unix seconds.
    pub since: u64,
    /// For how long no block has come.
    pub silence: Duration,
    /// The estimated current block number, if only the node is stalled.
    pub expected: u64,
}

impl Stall {
    /// Detects a stall from the recent blocks and the time since the last one.
    #[must_use]
    pub fn after(silence: Duration, blocks: &BTreeMap<u64, Head>) -> Option<Self> {
        let (newest, head) = blocks.last_key_value()?;
        let patience =
            longest_pause(blocks).map_or(MAX_STALL, |usual| MAX_STALL.min(MIN_STALL.max(usual * STALL_FACTOR)));
        let passed = silence.as_millis().checked_div(pace_ms(blocks)).unwrap_or_default();
        let expected = newest.saturating_add(u64::try_from(passed).unwrap_or(u64::MAX));
        (silence > patience).then_some(Self { newest: *newest, since: head.timestamp, silence, expected })
    }
}

impl fmt::Display for Stall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&no_block_since(self.since, self.silence.as_secs()))
    }
}

/// The message for a chain without new blocks.
pub(crate) fn no_block_since(seconds: u64, age: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
    let time = time.map_or_else(|| seconds.to_string(), |time| time.format("%Y-%m-%d %H:%M:%S UTC").to_string());
    format!("no block since {time} ({age} s)")
}

/// The longest interval between these blocks; `None` if there are too few.
fn longest_pause(blocks: &BTreeMap<u64, Head>) -> Option<Duration> {
    if (blocks.len() as u64) < ENOUGH {
        return None;
    }
    let times = || blocks.values().map(|head| head.timestamp);
    let longest = times().zip(times().skip(1)).map(|(one, next)| next.saturating_sub(one)).max();
    longest.map(Duration::from_secs)
}

/// The longest time until the next block, on a chain that is not stalled.
pub(crate) fn next_block(blocks: &BTreeMap<u64, Head>) -> Duration {
    longest_pause(blocks).unwrap_or(SLOWEST_BLOCK_TIME).min(SLOWEST_BLOCK_TIME) + Duration::from_secs(1)
}

/// The usual time between two blocks, and at most that of the slowest chain. Zero if unknown.
pub(crate) fn usual_pause(blocks: &BTreeMap<u64, Head>) -> Duration {
    SLOWEST_BLOCK_TIME.min(Duration::from_millis(pace_ms(blocks).try_into().unwrap_or(u64::MAX)))
}

/// The average interval between these blocks, in milliseconds; 0 if unknown.
fn pace_ms(blocks: &BTreeMap<u64, Head>) -> u128 {
    let ends = blocks.first_key_value().zip(blocks.last_key_value());
    let spans = ends.map(|((first, old), (last, new))| (last - first, new.timestamp.saturating_sub(old.timestamp)));
    spans
        .and_then(|(blocks, seconds)| (u128::from(seconds) * 1_000).checked_div(u128::from(blocks)))
        .unwrap_or_default()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::B256;

    use super::*;

    /// Blocks every two seconds, and one pause of seven.
    fn blocks(count: u64) -> BTreeMap<u64, Head> {
        let block = |number: u64| {
            let timestamp = number * 2 + if number > 40 { 5 } else { 0 };
            (number, Head { number, hash: B256::ZERO, parent: B256::ZERO, timestamp, base_fee: 0 })
        };
        (0..count).map(block).collect()
    }

    #[test]
    fn a_chain_is_stalled_when_it_pauses_much_longer_than_usual() {
        let after = |seconds, count| Stall::after(Duration::from_secs(seconds), &blocks(count));
        assert_eq!((after(21, ENOUGH), after(90, ENOUGH - 1), after(99, 0)), (None, None, None));
        assert!(after(91, ENOUGH - 1).is_some(), "too few blocks show no usual pause");
        let stall = after(210, ENOUGH).unwrap();
        assert_eq!((stall.newest, stall.since, stall.expected), (63, 131, 63 + 101));
        assert_eq!(stall.to_string(), "no block since 1970-01-01 00:02:11 UTC (210 s)");
        assert_eq!(after(100, 1).unwrap().expected, 0, "one block shows no pace");
    }
}
