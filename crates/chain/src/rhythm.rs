//! When a chain's next block may be there, so that nobody asks before: providers bill each request, and a block takes
//! twelve seconds on Ethereum.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Times between two blocks that are remembered. Until there are so many, the pause is unknown.
const GAPS: usize = 32;

/// The times at which a chain's blocks became known here.
#[derive(Debug, Default)]
pub(super) struct Rhythm {
    last: Option<Instant>,
    gaps: VecDeque<Duration>,
}

impl Rhythm {
    /// Notes that a new block became known.
    pub fn came(&mut self, now: Instant) {
        let Some(last) = self.last.replace(now) else { return };
        self.gaps.push_back(now.saturating_duration_since(last));
        if self.gaps.len() > GAPS {
            self.gaps.pop_front();
        }
    }

    /// How long after a new block no other one is expected: three quarters of the shortest recent time between two. If
    /// the chain gets faster than that, the next gap is shorter, and so is the pause.
    pub fn pause(&self) -> Duration {
        let shortest = self.gaps.iter().min().filter(|_| self.gaps.len() == GAPS);
        shortest.map_or(Duration::ZERO, |gap| *gap * 3 / 4)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Follows a chain whose blocks come after these pauses, and asks as `Heads` does. Returns how often it asked, and for
    /// each answer with a new block how long the oldest unknown one had been there.
    fn follow(pauses: impl Iterator<Item = u64>, poll: Duration) -> (u32, Vec<Duration>) {
        let start = Instant::now();
        let blocks = pauses.scan(start, |time, pause| {
            *time += Duration::from_millis(pause);
            Some(*time)
        });
        let (mut blocks, mut now, mut asked) = (blocks.peekable(), start, 0);
        let (mut rhythm, mut late) = (Rhythm::default(), Vec::new());
        while let Some(next) = blocks.peek().copied() {
            asked += 1;
            now += poll;
            if next <= now {
                late.push(now - next);
                rhythm.came(now);
                while blocks.next_if(|block| *block <= now).is_some() {}
                now += rhythm.pause().saturating_sub(poll);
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
