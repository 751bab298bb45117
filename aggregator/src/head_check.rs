//! The check `head`: nothing is submitted while the latest block and the clock are far apart.

use std::time::Duration;

use ditto_chain::Heads;
use ditto_protocol::clock::SlotClock;
use ditto_telemetry::Check;

const INTERVAL: Duration = Duration::from_millis(250);
/// A block may be this many slots ahead of the clock. Beyond that, all proposals seem to come from the future.
const AHEAD_SLOTS: u64 = 2;

pub(crate) async fn watch(heads: Heads, clock: SlotClock, max_age_seconds: u64, check: Check) {
    let max_ahead = AHEAD_SLOTS * clock.schedule().slot_seconds;
    loop {
        let block = heads.latest().map(|head| head.timestamp);
        let now_ms = clock.now_ms();
        check.set(problem(block, now_ms / 1_000, max_age_seconds, max_ahead, || heads.lacking(now_ms)));
        tokio::time::sleep(INTERVAL).await;
    }
}

/// All times are in seconds. `lacking` explains why there is no recent block.
fn problem(block: Option<u64>, now: u64, max_age: u64, max_ahead: u64, lacking: impl Fn() -> String) -> Option<String> {
    let Some(block) = block.filter(|block| now.saturating_sub(*block) <= max_age) else { return Some(lacking()) };
    if block.saturating_sub(now) > max_ahead {
        return Some("this machine's clock is behind the target chain's blocks; see `timedatectl`".to_owned());
    }
    None
}

#[cfg(test)]
mod tests {
    use super::problem;

    #[test]
    fn an_old_head_and_a_slow_clock_fail_the_check() {
        let of = |block| problem(block, 1_000, 60, 4, || "old".to_owned()).unwrap_or_default();
        assert_eq!([None, Some(939), Some(940), Some(1_004)].map(of), ["old", "old", "", ""]);
        assert!(of(Some(1_005)).contains("clock is behind"));
    }
}
