//! Workflows that a vault or an account has at a `DittoEntryPoint`. They have no session, so a revocation does not end
//! them.

use alloy::primitives::{Address, B256, U256};
use alloy::sol;
use ditto_chain::{Rpc, RpcError};

use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::model::decoder::Decoder;
use crate::system::PROGRAM;
use crate::vaults::{VaultRegistry, VaultWorkflow};

sol! {
    /// Vaults name their `DittoEntryPoint`.
    function dittoEntryPoint() external view returns (address);
}

/// The `DittoEntryPoint` that a vault names as its own; `None` if it is no vault. Accounts name none, although they may
/// have workflows at one.
pub(crate) async fn entry_point_of(rpc: &Rpc, vault: Address, block: B256) -> Result<Option<Address>, RpcError> {
    let answer = optional(rpc.call(vault, &dittoEntryPointCall {}, block).await)?;
    // Some accounts return zero for every call.
    Ok(answer.filter(|address| !address.is_zero()))
}

/// The account's active workflows there. `None` if neither the vault nor the network's file names the `DittoEntryPoint`.
pub(crate) async fn active(
    network: &Network,
    flags: &NetworkFlags,
    account: Address,
) -> anyhow::Result<Option<Vec<VaultWorkflow>>> {
    let of_vault = entry_point_of(&network.rpc, account, network.block.hash).await?;
    let Some(entry_point) = of_vault.or_else(|| flags.entry_point()) else { return Ok(None) };
    let Some(chain) = network.chains.get(&network.rpc.chain()) else { return Ok(None) };
    let registry = VaultRegistry::open(chain, entry_point).await?;
    let vaults = registry.read_active(&[account], &mut Decoder::standard()).await?;
    Ok(Some(vaults.into_iter().flat_map(|vault| vault.workflows).collect()))
}

/// A warning that they keep running, and how to end them; `None` if there are none. `ids`: the active ones, if known.
#[must_use]
pub(crate) fn warning(ids: Option<&[U256]>) -> Option<String> {
    let Some(ids) = ids else {
        return Some(format!(
            "If it is a vault, or has scheduled workflows at a DittoEntryPoint, these still run and pay: its owner ends each \
             with `cancel(id)` (docs/workflows/vaults.md), and `{PROGRAM} list --owner ADDRESS` shows them."
        ));
    };
    let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
    (!ids.is_empty()).then(|| {
        format!(
            "Its workflows at a DittoEntryPoint still run, and it pays for them: {}. Its owner ends each with `cancel(id)` \
             (docs/workflows/vaults.md).",
            ids.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_workflows_are_named() {
        assert!(warning(Some(&[U256::ONE, U256::from(7)])).unwrap().contains("pays for them: 1, 7. "));
        assert_eq!(warning(Some(&[])), None);
        assert!(warning(None).unwrap().starts_with("If it is a vault"));
    }
}
