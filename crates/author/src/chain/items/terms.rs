//! The policy and the limits under which a version ran. An edit replaces them, so those of earlier versions are in logs.

use alloy::primitives::B256;
use alloy::sol_types::SolEvent;
use anyhow::Context;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    Limits, LimitsRemoved, SessionEnabled, SessionLimited, limitsOfCall,
};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::policy::Policy;

use super::ledger::Ledger;
use crate::chain::index::MAX_REQUESTS;
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::{block_search, logs, residence};

pub(crate) struct Terms {
    pub policy: Policy,
    pub limits: Limits,
}

impl Terms {
    /// The session's present terms, if it has a policy.
    pub(crate) async fn present(network: &Network, found: &Registered) -> anyhow::Result<Option<Self>> {
        let Some(policy) = found.policy.clone() else { return Ok(None) };
        let request = limitsOfCall { account: found.workflow.account, sessionKey: found.workflow.sessionKey };
        let limits = network.rpc.call(network.contracts.validator_module, &request, network.block.hash).await?;
        Ok(Some(Self { policy, limits }))
    }

    /// The last terms that a version of this workflow had.
    pub(crate) async fn for_version(
        network: &Network,
        found: &Registered,
        ledger: &Ledger,
        version: WorkflowId,
    ) -> anyhow::Result<Self> {
        let unknown = || format!("the endpoint does not serve the logs with the limits of workflow {version}");
        let present = Self::present(network, found).await?;
        let is_unlimited = present.as_ref().is_none_or(|terms| terms.limits.rules.is_empty());
        let last_block = match (ledger.lineage.end(network, version).await.with_context(unknown)?, present) {
            (None, Some(present)) => return Ok(present),
            (None, None) => network.block.number,
            (Some(end), _) => block_search::after(network, end - 1).await.with_context(unknown)?.saturating_sub(1),
        };
        let modules = residence::modules(network).await.with_context(unknown)?;
        let last = async |events: &[B256]| {
            let filter = logs::session_events(&modules, events, found.workflow.account, found.workflow.sessionKey);
            logs::last(network, &filter, last_block, MAX_REQUESTS).await
        };
        let enabled = last(&[SessionEnabled::SIGNATURE_HASH]).await?.with_context(unknown)?;
        let session = SessionEnabled::decode_log_data(enabled.data())?.session;
        let policy = published::policy_of(network, session.policyHash).await?.with_context(unknown)?;
        let limits = match last(&[SessionLimited::SIGNATURE_HASH, LimitsRemoved::SIGNATURE_HASH]).await? {
            Some(log) if log.topic0() == Some(&SessionLimited::SIGNATURE_HASH) => {
                SessionLimited::decode_log_data(log.data())?.limits
            }
            None if !is_unlimited => anyhow::bail!(unknown()),
            _ => Limits { rules: Vec::new(), budgets: Vec::new() },
        };
        Ok(Self { policy, limits })
    }
}
