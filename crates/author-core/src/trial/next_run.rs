//! Decides whether the chain's present state predicts a workflow's next run. All views use these rules.

use alloy::sol_types::SolCall;
use ditto_sandbox_api::Call;

use crate::chain::executions::Ended;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::{holding, published};
use crate::model::erc20::transferFromCall;
use crate::model::sentence::Payments;
use crate::model::state::State;
use crate::trial::overdue;

/// Whether it is active, and the clock alone makes it due.
pub(super) fn is_scheduled(status: &WorkflowStatus) -> bool {
    status.state == State::Active && status.found.for_operators().chains().next().is_none() && !has_feed_trigger(status)
}

/// Whether a run is scheduled, or the triggers on the chain fire now. Until they do, the funds may still arrive.
pub(super) async fn is_expected(network: &Network, status: &WorkflowStatus) -> bool {
    if is_scheduled(status) {
        return !is_past_last_run(network, status).await;
    }
    let Network { rpc, block, .. } = network;
    let workflow = status.found.for_operators();
    if status.state != State::Active || status.is_armed() == Some(false) || has_feed_trigger(status) {
        return false;
    }
    if workflow.events().next().is_some() {
        return is_due(network, status).await;
    }
    for (_, condition) in workflow.conditions() {
        if condition.chain_id != rpc.chain() || holding::compared(rpc, block, condition, None).await.holds != Some(true)
        {
            return false;
        }
    }
    true
}

/// Whether its schedule has no due time left before `valid_until`, and no run is owed.
pub async fn is_past_last_run(network: &Network, status: &WorkflowStatus) -> bool {
    ends_within(network, status, 0) && !is_due(network, status).await
}

/// Whether `count` or `valid_until` leaves it no more than this many due times.
pub fn ends_within(network: &Network, status: &WorkflowStatus, runs: u16) -> bool {
    let count = status.found.limit().count;
    let has_end = is_scheduled(status) && network.schedule.is_some() && status.found.window().1 != 0;
    (count > 0 && count.saturating_sub(status.counted()) <= u64::from(runs))
        || (has_end && status.next(network, usize::from(runs) + 1).len() <= usize::from(runs))
}

/// Whether a revert of its steps may end by itself before the next run. Contracts often refuse a call for some time
/// after it has succeeded. Tokens do not.
pub fn may_recover(status: &WorkflowStatus, steps: &[Call]) -> bool {
    let only_pays =
        Payments::of(steps).is_some() || steps.iter().all(|call| call.data.starts_with(&transferFromCall::SELECTOR));
    is_scheduled(status) && !only_pays && status.latest().is_some_and(|last| last.ended == Ended::Succeeded)
}

fn has_feed_trigger(status: &WorkflowStatus) -> bool {
    !status.found.options().feed_triggers.is_empty()
}

async fn is_due(network: &Network, status: &WorkflowStatus) -> bool {
    let Some(published) = published::publication_time(network, &status.found).await else { return false };
    overdue::is_due(network, status, published).await
}
