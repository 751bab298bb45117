//! The `[challenges]` table, and the spending that it allows.

use std::collections::VecDeque;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

const DAY: Duration = Duration::from_secs(86_400);
/// 0.1 ether. A proof on L1 reserves about a million gas at twice the base fee, so this sends one up to about 50 gwei.
const DEFAULT_DAILY_WEI: u64 = 100_000_000_000_000_000;

/// The `[challenges]` table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ChallengesConfig {
    /// Whether this node sends the proofs of double signing that it has. Its signer or submitter pays for the gas.
    pub automatic: bool,
    /// The most wei that those transactions may cost on each chain in 24 hours. A proof that does not fit waits. The
    /// default is 0.1 ether.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub daily_budget_wei: Option<u64>,
}

/// One chain's spending in the last 24 hours of this process.
#[derive(Debug)]
pub(super) struct Budget {
    daily_wei: u128,
    spent: VecDeque<(Instant, u128)>,
}

impl Budget {
    pub fn new(config: ChallengesConfig) -> Self {
        let daily_wei = config.daily_budget_wei.unwrap_or(DEFAULT_DAILY_WEI);
        Self { daily_wei: daily_wei.into(), spent: VecDeque::new() }
    }

    /// The wei that may be spent now.
    pub fn left(&mut self) -> u128 {
        self.spent.retain(|(at, _)| at.elapsed() < DAY);
        self.spent.iter().fold(self.daily_wei, |left, (_, wei)| left.saturating_sub(*wei))
    }

    pub fn spend(&mut self, wei: u128) {
        self.spent.push_back((Instant::now(), wei));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn spending_counts_for_a_day() {
        let mut budget = Budget::new(ChallengesConfig { automatic: true, daily_budget_wei: Some(100) });
        budget.spend(70);
        tokio::time::advance(DAY / 2).await;
        budget.spend(40);
        assert_eq!(budget.left(), 0);
        tokio::time::advance(DAY / 2).await;
        assert_eq!(budget.left(), 60);
    }

    #[test]
    fn the_budget_has_a_default() {
        let mut budget = Budget::new(ChallengesConfig { automatic: true, daily_budget_wei: None });
        assert_eq!(budget.left(), DEFAULT_DAILY_WEI.into());
    }
}
