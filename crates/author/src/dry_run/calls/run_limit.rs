//! Finds the item at which a list reaches `per_run` or `max_value`. Operators execute the items before it.

use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_evaluator::{Code, Diagnostic, Item, Join, Key, Refusal, Spent, totals_after};
use ditto_host::counted;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;

use crate::model::sentence::Payments;
use crate::model::tokens::Units;

/// The limits for all operations of a run together.
pub(super) struct RunLimits<'a> {
    pub policy: &'a Policy,
    pub limits: &'a Limits,
}

/// Where a run stops.
pub(super) struct Stop {
    key: Key,
    cause: Cause,
    /// The number of items that execute before it.
    executed: usize,
    /// Their calls.
    pub calls: Vec<Call>,
}

/// Why an item cannot execute. A limit has its name in the manifest.
#[derive(Clone, Copy)]
pub(super) enum Cause {
    /// The items before it leave too little of this limit.
    Reached(&'static str),
    /// It exceeds this limit on its own.
    Oversized(&'static str),
    NotAllowed,
}

impl Cause {
    pub(super) fn in_words(self) -> String {
        match self {
            Self::Reached(limit) => format!("the run has reached `{limit}`"),
            Self::Oversized(limit) => format!("this item alone exceeds `{limit}`"),
            Self::NotAllowed => "the policy does not allow its calls".to_owned(),
        }
    }
}

impl RunLimits<'_> {
    /// Why not even a run of this item alone would be within the limits.
    pub(super) fn refuse(&self, item: &Item) -> Option<Cause> {
        self.spend(&Spent::default(), item).err()
    }

    /// Finds where the run stops. `None` if all items fit, in addition to what the run has spent.
    pub(super) fn stop<'i>(&self, mut spent: Spent, items: impl IntoIterator<Item = &'i Item>) -> Option<Stop> {
        let mut executed = 0;
        let mut calls = Vec::new();
        for item in items {
            spent = match self.spend(&spent, item) {
                Ok(after) => after,
                Err(cause) => return Some(Stop { key: item.key.clone(), cause, executed, calls }),
            };
            executed += usize::from(!item.key.is_opening());
            calls.extend_from_slice(&item.calls);
        }
        None
    }

    fn spend(&self, spent: &Spent, item: &Item) -> Result<Spent, Cause> {
        totals_after(self.policy, self.limits, spent, &item.calls).map_err(|refusal| match refusal {
            Refusal::RunLimit { budget, fits_new_run: true, .. } => Cause::Reached(self.name(budget)),
            Refusal::RunLimit { budget, .. } => Cause::Oversized(self.name(budget)),
            _ => Cause::NotAllowed,
        })
    }

    /// The manifest's name for a budget, which counts from 1, or for the limit on ether.
    fn name(&self, budget: Option<usize>) -> &'static str {
        match budget.and_then(|number| self.limits.budgets.get(number - 1)) {
            None => "policy.max_value",
            // Without `per_run`, a run may spend the day's budget.
            Some(budget) if budget.maxPerOperation == budget.maxPerDay => "budget.per_day",
            Some(_) => "budget.per_run",
        }
    }
}

impl Stop {
    pub(super) fn warning(&self, open: usize, has_begun: bool, is_payroll: bool, units: &Units) -> Diagnostic {
        let executed = self.executed;
        let key = self.key.to_string();
        let Cause::Reached(limit) = self.cause else {
            let run = run_name(has_begun);
            let waits = match executed {
                0 if has_begun => "waits".to_owned(),
                _ => format!("would execute {executed} of {}, and then wait", counted(open, "open item")),
            };
            let message = format!("{run} {waits} at {key:?}: {}", self.cause.in_words());
            let remedy = "Correct the item or the policy, and publish again";
            return Code::RunLimit.warning(message).with("key", key).remedy(Join::Sentence, remedy);
        };
        let paid = Payments::from_calls(&self.calls).map(|payments| format!(" ({})", payments.in_words(units)));
        let mut message = format!(
            "`{limit}` covers only {executed} of {}{}, so {} would stop at {key:?}",
            counted(open, "open item"),
            paid.unwrap_or_default(),
            run_name(has_begun),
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

/// How messages refer to a run in progress, or to a predicted one.
pub(super) fn run_name(has_begun: bool) -> &'static str {
    if has_begun { "the run" } else { "the next run" }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;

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
