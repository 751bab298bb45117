//! Warns in advance that funds will not cover a workflow's next payment, also before its first one is due.

use std::collections::BTreeSet;

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::RpcError;
use ditto_evaluator::{Code, Diagnostic, Join, Severity};
use ditto_sandbox_api::{Call, outcome};
use ditto_workflow::policy::account;

use super::failed_read::FailedRead;
use crate::chain::cost;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::items::{Ledger, Outcome};
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::chain::permissions::Permissions;
use crate::chain::published::Registered;
use crate::chain::read_error::rpc_cause;
use crate::chain::session_id::SessionId;
use crate::dry_run::payer::{self, Payer};
use crate::dry_run::script_run::ScriptResult;
use crate::model::erc20::{approveCall, balanceOfCall, transferCall, transferFromCall};
use crate::model::payments::script;
use crate::model::sentence::{self, Payments};
use crate::model::state::State;
use crate::status::summary::Summary;

/// Warns if the wallet or the account cannot cover the payment itself.
pub(super) async fn check_payment(
    network: &Network,
    status: &WorkflowStatus,
    summary: &Summary,
) -> Result<Option<Diagnostic>, RpcError> {
    let units = &summary.decoder.units;
    let warning = |lack: String| Code::LacksFunds.warning(format!("its next payment needs {lack}"));
    if let Some(grant) = status.grant.as_ref().filter(|grant| grant.balance < grant.per_run) {
        let [needed, has] = [grant.per_run, grant.balance].map(|amount| sentence::amount(grant.token, amount, units));
        return Ok(Some(
            warning(format!("{needed}, and the wallet has only {has}")).remedy(Join::Colon, "add funds to it"),
        ));
    }
    // The summary already has an active workflow's shortfall.
    if !summary.is_certain || status.state != State::Waiting {
        return Ok(None);
    }
    let Some(payments) = Payments::from_calls(&summary.calls) else { return Ok(None) };
    Ok(Payer::new(network, status).shortfall(&payments, units).await?.map(warning))
}

/// Refuses a sheet's script if the account cannot pay all rows, as its dry run would.
pub(super) async fn check_sheet(
    network: &Network,
    status: &WorkflowStatus,
    summary: &Summary,
    code: &[u8],
) -> Result<Option<Diagnostic>, RpcError> {
    let Some(sheet) = script::read(code) else { return Ok(None) };
    let calls = Vec::from_iter(sheet.rows.iter().map(|row| row.call(sheet.token)));
    let Some(payments) = Payments::from_calls(&calls) else { return Ok(None) };
    let mut units = summary.decoder.units.clone();
    units.learn(&network.rpc, network.block.hash, vec![sheet.token]).await;
    let lack = Payer::new(network, status).shortfall(&payments, &units).await?;
    Ok(lack.map(|lack| Code::LacksFunds.error(format!("the list needs {lack}"))))
}

/// The same for the open rows of a run that has begun.
pub(super) async fn check_open_rows(
    network: &Network,
    status: &WorkflowStatus,
    code: &[u8],
) -> Result<Option<Diagnostic>, FailedRead> {
    if !script::is_generated(code) {
        return Ok(None);
    }
    let ledger = Box::pin(Ledger::read(network, &status.found, 1)).await;
    let ledger = ledger.map_err(|error| FailedRead::Request(rpc_cause(&error)))?;
    let Some(run) = ledger.runs.iter().rfind(|run| run.first.is_some()) else { return Ok(None) };
    let calls = Vec::from_iter(run.with(Outcome::Open).flat_map(|row| row.calls.clone()));
    let Some(payments) = Payments::from_calls(&calls) else { return Ok(None) };
    let units = payer::units(&network.rpc, network.block.hash, &payments).await;
    let lack = Payer::new(network, status).shortfall(&payments, &units).await?;
    Ok(lack.map(|lack| Code::LacksFunds.error(format!("the open items need {lack}"))))
}

/// Warns if today's budget does not cover the calls of a script's last run.
pub(super) async fn check_budget(
    network: &Network,
    status: &WorkflowStatus,
    summary: &Summary,
) -> Result<Option<Diagnostic>, RpcError> {
    let session = SessionId::from(&status.found.workflow);
    let permissions = Permissions::read(network, session, summary.decoder.clone()).await?;
    // Calls that an unspent budget would refuse too have another problem.
    let spent = permissions.refusal(&summary.calls, None).today.filter(|refusal| refusal.code == Code::BudgetSpent);
    Ok(spent.map(|spent| spent.with_severity(Severity::Warning)))
}

/// Estimates whether the payer can cover the gas of a run that cannot be simulated, such as one whose grant has yet to renew.
pub(super) fn check_gas(network: &Network, status: &WorkflowStatus, summary: &Summary) -> Option<Diagnostic> {
    let call_gas = match status.grant {
        Some(_) => cost::granted_transfer_gas(&network.block, status.counted() == 0),
        None => cost::LEAST_CALL_GAS,
    };
    let prefund = status.found.prefund(&network.block, call_gas, &account::execute(&summary.calls));
    let lack = status.found.lacks_prefund(network, prefund.max(status.run_wei))?;
    Some(lack.with_severity(Severity::Warning))
}

/// The present balances on which a good dry run depends: the funds for gas, the ether, and the tokens that its calls spend.
/// A dry run has clients of its own, so only these reads make a watcher's quiet checks notice a change.
pub(super) async fn balances(
    network: &Network,
    found: &Registered,
    attempted: &ScriptResult,
) -> Result<Vec<U256>, RpcError> {
    let calls = match &attempted.attempt.outcome {
        outcome::Outcome::Calls(calls) if attempted.problems.is_empty() => calls,
        _ => return Ok(Vec::new()),
    };
    let holder = |call: &Call| {
        if call.data.starts_with(&transferCall::SELECTOR) || call.data.starts_with(&approveCall::SELECTOR) {
            return Some(found.workflow.account);
        }
        transferFromCall::abi_decode(&call.data).ok().map(|transfer| transfer.from)
    };
    let spent = BTreeSet::from_iter(calls.iter().filter_map(|call| Some((Address::from(call.to), holder(call)?))));
    let mut balances = vec![found.funds(), found.balance];
    for (token, account) in spent {
        let balance = optional(network.rpc.call(token, &balanceOfCall { account }, network.block.hash).await)?;
        balances.push(balance.unwrap_or_default());
    }
    Ok(balances)
}
