//! The results of an assessment's reads and dry runs, as plain data.

use ditto_evaluator::Diagnostic;

use super::due_run::DueRun;
use super::failed_read::FailedRead;
use super::finding::Finding;
use super::outlook::Outlook;
use crate::chain::feed_status::FeedStatus;
use crate::chain::reverts::SpentLimit;
use crate::chain::run_gas::RunGas;
use crate::dry_run::script_run::ScriptResult;
use crate::status::summary::Summary;

/// Everything that the verdict depends on. A check that was skipped leaves its default.
#[derive(Default)]
pub(crate) struct Facts {
    /// Whether the view knows an operator's URL. Otherwise the report of an overdue run suggests naming one.
    pub has_operator: bool,
    /// Set if the network does not run workflows by this release's rules.
    pub unsupported: Option<Diagnostic>,
    /// Set if the head's timestamp is far from the clock.
    pub stale_head: Option<FailedRead>,
    /// Set if the result or the progress of the last run is unknown.
    pub unknown_past: Option<FailedRead>,
    /// What needs no dry run: its state, its last results, and triggers that wait too long or not at all.
    pub standing: Vec<Finding>,
    /// The state that its script has saved, as JSON text.
    pub saved_state: Option<String>,
    pub due: Option<Due>,
    /// Why it is unknown whether a run is due.
    pub unknown_due: Option<FailedRead>,
    pub outlook: Outlook,
    /// `None` if the workflow has ended, or its code cannot be read.
    pub summary: Option<Summary>,
    pub steps: StepsCheck,
    pub script: ScriptCheck,
    /// Warnings that the funds will not cover the next run.
    pub funds: Vec<Diagnostic>,
    pub feeds: Vec<FeedStatus>,
    /// An operator's problems with the workflow, and what may explain them.
    pub reported: Vec<Diagnostic>,
    /// The failure that ended the loading, or left the funds or the gas prices unknown.
    pub incomplete: Option<FailedRead>,
}

/// The timing of a due run.
#[derive(Clone)]
pub(crate) struct Due {
    /// Its due time, or that of its last operation if it has begun, in Unix seconds.
    pub since: u64,
    pub has_begun: bool,
    pub is_late: Result<bool, FailedRead>,
    /// When its grant renews, if it waits for that.
    pub renewal: Option<u64>,
}

impl From<&DueRun<'_>> for Due {
    fn from(run: &DueRun<'_>) -> Self {
        Self { since: run.since, has_begun: run.has_begun, is_late: run.is_late.clone(), renewal: run.renewal }
    }
}

/// The result of checking the policy, the session's limits and the declared calls.
#[derive(Default)]
pub(crate) struct StepsCheck {
    /// The most important one first.
    pub findings: Vec<Diagnostic>,
    /// The daily limit that one of them reports.
    pub spent: Option<SpentLimit>,
    pub gas: Option<RunGas>,
    /// A failed request that may hide further problems.
    pub incomplete: Option<FailedRead>,
}

/// The result of dry-running the script.
#[derive(Default)]
pub(crate) enum ScriptCheck {
    /// The workflow has no script, no run is expected, or no dry run was possible.
    #[default]
    Skipped,
    /// The view runs no scripts, or lacks the values of the workflow's feeds.
    NotRun,
    /// A failure has left it open what this dry run means.
    Inconclusive(ScriptResult),
    /// The waiting events had nothing to do, as the note says. The dry run is only an example.
    Closed { note: Diagnostic, attempted: ScriptResult },
    Conclusive {
        attempted: ScriptResult,
        /// Whether its problems will still prevent the next run.
        persists: bool,
        /// Whether today's budgets renew before that run.
        budgets_renew: bool,
        /// The due run, if the script has work for it.
        owed: Option<Due>,
    },
}

impl Facts {
    /// The problems that the script's dry run predicts for the next run.
    pub(crate) fn predicted(&self) -> &[Diagnostic] {
        match &self.script {
            ScriptCheck::Conclusive { attempted, persists: true, .. } => &attempted.problems,
            _ => &[],
        }
    }

    /// The dry run of its script, if one was needed.
    pub(crate) fn attempted(&self) -> Option<&ScriptResult> {
        match &self.script {
            ScriptCheck::Skipped | ScriptCheck::NotRun => None,
            ScriptCheck::Inconclusive(attempted)
            | ScriptCheck::Closed { attempted, .. }
            | ScriptCheck::Conclusive { attempted, .. } => Some(attempted),
        }
    }

    /// Whether today's budgets renew before the next run.
    pub(crate) fn budgets_renew(&self) -> bool {
        match self.script {
            ScriptCheck::Conclusive { budgets_renew, .. } => budgets_renew,
            _ => self.outlook.renews,
        }
    }

    /// The gas of the next run, if it was measured.
    pub(crate) fn gas(&self) -> Option<RunGas> {
        match &self.script {
            ScriptCheck::Conclusive { attempted, .. } => attempted.gas,
            _ => self.steps.gas,
        }
    }
}
