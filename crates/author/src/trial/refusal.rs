//! Finds out, without running a script, why operators refuse the runs of a published workflow.

use alloy::primitives::U256;
use ditto_sandbox_api::Call;
use ditto_workflow::internal::with_margin;
use ditto_workflow::policy::Breach;

use crate::chain::grant::GrantState;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::permissions::{Permissions, Refusal};
use crate::chain::{cost, published};
use crate::model::decoder::Decoder;
use crate::trial::operation::{self, TrialContext};
use crate::trial::overdue::{OverdueCheck, due_at, patience};
use crate::trial::{next_run, verdict};

/// Checks the declared calls, or else the smallest operation, against the policy and the session's limits. With
/// `is_tried` it also tries the calls on the chain.
pub(super) async fn of(
    network: &Network,
    status: &WorkflowStatus,
    steps: &[Call],
    is_tried: bool,
    known: &Decoder,
) -> Option<String> {
    let (Network { rpc, block, contracts, .. }, found) = (network, &status.found);
    let policy = found.policy.as_ref()?;
    let refused = |breach: Breach| {
        Some(format!(
            "the policy refuses its calls: {}. Correct the policy, and publish again",
            verdict::in_words(&breach, known)
        ))
    };
    if let Err(breach) = policy.check(steps, &[]) {
        return refused(breach);
    }
    // Skip the simulation if another problem or an inactive grant already explains the failure.
    let is_granted = status.grant.as_ref().is_none_or(|grant| grant.state == GrantState::Active);
    let is_tried =
        is_tried && is_granted && !published::is_failing(status.state, &status.hindrances) && !steps.is_empty();
    let context = TrialContext {
        rpc,
        block: block.hash,
        time: block.timestamp,
        gas: block.rules.storage.trial_gas(),
        latest: block.timestamp.saturating_add(network.under_way_seconds().unwrap_or_default()),
        contracts: Some(*contracts),
        account: found.workflow.account,
    };
    let trial = if is_tried { Some(operation::trial(&context, steps, known).await.trial) } else { None };
    let gas = trial.as_ref().and_then(|trial| trial.gas);
    if let Some(gas) = gas.map(with_margin).filter(|gas| u128::from(*gas) > policy.maxCallGas) {
        return refused(Breach::Gas { gas, cap: policy.maxCallGas });
    }

    let session = (found.workflow.account, found.workflow.sessionKey);
    let permissions = Permissions::read(network, session, known.clone()).await.ok()?;
    let calls = steps.iter().map(|call| (call.to.into(), U256::from_be_bytes(call.value), &call.data[..]));
    let Refusal { today, on_any_day } = permissions.refusal(block, found, calls, gas.or(Some(cost::LEAST_CALL_GAS)));
    if on_any_day.is_some() {
        return on_any_day;
    }
    let trial = trial?;
    if today.is_some() && !status.waits_for_another_day(network) {
        return today;
    }
    let revert = (trial.works == Some(false)).then_some(trial.explanation);
    if revert.is_some() && !next_run::may_recover(status, steps) {
        return revert;
    }
    // The budget renews, and this revert may end, before the next run. So they count only once a run is overdue.
    let now = today.or(revert)?;
    let published = published::publication_time(network, found).await?;
    let overdue = OverdueCheck { network, nodes: &[], patience: patience(network), published };
    due_at(&overdue, status, &mut None).await.map(|_| now)
}
