//! Which network executes for an account. A successor shares the registry, so both networks list the same workflows.

use alloy::primitives::Address;
use ditto_chain::RpcError;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    isInitializedCall, predecessorCall, sessionKeysOfCall,
};
use ditto_evaluator::predecessors;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::owners::optional;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Residence {
    Here,
    /// It uses this module, of the network that this one succeeds.
    Predecessor(Address),
    /// It has moved to a successor, or uses no module.
    Elsewhere,
}

impl Residence {
    pub(crate) async fn read(network: &Network, account: Address) -> Result<Self, RpcError> {
        let rpc = &network.rpc;
        let block = network.block.hash;
        let module = network.contracts.validator_module;
        let uses = async |module| rpc.call(module, &isInitializedCall { account }, block).await;
        let old = optional(rpc.call(module, &predecessorCall {}, block).await)?.unwrap_or_default();
        if !old.is_zero() && uses(old).await? {
            return Ok(Self::Predecessor(old));
        }
        Ok(if uses(module).await? { Self::Here } else { Self::Elsewhere })
    }

    /// The number of the account's sessions at the preceding network's module; zero unless it still uses that.
    pub(crate) async fn old_sessions(self, network: &Network, account: Address) -> Result<usize, RpcError> {
        let Self::Predecessor(old) = self else { return Ok(0) };
        let keys = network.rpc.call(old, &sessionKeysOfCall { account }, network.block.hash).await?;
        Ok(keys.len())
    }

    /// Why this network's sessions do not show whether the account's workflows run.
    pub(crate) fn warning(self) -> Option<&'static str> {
        match self {
            Self::Here => None,
            Self::Predecessor(_) => {
                Some("the account has not moved here, so its workflows run on the preceding network: name that one")
            }
            Self::Elsewhere => Some(
                "the account does not use this network's module. If it has moved to a successor, its workflows run there: \
                 name that network",
            ),
        }
    }
}

/// The network's module, followed by those of the networks that it succeeds.
pub(crate) async fn modules(network: &Network) -> Result<Vec<Address>, RpcError> {
    let Network { rpc, contracts, block, .. } = network;
    let predecessor = |module| async move { optional(rpc.call(module, &predecessorCall {}, block.hash).await) };
    let mut modules =
        cache::once(network, Key::Modules, Box::pin(predecessors(contracts.validator_module, predecessor))).await?;
    modules.insert(0, contracts.validator_module);
    Ok(modules)
}
