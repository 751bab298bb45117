//! Tells the owner what follows a revert: how often the run is repeated, what that may cost, and what the budgets allow.

use alloy::primitives::U256;
use ditto_evaluator::MOST_REVERTS;
use ditto_workflow::registry::REVERTS;

use crate::model::amount::Amount;
use crate::model::daily_runs;
use crate::model::limits::SessionLimits;
use crate::model::manifest::{AfterReverts, Manifest};

pub(super) struct Retries {
    /// The number of attempts, including the first, for a run whose calls always revert on the chain.
    pub attempts: usize,
    /// Their maximum cost.
    pub most_wei: U256,
    /// The attempts that a day's budgets allow, if reverts spend any.
    pub in_budget: Option<u32>,
    /// The same as text, with the risk.
    pub budgets: Vec<String>,
    /// The daily limit on fees, if it pauses after reverts.
    pausing_within: Option<Amount>,
}

impl Retries {
    /// `most_wei`: the maximum cost of one attempt.
    pub(super) fn new(
        manifest: &Manifest,
        limits: Option<&SessionLimits>,
        charges_reverts: bool,
        most_wei: U256,
    ) -> Self {
        let pausing_within =
            if manifest.after_reverts == AfterReverts::Pause { manifest.policy.daily_fees() } else { None };
        // A missed run is retried, and a reverted run counts as missed.
        let repeats = !manifest.overlap && manifest.late_hours != Some(0);
        let attempts = if !repeats {
            1
        } else if pausing_within.is_some() {
            MOST_REVERTS
        } else {
            REVERTS
        };
        let in_budget = if charges_reverts { limits.and_then(SessionLimits::runs_in_a_day) } else { None };
        let budgets = limits.map_or_default(|limits| budgets_in_words(manifest, limits, charges_reverts));
        Self { attempts, most_wei: most_wei.saturating_mul(U256::from(attempts)), in_budget, budgets, pausing_within }
    }

    pub(super) fn in_words(&self) -> String {
        let attempts = self.attempts;
        let then = match self.pausing_within {
            _ if attempts == 1 => "is not repeated".to_owned(),
            Some(limit) => format!(
                "is repeated, for {limit} a day at most. After {REVERTS} reverts in a row the workflow pauses, twice as \
                 long after each further one. It is suspended after {attempts}"
            ),
            None => format!(
                "is repeated: {attempts} times at most, for {} at most. Then the workflow is suspended",
                Amount(self.most_wei).rounded()
            ),
        };
        format!("if its calls revert on the chain, it costs gas, too, and {then}")
    }
}

/// What each daily budget allows, and what a revert means for them.
fn budgets_in_words(manifest: &Manifest, limits: &SessionLimits, charges_reverts: bool) -> Vec<String> {
    let Some(runs) = limits.runs_in_a_day() else { return Vec::new() };
    let mut lines = limits.days_in_words(if charges_reverts { "attempt" } else { "run" });
    let consequence = match runs {
        _ if !charges_reverts => "a revert does not spend the budget; it renews at 00:00 UTC",
        1 => "on this network a revert spends the budget too, so ONE revert can stop the workflow until 00:00 UTC",
        _ if daily_runs::most(manifest) == Some(1) => {
            "on this network a revert spends the budget too; it renews at 00:00 UTC"
        }
        _ => "on this network reverts and successful runs share the budget; it renews at 00:00 UTC",
    };
    lines.push(consequence.to_owned());
    if !charges_reverts && manifest.attempts.is_some() {
        lines.push(
            "retries need no room on this network: lower any `per_day` to what a day's runs spend, and then remove `attempts`".to_owned(),
        );
    }
    lines
}
