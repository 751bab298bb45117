//! Detects an endpoint that has pruned old logs, and answers searches as if there had been none.

use crate::endpoint::next;
use crate::logs::log_probe::{CONSECUTIVE, probe};
use crate::wire::log_filter::cache::RECENT;
use crate::wire::node_error::PRUNED;
use crate::{Request, Rpc, RpcError};

/// Whether all endpoints omit logs that the headers from block `first` on show. The newest blocks before `head` are not
/// tested, because searches verify those. An endpoint that refuses to return a whole block's logs cannot be tested.
///
/// # Errors
/// When no endpoint has the logs, and one does not answer.
pub async fn has_pruned_logs(rpc: &Rpc, first: u64, head: u64) -> Result<bool, RpcError> {
    let end = head.saturating_sub(RECENT - 1);
    if first >= end {
        return Ok(false);
    }
    // After a restart, many searches begin at once. They wait for one test.
    let _only_test = rpc.testing_logs.lock().await;
    let endpoints = rpc.endpoints();
    let mut tried = vec![false; endpoints.len()];
    let mut result = Ok(true);
    while let Some((endpoint, index)) = next(&endpoints, None, &tried) {
        tried[index] = true;
        let known = endpoint.kept_logs.lock().is_pruned(first);
        let record = |is_pruned: &bool| endpoint.kept_logs.lock().record(first, *is_pruned);
        let is_pruned = match known {
            Some(is_pruned) => Ok(is_pruned),
            None => Box::pin(omits_logs(rpc, index, first..end)).await.inspect(record),
        };
        match is_pruned {
            Ok(false) => return Ok(false),
            Ok(true) => {}
            Err(error) => result = Err(error),
        }
    }
    result
}

/// As [`has_pruned_logs`], for callers that treat it like an endpoint that reports its pruning.
///
/// # Errors
/// Also when the logs are pruned.
pub async fn require_logs(rpc: &Rpc, first: u64, head: u64) -> Result<(), RpcError> {
    if !has_pruned_logs(rpc, first, head).await? {
        return Ok(());
    }
    let message = format!("it has pruned the logs of block {first}");
    Err(RpcError::Node { chain: rpc.chain(), code: PRUNED, message })
}

/// Whether the endpoint lacks the logs of the first of these blocks that is found to have some.
async fn omits_logs(rpc: &Rpc, endpoint: usize, blocks: std::ops::Range<u64>) -> Result<bool, RpcError> {
    let ask = |requests: Vec<Request>| async move {
        rpc.ask_chunk(requests.iter().collect(), false, Some(endpoint)).await.unwrap_or_default()
    };
    probe(rpc.chain(), blocks, CONSECUTIVE as usize, ask).await
}
