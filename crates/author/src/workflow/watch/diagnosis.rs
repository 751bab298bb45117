//! Signs that an active workflow does not work, although its session, policy and funds are in order.

use super::executions::Ended;
use super::inspect::WorkflowStatus;
use super::network::Network;
use super::overdue::{Memory, OverdueCheck, patience};
use super::state::State;
use super::{attempt, recent};
use crate::workflow::nodes::RpcFlag;

/// Reports that the latest execution reverted.
pub(crate) fn last_revert(status: &WorkflowStatus) -> Option<String> {
    let last =
        status.executions.first().filter(|last| status.state == State::Active && last.ended == Ended::Reverted)?;
    Some(format!("its last execution reverted: {}", last.reason.as_deref().unwrap_or("without saying why")))
}

/// The problems of a run now, or else the last missed run.
pub(crate) async fn dry_run(network: &Network, status: &WorkflowStatus) -> Vec<String> {
    if let Ok(code) = attempt::code(network, &status.found).await
        && let Ok(attempt) = attempt::attempt(network, &status.found, &code, &[], None).await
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
    let published = recent::published(network, &status.found).await?;
    let check = OverdueCheck { network, nodes, patience: patience(network), published };
    Memory::default().missed(&check, status).await
}
