//! Finds a workflow's later versions among its account's publications.

use alloy::primitives::Address;

use crate::chain::index;
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};

/// The latest version with this session that is not cancelled.
pub(crate) async fn current(
    network: &Network,
    account: Address,
    session_key: Address,
) -> anyhow::Result<Option<Registered>> {
    let all = index::from_state(network, account).await?;
    let ids = all.iter().filter(|one| !one.cancelled && one.workflow.sessionKey == session_key).map(|one| one.id);
    let Some(id) = ids.max() else { return Ok(None) };
    Ok(Some(published::find(network, id).await?))
}
