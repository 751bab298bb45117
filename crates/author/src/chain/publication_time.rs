//! Finds out when a workflow was published, which the registry does not store.

use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::bindings::registry::WorkflowRegistry::{WorkflowPublished, countCall, workflowOfCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule::enabledAtCall;
use ditto_chain::{EthCall, LogFilter, RpcError, first_block_where};
use ditto_protocol::task::WorkflowId;

use crate::chain::block::timestamp;
use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::{block_search, logs, recent};

/// The newest pages that are searched if the endpoint has no old state.
const PAGES: usize = 16;
/// The most blocks that share a timestamp.
const BLOCKS_PER_SECOND: u64 = 10;

/// The time of a publication, in Unix seconds. Fails if the endpoint has neither the log nor the state of that time.
pub(crate) async fn exact(network: &Network, id: WorkflowId) -> Result<u64, ReadError> {
    cache::once(network, Key::Published(id), Box::pin(search(network, id))).await
}

pub(super) fn filter(network: &Network, id: WorkflowId) -> LogFilter {
    logs::workflow_events(network, WorkflowPublished::SIGNATURE_HASH, id)
}

/// Tries several searches, the cheapest first. The error is that of the last one.
async fn search(network: &Network, id: WorkflowId) -> Result<u64, ReadError> {
    let head = network.block.number;
    // A planned workflow has the id 0.
    if id == 0 {
        return Err(ReadError::NotPublished);
    }
    if let Ok(time) = logged(network, id, network.first_block, head, 1).await {
        return Ok(time);
    }
    // A first version is published when its session opens.
    if let Ok(Some(opened)) = session_opened(network, id).await
        && let Ok(from) = block_search::after(network, opened - 1).await
        && let Ok(time) = logged(network, id, from, head.min(from + BLOCKS_PER_SECOND - 1), PAGES).await
    {
        return Ok(time);
    }
    match first_counted(network, id).await {
        Ok(block) => timestamp(&network.rpc, block).await,
        Err(_) => logged(network, id, network.first_block, head, PAGES).await,
    }
}

async fn logged(network: &Network, id: WorkflowId, from: u64, to: u64, pages: usize) -> Result<u64, ReadError> {
    let found = logs::cached(network, &filter(network, id), from..=to, pages).await?;
    recent::time_of_log(&network.rpc, found.logs.first().ok_or(ReadError::MissingLog)?).await
}

/// When the workflow's session was opened, in Unix seconds; `None` if the module has no such time.
pub(super) async fn session_opened(network: &Network, id: WorkflowId) -> Result<Option<u64>, RpcError> {
    let Network { rpc, contracts, block, .. } = network;
    let workflow = rpc.call(contracts.registry, &workflowOfCall { id }, block.hash).await?;
    let request = enabledAtCall { account: workflow.account, sessionKey: workflow.sessionKey };
    let opened = rpc.call(contracts.validator_module, &request, block.hash).await?;
    Ok((!opened.is_zero()).then(|| opened.saturating_to()))
}

/// The block in which the registry's count reached the id, by bisection of old state.
async fn first_counted(network: &Network, id: WorkflowId) -> Result<u64, RpcError> {
    let call = &EthCall::function(network.contracts.registry, &countCall {});
    let is_counted = |block: u64| async move {
        let count = network.rpc.execute(call, block.into()).await?;
        // Before the registry's deployment, the answer is empty.
        Ok::<_, RpcError>(countCall::abi_decode_returns(&count).is_ok_and(|count| count >= id))
    };
    first_block_where(network.first_block..network.block.number, is_counted).await
}
