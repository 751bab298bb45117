//! Assesses a published workflow. `status`, `list`, `watch`, the page and the npm package only render the result.
//!
//! `load` reads the facts: the evaluator says whether a run is due (`due_run`), and whether operators would accept it (`steps`,
//! `script`). `decide` then derives the verdict in a pure function. A `FailedRead` makes the verdict unknown, unless a refusal is
//! certain. So does a network that does not follow this release's rules.

mod decide;
mod due_run;
mod facts;
mod failed_read;
mod funds;
mod load;
mod memory;
mod outlook;
mod script;
mod steps;
mod verdict;

use ditto_evaluator::Diagnostic;

use self::due_run::DueRun;
pub(crate) use self::failed_read::stalled_chain;
pub(crate) use self::memory::Memory;
use self::script::Work;
pub(crate) use self::script::{Attempted, RunScript, ScriptRun};
pub(crate) use self::verdict::{Verdict, is_untried};
use crate::chain::cache::Cache;
use crate::chain::feed_status::FeedStatus;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published;
use crate::chain::run_gas::RunGas;
use crate::model::decoder::Decoder;
use crate::trial::overdue::{self, Overdue};
use crate::trial::summary::Summary;

/// Inputs of an assessment.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub network: &'a Network,
    pub decoder: &'a Decoder,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
    /// The seconds after which an owed run is overdue.
    pub patience: u64,
    /// `None` if the view runs no scripts.
    pub script: Option<RunScript>,
    /// The problems that an operator reports about the workflow.
    pub reported: &'a [Diagnostic],
}

impl<'a> Scope<'a> {
    /// Uses the default patience, and runs no scripts.
    #[must_use]
    pub(crate) fn new(network: &'a Network, decoder: &'a Decoder) -> Self {
        Self { network, decoder, nodes: &[], patience: overdue::patience(network), script: None, reported: &[] }
    }
}

/// A verdict, and the findings that it rests on.
#[derive(Default)]
pub(crate) struct Assessment {
    pub verdict: Verdict,
    /// Set if an owed run is late. A refused workflow can have one too.
    pub overdue: Option<Overdue>,
    /// What could not be checked, whatever the verdict.
    pub failed_read: Option<Diagnostic>,
    /// `None` for a workflow that has ended.
    pub summary: Option<Summary>,
    /// The states of its feeds.
    pub feeds: Vec<FeedStatus>,
    /// The dry run of its script, if one was needed.
    pub attempted: Option<Attempted>,
    /// The problems that this dry run predicts.
    pub predicted: Vec<Diagnostic>,
    /// Whether a run is due or scheduled.
    pub is_expected: bool,
    /// Whether today's budgets renew before that run.
    pub budgets_renew: bool,
    /// When its grant renews, if a due run waits for that.
    pub renewal: Option<u64>,
    /// The other findings, beyond those that the status has.
    findings: Vec<Diagnostic>,
    /// What an operator reports. It comes last, because the other findings are more precise.
    reported: Vec<Diagnostic>,
    gas: Option<RunGas>,
}

/// Assesses a workflow at the network's block.
pub(crate) async fn assess(scope: &Scope<'_>, status: &WorkflowStatus, memory: &mut Memory) -> Assessment {
    let _cache = Cache::open(scope.network);
    let facts = load::load(scope, status, memory).await;
    decide::decide(&status.diagnostics, facts)
}

/// The due time of a run that operators still attempt, and that an edit could lose. It is assumed to act if that is unknown.
pub(crate) async fn open_run(scope: &Scope<'_>, status: &WorkflowStatus) -> Result<Option<u64>, Box<Diagnostic>> {
    let Scope { network, nodes, script, .. } = *scope;
    let found = &status.found;
    let workflow = found.for_operators();
    // A condition that holds is not lost in an edit.
    if !workflow.is_scheduled() && !workflow.has_events() {
        return Ok(None);
    }
    let due = Box::pin(DueRun::read(&Scope { patience: 0, ..*scope }, status))
        .await
        .map_err(|failed| Box::new(failed.diagnostic()))?;
    let Some(mut due) = due.filter(|due| due.is_open) else { return Ok(None) };
    // If the code cannot be read or run, the run counts as open: a needless warning is better than a lost run.
    if let Some(run) = script
        && !network.chains.is_empty()
        && let Ok(code) = published::code(network, found).await
    {
        let input = ScriptRun { network, nodes, found, code: &code, slot: None, owed: due.work.clone() };
        if let Ok(present) = run(input.clone()).await {
            // A new version attempts the waiting events again, whatever the old one has found.
            let is_idle = if due.work.is_some() && !workflow.is_scheduled() {
                !present.acts()
            } else {
                matches!(input.work(run, &mut due, &present).await, Ok(Work::NoCalls | Work::Closed))
            };
            if is_idle {
                return Ok(None);
            }
        }
    }
    Ok(Some(due.since))
}

impl Assessment {
    /// Adds the findings to a workflow's status, except for an overdue run.
    pub(crate) fn add_to(&self, status: &mut WorkflowStatus) {
        let (problems, others): (Vec<_>, Vec<_>) = self.findings.iter().cloned().partition(Diagnostic::is_error);
        let (reported, hints): (Vec<_>, Vec<_>) = self.reported.iter().cloned().partition(Diagnostic::is_error);
        status.add_hindrances(problems.into_iter().chain(self.predicted.iter().cloned()).chain(reported));
        status.diagnostics.extend(others.into_iter().chain(hints).chain(self.failed_read.clone()));
        status.run_gas = self.gas;
    }

    /// As [`Self::add_to`], for a view that lists only hindrances. An overdue run becomes one if no other explains it.
    pub(crate) fn add_all_to(&self, status: &mut WorkflowStatus) {
        self.add_to(status);
        if let Some(overdue) = &self.overdue
            && !status.is_failing()
        {
            status.add_hindrances([overdue.diagnostic()]);
        }
    }
}
