//! Warns in advance that funds will not cover a workflow's next payment, also before its first one is due.

use alloy::primitives::U256;
use ditto_chain::RpcError;
use ditto_evaluator::internal::{Code, Diagnostic, Join, Severity};
use ditto_workflow::policy::account;

use crate::chain::cost;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::model::sentence::{self, Payments};
use crate::model::state::State;
use crate::trial::summary::{self, Summary};

/// What the wallet or the account lacks for the payment itself.
pub(super) async fn of_payment(
    network: &Network,
    status: &WorkflowStatus,
    summary: &Summary,
) -> Result<Option<Diagnostic>, RpcError> {
    let units = &summary.known.units;
    let warning = |lack: String| Code::LacksFunds.warning(format!("its next payment needs {lack}"));
    if let Some(grant) = status.grant.as_ref().filter(|grant| grant.balance < grant.per_run) {
        let [needed, has] = [grant.per_run, grant.balance].map(|amount| sentence::amount(grant.token, amount, units));
        return Ok(Some(
            warning(format!("{needed}, and the wallet has only {has}")).remedy(Join::Colon, "add funds to it"),
        ));
    }
    // The summary has an active workflow's shortfall.
    let payments = Payments::of(&summary.calls).filter(|_| summary.is_certain && status.state == State::Waiting);
    let Some(payments) = payments else { return Ok(None) };
    let found = &status.found;
    let for_gas = if found.paymaster.is_some() { U256::ZERO } else { status.prefund.saturating_sub(found.deposit) };
    let lack = summary::shortfall(
        (&network.rpc, network.block.hash),
        (found.workflow.account, for_gas),
        status.grant.as_ref(),
        &payments,
        units,
    );
    Ok(lack.await?.map(warning))
}

/// An estimate for a run that cannot be tried, such as one whose grant has yet to renew.
pub(super) fn of_gas(network: &Network, status: &WorkflowStatus, summary: &Summary) -> Option<Diagnostic> {
    let call_gas = match status.grant {
        Some(_) => cost::granted_transfer_gas(&network.block, status.counted() == 0),
        None => cost::LEAST_CALL_GAS,
    };
    let prefund = status.found.prefund(&network.block, call_gas, &account::execute(&summary.calls));
    let lack = status.found.lacks_prefund(network, prefund.max(status.run_wei))?;
    Some(lack.with_severity(Severity::Warning))
}
