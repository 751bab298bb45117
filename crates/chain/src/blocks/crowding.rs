//! Whether a block may have left transactions out.

use alloy::primitives::{B256, U64};
use serde::Deserialize;

use crate::{Request, Rpc, RpcError};

/// Blocks that are fuller than this are crowded. EIP-1559 aims at half or less, and a builder stops early when the next
/// gas limit does not fit. Owners' tips depend on it, so it is part of the protocol.
pub const CROWDED_PERCENT: u64 = 60;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Usage {
    gas_used: U64,
    gas_limit: U64,
}

/// Whether a block's header shows that it is crowded.
///
/// # Errors
/// When the endpoint does not return the header.
pub async fn is_crowded(rpc: &Rpc, block: B256) -> Result<bool, RpcError> {
    let header = Request::anchored_header(block);
    let usage: Usage = rpc.ask_for(header).await?;
    Ok(usage.gas_used.to::<u128>() * 100 / usage.gas_limit.to::<u128>().max(1) > CROWDED_PERCENT.into())
}
