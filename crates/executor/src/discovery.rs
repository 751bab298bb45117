//! Recognises a `DittoEntryPoint`.

use alloy::primitives::{Address, U64};
use alloy::sol_types::SolCall;
use ditto_chain::{ChainConfig, Request, Rpc, RpcConfigError, RpcError, RpcUrl};
use serde_json::json;

use crate::contracts::DittoEntryPoint::protocolFeesCall;

/// The node's chain, if there is a `DittoEntryPoint` at this address.
pub async fn entry_point_at<E: From<RpcConfigError> + From<RpcError>>(
    node: &RpcUrl,
    address: Address,
) -> Result<Option<u64>, E> {
    let endpoints = ChainConfig::new(vec![node.clone()]);
    // The chain id is not known yet, so the first client uses 0 as a placeholder.
    let asked = Request::new("eth_chainId", &json!([]));
    let chain: u64 = Rpc::new(0, &endpoints)?.ask_for::<U64>(asked).await?.to();
    let rpc = Rpc::new(chain, &endpoints)?;
    let call =
        json!([{ "to": address, "data": alloy::primitives::Bytes::from(protocolFeesCall {}.abi_encode()) }, "latest"]);
    match rpc.ask_for::<alloy::primitives::Bytes>(Request::new("eth_call", &call)).await {
        Ok(returned) => Ok((returned.len() == 32).then_some(chain)),
        // Other contracts revert.
        Err(RpcError::Reverted(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
