//! `workflow list --owner`: everything that an owner pays for, with one command. These are the workflows that the
//! owner's accounts have published, and the vaults.

use alloy::primitives::Address;
use ditto_chain::{ChainConfig, RpcUrl};
use ditto_executor::contracts::DittoEntryPoint::protocolFeesCall;
use ditto_executor::entry_point_at;

use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::model::decoder::Decoder;
use crate::model::tokens::Units;
use crate::vaults::scheduled::entry_point_of;
use crate::vaults::{VaultRegistry, Vaults, owned};

/// The sources of workflows: a network's registry, a `DittoEntryPoint`, or both.
pub(crate) struct Sources {
    pub network: Option<Network>,
    pub entry_point: Option<VaultRegistry>,
}

impl Sources {
    /// Opens the sources that the flags name. A `DittoEntryPoint` address may be given instead of the network's
    /// contract.
    ///
    /// # Errors
    /// When a setting is missing. The error explains how to provide it.
    pub(crate) async fn find(flags: &NetworkFlags, entry_point: Option<Address>) -> anyhow::Result<Self> {
        if let Some(entry_point) = lone_entry_point(flags).await? {
            return Ok(Self { network: None, entry_point: Some(entry_point) });
        }
        let network = flags.open().await?;
        let entry_point = match entry_point.or_else(|| flags.entry_point()) {
            Some(address) => Some(VaultRegistry::open(&network.chains[&network.rpc.chain()], address).await?),
            None => None,
        };
        Ok(Self { network: Some(network), entry_point })
    }

    /// Whether this address is a vault in these sources. If the flags name no `DittoEntryPoint`, the vault's own is
    /// used.
    pub(crate) async fn has_vault(&mut self, address: Address) -> anyhow::Result<bool> {
        let (rpc, block) = match (&self.entry_point, &self.network) {
            (Some(registry), _) => (&registry.rpc, registry.block.hash),
            (None, Some(network)) => (&network.rpc, network.block.hash),
            (None, None) => return Ok(false),
        };
        let Some(named) = entry_point_of(rpc, address, block).await? else { return Ok(false) };
        if self.entry_point.is_none()
            && let Some(network) = &self.network
            && let Some(endpoints) = network.chains.get(&network.rpc.chain())
            // Any contract may name an address. Only a real entry point has fees.
            && optional(network.rpc.call(named, &protocolFeesCall {}, block).await)?.is_some()
        {
            self.entry_point = Some(VaultRegistry::open(endpoints, named).await?);
        }
        Ok(self.entry_point.as_ref().is_some_and(|registry| registry.entry_point == named))
    }

    /// The accounts with published workflows that belong to this address, and the vaults.
    ///
    /// # Errors
    /// When an endpoint does not respond.
    pub(crate) async fn owned_by(&self, owner: Address) -> anyhow::Result<(Vec<Address>, Vec<Address>)> {
        let accounts = match &self.network {
            Some(network) => owned::accounts(network, owner).await?,
            None => Vec::new(),
        };
        let vaults = match &self.entry_point {
            Some(registry) => owned::vaults(registry, owner).await?,
            None => Vec::new(),
        };
        Ok((accounts, vaults))
    }

    /// A message that this address owns nothing, naming the sources searched.
    #[must_use]
    pub(crate) fn owns_nothing(&self, owner: Address) -> String {
        nothing(owner, self.network.is_some(), self.entry_point.as_ref().map(|registry| registry.entry_point))
    }

    /// Reads vaults; `None` without a `DittoEntryPoint`. Programs read amounts in the smallest unit.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn vaults(&self, vaults: &[Address], for_programs: bool) -> anyhow::Result<Option<Vaults>> {
        let Some(registry) = &self.entry_point else { return Ok(None) };
        let mut decoder = Decoder::standard();
        if !for_programs {
            decoder.units = Units::on(registry.rpc.chain());
        }
        registry.read(vaults, &mut decoder).await.map(Some)
    }
}

/// The `DittoEntryPoint`, if its address was given instead of the network's contract.
///
/// # Errors
/// When the endpoint stops answering.
pub(crate) async fn lone_entry_point(flags: &NetworkFlags) -> anyhow::Result<Option<VaultRegistry>> {
    let (Some(node), Some(contract)) = (&flags.node_url, flags.contract()) else { return Ok(None) };
    let node = RpcUrl::from(node.as_str());
    // If the node does not respond, opening the network reports it.
    let Ok(Some(_chain)) = entry_point_at::<anyhow::Error>(&node, contract).await else { return Ok(None) };
    VaultRegistry::open(&ChainConfig::new(vec![node]), contract).await.map(Some)
}

/// A message that an address owns nothing in the sources searched: the registry, and a `DittoEntryPoint`.
fn nothing(owner: Address, has_registry: bool, entry_point: Option<Address>) -> String {
    let workflows = "accounts with published workflows in this network";
    match (has_registry, entry_point) {
        (true, Some(entry_point)) => {
            format!(
                "{owner} has no {workflows}, and no vaults at the DittoEntryPoint {entry_point}. Is it the right address?"
            )
        }
        (false, Some(entry_point)) => {
            format!("{owner} has no vaults or workflows at the DittoEntryPoint {entry_point}. Is it the right address?")
        }
        (_, None) => format!(
            "{owner} has no {workflows}. Is it the right address? To find its vaults, name their DittoEntryPoint with \
             `--entry-point ADDRESS`"
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_result_names_the_sources_searched() {
        let (owner, entry_point) = (Address::repeat_byte(1), Address::repeat_byte(2));
        let text = nothing(owner, false, Some(entry_point));
        assert!(text.contains(&owner.to_string()) && text.contains(&entry_point.to_string()), "{text}");
        assert!(nothing(owner, true, Some(entry_point)).contains("no vaults at"));
        assert!(nothing(owner, true, None).contains("--entry-point"));
    }
}
