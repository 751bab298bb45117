//! The check that replaces a full one while nothing changes.

use alloy::primitives::Address;
use ditto_chain::RpcError;

use super::calm::Calm;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::snapshot::Snapshot;
use crate::status::is_current;

/// What the result of a full check without problems depends on.
pub(super) struct Quiet {
    network: Network,
    calm: Calm,
    snapshot: Snapshot,
}

impl Quiet {
    /// `None` if the next check must be a full one anyway.
    pub(super) async fn after(
        network: Network,
        accounts: Vec<Address>,
        mut calm: Calm,
    ) -> Result<Option<Self>, RpcError> {
        if !calm.covers(&network.block) {
            return Ok(None);
        }
        let snapshot = Snapshot::take(&network, accounts, std::mem::take(&mut calm.steps)).await?;
        Ok(snapshot.map(|snapshot| Self { network, calm, snapshot }))
    }

    /// Whether that result is still valid at the latest block.
    pub(super) async fn lasts(&self) -> anyhow::Result<bool> {
        let Self { network, calm, snapshot } = self;
        let mut block = nodes::block(&network.rpc, At::Latest).await?;
        block.rules = network.block.rules.with_data_fee(&network.rpc, block.hash).await;
        Ok(is_current(&block) && calm.covers(&block) && snapshot.holds_at(network, &block).await?)
    }
}
