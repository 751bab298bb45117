//! Distinguishes a search that fails because of its filter from an outage of the endpoint.

use alloy::eips::BlockNumHash;
use alloy::primitives::Address;

use crate::{LogFilter, Rpc, RpcError};

/// Whether narrower filters may succeed where a search of this block has failed. That is so only if the endpoint answers a
/// search that matches nothing, so an outage costs one more request, and not one for each narrower filter.
pub async fn is_filters_fault(rpc: &Rpc, anchor: BlockNumHash, block: u64, error: &RpcError) -> bool {
    if error.is_rate_limit() || matches!(error, RpcError::NoBlock { .. } | RpcError::Late { .. }) {
        return false;
    }
    let nothing = LogFilter { address: vec![Address::ZERO], topics: Vec::new(), from: block, to: block };
    rpc.ask(nothing.request(anchor)).await.is_ok()
}
