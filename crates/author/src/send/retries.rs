//! Tells the owner what follows a revert: how often the run is repeated, what that may cost, and what the budgets allow.

use alloy::primitives::U256;
use ditto_evaluator::MOST_REVERTS;
use ditto_workflow::registry::REVERTS;

use crate::model::amount::Amount;
use crate::model::attempts::is_paced;
use crate::model::limits::SessionLimits;
use crate::model::manifest::{AfterReverts, Manifest};

pub(super) struct Retries {
    /// The number of attempts, including the first, for a run whose calls always revert on the chain.
    pub attempts: usize,
    /// Their maximum cost.
    pub most_wei: U256,
    /// The attempts that a day's budgets allow, if there are any.
    pub in_budget: Option<u32>,
    /// The same as text, with the risk.
    pub budgets: Vec<String>,
    /// The daily limit on fees, if it pauses after reverts.
    pausing_within: Option<Amount>,
}

impl Retries {
    /// `repeats`: whether operators retry a run. `most_wei`: the maximum cost of one attempt.
    pub(super) fn new(manifest: &Manifest, limits: Option<&SessionLimits>, repeats: bool, most_wei: U256) -> Self {
        let pausing_within =
            if manifest.after_reverts == AfterReverts::Pause { manifest.policy.max_fees_per_day } else { None };
        let attempts = if !repeats {
            1
        } else if pausing_within.is_some() {
            MOST_REVERTS
        } else {
            REVERTS
        };
        let in_budget = limits.and_then(SessionLimits::attempts);
        let mut budgets = limits.map_or_default(SessionLimits::attempts_in_words);
        let consequence = in_budget.map(|attempts| match attempts {
            1 => "a revert spends the budget too, so ONE revert can stop the workflow until 00:00 UTC",
            _ if is_paced(manifest) => "a revert spends the budget too; it renews at 00:00 UTC",
            _ => "reverts and successful runs share the budget; it renews at 00:00 UTC",
        });
        budgets.extend(consequence.map(str::to_owned));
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
