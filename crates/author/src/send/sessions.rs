//! Moves an account's sessions here from the network that this one succeeds.
//!
//! One batch opens them here and ends them there. Both networks share the registry, and this one's module reports what
//! the other has executed. So every workflow continues where it was.

use alloy::primitives::{Address, Bytes};
use anyhow::Context;
use ditto_chain::RpcError;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    enableSessionCall, enableSessionWithLimitsCall, limitsOfCall, onUninstallCall, sessionKeysOfCall, sessionOfCall,
};
use ditto_sandbox_api::Call;

use crate::chain::network::Network;
use crate::chain::residence::Residence;
use crate::chain::revision::{call, guard, unchanged};

/// The calls around the installation of this network's module.
pub(crate) struct Move {
    /// Reverts if a session has changed since.
    pub guard: Call,
    pub calls: Vec<Call>,
    pub sessions: usize,
}

impl Move {
    /// `None` unless the account uses the predecessor's module.
    pub(crate) async fn plan(network: &Network, account: Address) -> anyhow::Result<Option<Self>> {
        let rpc = &network.rpc;
        let block = network.block.hash;
        let module = network.contracts.validator_module;
        let Residence::Predecessor(old) = Residence::read(network, account).await? else { return Ok(None) };
        let keys = rpc.call(old, &sessionKeysOfCall { account }, block).await?;
        let mut reads = vec![call(old, &sessionKeysOfCall { account })];
        let mut calls = Vec::new();
        for key in keys.iter().copied() {
            let request = sessionOfCall { account, sessionKey: key };
            reads.push(call(old, &request));
            let session = rpc.call(old, &request, block).await?;
            let request = limitsOfCall { account, sessionKey: key };
            let limits = match rpc.call(old, &request, block).await {
                // The module of 0.1 has no limits. The guard would revert if it called the missing function.
                Err(RpcError::Reverted(_)) => None,
                answer => {
                    reads.push(call(old, &request));
                    Some(answer.context("cannot read a session's limits")?)
                }
            };
            // A change of the session on this network voids the batch too.
            calls.extend(guard(network, account, key).await?);
            calls.push(match limits.filter(|limits| !limits.rules.is_empty()) {
                Some(limits) => call(module, &enableSessionWithLimitsCall { session, limits }),
                None => call(module, &enableSessionCall { session }),
            });
        }
        // `uninstallModule` differs between makers, so the account calls the module directly. After this call the old
        // module validates nothing, and opens no session.
        calls.push(call(old, &onUninstallCall(Bytes::new())));
        Ok(Some(Self { guard: unchanged(network, &reads).await?, calls, sessions: keys.len() }))
    }
}
