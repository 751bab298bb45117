//! Assesses a published workflow. `status`, `list`, `watch`, the page and the npm package only render the result.
//!
//! The evaluator decides whether a run is due (`due_run`), and whether operators would accept it (`steps`, `script`). A read
//! that fails ends as a `Gap`, which makes the verdict unknown unless a refusal is certain.
//!
//! Problems are found by these rules:
//!
//! - Every view simulates steps. If a workflow waits for an event or a condition, that happens only once its triggers
//!   fire, because the funds may still arrive until then.
//! - A scheduled step that succeeded last time may revert without being reported until a run is overdue, because many
//!   contracts refuse a call for some time after the last one. A payment that would revert is reported at once.
//! - In a view that runs no scripts, a due run is unknown with the reason `script_not_run`, because it may have had
//!   nothing to do. That reason changes neither the heading nor the exit code.
//! - A due time that had nothing to do is not owed, even if the script would act now. That needs the state of the due
//!   time's block. The present state decides without it, and also with feeds, with `finality_seconds`, and if a
//!   condition first held in a later slot than its event. A run that operators have closed may then appear as owed.
//! - A list is failing if its next run would pay only a part, and then stop at a limit, at a failing item or for lack
//!   of funds.
//! - An overdue run is reported even if the cause is unknown. A condition must hold both now and at the time from which
//!   the run would be overdue. If the endpoint has pruned that state, the verdict is unknown until a watcher has seen
//!   the condition hold for that long.

mod due_run;
mod failed_read;
mod funds;
mod memory;
mod outlook;
mod script;
mod steps;
mod verdict;

use ditto_evaluator::internal::{Code, Diagnostic, Join, rendered};
use ditto_sandbox_api::Call;
use ditto_workflow::internal::RunOptions;

use self::due_run::DueRun;
use self::failed_read::Gap;
pub(crate) use self::failed_read::stalled_chain;
pub(crate) use self::memory::Memory;
use self::memory::Tried;
use self::outlook::Outlook;
use self::script::Work;
pub(crate) use self::script::{Attempted, RunScript, ScriptRun};
use self::steps::Steps;
pub(crate) use self::verdict::Verdict;
use crate::chain::cache::Cache;
use crate::chain::executions::Ended;
use crate::chain::grant::GrantState;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published;
use crate::chain::run_gas::RunGas;
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::model::units::date;
use crate::trial::first_attempt::closed_note;
use crate::trial::hazards::old_state;
use crate::trial::overdue;
use crate::trial::summary::Summary;

/// The means of a view.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub network: &'a Network,
    pub known: &'a Decoder,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
    /// The seconds after which an owed run is overdue.
    pub patience: u64,
    /// `None` if it runs no scripts.
    pub script: Option<RunScript>,
}

impl<'a> Scope<'a> {
    /// With the usual patience, and without scripts.
    #[must_use]
    pub(crate) fn of(network: &'a Network, known: &'a Decoder) -> Self {
        Self { network, known, nodes: &[], patience: overdue::patience(network), script: None }
    }
}

#[derive(Default)]
pub(crate) struct Assessment {
    pub verdict: Verdict,
    /// The report of an overdue run, without its subject. A refused workflow can have one too.
    pub overdue: Option<Diagnostic>,
    /// What could not be checked, whatever the verdict.
    pub gap: Option<Diagnostic>,
    /// `None` for a workflow that has ended.
    pub summary: Option<Summary>,
    /// The dry run of its script, if one was needed.
    pub attempted: Option<Attempted>,
    /// The problems that this dry run predicts.
    pub predicted: Vec<Diagnostic>,
    /// Whether a run is due or scheduled.
    pub is_expected: bool,
    /// Whether today's budgets renew before that run.
    pub budgets_renew: bool,
    /// The renewal of its grant, if a due run waits for that.
    pub renewal: Option<u64>,
    /// The other findings, beyond those that the status has.
    findings: Vec<Diagnostic>,
    gas: Option<RunGas>,
}

/// Assesses a workflow at the network's block.
pub(crate) async fn assess(scope: &Scope<'_>, status: &WorkflowStatus, memory: &mut Memory) -> Assessment {
    let _cache = Cache::open(scope.network);
    let mut assessor =
        Assessor { scope, status, memory, result: Assessment::default(), gap: unknown_past(status), owed: None };
    if !status.state.is_over() {
        let checked = Box::pin(assessor.check()).await;
        assessor.gap = Gap::of_clock(&scope.network.rpc, scope.network.block).await.or(assessor.gap).or(checked.err());
    }
    assessor.conclude()
}

