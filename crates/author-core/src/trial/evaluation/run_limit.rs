//! Finds the item at which a list reaches `per_run` or `max_value`. Operators execute the items before it.

use alloy::primitives::U256;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_evaluator::internal::{Code, Diagnostic, Item, Join, Key, Spent, amounts};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;

use crate::model::sentence::Payments;
use crate::model::tokens::Units;
use crate::model::units::counted;

/// The limits for all operations of a run together.
pub(super) struct RunLimits<'a> {
    pub policy: &'a Policy,
    pub limits: &'a Limits,
}

/// Where a run stops.
pub(super) struct Stop {
    key: Key,
    /// The limit's name in the manifest.
    limit: &'static str,
    /// The number of items that execute before it.
    executed: usize,
    /// Their calls.
    pub calls: Vec<Call>,
}

impl RunLimits<'_> {
    /// Whether a run could consist of this item alone.
    pub(super) fn allow(&self, item: &Item) -> bool {
        amounts(self.limits, &item.calls).is_ok() && self.stop(Spent::default(), [item]).is_none()
    }

    /// `None` if all items fit, in addition to what the run has spent.
    pub(super) fn stop<'i>(&self, mut spent: Spent, items: impl IntoIterator<Item = &'i Item>) -> Option<Stop> {
        let mut executed = 0;
        let mut calls = Vec::new();
        for item in items {
            if let Some(limit) = self.spend(&mut spent, &item.calls) {
                return Some(Stop { key: item.key.clone(), limit, executed, calls });
            }
            executed += usize::from(!item.key.is_opening());
            calls.extend_from_slice(&item.calls);
        }
        None
    }

    /// Adds the calls' amounts, and returns the limit that they exceed.
    fn spend(&self, spent: &mut Spent, calls: &[Call]) -> Option<&'static str> {
        spent.value = calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(spent.value, U256::saturating_add);
        if spent.value > self.policy.maxValuePerOp {
            return Some("policy.max_value");
        }
        spent.budgets.resize(self.limits.budgets.len(), U256::ZERO);
        for (total, amount) in spent.budgets.iter_mut().zip(amounts(self.limits, calls).unwrap_or_default()) {
            *total = total.saturating_add(amount);
        }
        let mut totals = spent.budgets.iter().zip(&self.limits.budgets);
        let (_, budget) = totals.find(|(total, budget)| **total > budget.maxPerOperation)?;
        // Without `per_run`, a run may spend the day's budget.
        Some(if budget.maxPerOperation == budget.maxPerDay { "budget.per_day" } else { "budget.per_run" })
    }
}

impl Stop {
    pub(super) fn warning(&self, open: usize, has_begun: bool, is_payroll: bool, units: &Units) -> Diagnostic {
        let Self { limit, executed, .. } = self;
        let key = self.key.to_string();
        let paid = Payments::of(&self.calls).map(|payments| format!(" ({})", payments.in_words(units)));
        let mut message = format!(
            "`{limit}` covers only {executed} of {}{}, so {} would stop at {key:?}",
            counted(open, "open item"),
            paid.unwrap_or_default(),
            super::run_name(has_begun),
        );
        if has_begun {
            message += ". What it has paid so far still counts";
        }
        let remedy = if has_begun && is_payroll {
            "The default budget is the file's total, so keep the paid rows and their amounts in the file until the run \
             ends. If you set your own budget, raise it. Then publish again"
        } else {
            "To pay the rest, raise that limit and publish again"
        };
        Code::RunLimit.warning(message).with("key", key).remedy(Join::Sentence, remedy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The warning for four payments of 3 wei, with a limit of 12 wei.
    fn warning_after(spent: u64) -> Option<String> {
        let policy = Policy { rules: Vec::new(), maxValuePerOp: U256::from(12), maxCallGas: 0, maxFeePerGas: 0 };
        let limits = Limits { rules: Vec::new(), budgets: Vec::new() };
        let call = Call { to: [1; 20], value: U256::from(3).to_be_bytes(), data: Vec::new() };
        let items = ["a", "b", "c", "d"].map(|key| Item { key: Key::new(key), calls: vec![call.clone()] });
        let spent = Spent { value: U256::from(spent), ..Spent::default() };
        let stop = RunLimits { policy: &policy, limits: &limits }.stop(spent, &items)?;
        Some(stop.warning(items.len(), true, true, &Units::on(1)).to_string())
    }

    #[test]
    fn a_list_may_use_its_whole_limit() {
        assert_eq!(warning_after(0), None);
    }

    #[test]
    fn earlier_spending_stops_a_list_that_would_fit() {
        let warning = warning_after(4).unwrap_or_default();
        for part in ["covers only 2 of 4 open items", "would stop at \"c\"", "keep the paid rows"] {
            assert!(warning.contains(part), "{warning}");
        }
    }
}
