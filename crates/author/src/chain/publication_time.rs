//! Finds out when a workflow was published, which the registry does not store.

use alloy::primitives::{B256, Bytes, U64, U256};
use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::Request;
use ditto_chain::bindings::registry::WorkflowRegistry::{WorkflowPublished, countCall, workflowOfCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule::enabledAtCall;
use ditto_protocol::task::WorkflowId;
use serde_json::{Value, json};

use crate::chain::block::time_of;
use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::{block_search, logs, recent};

/// The newest pages that are searched if the endpoint has no old state.
const PAGES: usize = 16;
/// The most blocks that share a timestamp.
const BLOCKS_PER_SECOND: u64 = 10;

/// In Unix seconds; `None` if the endpoint has neither the log nor the state of that time.
pub(crate) async fn exact(network: &Network, id: WorkflowId) -> Option<u64> {
    cache::once(network, Key::Published(id), Box::pin(search(network, id))).await
}

pub(super) fn filter(network: &Network, id: WorkflowId) -> Value {
    let topics = [WorkflowPublished::SIGNATURE_HASH, B256::from(U256::from(id))];
    json!({ "address": network.contracts.registry, "topics": topics })
}

async fn search(network: &Network, id: WorkflowId) -> Option<u64> {
    let head = network.block.number;
    // A planned workflow has the id 0.
    if id == 0 {
        return None;
    }
    if let Some(time) = logged(network, id, network.first_block, head, 1).await {
        return Some(time);
    }
    // A first version is published when its session opens.
    if let Some(opened) = session_opened(network, id).await
        && let Some(from) = block_search::after(network, opened - 1).await
        && let Some(time) = logged(network, id, from, head.min(from + BLOCKS_PER_SECOND - 1), PAGES).await
    {
        return Some(time);
    }
    match first_counted(network, id).await {
        Some(block) => time_of(&network.rpc, block).await,
        None => logged(network, id, network.first_block, head, PAGES).await,
    }
}

async fn logged(network: &Network, id: WorkflowId, from: u64, to: u64, pages: usize) -> Option<u64> {
    let found = logs::cached(network, &filter(network, id), from..=to, pages).await.ok()?;
    recent::time_of_log(&network.rpc, found.logs.first()?).await
}

pub(super) async fn session_opened(network: &Network, id: WorkflowId) -> Option<u64> {
    let Network { rpc, contracts, block, .. } = network;
    let workflow = rpc.call(contracts.registry, &workflowOfCall { id }, block.hash).await.ok()?;
    let request = enabledAtCall { account: workflow.account, sessionKey: workflow.sessionKey };
    let opened = rpc.call(contracts.validator_module, &request, block.hash).await.ok()?;
    (!opened.is_zero()).then(|| opened.saturating_to())
}

/// The block in which the registry's count reached the id, by bisection of old state.
async fn first_counted(network: &Network, id: WorkflowId) -> Option<u64> {
    let call = json!({ "to": network.contracts.registry, "data": Bytes::from(countCall::SELECTOR) });
    let mut low = network.first_block;
    let mut high = network.block.number;
    while low < high {
        let middle = low.midpoint(high);
        let count: Bytes =
            network.rpc.ask_for(Request::new("eth_call", &json!([call, U64::from(middle)]))).await.ok()?;
        // Before the registry's deployment, the answer is empty.
        if countCall::abi_decode_returns(&count).is_ok_and(|count| count >= id) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Some(low)
}
