//! Decides whether a problem on the chain's present state predicts a workflow's next run.

use alloy::sol_types::SolCall;
use ditto_evaluator::{Code, Diagnostic};
use ditto_sandbox_api::Call;

use super::due_run::DueRun;
use crate::chain::executions::Ended;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::model::erc20::transferFromCall;
use crate::model::sentence::Payments;

#[derive(Clone, Copy, Default)]
pub(crate) struct Outlook {
    /// Whether a run is due or scheduled. Until other triggers fire, the funds may still arrive.
    pub is_expected: bool,
    /// Whether today's budgets renew before it.
    pub renews: bool,
    /// Whether it is only scheduled, and follows a success.
    is_routine: bool,
    skips_failures: bool,
}

impl Outlook {
    pub(super) fn new(network: &Network, status: &WorkflowStatus, due: Option<&DueRun<'_>>) -> Self {
        let is_scheduled = status.follows_clock() && !status.ends_within(network, 0);
        let is_ahead = is_scheduled && !due.is_some_and(|due| due.has_begun || due.is_late == Ok(true));
        Self {
            is_expected: is_scheduled || due.is_some(),
            renews: is_ahead && status.waits_for_another_day(network),
            is_routine: is_ahead && status.latest().is_some_and(|last| last.ended == Ended::Succeeded),
            skips_failures: status.found.options().skip_failures,
        }
    }

    /// Whether a problem of these steps, or of a script without any, may end by itself before the next run.
    pub(super) fn may_pass(self, problem: &Diagnostic, steps: &[Call]) -> bool {
        match problem.code {
            Code::BudgetSpent => self.renews,
            // The next run skips a list's failing items if it has others by then.
            Code::Reverts | Code::ReturnsFalse if steps.is_empty() => self.is_routine && self.skips_failures,
            // Contracts often refuse a call for some time after it has succeeded. Tokens do not.
            Code::Reverts | Code::ReturnsFalse => self.is_routine && !only_pay(steps),
            _ => false,
        }
    }
}

fn only_pay(steps: &[Call]) -> bool {
    Payments::from_calls(steps).is_some() || steps.iter().all(|call| call.data.starts_with(&transferFromCall::SELECTOR))
}
