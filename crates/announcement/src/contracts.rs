//! The one check that a network's contracts are recent enough for this release.

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::attestation_center::AttestationCenter::announcedAtCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::revisionOfCall;
use ditto_chain::{Rpc, RpcError};

use super::reads::call_if_supported;

/// Why this release cannot serve a network's contracts.
#[derive(Debug, thiserror::Error)]
pub enum ContractsError {
    #[error(
        "the network's contracts are from before release 0.4, and this release does not serve them. Governance must found a \
         successor with `ditto-network init --succeeds`, and each owner then runs `workflow account prepare`; until the last \
         account has moved, the old network's nodes keep their release (docs/operator/upgrading.md)"
    )]
    TooOld,
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

/// Refuses contracts from before release 0.4, by a function that each of these two has had since.
///
/// # Errors
/// When they are too old, or the endpoint does not answer.
pub async fn check_contracts(rpc: &Rpc, module: Address, center: Address, block: B256) -> Result<(), ContractsError> {
    let revision_call = revisionOfCall { account: Address::ZERO, sessionKey: Address::ZERO };
    let (revision, announced_at) = futures::try_join!(
        call_if_supported(rpc, module, revision_call, block),
        call_if_supported(rpc, center, announcedAtCall {}, block),
    )?;
    if revision.is_some() && announced_at.is_some() { Ok(()) } else { Err(ContractsError::TooOld) }
}