/// The due time of a run that operators still attempt, and that an edit could lose. It is assumed to act if that is unknown.
pub(crate) async fn open_run(scope: &Scope<'_>, status: &WorkflowStatus) -> Result<Option<u64>, Diagnostic> {
    let Scope { network, nodes, script, .. } = *scope;
    let found = &status.found;
    let workflow = found.for_operators();
    // A condition that holds is not lost in an edit.
    if !workflow.is_scheduled() && workflow.events().next().is_none() {
        return Ok(None);
    }
    let due = Box::pin(DueRun::of(&Scope { patience: 0, ..*scope }, status)).await.map_err(|gap| gap.diagnostic())?;
    let Some(mut due) = due.filter(|due| due.is_open) else { return Ok(None) };
    if let Some(run) = script.filter(|_| !network.chains.is_empty())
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
        status.add_hindrances(problems.into_iter().chain(self.predicted.iter().cloned()));
        status.diagnostics.extend(others.into_iter().chain(self.gap.clone()));
        status.run_gas = self.gas;
    }

    /// The same for a view that lists only hindrances. An overdue run is one if no other explains it.
    pub(crate) fn add_all_to(&self, status: &mut WorkflowStatus) {
        self.add_to(status);
        let unexplained = self.overdue.clone().filter(|_| !status.is_failing());
        status.add_hindrances(unexplained.map(|overdue| overdue.prefixed("it ")));
    }

    /// Its declared calls, or none for a script.
    fn steps(&self) -> &[Call] {
        self.summary.as_ref().filter(|summary| summary.is_certain).map_or(&[], |summary| &summary.calls)
    }
}

struct Assessor<'a> {
    scope: &'a Scope<'a>,
    status: &'a WorkflowStatus,
    memory: &'a mut Memory,
    result: Assessment,
    /// The first read that failed.
    gap: Option<Gap>,
    /// A due run that is known to act.
    owed: Option<DueRun<'a>>,
}

impl<'a> Assessor<'a> {
    async fn check(&mut self) -> Result<(), Gap> {
        let Self { scope, status, .. } = *self;
        let network = scope.network;
        self.result.findings.extend(last_revert(status));
        self.result.findings.extend(old_state::of_published(network, &status.found).await);
        let due = self.due_run().await;
        let outlook = Outlook::of(network, status, due.as_ref());
        self.result.is_expected = outlook.is_expected;
        self.result.budgets_renew = outlook.renews;
        self.result.renewal = due.as_ref().and_then(|due| due.renewal);
        let code = published::code(network, &status.found).await.map_err(|_| Gap::of_run("its code cannot be read"))?;
        let summary = Summary::with_code(network, status, scope.known, &code, outlook.is_expected).await;
        let is_declared = summary.is_certain;
        self.result.summary = Some(summary.clone());
        self.owed = due.clone().filter(|due| is_declared || due.has_begun);
        self.check_steps(&summary, outlook).await?;
        if !is_declared && status.state == State::Active {
            self.check_script(&code, due, outlook).await?;
        }
        self.check_funds(&summary).await?;
        if summary.has_unknown_funds || network.block.rules.lacks_prices { Err(Gap::failed_request()) } else { Ok(()) }
    }

