//! Finds a workflow's later versions among its account's publications.

use alloy::primitives::Address;

use crate::chain::index;
use crate::chain::network::Network;
use crate::chain::published::{self, Found};

/// The latest version with this session that is not cancelled.
pub async fn current(network: &Network, account: Address, session_key: Address) -> anyhow::Result<Option<Found>> {
    let all = index::from_state(network, account).await?;
    let ids = all.iter().filter(|one| !one.cancelled && one.workflow.sessionKey == session_key).map(|one| one.id);
    let Some(id) = ids.max() else { return Ok(None) };
    Ok(Some(published::find(network, id).await?))
}

/// Whether a later version has taken over the run with this due time, in Unix seconds.
pub async fn is_taken_over(network: &Network, found: &Found, due: u64) -> anyhow::Result<bool> {
    let all = index::from_state(network, found.workflow.account).await?;
    Ok(all.into_iter().any(|one| {
        let later = ditto_workflow::registry::Workflow::new(one.id, one.workflow, 0);
        let since = later.takeover().and_then(|takeover| takeover.due_since);
        later.replaces().contains(&found.id) && since.is_some_and(|since| since <= due)
    }))
}
