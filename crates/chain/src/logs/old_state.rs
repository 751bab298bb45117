//! Calls at old blocks, whose results locate logs without a search.

use alloy::primitives::Address;
use alloy::sol_types::SolCall;

use crate::{EthCall, Request, Rpc, RpcError};

/// A call's result at each of these blocks, which must be beyond the reach of reorganisations. `None` where the endpoint
/// has no state, or the contract did not exist: not every client tells the two apart.
///
/// # Errors
/// When the endpoint's rate limit outlasts the wait. Providers refuse old state in too many ways to report other errors.
pub async fn call_at<C: SolCall>(
    rpc: &Rpc,
    contract: Address,
    call: &C,
    blocks: &[u64],
) -> Result<Vec<Option<C::Return>>, RpcError> {
    let call = EthCall::function(contract, call);
    let requests = blocks.iter().map(|block| Request::execute(&call, (*block).into()));
    let decode = |answer| match rpc.returned::<C>(contract, answer) {
        Err(error) if error.is_rate_limit() => Err(error),
        result => Ok(result.ok()),
    };
    rpc.ask_all(requests.collect()).await.into_iter().map(decode).collect()
}
