//! Loads the facts of an assessment. It skips the requests that earlier results have made pointless.

use ditto_chain::RpcError;
use ditto_evaluator::{Code, Diagnostic, Join, rendered};
use ditto_workflow::state::Store;

use super::due_run::DueRun;
use super::facts::{Due, Facts, ScriptCheck, StepsCheck};
use super::failed_read::{FailedRead, check_head};
use super::finding::Finding;
use super::memory::{CachedRun, Memory};
use super::outlook::Outlook;
use super::script::Work;
use super::steps::{Depth, Steps};
use super::{Scope, funds, standing};
use crate::chain::executions::Ended;
use crate::chain::feed_status::FeedStatus;
use crate::chain::grant::GrantState;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::published::Registered;
use crate::chain::read_error::rpc_cause;
use crate::chain::reverts::SpentLimit;
use crate::chain::support::Unsupported;
use crate::chain::{operator, published, saved_state};
use crate::dry_run::first_attempt::closed_note;
use crate::dry_run::script_run::{ScriptResult, ScriptRun};
use crate::lint::old_state;
use crate::model::state::State;
use crate::model::wait;
use crate::status::summary::Summary;

/// Reads what is needed to assess a workflow.
pub(super) async fn load(
    scope: &Scope<'_>,
    status: &WorkflowStatus,
    operator: &operator::Report,
    memory: &mut Memory,
) -> Facts {
    let network = scope.network;
    let mut facts = Facts {
        standing: standing::hindrances(network, status).await,
        has_operator: network.operator.is_some(),
        unknown_past: unknown_past(status),
        reported: if status.state == State::Active { operator.problems() } else { Vec::new() },
        ..Facts::default()
    };
    facts.standing.extend(standing::unconfirmed(status));
    if scope.is_detailed || !status.state.is_over() {
        match read_saved_state(network, &status.found).await {
            Ok(saved) => facts.saved_state = saved,
            Err(error) if error.is::<RpcError>() => facts.incomplete = Some(FailedRead::Request(rpc_cause(&error))),
            Err(error) => facts.standing.push(Finding::Checked(Code::SavedState.error(error.to_string()))),
        }
    }
    if status.state.is_over() {
        return facts;
    }
    let mut loader = Loader { scope, status, memory, facts };
    let (loaded, stale_head) = futures::join!(Box::pin(loader.run_checks()), check_head(&network.rpc, network.block));
    Facts { incomplete: loaded.err().or(loader.facts.incomplete), stale_head, ..loader.facts }
}

struct Loader<'a> {
    scope: &'a Scope<'a>,
    status: &'a WorkflowStatus,
    memory: &'a mut Memory,
    /// Those that are loaded so far. They stay if a later request fails.
    facts: Facts,
}

impl<'a> Loader<'a> {
    async fn run_checks(&mut self) -> Result<(), FailedRead> {
        let Self { scope, status, .. } = *self;
        let network = scope.network;
        self.facts.standing.extend(last_revert(status));
        let workflow = status.found.for_operators();
        self.facts.feeds = FeedStatus::read_all(&workflow, network.rpc.chain(), network.operator.as_deref()).await;
        let unsupported = Unsupported::find(&network.rpc, &network.contracts, &network.block).await?;
        self.facts.unsupported = unsupported.map(|unsupported| unsupported.diagnostic(network.schedule));
        if unsupported == Some(Unsupported::Contracts) {
            return Ok(());
        }
        self.facts.standing.extend(old_state::check(network, &workflow).await.into_iter().map(Finding::Checked));
        let unchosen = wait::not_chosen(&workflow, network.rpc.chain());
        self.facts
            .standing
            .extend(unchosen.map(|found| Finding::Checked(found.prefixed("publish it again, because "))));
        // The other checks are still useful if it is unknown whether a run is due.
        let due = self.read_due_run().await.unwrap_or_else(|failed| {
            self.facts.unknown_due = Some(failed);
            None
        });
        self.facts.due = due.as_ref().map(Due::from);
        self.facts.outlook = Outlook::new(network, status, due.as_ref());

        let code =
            published::code(network, &status.found).await.map_err(|error| FailedRead::Code(rpc_cause(&error)))?;
        let summary = Summary::with_code(network, status, scope.decoder, &code, self.facts.outlook.is_expected).await;
        self.facts.summary = Some(summary.clone());
        self.facts.steps = self.check_steps(&code, &summary).await?;
        if !summary.is_certain && status.state == State::Active {
            self.facts.script = self.check_script(&code, due).await?;
        }
        if matches!(self.facts.script, ScriptCheck::NotRun) {
            Box::pin(self.check_without_script(&code, &summary)).await?;
        }
        self.check_funds(&summary).await?;
        if summary.funds_error.is_some() || network.block.rules.lacks_prices {
            return Err(FailedRead::Request(summary.funds_error));
        }
        Ok(())
    }

