//! Finds the factory of new accounts.

use alloy::primitives::{Address, B256};
use anyhow::ensure;
use ditto_announcement::Announcement;
use ditto_chain::released;

use crate::chain::network::Network;

/// Why a network has no factory that owners can trust.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoFactory {
    #[error("the network announces no account factory: name one with `--factory ADDRESS`")]
    NotAnnounced,
    #[error(
        "the announced account factory {0} does not have the code of any release, so its accounts may not be yours. Name one \
         that you trust with `--factory ADDRESS`"
    )]
    NotReleased(Address),
}

/// The network's account factory, if it has a release's code. Any error but [`NoFactory`] is a failed read.
pub(crate) async fn announced_factory(network: &Network) -> anyhow::Result<Address> {
    let Network { rpc, contracts, block, .. } = network;
    let announced = Announcement::at(rpc, contracts.attestation_center, block.hash).await?.addresses();
    let factory = announced.account_factory.ok_or(NoFactory::NotAnnounced)?;
    ensure!(is_released(network, factory).await?, NoFactory::NotReleased(factory));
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
