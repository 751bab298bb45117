//! Finds the problems of a vault's workflow, for `workflow watch`.

use alloy::primitives::U256;
use ditto_evaluator::Code;

use crate::model::trouble::Kind;
use crate::model::units::date;
use crate::vaults::{State, VaultWorkflow};

/// The problems at a time in Unix seconds. `low`: fewest runs that the vault should be able to pay for. `patience`:
/// seconds after which a due run counts as missed.
#[must_use]
pub(crate) fn troubles(workflow: &VaultWorkflow, now: u64, low: u64, patience: u64) -> Vec<(Kind, String)> {
    let mut found = Vec::new();
    let is_broke = workflow.runs_left.is_some_and(|left| left.is_zero());
    let first_error = workflow.diagnostics.iter().find(|found| found.is_error());
    let is_refused = workflow.hindrance.is_some() && first_error.is_none_or(|error| error.code != Code::NotTried);
    match &workflow.hindrance {
        Some(why) if is_broke => found.push((Kind::NoGas, format!("has run out of money: {why}"))),
        Some(why) if workflow.state == State::Resting => found.push((Kind::Failed, format!("failed: {why}"))),
        Some(_) if !is_refused => {}
        Some(why) => found.push((Kind::Missed, format!("will not run when it is due: {why}"))),
        None => found.extend(shortage(workflow, low).map(|text| (Kind::Low, text))),
    }
    let last_run = workflow.diagnostics.iter().find(|found| found.code == Code::CallGas && !found.is_error());
    found.extend(last_run.map(|why| (Kind::Failed, format!("will not make its last run: {why}"))));
    let due = workflow.next.as_ref().map(|next| next.next).filter(|due| due.saturating_add(patience) < now);
    if let Some(due) = due
        && !is_refused
    {
        found.push((Kind::Missed, format!("was missed: it is due since {}, and no executor has run it", date(due))));
    }
    found
}

/// A warning if the vault can pay for fewer than `low` more runs, besides its other payments, although more are
/// planned.
fn shortage(workflow: &VaultWorkflow, low: u64) -> Option<String> {
    let Some(left) = workflow.payments_left else {
        // The vault exposes no schedule.
        let left = workflow.runs_left.filter(|left| *left < U256::from(low))?;
        return Some(format!("runs out of money: its vault can pay for about {left} more runs"));
    };
    if left >= low {
        return None;
    }
    let due = date(workflow.unpaid_from?);
    Some(match left {
        0 => format!("runs out of money: after its other payments, its vault has too little for the run of {due}"),
        1 => format!("runs out of money: its vault can pay for 1 more run, and not for the one of {due}"),
        left => {
            format!("runs out of money: its vault can pay for about {left} more runs, and not for the one of {due}")
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vaults::payments::project_payments;
    use crate::vaults::payments::tests::payment;

    fn workflow(due: u64, left: u64, blocker: Option<&str>) -> VaultWorkflow {
        VaultWorkflow {
            runs_left: Some(U256::from(left)),
            payments_left: Some(left),
            unpaid_from: Some(9_000),
            hindrance: blocker.map(str::to_owned),
            ..payment(1, 0, (due, 60, 200))
        }
    }

    #[test]
    fn each_problem_is_reported_once_by_its_cause() {
        let kinds = |workflow: &VaultWorkflow| -> Vec<Kind> {
            troubles(workflow, 1_000, 20, 60).into_iter().map(|(kind, _)| kind).collect()
        };
        assert_eq!(kinds(&workflow(990, 100, None)), []);
        assert_eq!(kinds(&workflow(900, 100, None)), [Kind::Missed], "nobody runs it");
        assert_eq!(kinds(&workflow(2_000, 19, None)), [Kind::Low]);
        assert_eq!(kinds(&workflow(900, 0, Some("send it ether"))), [Kind::NoGas], "that is why it was missed");
        assert_eq!(kinds(&workflow(2_000, 100, Some("too expensive"))), [Kind::Missed]);
        let resting = VaultWorkflow { state: State::Resting, ..workflow(900, 100, Some("it is suspended")) };
        assert_eq!(kinds(&resting), [Kind::Failed]);
    }

    #[test]
    fn funds_for_other_payments_are_unavailable() {
        // The rent could be paid now, but two purchases come before it.
        let mut all = [payment(1, 300, (3_000, 60, 12)), payment(2, 200, (1_000, 1_000, 100))];
        project_payments(U256::from(550), &mut all, 0);
        let result_of = |workflow: &VaultWorkflow, low: u64| troubles(workflow, 0, low, 60);
        let (kind, text) = result_of(&all[0], 1).remove(0);
        assert!(kind == Kind::Low && text.contains("after its other payments"), "{text}");
        assert_eq!((result_of(&all[1], 2).len(), result_of(&all[1], 3).len()), (0, 1));

        let mut last = [payment(1, 300, (3_000, 60, 1))];
        project_payments(U256::from(550), &mut last, 0);
        assert!(result_of(&last[0], 20).is_empty(), "all that is planned is paid");
    }
}
