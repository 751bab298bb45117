//! The package's plans for an account and its published workflows.

use alloy::primitives::{Address, U256};
use anyhow::{bail, ensure};
use ditto_chain::RpcError;
use ditto_evaluator::{Code, Diagnostic};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::policy;
use serde::Deserialize;

use super::description::Description;
use super::planned::Planned;
use crate::chain::account::NewAccount;
use crate::chain::network::{self, Network};
use crate::chain::published::{self, Registered};
use crate::chain::residence::Residence;
use crate::chain::{open_grants, revision};
use crate::model::amount::Amount;
use crate::model::manifest::ManifestError;
use crate::model::units::date;
use crate::send::closing::{self, Closing};
use crate::send::{onchain, prefetch, stopping};

#[derive(Deserialize)]
pub(super) struct Creation {
    owner: Address,
    #[serde(default)]
    salt: u64,
}

pub(super) async fn account(
    network: &Network,
    description: &Description,
    creation: Creation,
) -> anyhow::Result<Planned> {
    let Creation { owner, salt } = creation;
    let Some(factory) = description.account_factory else {
        bail!(ManifestError::new("network.accountFactory", "it is missing: write the network's file again"));
    };
    let module = network.contracts.validator_module;
    let salt = U256::from(salt).into();
    let new = NewAccount { factory, owner: non_zero("owner", owner)?, module, sessions: Vec::new(), salt };
    let (account, exists) = new.find(&network.rpc, network.block.hash).await?;
    let mut plan = Planned { account, from: owner, ..Planned::default() };
    if !exists {
        plan.upload(new.intent().into());
        plan.permits.push(format!("You create the account {account}, which {owner} owns."));
    }
    Ok(plan)
}

#[derive(Deserialize)]
pub(super) struct AccountParameters {
    account: Address,
    amount: Option<Amount>,
    /// The sender of a deposit, and the recipient of a withdrawal.
    from: Option<Address>,
    to: Option<Address>,
    #[serde(default, rename = "endGrants")]
    end_grants: bool,
}

pub(super) async fn deposit(network: &Network, parameters: AccountParameters) -> anyhow::Result<Planned> {
    let AccountParameters { account, amount, from, .. } = parameters;
    let value = amount.unwrap_or_default().0;
    ensure!(!value.is_zero(), ManifestError::new("amount", "write more than 0"));
    // Otherwise nobody may be able to withdraw it.
    onchain::check_account(network, account).await?;
    let mut plan = Planned::for_calls(network, account, &[], String::new()).await?;
    plan.deposit(network, value);
    Ok(Planned { from: from.unwrap_or(plan.from), ..plan })
}

pub(super) async fn withdraw(network: &Network, parameters: AccountParameters) -> anyhow::Result<Planned> {
    let AccountParameters { account, amount, to, .. } = parameters;
    let deposit = network::deposit(network, account).await?;
    let to = non_zero("to", to.unwrap_or(account))?;
    let value = amount.unwrap_or(Amount(deposit));
    let mut calls = Vec::new();
    if amount.is_some() || !deposit.is_zero() {
        let payment = vec![stopping::withdraw(network, deposit, to, value.0)?];
        calls = [revision::once(network, account, &policy::account::execute(&payment)).await?, payment].concat();
    }
    Planned::for_calls(network, account, &calls, format!("You withdraw {value} of the gas deposit to {to}.")).await
}

pub(super) async fn revoke(network: &Network, parameters: AccountParameters) -> anyhow::Result<Planned> {
    let AccountParameters { account, end_grants, .. } = parameters;
    let revocation = stopping::revoke(network, account).await?;
    if revocation.residence == Residence::Elsewhere
        && let Some(problem) = revocation.residence.warning()
    {
        bail!(ManifestError::new("account", problem));
    }
    let permit = "Operators can do nothing more for this account.".to_owned();
    let remains =
        Code::ApprovalRemains.warning("Token allowances that workflows gave stay, and so do vault workflows.");
    let plan = Planned::for_calls(network, account, &revocation.calls, permit).await?;
    Ok(with_grants(network, plan, None, end_grants, Some(remains)).await)
}

/// Adds the grants that a plan leaves unused. It ends the workflow `only`, or else all of the account's workflows.
async fn with_grants(
    network: &Network,
    mut plan: Planned,
    only: Option<WorkflowId>,
    end_grants: bool,
    warning: Option<Diagnostic>,
) -> Planned {
    let (mut grants, unread) = open_grants::or_warning(network, plan.account).await;
    open_grants::release(&mut grants, &|id| only.is_none_or(|only| only == id));
    let mut warnings = Vec::from_iter(warning);
    warnings.extend(plan.add_grants(&grants, end_grants));
    warnings.extend(unread);
    plan.with_warnings(warnings)
}

#[derive(Deserialize)]
pub(super) struct WorkflowParameters {
    id: WorkflowId,
    until: Option<u64>,
    #[serde(default, rename = "endGrants")]
    end_grants: bool,
}

pub(super) async fn pause(network: &Network, parameters: WorkflowParameters) -> anyhow::Result<Planned> {
    let WorkflowParameters { id, until, .. } = parameters;
    let found = find(network, id, false).await?;
    let pause = stopping::pause(network, &found, until).await?;
    let permit =
        format!("Operators cannot run workflow {id} until {}.", pause.until.map_or("you resume it".into(), date));
    let planned = Planned::for_calls(network, found.workflow.account, &pause.calls, permit).await?;
    Ok(Planned { details: serde_json::json!({ "isPaused": pause.is_unchanged }), ..planned })
}

pub(super) async fn resume(network: &Network, parameters: WorkflowParameters) -> anyhow::Result<Planned> {
    let WorkflowParameters { id, .. } = parameters;
    let found = find(network, id, false).await?;
    let permit = format!("Operators may run workflow {id} again, within its limits.");
    Planned::for_calls(network, found.workflow.account, &stopping::resume(network, &found).await?, permit).await
}

pub(super) async fn cancel(network: &Network, parameters: WorkflowParameters) -> anyhow::Result<Planned> {
    let WorkflowParameters { id, end_grants, .. } = parameters;
    let found = find(network, id, true).await?;
    let closing = Closing::with_editions(network, &found, network.clone().with_announced_editions()).await?;
    let calls = stopping::cancel(network, &found, &closing).await?;
    let plan = Planned::for_calls(network, found.workflow.account, &calls, format!("Workflow {id} ends.")).await?;
    let stays_open = closing.stays_open(network);
    let wait_seconds = if stays_open.is_some() { closing::in_flight_seconds(network) } else { 0 };
    let plan = Planned { details: serde_json::json!({ "waitSeconds": wait_seconds }), ..plan };
    Ok(with_grants(network, plan, Some(id), end_grants, stays_open).await)
}

/// Reads a workflow for a plan. `ends`: the plan cancels it. Any error but the endpoint's blames the key `id`.
async fn find(network: &Network, id: WorkflowId, ends: bool) -> anyhow::Result<Registered> {
    prefetch::workflow(network, id, ends).await;
    published::read(network, id).await.map_err(|error| {
        if error.is::<RpcError>() { error } else { ManifestError::new("id", error.to_string()).into() }
    })
}

pub(super) fn non_zero(key: &str, address: Address) -> Result<Address, ManifestError> {
    if address.is_zero() { Err(ManifestError::new(key, "write an address other than zero")) } else { Ok(address) }
}
