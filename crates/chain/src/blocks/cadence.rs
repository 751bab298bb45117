//! Predicts the earliest arrival of the next block, to avoid useless polls: providers bill each request, and a block
//! takes twelve seconds on Ethereum.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Number of block intervals that are remembered. With fewer samples, polling does not pause.
const GAPS: usize = 32;

/// The local arrival times of a chain's blocks.
#[derive(Debug, Default)]
pub(crate) struct BlockCadence {
    last: Option<Instant>,
    gaps: VecDeque<Duration>,
}

impl BlockCadence {
    /// Records the arrival of a new block.
    pub(crate) fn record_arrival(&mut self, now: Instant) {
        let Some(last) = self.last.replace(now) else { return };
        self.gaps.push_back(now.saturating_duration_since(last));
        if self.gaps.len() > GAPS {
            self.gaps.pop_front();
        }
    }

    /// How long after a new block no other one is expected: three quarters of the shortest recent time between two. If
    /// the chain gets faster than that, the next gap is shorter, and so is the pause.
    pub(crate) fn pause(&self) -> Duration {
        if self.gaps.len() != GAPS {
            return Duration::ZERO;
        }
        self.gaps.iter().min().map_or(Duration::ZERO, |gap| *gap * 3 / 4)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Polls, as `Heads` does, a chain with these block intervals. Returns the number of polls and, for each poll that
    /// found new blocks, the age of the oldest one.
    fn follow(pauses: impl Iterator<Item = u64>, poll: Duration) -> (u32, Vec<Duration>) {
        let start = Instant::now();
        let blocks = pauses.scan(start, |time, pause| {
            *time += Duration::from_millis(pause);
            Some(*time)
        });
        let (mut blocks, mut now, mut asked) = (blocks.peekable(), start, 0);
        let (mut cadence, mut late) = (BlockCadence::default(), Vec::new());
        while let Some(next) = blocks.peek().copied() {
            asked += 1;
            now += poll;
            if next <= now {
                late.push(now - next);
                cadence.record_arrival(now);
                while blocks.next_if(|block| *block <= now).is_some() {}
                now += cadence.pause().saturating_sub(poll);
            }
        }
        (asked, late)
    }

    #[test]
    fn a_slow_chain_is_asked_less_often_and_its_blocks_are_known_as_soon() {
        let poll = Duration::from_millis(250);
        let ethereum = (0..1_000_u64).map(|number| 11_000 + number * 7_919 % 2_000);
        let (asked, late) = follow(ethereum, poll);
        assert!(late.iter().all(|late| *late <= poll), "{late:?}");
        let always = 1_000 * 12_000 / 250;
        assert!(asked < always / 2, "{asked} of {always}");
    }

    #[test]
    fn a_chain_that_gets_faster_is_followed_again() {
        let poll = Duration::from_millis(100);
        let (_, late) = follow((0..100).map(|_| 12_000).chain((0..200).map(|_| 1_000)), poll);
        assert!(late.iter().all(|late| *late < Duration::from_secs(9)), "{late:?}");
        assert!(late.iter().rev().take(100).all(|late| *late <= poll), "{late:?}");
    }
}
