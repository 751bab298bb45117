//! Finds the block at which a network's history begins, for networks that do not announce it.
//!
//! Full nodes have no old state, so the contracts' code cannot be bisected. But OBLS stores the block of its first set,
//! which is close to the deployment, and the registry numbers its workflows.

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_protocol::contracts::ContractsConfig;

use crate::contracts::bindings::obls::OBLS;
use crate::contracts::bindings::registry::WorkflowRegistry::{WorkflowPublished, countCall};
use crate::logs::old_state::call_at;
use crate::logs::pager::Pager;
use crate::{LogFilter, Rpc, RpcError};

/// The first block to read the registry from: `configured`, unless that is 0. Otherwise the block of the first operator
/// set or of the first publication, whichever is earlier.
///
/// If the endpoint lacks the first publication, the result is the set's block, and the registry's reader reports the gap.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn first_block(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    configured: u64,
    head: BlockNumHash,
) -> Result<u64, RpcError> {
    if configured != 0 {
        return Ok(configured);
    }
    let counts = futures::try_join!(
        rpc.call(contracts.obls, &OBLS::currentSetIdCall {}, head.hash),
        rpc.call(contracts.registry, &countCall {}, head.hash),
    );
    let (sets, workflows) = match counts {
        // An address has another contract, which its own reader reports.
        Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => return Ok(0),
        counts => counts?,
    };
    let founded = match sets {
        0 => head.number,
        _ => rpc.call(contracts.obls, &OBLS::setOfCall { setId: 1 }, head.hash).await?.createdAtBlock,
    };
    if workflows == 0 || call_at(rpc, contracts.registry, &countCall {}, &[founded]).await? == [Some(0)] {
        return Ok(founded);
    }
    match first_publication(rpc, contracts, founded, head).await {
        Ok(block) => Ok(block.map_or(founded, |block| block.min(founded))),
        Err(error) if error.is_pruned() => Ok(founded),
        Err(error) => Err(error),
    }
}

/// Searches forwards from `start` to the next publication, and backwards unless that is the first one.
async fn first_publication(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    start: u64,
    head: BlockNumHash,
) -> Result<Option<u64>, RpcError> {
    #[cfg(not(target_family = "wasm"))]
    crate::logs::pruning::require_logs(rpc, start, head.number).await?;
    let first_publication_block = |log: &Log| {
        let is_first = WorkflowPublished::decode_log_data(log.data()).is_ok_and(|event| event.id == 1);
        if is_first { log.block_number } else { None }
    };
    let topics = vec![vec![WorkflowPublished::SIGNATURE_HASH]];
    let mut filter = LogFilter { address: vec![contracts.registry], topics, from: start, to: head.number };
    let mut pager = Pager::default();
    while filter.from <= filter.to {
        let page = pager.first(rpc, head, &filter).await?;
        match page.logs.first().map(first_publication_block) {
            Some(Some(block)) => return Ok(Some(block)),
            Some(None) => break,
            None => filter.from = page.to + 1,
        }
    }
    rpc.find_last_log(head, &LogFilter { from: 0, to: start, ..filter }, usize::MAX, first_publication_block).await
}
