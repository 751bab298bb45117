//! The grants that an account can still redeem. A published grant is public, and outlives its workflow: every session
//! that may call the manager can redeem it, until the wallet ends it.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::Intent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{isInitializedCall, sessionKeysOfCall};
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::task::WorkflowId;
use futures::TryFutureExt;
use futures::future::try_join_all;
use serde_json::{Value, json};

use crate::chain::grant::{self, Allowance, GrantState};
use crate::chain::index;
use crate::chain::network::Network;
use crate::model::amount::Amount;
use crate::model::grant::{Grant, MANAGER, disableDelegationCall};
use crate::model::sentence;
use crate::model::tokens::Units;
use crate::system::PROGRAM;

#[derive(Clone, Debug)]
pub(crate) struct OpenGrant {
    pub grant: Grant,
    /// The workflows that use it, and are not cancelled, revoked or expired.
    pub workflows: Vec<WorkflowId>,
    /// `up to 10 USDC every day from wallet 0x3333…3333`.
    pub text: String,
}

/// The open grants in all of an account's publications, the oldest first.
pub(crate) async fn read_all(network: &Network, account: Address) -> anyhow::Result<Vec<OpenGrant>> {
    let Network { rpc, contracts, block, .. } = network;
    let keys = sessionKeysOfCall { account };
    let installed = isInitializedCall { account };
    let (has_manager, publications, keys, is_here) = futures::try_join!(
        grant::has_manager(rpc, block.hash).err_into(),
        index::from_state(network, account),
        rpc.call(contracts.validator_module, &keys, block.hash).err_into(),
        rpc.call(contracts.validator_module, &installed, block.hash).err_into()
    )?;
    if !has_manager {
        return Ok(Vec::new());
    }
    let published = try_join_all(publications.iter().map(|one| grant::published(network, &one.workflow))).await?;
    let mut distinct: Vec<(Grant, Vec<WorkflowId>)> = Vec::new();
    for (publication, redeemed) in publications.iter().zip(published) {
        let Some((grant, _)) = redeemed.filter(|(grant, _)| grant.delegation.delegate == account) else { continue };
        // Another network's sessions are unknown here.
        let is_revoked = is_here && !keys.contains(&publication.workflow.sessionKey);
        let is_expired = (1..block.timestamp).contains(&publication.workflow.validUntil.to());
        let user = (!publication.cancelled && !is_revoked && !is_expired).then_some(publication.id);
        let hash = grant.hash();
        match distinct.iter_mut().find(|(other, _)| other.hash() == hash) {
            Some((_, users)) => users.extend(user),
            None => distinct.push((grant, Vec::from_iter(user))),
        }
    }
    let open = try_join_all(distinct.into_iter().map(|(grant, users)| OpenGrant::read(network, grant, users))).await?;
    Ok(open.into_iter().flatten().collect())
}

/// As [`read_all`], for an action that must go on if that fails. It then returns no grants, and a warning.
pub(crate) async fn or_warning(network: &Network, account: Address) -> (Vec<OpenGrant>, Option<Diagnostic>) {
    match Box::pin(read_all(network, account)).await {
        Ok(grants) => (grants, None),
        Err(error) => {
            let unknown = Code::EndpointIncomplete.warning(format!("it is unknown which grants stay open ({error})"));
            (Vec::new(), Some(unknown.remedy(Join::Colon, "check the permissions in your wallet")))
        }
    }
}

/// Removes the workflows that are about to end from the grants' users.
pub(crate) fn release(grants: &mut [OpenGrant], ends: &dyn Fn(WorkflowId) -> bool) {
    for grant in grants {
        grant.workflows.retain(|id| !ends(*id));
    }
}

impl OpenGrant {
    /// Reads a grant; `None` if it is revoked, used up or expired. One that fails for another reason may work again.
    pub(crate) async fn read(
        network: &Network,
        grant: Grant,
        workflows: Vec<WorkflowId>,
    ) -> anyhow::Result<Option<Self>> {
        let Network { rpc, block, .. } = network;
        let mut units = Units::on(rpc.chain());
        let (found, ()) =
            futures::join!(grant::read(rpc, block.hash, &grant), units.learn(rpc, block.hash, grant.token));
        let Allowance { state, left, .. } = found?;
        let is_spent = state == GrantState::Active && left.is_zero() && grant.period_seconds.is_none();
        let is_expired = grant.expiry().is_some_and(|end| end <= block.timestamp);
        let text = sentence::grant(&grant, &units);
        Ok((state != GrantState::Revoked && !is_spent && !is_expired).then_some(Self { grant, workflows, text }))
    }

    pub(crate) fn wallet(&self) -> Address {
        self.grant.delegation.delegator
    }

    /// Whether no workflow needs it, and this sender can end it.
    pub(crate) fn can_end(&self, sender: Address) -> bool {
        self.workflows.is_empty() && self.wallet() == sender
    }

    /// The wallet's transaction that ends it.
    pub(crate) fn ending(&self) -> Intent {
        let data = disableDelegationCall { delegation: self.grant.delegation.clone() }.abi_encode().into();
        Intent { what: format!("end the permission to take {}", self.text), to: MANAGER, value: U256::ZERO, data }
    }

    pub(crate) fn warning(&self, flags: &str) -> Diagnostic {
        let open = format!("the permission to take {} is still open", self.text);
        let shared = "Any of this account's workflows with a grant can use it";
        let account = self.grant.delegation.delegate;
        let command = format!("`{PROGRAM} account end-grants --account {account}{flags}` ends it");
        let warning = match self.workflows.first() {
            Some(id) => Code::GrantOpen.warning(format!("{open}, for workflow {id}. {shared}")),
            None => Code::GrantOpen
                .warning(format!("{open}. {shared}"))
                .command(Join::Sentence, format!("{command}, and so does revoking it in the wallet"))
                .without_commands(Join::Sentence, "To end it, revoke it in the wallet"),
        };
        warning.with("used", !self.workflows.is_empty())
    }

    pub(crate) fn to_json(&self) -> Value {
        let Self { grant, workflows, text } = self;
        json!({
            "context": grant.context(), "wallet": self.wallet(), "token": grant.token, "allowance": Amount(grant.allowance),
            "period_seconds": grant.period_seconds, "expiry": grant.expiry(), "workflows": workflows, "text": text,
        })
    }
}
