//! Recognises a `DittoEntryPoint`.

use alloy::primitives::Address;
use ditto_chain::{ChainConfig, EthCall, LATEST, Rpc, RpcConfigError, RpcError, RpcUrl};

use crate::contracts::DittoEntryPoint::protocolFeesCall;

/// The node's chain, if there is a `DittoEntryPoint` at this address.
pub async fn entry_point_at<E: From<RpcConfigError> + From<RpcError>>(
    node: &RpcUrl,
    address: Address,
) -> Result<Option<u64>, E> {
    let endpoints = ChainConfig::new(vec![node.clone()]);
    // The chain id is not known yet, so the first client uses 0 as a placeholder.
    let chain = Rpc::new(0, &endpoints)?.chain_id().await?;
    let rpc = Rpc::new(chain, &endpoints)?;
    match rpc.execute(&EthCall::function(address, &protocolFeesCall {}), LATEST).await {
        Ok(returned) => Ok((returned.len() == 32).then_some(chain)),
        // Other contracts revert.
        Err(RpcError::Reverted(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
