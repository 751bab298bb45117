//! Finds an owner's accounts and vaults. No contract lists them, so this queries the owner of each one that has
//! workflows.

use std::collections::BTreeSet;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolEvent};
use anyhow::Context;
use ditto_chain::{LogFilter, Request, Rpc, RpcError};
use ditto_executor::contracts::DittoEntryPoint::{
    DittoEntryPointRegisterWorkflow as Registered, getActiveWorkflowsCall, getAmountActiveWorkflowsCall,
};

use crate::chain::block::Block;
use crate::chain::index::publication_logs;
use crate::chain::logs::logs;
use crate::chain::network::Network;
use crate::chain::owners;
use crate::vaults::VaultRegistry;
use crate::vaults::runs::MAX_REQUESTS;

/// Workflows per page: 32 KB of an answer.
const PAGE: u64 = 500;

/// The active workflows of all vaults.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn active(registry: &VaultRegistry) -> anyhow::Result<Vec<(Address, U256)>> {
    let VaultRegistry { rpc, entry_point, block, .. } = registry;
    let count: u64 = rpc.call(*entry_point, &getAmountActiveWorkflowsCall {}, block.hash).await?.saturating_to();
    let step = usize::try_from(PAGE)?;
    let pages = (0..count).step_by(step).map(|from| {
        let page = getActiveWorkflowsCall { from: U256::from(from), to: U256::from(from + PAGE) };
        Request::call(*entry_point, &page.abi_encode(), block.hash)
    });
    let mut found = Vec::new();
    for answer in rpc.ask_all(pages.collect()).await {
        let page: Bytes = serde_json::from_str(answer?.get())?;
        let page = getActiveWorkflowsCall::abi_decode_returns(&page)?;
        found.extend(page.into_iter().map(|workflow| (workflow.vaultAddress, workflow.workflowId)));
    }
    Ok(found)
}

/// The vaults that belong to this address, and itself, if it has workflows at the entry point.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn vaults(registry: &VaultRegistry, owner: Address) -> anyhow::Result<Vec<Address>> {
    let mut all: BTreeSet<Address> = active(registry).await?.into_iter().map(|(vault, _)| vault).collect();
    // Vaults whose workflows have ended may still have money.
    let filter = LogFilter::new([registry.entry_point]).topic([Registered::SIGNATURE_HASH]);
    let registered = logs(&registry.rpc, &filter, (0, registry.block.number), MAX_REQUESTS).await;
    let registered = registered.context("the endpoint does not return the DittoEntryPoint's events")?;
    all.extend(registered.logs.iter().filter_map(|log| Some(Registered::decode_log(&log.inner).ok()?.vault)));
    Ok(owned_by(&registry.rpc, &registry.block, owner, all).await?)
}

/// The accounts with workflows in the registry that belong to this address, and itself, if it has some.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn accounts(network: &Network, owner: Address) -> anyhow::Result<Vec<Address>> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let filter = publication_logs(contracts.registry);
    let published = logs(rpc, &filter, (*first_block, block.number), MAX_REQUESTS).await;
    let published = published.context("the endpoint does not return the registry's events")?;
    let account = |log: &alloy::rpc::types::Log| log.topics().get(2).map(|topic| Address::from_word(*topic));
    let all: BTreeSet<Address> = published.logs.iter().filter_map(account).collect();
    Ok(owned_by(rpc, block, owner, all).await?)
}

/// Those of these contracts that name this address as their owner, and itself.
async fn owned_by(
    rpc: &Rpc,
    block: &Block,
    owner: Address,
    contracts: BTreeSet<Address>,
) -> Result<Vec<Address>, RpcError> {
    let contracts: Vec<Address> = contracts.into_iter().collect();
    let owners = owners::all(rpc, block.hash, &contracts).await?;
    let owned =
        contracts.into_iter().zip(owners).filter(|(contract, owners)| *contract == owner || owners.contains(&owner));
    Ok(owned.map(|(contract, _)| contract).collect())
}
