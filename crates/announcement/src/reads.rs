//! Small reads that several modules share.

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolCall;
use ditto_chain::{Header, Request, Rpc, RpcError};

/// The header of a block, from an endpoint that has it.
pub(super) async fn header(rpc: &Rpc, hash: B256) -> Result<Header, RpcError> {
    rpc.ask_for(Request::anchored_header(hash)).await
}

/// A block's Unix time; `None` if the endpoint has dropped the block.
pub(super) async fn block_time(rpc: &Rpc, number: u64) -> Result<Option<u64>, RpcError> {
    match rpc.find_header(number.into()).await {
        Err(error) if error.is_pruned() => Ok(None),
        answer => Ok(answer?.map(|block| block.timestamp)),
    }
}

/// Calls a function. `None` if the contract lacks it, as an old one or one that governance has named may.
pub(super) async fn call_if_supported<C: SolCall>(
    rpc: &Rpc,
    contract: Address,
    call: C,
    block: B256,
) -> Result<Option<C::Return>, RpcError> {
    if_supported(rpc.call(contract, &call, block).await)
}

/// Maps a revert to `None`, because a contract reverts on a function that it lacks.
pub(super) fn if_supported<T>(answer: Result<T, RpcError>) -> Result<Option<T>, RpcError> {
    match answer {
        Err(RpcError::Reverted(_)) => Ok(None),
        answer => answer.map(Some),
    }
}
