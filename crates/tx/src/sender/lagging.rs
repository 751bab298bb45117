//! Lets a command's next step see its previous one.
//!
//! An endpoint with flashblocks serves a receipt up to two seconds before its latest block has the transaction. A provider's
//! backends may also differ by some blocks.

use std::time::Duration;

use ditto_chain::{EthCall, Rpc, RpcError};
use ditto_host::{Instant, sleep};

/// The longest wait for a block. The transaction is mined, so the command goes on after it.
const PATIENCE: Duration = Duration::from_secs(15);
/// This many answers in a row must show the block, because they may come from different backends.
const AGREEING_ANSWERS: usize = 4;

/// Waits until the endpoint's latest block is at least this one.
pub(super) async fn await_block(rpc: &Rpc, block: u64, poll: Duration) {
    let deadline = Instant::now() + PATIENCE;
    let mut agreeing = 0;
    while agreeing < AGREEING_ANSWERS && Instant::now() < deadline {
        match rpc.block_number().await {
            Ok(latest) if latest >= block => agreeing += 1,
            Ok(_) => {
                agreeing = 0;
                sleep(poll).await;
            }
            // The next step reports an endpoint that is down.
            Err(error) => return tracing::debug!(%error, block, "cannot tell whether the endpoint has the block"),
        }
    }
}

/// Estimates a call on a state that has this block. On an earlier one it could fail, or cost too little because its
/// contract does not exist yet.
pub(super) async fn estimate_after(rpc: &Rpc, call: &EthCall, block: u64) -> Result<u64, RpcError> {
    let block = rpc.block_number().await?.max(block);
    // The client repeats a request whose block a backend lacks.
    match rpc.estimate_gas(call, Some(block.into())).await {
        // Some nodes take no block, and their errors differ. A revert is not such an error.
        Err(RpcError::Node { .. }) => rpc.estimate_gas(call, None).await,
        estimate => estimate,
    }
}