    async fn read_due_run(&mut self) -> Result<Option<DueRun<'a>>, FailedRead> {
        let Self { scope, status, .. } = *self;
        let mut due = if status.state == State::Active { Box::pin(DueRun::read(scope, status)).await? } else { None };
        self.memory.observe(status, due.as_mut(), scope.network.block.timestamp.saturating_sub(scope.patience));
        Ok(due)
    }

    async fn check_steps(&self, code: &[u8], summary: &Summary) -> Result<StepsCheck, FailedRead> {
        let Self { scope, status, .. } = *self;
        let Some(policy) = &status.found.policy else { return Ok(StepsCheck::default()) };
        let outlook = self.facts.outlook;
        let depth = if !outlook.is_expected {
            Depth::Lasting
        } else if !self.is_granted() || self.is_refused() || summary.shortfall.is_some() {
            Depth::Today
        } else {
            Depth::Simulated
        };
        let calls = if summary.is_certain { &summary.calls[..] } else { &[] };
        let steps =
            Steps { network: scope.network, found: &status.found, code, policy, calls, decoder: &summary.decoder };
        let StepsCheck { findings: problems, spent, gas, incomplete } = Box::pin(steps.check(depth)).await?;
        let lasting = problems.into_iter().find(|problem| !outlook.may_pass(problem, calls));
        let mut findings = Vec::from_iter(lasting.map(|problem| self.explain(problem, spent)));
        if let Some(shortfall) = &summary.shortfall {
            // A script may pay less than before, or wait for funds.
            let report = if summary.is_certain { Code::error } else { Code::warning };
            findings.push(report(Code::LacksFunds, shortfall));
        }
        Ok(StepsCheck { findings, spent, gas, incomplete })
    }

    async fn check_script(&mut self, code: &[u8], mut due: Option<DueRun<'a>>) -> Result<ScriptCheck, FailedRead> {
        let Self { scope, status, .. } = *self;
        let Scope { network, nodes, .. } = *scope;
        let Some(run) = scope.script else { return Ok(ScriptCheck::NotRun) };
        let options = status.found.options();
        // Only an operator has a feed's values, and it keeps no past ones.
        if !options.feed_triggers.is_empty() || (!options.feeds.is_empty() && network.operator.is_none()) {
            return Ok(ScriptCheck::NotRun);
        }
        if !self.facts.outlook.is_expected {
            return Ok(ScriptCheck::Skipped);
        }
        let now = network.block.timestamp;
        let overdue_since = due.as_ref().filter(|due| due.is_late == Ok(true)).map(|due| due.since);
        let latest_slot = due.as_ref().filter(|due| due.work.is_some()).map(|due| due.latest_slot);
        let recent = self.memory.recent(network, &status.found, overdue_since, latest_slot).await?;
        let CachedRun { attempted, work, .. } = match recent {
            Some(cached) => cached,
            None => {
                let owed = due.as_ref().and_then(|due| due.work.clone());
                let input = ScriptRun { network, nodes, found: &status.found, code, slot: None, owed };
                let attempted = run(input.clone()).await.map_err(|error| FailedRead::from_dry_run(&error))?;
                // Views show the dry run even if one of the next steps fails.
                self.facts.script = ScriptCheck::Inconclusive(attempted.clone());
                attempted.ensure_complete()?;
                let work = match &mut due {
                    Some(due) if due.has_begun || options.feeds.is_empty() => input.work(run, due, &attempted).await?,
                    _ => Work::NoCalls,
                };
                let balances = funds::balances(network, &status.found, &attempted).await?;
                let cached = CachedRun { at: now, overdue_since, latest_slot, attempted, balances, work };
                self.memory.cached.insert(cached).clone()
            }
        };
        let workflow = status.found.for_operators();
        Ok(match (due, work) {
            (Some(due), Work::Owed) => self.predict(attempted, self.facts.outlook, Some(Due::from(&due))),
            (Some(mut due), Work::Closed) if due.work.is_some() && !workflow.is_scheduled() => {
                due.skip_to_latest(&status.found);
                let mut attempted = attempted;
                attempted.attempt.tells = false;
                ScriptCheck::Closed { note: closed_note(&workflow, due.since), attempted }
            }
            _ => self.predict(attempted, Outlook::new(network, status, None), None),
        })
    }

    /// What the chain shows about the next run of a script. Of a run that has begun, it shows only a sheet's rest.
    async fn check_without_script(&mut self, code: &[u8], summary: &Summary) -> Result<(), FailedRead> {
        let Self { scope, status, .. } = *self;
        if status.unfinished.is_some() && self.is_granted() {
            self.facts.steps.findings.extend(funds::check_open_rows(scope.network, status, code).await?);
        }
        if status.unfinished.is_some() || status.may_be_unfinished {
            return Ok(());
        }
        if self.facts.outlook.is_expected && self.is_granted() {
            self.facts.steps.findings.extend(funds::check_sheet(scope.network, status, summary, code).await?);
        }
        if !self.facts.reported.is_empty() && !self.is_refused() {
            self.facts.reported.extend(funds::check_budget(scope.network, status, summary).await?);
        }
        Ok(())
    }

    /// Works out whether a dry run's problems apply to the next run.
    fn predict(&self, mut attempted: ScriptResult, outlook: Outlook, owed: Option<Due>) -> ScriptCheck {
        let spent = attempted.spent;
        attempted.problems = attempted.problems.into_iter().map(|problem| self.explain(problem, spent)).collect();
        attempted.attempt.problems = rendered(&attempted.problems);
        // An inactive grant has its own report, and may renew before the next run.
        let persists = self.is_granted() && attempted.problems.iter().any(|problem| !outlook.may_pass(problem, &[]));
        attempted.attempt.tells = attempted.problems.is_empty() || persists;
        ScriptCheck::Conclusive { attempted, persists, budgets_renew: outlook.renews, owed }
    }

    /// Errors raise no alarm before a workflow has begun, so it gets these warnings even if it is refused.
    async fn check_funds(&mut self, summary: &Summary) -> Result<(), FailedRead> {
        let Self { scope, status, .. } = *self;
        let begins_later = status.state == State::Waiting && summary.next.is_some();
        if !begins_later && (!self.facts.outlook.is_expected || self.is_refused()) {
            return Ok(());
        }
        if self.facts.gas().is_none() && self.facts.predicted().is_empty() {
            self.facts.funds.extend(funds::check_gas(scope.network, status, summary));
        }
        self.facts.funds.extend(funds::check_payment(scope.network, status, summary).await?);
        Ok(())
    }

    /// Adds what the workflow's past and its options contribute to a problem.
    fn explain(&self, problem: Diagnostic, spent: Option<SpentLimit>) -> Diagnostic {
        let block = &self.scope.network.block;
        let workflow = self.status.found.for_operators();
        let needs_event = !workflow.is_scheduled() && workflow.has_events() && !workflow.drains_events();
        if problem.code == Code::RunLimit && needs_event {
            let remedy = "The other events wait until a later one begins the next run. With `drain_events = true`, they begin it themselves";
            return problem.remedy(Join::Sentence, remedy);
        }
        self.status.reverts.explain(problem, spent, block.timestamp)
    }

    fn is_granted(&self) -> bool {
        self.status.grant.as_ref().is_none_or(|grant| grant.state == GrantState::Active)
    }

    /// Whether an error is known already. The script's predicted problems do not count.
    fn is_refused(&self) -> bool {
        let Facts { standing, steps, .. } = &self.facts;
        standing.iter().any(Finding::is_refusal) || steps.findings.iter().any(Diagnostic::is_error)
    }
}

/// An execution without a result may have reverted, so even a workflow that seems done may not be.
fn unknown_past(status: &WorkflowStatus) -> Option<FailedRead> {
    if status.state.is_over() && status.state != State::Done {
        return None;
    }
    if status.may_be_unfinished {
        return Some(FailedRead::Progress);
    }
    let cause = status.unknown_result.as_ref()?;
    let matters = status.state == State::Done || status.latest().is_some_and(|last| last.ended == Ended::Unknown);
    matters.then(|| FailedRead::LastResult(cause.request()))
}

fn last_revert(status: &WorkflowStatus) -> Option<Finding> {
    let last = status.executions.first()?;
    if status.state != State::Active || last.ended != Ended::Reverted {
        return None;
    }
    let reason = last.reason.as_deref().unwrap_or("without saying why").to_owned();
    Some(Finding::LastRunReverted { due: last.due, reason })
}

async fn read_saved_state(network: &Network, found: &Registered) -> anyhow::Result<Option<String>> {
    if !found.options().state {
        return Ok(None);
    }
    let store = Store { registry: network.contracts.registry, session_key: found.workflow.sessionKey };
    Ok(saved_state::text(&saved_state::read(&network.rpc, network.block.hash, found.workflow.account, store).await?))
}
