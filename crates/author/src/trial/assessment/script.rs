//! Runs a published script for an assessment. Most due runs have nothing to do, and leave no trace on the chain.

use alloy::primitives::U256;
use ditto_evaluator::{Diagnostic, Item, Owed};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::outcome::Outcome;
use futures::future::BoxFuture;

use super::due_run::DueRun;
use super::failed_read::FailedRead;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::{self, Found};
use crate::chain::read_error::rpc_cause;
use crate::chain::reverts::SpentLimit;
use crate::chain::run_gas::RunGas;
use crate::model::outcome::Attempt;
use crate::trial::first_attempt::{Attempts, EarlierRun, FirstAttempt, first_attempt};

/// Dry-runs a script. It is a function pointer, so that the dapps' module does not link the code for that.
pub(crate) type RunScript = for<'a> fn(ScriptRun<'a>) -> BoxFuture<'a, anyhow::Result<Attempted>>;

/// The means to dry-run scripts.
#[derive(Clone, Copy)]
pub(crate) struct Scripts<'a> {
    pub run: RunScript,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
}

/// The input of a dry run.
#[derive(Clone)]
pub(crate) struct ScriptRun<'a> {
    pub network: &'a Network,
    pub nodes: &'a [RpcFlag],
    pub found: &'a Found,
    pub code: &'a [u8],
    /// An earlier slot, in place of the present one.
    pub slot: Option<Slot>,
    /// Without it, the last events serve as an example.
    pub owed: Option<Owed>,
}

/// An attempt, with its diagnostics.
#[derive(Clone, Debug)]
pub(crate) struct Attempted {
    pub attempt: Attempt,
    pub problems: Vec<Diagnostic>,
    pub warnings: Vec<Diagnostic>,
    /// Whether only today's spending prevents the run.
    pub renews: bool,
    /// The daily limit that one of the problems reports.
    pub spent: Option<SpentLimit>,
    /// The open items, if the script returned a list.
    pub items: Vec<Item>,
    /// Whether it continues a run in progress.
    pub has_begun: bool,
    /// The run's cost, if it has calls.
    pub run_wei: Option<U256>,
    pub gas: Option<RunGas>,
    /// Whether the machine or an endpoint has left a part of the result unknown.
    pub is_incomplete: bool,
    /// Whether there would be no operation, not even one that drops events.
    pub is_empty: bool,
}

/// What a due run has to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Work {
    /// Its script makes calls, or fails.
    Owed,
    /// Its script makes no calls now.
    NoCalls,
    /// Its due time had nothing to do, so operators do not attempt it again.
    Closed,
}

impl Attempted {
    pub(crate) fn keys(&self) -> Vec<String> {
        self.items.iter().map(|item| item.key.to_string()).collect()
    }

    /// Whether the script makes calls or fails, as opposed to having nothing to do.
    pub(crate) fn acts(&self) -> bool {
        self.attempt.outcome != Outcome::NothingToDo
    }

    /// Fails unless the script and the evaluator have both finished. Only then do its problems count.
    pub(super) fn ensure_complete(&self) -> Result<(), FailedRead> {
        if !self.is_incomplete {
            return Ok(());
        }
        Err(match self.attempt.problems.first() {
            Some(problem) => FailedRead::DryRun(problem.clone()),
            None => FailedRead::Request(None),
        })
    }
}

impl ScriptRun<'_> {
    /// What a due run has to do, given its dry run in the present. A run whose earlier events had nothing to do is dated
    /// by its last event.
    pub(super) async fn work(
        &self,
        run: RunScript,
        due: &mut DueRun<'_>,
        present: &Attempted,
    ) -> Result<Work, FailedRead> {
        let present_work = if present.acts() { Work::Owed } else { Work::NoCalls };
        let is_late = due.is_late == Ok(true);
        if due.has_begun {
            return Ok(present_work);
        }
        if due.work.is_none() {
            if present_work == Work::NoCalls && !is_late {
                return Ok(present_work);
            }
            return Ok(match self.first_attempt(run, due, due.slot).await? {
                FirstAttempt::Empty => Work::Closed,
                FirstAttempt::HadWork if is_late => Work::Owed,
                FirstAttempt::HadWork | FirstAttempt::Undecided => present_work,
            });
        }
        if self.first_attempt(run, due, due.latest_slot).await? == FirstAttempt::Empty {
            return Ok(Work::Closed);
        }
        if due.slot < due.latest_slot && self.first_attempt(run, due, due.slot).await? == FirstAttempt::Empty {
            due.skip_to_latest(self.found);
        }
        Ok(present_work)
    }

    async fn first_attempt(&self, run: RunScript, due: &DueRun<'_>, slot: Slot) -> Result<FirstAttempt, FailedRead> {
        let attempts = NetworkAttempts { input: self, run };
        let attempt = Box::pin(first_attempt(&attempts, due.version(self.found), slot, self.nodes));
        attempt.await.map_err(|error| {
            error.downcast::<FailedRead>().unwrap_or_else(|other| FailedRead::Request(rpc_cause(&other)))
        })
    }
}

/// Repeats the operators' attempts as dry runs.
struct NetworkAttempts<'a> {
    input: &'a ScriptRun<'a>,
    run: RunScript,
}

impl Attempts for NetworkAttempts<'_> {
    const CLOCK_JUMPS: bool = false;

    /// Only operators have these records.
    async fn last_empty(&self, _: WorkflowId) -> anyhow::Result<Option<Slot>> {
        Ok(None)
    }

    async fn is_empty(&self, earlier: EarlierRun<'_>) -> anyhow::Result<bool> {
        let EarlierRun { version, slot, owed, .. } = earlier;
        let ScriptRun { network, nodes, .. } = *self.input;
        let found = version.found;
        let replaced_code;
        let code = if found.id == self.input.found.id {
            self.input.code
        } else {
            replaced_code = published::code(network, found).await?;
            &replaced_code[..]
        };
        let owed = (!owed.logs.is_empty()).then(|| owed.clone());
        let repeated = (self.run)(ScriptRun { network, nodes, found, code, slot: Some(slot), owed }).await?;
        if repeated.attempt.has_failed_read() {
            return Err(FailedRead::DryRun(repeated.attempt.problems.join("; ")).into());
        }
        Ok(repeated.is_empty)
    }
}
