//! Runs a published script for an assessment. Most due runs have nothing to do, and leave no trace on the chain.

use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;

use super::due_run::DueRun;
use super::failed_read::FailedRead;
use crate::chain::published::{self};
use crate::chain::read_error::rpc_cause;
use crate::dry_run::first_attempt::{Attempts, EarlierRun, FirstAttempt, first_attempt};
use crate::dry_run::script_run::{MissingEndpoint, RunScript, ScriptResult, ScriptRun};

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

impl ScriptResult {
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
        present: &ScriptResult,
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
        attempt.await.map_err(|error| match error.downcast::<FailedRead>() {
            Ok(failed) => failed,
            Err(other) if other.is::<MissingEndpoint>() => FailedRead::from_dry_run(&other),
            Err(other) => FailedRead::Request(rpc_cause(&other)),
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
