//! Finds the factory of new accounts.

use alloy::primitives::{Address, B256};
use anyhow::{Context, ensure};
use ditto_announcement::Announcement;
use ditto_chain::released;

use crate::chain::network::Network;

/// The network's account factory, if it has a release's code.
pub(crate) async fn announced_factory(network: &Network) -> anyhow::Result<Address> {
    let Network { rpc, contracts, block, .. } = network;
    let announced = Announcement::at(rpc, contracts.attestation_center, block.hash).await?.addresses();
    let factory = announced
        .account_factory
        .context("the network announces no account factory: name one with `--factory ADDRESS`")?;
    ensure!(
        is_released(network, factory).await?,
        "the announced account factory {factory} does not have the code of any release, so its accounts may not be \
                 yours. Name one that you trust with `--factory ADDRESS`"
    );
    Ok(factory)
}

/// Whether a factory, and the account that it clones, have a release's code. Each has one immutable, and no storage that
/// matters.
async fn is_released(network: &Network, factory: Address) -> anyhow::Result<bool> {
    let immutable = async |name, address| {
        let mut values = released(&network.rpc, name, address, network.block.hash).await?.unwrap_or_default();
        values.dedup();
        anyhow::Ok(<[B256; 1]>::try_from(values).ok().map(|[value]| Address::from_word(value)))
    };
    let Some(implementation) = immutable("DittoAccountFactory", factory).await? else { return Ok(false) };
    Ok(immutable("DittoAccount", implementation).await? == Some(network.contracts.entry_point))
}