    async fn due_run(&mut self) -> Option<DueRun<'a>> {
        let Self { scope, status, .. } = *self;
        let due = if status.state == State::Active { Box::pin(DueRun::of(scope, status)).await } else { Ok(None) };
        match due {
            Ok(mut due) => {
                self.memory.observe(status, due.as_mut(), scope.network.block.timestamp.saturating_sub(scope.patience));
                due
            }
            // No request has failed, so the other checks keep their results.
            Err(gap @ Gap::OtherChain) => {
                self.result.verdict = Verdict::Unknown { reason: gap.diagnostic() };
                self.result.findings.push(gap.diagnostic());
                None
            }
            Err(gap) => {
                self.gap.get_or_insert(gap);
                None
            }
        }
    }

    async fn check_steps(&mut self, summary: &Summary, outlook: Outlook) -> Result<(), Gap> {
        let Self { scope, status, .. } = *self;
        let Some(policy) = &status.found.policy else { return Ok(()) };
        let is_tried = outlook.is_expected && self.is_granted() && !self.is_refused() && summary.shortfall.is_none();
        let calls = self.result.steps();
        let steps = Steps { network: scope.network, found: &status.found, policy, calls, known: &summary.known };
        let judged = Box::pin(steps.judge(is_tried)).await?;
        let problem = judged.problems.into_iter().find(|problem| !outlook.may_pass(problem, calls));
        let problem = problem.map(|problem| self.explained(problem));
        self.result.findings.extend(problem);
        self.result.gas = judged.gas;
        if judged.is_incomplete {
            self.gap.get_or_insert_with(Gap::failed_request);
        }
        // A script may pay less than before, or wait for funds.
        let lack = if summary.is_certain { Code::error } else { Code::warning };
        self.result.findings.extend(summary.shortfall.clone().map(|shortfall| lack(Code::LacksFunds, shortfall)));
        Ok(())
    }

    /// Errors raise no alarm before a workflow has begun, so it gets these warnings even if it is refused.
    async fn check_funds(&mut self, summary: &Summary) -> Result<(), Gap> {
        let Self { scope, status, .. } = *self;
        let begins_later = status.state == State::Waiting && summary.next.is_some();
        if !begins_later && (!self.result.is_expected || self.is_refused()) {
            return Ok(());
        }
        if self.result.gas.is_none() && self.result.predicted.is_empty() {
            self.result.findings.extend(funds::of_gas(scope.network, status, summary));
        }
        let lack = funds::of_payment(scope.network, status, summary).await.map_err(|_| Gap::failed_request())?;
        self.result.findings.extend(lack);
        Ok(())
    }

    async fn check_script(
        &mut self,
        code: &[u8],
        mut due: Option<DueRun<'a>>,
        mut outlook: Outlook,
    ) -> Result<(), Gap> {
        let Self { scope, status, .. } = *self;
        let Scope { network, nodes, .. } = *scope;
        let options = status.found.options();
        // Only an operator has a feed's values, and it keeps no past ones.
        let lacks_values =
            !options.feed_triggers.is_empty() || (!options.feeds.is_empty() && network.operator.is_none());
        let Some(run) = scope.script.filter(|_| !lacks_values) else {
            let undecided = due.filter(|due| !due.has_begun);
            let reason = script_not_run(undecided.as_ref());
            if undecided.is_some() {
                self.result.verdict = Verdict::Unknown { reason: reason.clone() };
            }
            self.result.findings.push(reason);
            return Ok(());
        };
        if !outlook.is_expected {
            return Ok(());
        }
        let now = network.block.timestamp;
        let overdue_since = due.as_ref().filter(|due| due.is_late == Ok(true)).map(|due| due.since);
        let latest_slot = due.as_ref().filter(|due| due.work.is_some()).map(|due| due.latest_slot);
        let tried = match self.memory.recent(now, overdue_since, latest_slot) {
            Some(tried) => tried,
            None => {
                let owed = due.as_ref().and_then(|due| due.work.clone());
                let input = ScriptRun { network, nodes, found: &status.found, code, slot: None, owed };
                let attempted = run(input.clone()).await.map_err(Gap::of_run)?;
                let present = self.result.attempted.insert(attempted.clone()).conclusive()?;
                let work = match due.as_mut().filter(|due| due.has_begun || options.feeds.is_empty()) {
                    Some(due) => input.work(run, due, present).await?,
                    None => Work::NoCalls,
                };
                self.memory.tried.insert(Tried { at: now, overdue_since, latest_slot, attempted, work }).clone()
            }
        };
        let workflow = status.found.for_operators();
        match (due, tried.work) {
            (Some(due), Work::Owed) => self.owed = Some(due),
            (Some(mut due), Work::Closed) if due.work.is_some() && !workflow.is_scheduled() => {
                due.skip_to_latest(&status.found);
                self.result.findings.push(closed_note(&workflow, due.since));
                self.add_example(tried.attempted);
                return Ok(());
            }
            _ => {
                self.owed = None;
                outlook = Outlook::of(network, status, None);
            }
        }
        self.add_dry_run(tried.attempted, outlook);
        Ok(())
    }

    /// Keeps a dry run that predicts nothing, because no run is due.
    fn add_example(&mut self, mut attempted: Attempted) {
        attempted.attempt.tells = false;
        self.result.attempted = Some(attempted);
    }

    fn add_dry_run(&mut self, mut attempted: Attempted, outlook: Outlook) {
        attempted.problems = attempted.problems.into_iter().map(|problem| self.explained(problem)).collect();
        attempted.attempt.problems = rendered(&attempted.problems);
        // An inactive grant has its own report, and may renew before the next run.
        let persists = self.is_granted() && attempted.problems.iter().any(|problem| !outlook.may_pass(problem, &[]));
        attempted.attempt.tells = attempted.problems.is_empty() || persists;
        if persists {
            self.result.predicted.clone_from(&attempted.problems);
        }
        self.result.budgets_renew = outlook.renews;
        self.result.gas = attempted.gas;
        self.result.attempted = Some(attempted);
    }

    /// Adds what the workflow's past and its options contribute to a problem.
    fn explained(&self, problem: Diagnostic) -> Diagnostic {
        let block = &self.scope.network.block;
        let workflow = self.status.found.for_operators();
        let needs_event = !workflow.is_scheduled()
            && workflow.events().next().is_some()
            && !RunOptions::from_workflow(&workflow).drain_events;
        if problem.code == Code::RunLimit && needs_event && block.rules.edition.rules().draining {
            let remedy = "The other events wait until a later one begins the next run. With `drain_events = true`, they begin it themselves";
            return problem.remedy(Join::Sentence, remedy);
        }
        self.status.reverts.explain(problem, block.timestamp)
    }

    fn is_granted(&self) -> bool {
        self.status.grant.as_ref().is_none_or(|grant| grant.state == GrantState::Active)
    }

    fn is_refused(&self) -> bool {
        self.status.diagnostics.iter().chain(&self.result.findings).any(Diagnostic::is_error)
    }

    fn conclude(self) -> Assessment {
        let Self { scope, status, mut result, mut gap, owed, .. } = self;
        let findings = status.diagnostics.iter().chain(&result.findings).chain(&result.predicted);
        if let Some(DueRun { since, has_begun, is_late, .. }) = owed {
            let overdue = is_late == Ok(true);
            let causes = rendered(findings.clone().filter(|found| found.is_error()));
            result.overdue = overdue.then(|| overdue::diagnostic(scope.network, since, has_begun, &causes));
            result.verdict = Verdict::Owed { since, overdue };
            gap = gap.or(is_late.err());
        }
        result.gap = gap.map(|gap| gap.diagnostic());
        let done = findings.clone().find(|found| found.code == Code::Done);
        match (&result.gap, done) {
            (Some(reason), _) => result.verdict = Verdict::Unknown { reason: reason.clone() },
            (None, Some(reason)) => result.verdict = Verdict::Refused { reason: reason.clone() },
            (None, None) => {}
        }
        result.verdict.include(findings);
        result
    }
}

