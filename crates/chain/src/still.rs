//! Tells when a chain stands still, and which block it would have by now.
//!
//! A frozen node answers everything, as of its last block. Only the clock shows that.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use chrono::DateTime;

use super::Head;

/// After so many of a chain's longest recent pauses without a block, it stands still.
const PAUSES: u32 = 3;
/// It is given at least this time, because a node may be busy for a moment.
const LEAST: Duration = Duration::from_secs(10);
/// And at most this time, also when its pauses are not known yet. No chain pauses so long in ordinary operation.
const MOST: Duration = Duration::from_secs(90);
/// Pause between two blocks of the slowest chain.
const SLOWEST: Duration = Duration::from_secs(12);
/// So many blocks show how long the pauses are.
pub(super) const ENOUGH: u64 = 64;

/// A chain whose next block is overdue: the chain or its node stands still.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Still {
    /// The newest block.
    pub newest: u64,
    /// Its time, in Unix seconds.
    pub since: u64,
    /// For how long no block has come.
    pub silence: Duration,
    /// The block that there is by now if the chain goes on elsewhere.
    pub expected: u64,
}

impl Still {
    /// Judges a chain by its recent blocks, when none has come for this long.
    #[must_use]
    pub fn after(silence: Duration, blocks: &BTreeMap<u64, Head>) -> Option<Self> {
        let (newest, head) = blocks.last_key_value()?;
        let patience = longest_pause(blocks).map_or(MOST, |usual| MOST.min(LEAST.max(usual * PAUSES)));
        let passed = silence.as_millis().checked_div(pace_ms(blocks)).unwrap_or_default();
        let expected = newest.saturating_add(u64::try_from(passed).unwrap_or(u64::MAX));
        (silence > patience).then_some(Self { newest: *newest, since: head.timestamp, silence, expected })
    }
}

impl fmt::Display for Still {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&no_block_since(self.since, self.silence.as_secs()))
    }
}

/// The words for a chain without new blocks.
pub(super) fn no_block_since(seconds: u64, age: u64) -> String {
    let time = i64::try_from(seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
    let time = time.map_or_else(|| seconds.to_string(), |time| time.format("%Y-%m-%d %H:%M:%S UTC").to_string());
    format!("no block since {time} ({age} s)")
}

/// The longest time between two of these blocks; `None` if they are too few to tell.
fn longest_pause(blocks: &BTreeMap<u64, Head>) -> Option<Duration> {
    let times = || blocks.values().map(|head| head.timestamp);
    let enough = blocks.len() as u64 >= ENOUGH;
    let longest = times().zip(times().skip(1)).map(|(one, next)| next.saturating_sub(one)).max();
    longest.filter(|_| enough).map(Duration::from_secs)
}

/// How long the next block takes at most, on a chain that does not stand still.
pub(super) fn next_block(blocks: &BTreeMap<u64, Head>) -> Duration {
    longest_pause(blocks).unwrap_or(SLOWEST).min(SLOWEST) + Duration::from_secs(1)
}

/// The average time between two of these blocks, in milliseconds. 0: they do not tell.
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
    fn a_chain_stands_still_when_it_pauses_much_longer_than_usual() {
        let after = |seconds, count| Still::after(Duration::from_secs(seconds), &blocks(count));
        assert_eq!((after(21, ENOUGH), after(90, ENOUGH - 1), after(99, 0)), (None, None, None));
        assert!(after(91, ENOUGH - 1).is_some(), "too few blocks show no usual pause");
        let still = after(210, ENOUGH).unwrap();
        assert_eq!((still.newest, still.since, still.expected), (63, 131, 63 + 101));
        assert_eq!(still.to_string(), "no block since 1970-01-01 00:02:11 UTC (210 s)");
        assert_eq!(after(100, 1).unwrap().expected, 0, "one block shows no pace");
    }
}
