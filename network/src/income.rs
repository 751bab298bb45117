//! Estimates an operator's income from workflows, and the part of its costs that founders must pay by other means.

use alloy::primitives::U256;
use serde::{Serialize, Serializer};

use crate::bindings::MAX_GAS_REWARDED;
use crate::units::ether;

const DAYS_PER_MONTH: u64 = 30;

/// What the founder expects.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Load {
    /// Executed operations of the whole network.
    pub runs_per_day: u64,
    /// What it costs to run one operator.
    #[serde(serialize_with = "decimal")]
    pub monthly_cost_wei: U256,
}

impl Default for Load {
    /// A young network, whose operators each need a small server and have an endpoint already.
    fn default() -> Self {
        Self { runs_per_day: 1_000, monthly_cost_wei: U256::from(10_u64.pow(16)) }
    }
}

#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Assumptions {
    #[serde(flatten)]
    pub load: Load,
    pub operators: usize,
    #[serde(serialize_with = "decimal")]
    pub base_fee_wei: U256,
}

/// The income of an operator with average power that signs every certificate, in a month of 30 days.
#[derive(Clone, Debug, Serialize)]
pub struct Income {
    assumptions: Assumptions,
    #[serde(serialize_with = "decimal")]
    monthly_wei: U256,
    /// With rates at the cap, and none for the submitter.
    #[serde(serialize_with = "decimal")]
    monthly_cap_wei: U256,
    #[serde(serialize_with = "decimal")]
    monthly_shortfall_wei: U256,
    /// `None` if operators earn nothing.
    break_even_runs_per_day: Option<u64>,
}

impl Income {
    /// `run_wei` is what all operators together earn for one run.
    pub(crate) fn estimate(assumptions: Assumptions, run_wei: u128) -> Self {
        let Assumptions { load, operators, base_fee_wei } = assumptions;
        let operators = U256::from(operators.max(1));
        let runs = U256::from(load.runs_per_day) * U256::from(DAYS_PER_MONTH);
        let monthly = |run_wei: U256| run_wei.saturating_mul(runs) / operators;
        let monthly_wei = monthly(U256::from(run_wei));
        let all_costs = load.monthly_cost_wei.saturating_mul(operators);
        let break_even = || all_costs.div_ceil(U256::from(run_wei) * U256::from(DAYS_PER_MONTH)).saturating_to();
        Self {
            assumptions,
            monthly_wei,
            monthly_cap_wei: monthly(base_fee_wei.saturating_mul(U256::from(MAX_GAS_REWARDED))),
            monthly_shortfall_wei: load.monthly_cost_wei.saturating_sub(monthly_wei),
            break_even_runs_per_day: (run_wei > 0).then(break_even),
        }
    }

    pub(crate) fn describe(&self) -> Vec<String> {
        let Assumptions { load, operators, .. } = self.assumptions;
        let mut lines = vec![
            format!(
                "an operator's expected income is {} a month, at {} runs a day (`--runs-per-day`):",
                ether(self.monthly_wei),
                load.runs_per_day
            ),
            format!(
                "This assumes the present base fee, a set of {operators} with equal power, and a vote in every \
                 certificate. It leaves out vaults' fees and [stakers]."
            ),
            format!(
                "No rates can pay more than {} a month. The cap of {MAX_GAS_REWARDED} gas a run prevents farming.",
                ether(self.monthly_cap_wei)
            ),
        ];
        let costs = format!("costs of {} a month (`--monthly-cost`)", ether(load.monthly_cost_wei));
        lines.push(if self.monthly_shortfall_wei.is_zero() {
            format!("The income covers {costs}.")
        } else {
            format!("With {costs}, founders must pay each operator {} a month.", ether(self.monthly_shortfall_wei))
        });
        lines.extend(self.break_even_runs_per_day.map(|runs| format!("An operator breaks even at {runs} runs a day.")));
        lines
    }
}

/// JSON numbers lose precision above 2^53, so amounts are decimal strings.
fn decimal<S: Serializer>(amount: &U256, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(amount)
}

#[cfg(test)]
mod tests {
    use super::*;

    const GWEI: u128 = 1_000_000_000;
    /// 0.005 gwei.
    const BASE_FEE: u128 = 5_000_000;

    fn on_base(runs_per_day: u64, run_wei: u128) -> Income {
        let load = Load { runs_per_day, ..Load::default() };
        Income::estimate(Assumptions { load, operators: 5, base_fee_wei: U256::from(BASE_FEE) }, run_wei)
    }

    #[test]
    fn a_young_network_leaves_a_shortfall_that_ends_at_the_break_even_load() {
        let young = on_base(1_000, 18 * GWEI);
        assert_eq!(young.monthly_wei, U256::from(108_000 * GWEI));
        assert_eq!(young.monthly_cap_wei, U256::from(600_000 * GWEI));
        assert_eq!(young.monthly_shortfall_wei, U256::from(9_892_000 * GWEI));
        assert_eq!(young.break_even_runs_per_day, Some(92_593));
        assert!(!on_base(92_592, 18 * GWEI).monthly_shortfall_wei.is_zero());
        assert!(on_base(92_593, 18 * GWEI).monthly_shortfall_wei.is_zero());
    }

    #[test]
    fn without_rewards_founders_pay_all_costs() {
        let income = on_base(u64::MAX, 0);
        assert_eq!(income.monthly_shortfall_wei, Load::default().monthly_cost_wei);
        assert_eq!(income.break_even_runs_per_day, None);
    }
}
