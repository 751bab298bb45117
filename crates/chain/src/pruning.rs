//! Detects an endpoint that has pruned old logs, and answers searches as if there had been none.
//!
//! Nodes prune from the oldest block on. So the first block of a range whose header shows logs decides for all of it.

use alloy::primitives::{Bloom, U64};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use crate::endpoint::next;
use crate::logs::cache::RECENT;
use crate::node_error::PRUNED;
use crate::request::decode;
use crate::{Request, Rpc, RpcError};

/// On a chain that is in use, one of so many consecutive blocks has logs. After them the distance doubles.
const CONSECUTIVE: u64 = 8;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Header {
    number: U64,
    #[serde(default)]
    logs_bloom: Bloom,
}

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
    let distances = (0..CONSECUTIVE).chain(std::iter::successors(Some(CONSECUTIVE), |last| last.checked_mul(2)));
    let numbers = distances.map(|distance| blocks.start.saturating_add(distance));
    let requests: Vec<_> = numbers.take_while(|number| *number < blocks.end).map(Request::block).collect();
    for some in requests.chunks(CONSECUTIVE as usize) {
        for answer in rpc.ask_chunk(some.iter().collect(), false, Some(endpoint)).await.unwrap_or_default() {
            let header = match decode::<Option<Header>>(rpc.chain(), answer) {
                Ok(None) => return Ok(true),
                Err(error) if error.is_pruned() => return Ok(true),
                header => header?.filter(|header| !header.logs_bloom.is_zero()),
            };
            let Some(Header { number, .. }) = header else { continue };
            let request = Request::new("eth_getLogs", &json!([{ "fromBlock": number, "toBlock": number }]));
            let answer = rpc.ask_chunk(vec![&request], false, Some(endpoint)).await.unwrap_or_default().pop();
            return match decode::<Vec<IgnoredAny>>(rpc.chain(), answer.ok_or_else(|| rpc.shape("no answer"))?) {
                Ok(logs) => Ok(logs.is_empty()),
                Err(error @ (RpcError::Node { .. } | RpcError::TooLarge { .. })) => Ok(error.is_pruned()),
                Err(error) => Err(error),
            };
        }
    }
    Ok(false)
}
