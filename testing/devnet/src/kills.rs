//! Schedules when the aggregator is killed and restarted.

use std::collections::VecDeque;

use crate::nodes::AGGREGATOR;
use crate::process::Children;
use crate::random::Random;

/// Longest time between a kill and the restart, in milliseconds.
const PAUSE_MS: u64 = 100;
/// About how many milliseconds pass between two rounds of kills: enough time for the aggregator to reconnect to the
/// operators and have work to lose.
const ROUND_MS: u64 = 5_000;

/// The planned and the past kills.
#[derive(Debug)]
pub struct KillSchedule {
    /// Times of kills with a restart, the next one first.
    at_ms: VecDeque<u64>,
    restart_at_ms: Option<u64>,
    /// Time of the final kill.
    last_ms: Option<u64>,
    gone: bool,
    kills: u64,
    random: Random,
}

impl KillSchedule {
    /// Plans the kills in rounds: the aggregator works undisturbed for three fifths of each round, is then killed
    /// at work, and again while it recovers. A final kill follows at `lost_at_ms`, if set. The same seed gives the
    /// same times, as far as the machine allows.
    #[must_use]
    pub fn planned(seed: &str, kills: u64, from_ms: u64, to_ms: u64, lost_at_ms: Option<u64>) -> Self {
        let mut kill_schedule = Self {
            at_ms: VecDeque::new(),
            restart_at_ms: None,
            last_ms: lost_at_ms,
            gone: false,
            kills: 0,
            random: Random::new(seed),
        };
        let length = lost_at_ms.unwrap_or(to_ms).saturating_sub(from_ms).max(1);
        let rounds = (length / ROUND_MS).max(1);
        let round = length / rounds;
        let killing = (round * 2 / 5).max(1);
        let mut at_ms: Vec<u64> = (0..kills)
            .map(|_| {
                from_ms
                    + kill_schedule.random.below(rounds) * round
                    + (round - killing)
                    + kill_schedule.random.below(killing)
            })
            .collect();
        at_ms.sort_unstable();
        kill_schedule.at_ms = at_ms.into();
        kill_schedule
    }

    /// Number of kills so far.
    #[must_use]
    pub fn kills(&self) -> u64 {
        self.kills
    }

    /// Whether it is currently down.
    #[must_use]
    pub fn is_down(&self) -> bool {
        self.gone || self.restart_at_ms.is_some()
    }

    /// Time of the next action; `None` after the last one.
    #[must_use]
    pub fn next_ms(&self) -> Option<u64> {
        if self.gone { None } else { self.restart_at_ms.or(self.at_ms.front().copied()).or(self.last_ms) }
    }

    /// Performs the actions that are due, and describes them.
    ///
    /// # Errors
    /// When the aggregator cannot be restarted.
    pub fn strike(&mut self, children: &mut Children, now_ms: u64) -> anyhow::Result<Option<String>> {
        if self.next_ms().is_none_or(|at| now_ms < at) {
            return Ok(None);
        }
        if self.restart_at_ms.take().is_some() {
            children.restart(AGGREGATOR)?;
            return Ok(None);
        }
        children.kill(AGGREGATOR);
        children.reap(AGGREGATOR);
        self.kills += 1;
        if self.at_ms.pop_front().is_none() {
            self.gone = true;
            return Ok(Some("the aggregator is killed for good".to_owned()));
        }
        let pause = self.random.below(PAUSE_MS);
        self.restart_at_ms = Some(now_ms + pause);
        Ok(Some(format!("the aggregator is killed, and started again {pause} ms later")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overdue_kills_still_happen_and_the_last_is_permanent() {
        let mut kill_schedule = KillSchedule::planned("seed", 50, 1_000, 99_000, Some(21_000));
        assert!(kill_schedule.at_ms.iter().all(|at| (1_000..21_000).contains(at)));
        assert_eq!(kill_schedule.at_ms, KillSchedule::planned("seed", 50, 1_000, 0, Some(21_000)).at_ms);
        assert_ne!(kill_schedule.at_ms, KillSchedule::planned("other", 50, 1_000, 0, Some(21_000)).at_ms);
        let mut children = Children::default();
        assert_eq!(kill_schedule.strike(&mut children, 999).unwrap(), None);
        // On a busy machine, everything is due at once.
        for kills in 1..=50 {
            assert!(kill_schedule.strike(&mut children, 30_000).unwrap().unwrap().contains("started again"));
            assert!(kill_schedule.is_down());
            assert_eq!(kill_schedule.kills(), kills);
            assert!(kill_schedule.next_ms().unwrap() < 30_000 + PAUSE_MS);
            assert!(
                kill_schedule.strike(&mut children, 31_000).is_err(),
                "a process that was never started cannot be restarted"
            );
            assert!(!kill_schedule.is_down());
        }
        assert!(kill_schedule.strike(&mut children, 31_000).unwrap().unwrap().contains("for good"));
        assert_eq!((kill_schedule.next_ms(), kill_schedule.is_down(), kill_schedule.kills()), (None, true, 51));
        assert_eq!(kill_schedule.strike(&mut children, 99_000).unwrap(), None);
    }
}