/// An execution without a result may have reverted, so even a workflow that seems done may not be.
fn unknown_past(status: &WorkflowStatus) -> Option<Gap> {
    if status.state.is_over() && status.state != State::Done {
        return None;
    }
    let lacks_result = status.latest().is_some_and(|last| last.ended == Ended::Unknown)
        || (status.state == State::Done && status.has_unknown_results);
    status.may_be_unfinished.then_some(Gap::Progress).or(lacks_result.then_some(Gap::Result))
}

fn last_revert(status: &WorkflowStatus) -> Option<Diagnostic> {
    let last =
        status.executions.first().filter(|last| status.state == State::Active && last.ended == Ended::Reverted)?;
    let reason = last.reason.as_deref().unwrap_or("without saying why");
    Some(Code::LastRunReverted.error(format!("its last execution reverted: {reason}")).with("due", last.due))
}

fn script_not_run(due: Option<&DueRun<'_>>) -> Diagnostic {
    let Some(DueRun { since, .. }) = due.filter(|due| due.is_late == Ok(true)) else {
        return Code::ScriptNotRun.note("its script was not run, so it is unknown whether a due run would fail");
    };
    let unknown = "its script was not run, so it is unknown whether it had anything to do";
    Code::ScriptNotRun
        .note(format!("nothing has executed since it was due at {}; {unknown}", date(*since)))
        .with("due", *since)
}
