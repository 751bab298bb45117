//! Signs that an active workflow does not work, although its session, policy and funds are in order.

use ditto_workflow::registry::declared_calls;
use ditto_workflow::registry::triggers::Trigger;

use crate::chain::executions::Ended;
use crate::chain::grant::GrantState;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published;
use crate::model::outcome::Attempt;
use crate::model::state::State;
use crate::trial::missed::Memory;
use crate::trial::overdue::{OverdueCheck, is_due, patience};
use crate::trial::{attempt, next_run};

/// Dry-runs the workflow now. If no run is due, the script receives the last event as an example.
pub(crate) async fn current_attempt(
    network: &Network,
    status: &WorkflowStatus,
    code: &[u8],
    nodes: &[RpcFlag],
) -> anyhow::Result<Attempt> {
    let owed = attempt::owed(network, status, nodes).await;
    let is_owed = owed.is_some();
    let (mut attempt, renews) = attempt::of_owed(network, &status.found, code, nodes, None, owed).await?;
    if is_owed {
        // The grant's state gives the reason.
        attempt.tells &= attempt.works || status.grant.as_ref().is_none_or(|grant| grant.state == GrantState::Active);
        return Ok(attempt);
    }
    attempt.tells &= !(renews && status.waits_for_another_day(network));
    attempt.tells &= status.is_armed() != Some(false);
    let steps = declared_calls(code).and_then(Result::ok);
    attempt.tells &= attempt.works || !steps.is_some_and(|steps| next_run::may_recover(status, &steps));
    attempt.tells &= !next_run::is_past_last_run(network, status).await;
    let mut triggers = status.found.triggers().unwrap_or_default();
    triggers.retain(|trigger| !matches!(trigger, Trigger::Limit(_)));
    if triggers.iter().any(|trigger| matches!(trigger, Trigger::Event(_)))
        && let Some(published) = crate::chain::published::publication_time(network, &status.found).await
    {
        attempt.tells = is_due(network, status, published).await;
        let is_only_trigger = matches!(&triggers[..], [Trigger::Event(event)] if event.chain_id == network.rpc.chain());
        let has_succeeded = status.latest().is_some_and(|last| last.ended == Ended::Succeeded);
        let is_replay = is_only_trigger && has_succeeded && !attempt.tells;
        anyhow::ensure!(attempt.works || !is_replay, "no new event is due since its last execution");
    }
    // The grant's state gives the reason, and the allowance may renew before the next run.
    attempt.tells &= attempt.works || status.grant.as_ref().is_none_or(|grant| grant.state == GrantState::Active);
    Ok(attempt)
}

/// The problems of a run now, or else the last missed run.
pub(crate) async fn dry_run(network: &Network, status: &WorkflowStatus) -> Vec<String> {
    if let Ok(code) = published::code(network, &status.found).await
        && let Ok(attempt) = current_attempt(network, status, &code, &[]).await
        && attempt.tells
        && !attempt.problems.is_empty()
    {
        return attempt.problems;
    }
    missed(network, status, &[]).await.map(|missed| format!("it {missed}")).into_iter().collect()
}

/// The last run that was due and would have acted, if nothing has executed since.
pub(crate) async fn missed(network: &Network, status: &WorkflowStatus, nodes: &[RpcFlag]) -> Option<String> {
    // A paused or ended workflow is not expected to run.
    if !matches!(status.state, State::Active | State::Resting) {
        return None;
    }
    let published = crate::chain::published::publication_time(network, &status.found).await?;
    let check = OverdueCheck { network, nodes, patience: patience(network), published };
    Memory::default().missed(&check, status).await
}
