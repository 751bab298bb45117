//! Runs a published workflow's script, to find out whether its next run works and whether it has missed one.

use ditto_evaluator::internal::{Code, Diagnostic, rendered};
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::internal::RunOptions;
use ditto_workflow::registry::declared_calls;
use ditto_workflow::registry::triggers::Trigger;

use crate::chain::executions::Ended;
use crate::chain::grant::GrantState;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published;
use crate::chain::run_gas::RunGas;
use crate::model::state::State;
use crate::trial::attempt::Attempted;
use crate::trial::missed::Memory;
use crate::trial::overdue::{OverdueCheck, is_due, patience};
use crate::trial::{attempt, next_run};

/// A dry run would only repeat the last execution.
#[derive(Debug, thiserror::Error)]
#[error("no new event is due since its last execution")]
struct NothingDue;

/// The result of trying the next run.
#[derive(Clone)]
pub(super) struct Prediction {
    /// The errors that would stop it, or else what could not be checked.
    pub diagnostics: Vec<Diagnostic>,
    /// False if the try itself failed, for example at the endpoint.
    pub is_conclusive: bool,
    pub gas: Option<RunGas>,
}

/// Dry-runs the workflow now. If no run is due, the script receives the last event as an example.
pub(crate) async fn current_attempt(
    network: &Network,
    status: &WorkflowStatus,
    code: &[u8],
    nodes: &[RpcFlag],
) -> anyhow::Result<Attempted> {
    let owed = attempt::owed(network, status, nodes).await;
    let is_owed = owed.is_some();
    let mut tried = attempt::of_owed(network, &status.found, code, nodes, None, owed).await?;
    let explained = |problem| status.reverts.explain(problem, network.block.timestamp);
    tried.problems = tried.problems.into_iter().map(explained).collect();
    tried.attempt.problems = rendered(&tried.problems);
    if !is_owed {
        tried.attempt.tells = predicts_next_run(network, status, code, &tried).await?;
    }
    // The grant's state gives the reason, and the allowance may renew before the next run.
    let is_granted = status.grant.as_ref().is_none_or(|grant| grant.state == GrantState::Active);
    tried.attempt.tells &= tried.attempt.works || is_granted;
    Ok(tried)
}

/// Whether the next due run would end like this one, which is not due.
async fn predicts_next_run(
    network: &Network,
    status: &WorkflowStatus,
    code: &[u8],
    tried: &Attempted,
) -> anyhow::Result<bool> {
    let works = tried.attempt.works;
    let mut triggers = status.found.triggers().unwrap_or_default();
    triggers.retain(|trigger| !matches!(trigger, Trigger::Limit(_)));
    if triggers.iter().any(|trigger| matches!(trigger, Trigger::Event(_)))
        && let Some(published) = published::publication_time(network, &status.found).await
    {
        let is_due = is_due(network, status, published).await;
        let is_only_trigger = matches!(&triggers[..], [Trigger::Event(event)] if event.chain_id == network.rpc.chain());
        let has_succeeded = status.latest().is_some_and(|last| last.ended == Ended::Succeeded);
        let is_replay = has_succeeded && !is_due;
        // A list's funds and skipped items would be those of events that are handled.
        let misleads = !tried.keys.is_empty() || (is_only_trigger && !works);
        anyhow::ensure!(!(is_replay && misleads), NothingDue);
        return Ok(is_due);
    }
    if may_skip_later(status, tried)
        && let Some(published) = published::publication_time(network, &status.found).await
        && !is_due(network, status, published).await
    {
        return Ok(false);
    }
    let steps = declared_calls(code).and_then(Result::ok);
    let may_recover = !works && steps.is_some_and(|steps| next_run::may_recover(status, &steps));
    let budget_renews = tried.renews && status.waits_for_another_day(network);
    let is_disarmed = status.is_armed() == Some(false);
    Ok(tried.attempt.tells
        && !(may_recover || budget_renews || is_disarmed)
        && !next_run::is_past_last_run(network, status).await)
}

/// Whether the list has only failing items after a finished run. The next run skips them if it has others by then.
fn may_skip_later(status: &WorkflowStatus, tried: &Attempted) -> bool {
    let has_finished = status.unfinished.is_none() && status.last_success().is_some();
    let is_of_item = matches!(&tried.problems[..], [only] if matches!(only.code, Code::Reverts | Code::ReturnsFalse));
    has_finished && is_of_item && !tried.keys.is_empty() && RunOptions::of(&status.found.for_operators()).skip_failures
}

/// Whether a diagnostic says that the endpoint did not return the funds for a list.
pub(crate) fn has_unknown_funds(diagnostic: &Diagnostic) -> bool {
    diagnostic.code == Code::NotTried && diagnostic.values.contains_key("funds")
}

pub(super) async fn forecast(network: &Network, status: &WorkflowStatus, nodes: &[RpcFlag]) -> Prediction {
    let code = published::code(network, &status.found).await;
    let is_declared = code.as_ref().is_ok_and(|code| declared_calls(code).is_some());
    let tried = match code {
        Ok(code) => current_attempt(network, status, &code, nodes).await,
        Err(error) => Err(error),
    };
    let warnings = tried.iter().flat_map(|tried| &tried.warnings);
    let unknown_funds: Vec<Diagnostic> = warnings.filter(|warning| has_unknown_funds(warning)).cloned().collect();
    let is_conclusive = match &tried {
        Ok(tried) => tried.attempt.outcome != Outcome::ReadFailed.kind() && unknown_funds.is_empty(),
        Err(error) => error.is::<NothingDue>(),
    };
    let gas = tried.as_ref().ok().and_then(|tried| tried.gas);
    let diagnostics = match tried {
        Ok(tried) if tried.attempt.tells && tried.problems.is_empty() => unknown_funds,
        Ok(tried) if tried.attempt.tells => tried.problems,
        Err(error) if !is_declared => vec![Code::ScriptNotRun.note(format!("its script was not run: {error:#}"))],
        _ => Vec::new(),
    };
    Prediction { diagnostics, is_conclusive, gas }
}

/// Adds the problems of a run now, or else the last missed run. Says so if the script could not run.
pub(crate) async fn add_problems(network: &Network, status: &mut WorkflowStatus) {
    let Prediction { diagnostics: forecast, gas, .. } = forecast(network, status, &[]).await;
    status.run_gas = gas.or(status.run_gas);
    if forecast.iter().any(Diagnostic::is_error) {
        return status.add_hindrances(forecast);
    }
    status.diagnostics.extend(forecast);
    let missed = missed(network, status, &[]).await;
    status.add_hindrances(missed.map(|missed| missed.prefixed("it ")));
}

/// The last run that was due and would have acted, if nothing has executed since.
pub(crate) async fn missed(network: &Network, status: &WorkflowStatus, nodes: &[RpcFlag]) -> Option<Diagnostic> {
    // A paused or ended workflow is not expected to run.
    if !matches!(status.state, State::Active | State::Resting) {
        return None;
    }
    let published = crate::chain::published::publication_time(network, &status.found).await?;
    let check = OverdueCheck { network, nodes, patience: patience(network), published };
    Memory::default().overdue(&check, status).await
}
