//! Detects an endpoint that has pruned old logs, and answers searches as if there had been none.
//!
//! Nodes prune from the oldest block on. So the first block of a range whose header shows logs decides for all of it.

use std::time::{Duration, Instant};

use alloy::primitives::{Bloom, U64};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use crate::logs::cache::RECENT;
use crate::node_error::PRUNED;
use crate::request::decode;
use crate::{Request, Rpc, RpcError};

/// On a chain that is in use, one of so many consecutive blocks has logs. After them the distance doubles.
const CONSECUTIVE: u64 = 8;
/// A block that was found complete is trusted this long. Its logs can be a megabyte.
const TRUSTED_FOR: Duration = Duration::from_secs(60);
/// A pruned block is tested again soon, because the next request may reach another endpoint.
const RETESTED_AFTER: Duration = Duration::from_secs(5);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Header {
    number: U64,
    #[serde(default)]
    logs_bloom: Bloom,
}

/// Whether the endpoint omits logs that the headers from block `first` on show. The newest blocks before `head` are not
/// tested, because searches verify those. An endpoint that refuses to return a whole block's logs cannot be tested.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn has_pruned_logs(rpc: &Rpc, first: u64, head: u64) -> Result<bool, RpcError> {
    let end = head.saturating_sub(RECENT - 1);
    if first >= end {
        return Ok(false);
    }
    // After a restart, many searches begin at once. They wait for one test.
    let mut known = rpc.kept_logs.lock().await;
    let [kept, pruned] = &mut *known;
    if kept.is_some_and(|(from, since)| from <= first && since.elapsed() < TRUSTED_FOR) {
        return Ok(false);
    }
    if pruned.is_some_and(|(to, since)| first <= to && since.elapsed() < RETESTED_AFTER) {
        return Ok(true);
    }
    let is_pruned = Box::pin(omits_logs(rpc, first..end)).await?;
    let result = if is_pruned { pruned } else { kept };
    *result = Some((first, Instant::now()));
    Ok(is_pruned)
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
async fn omits_logs(rpc: &Rpc, blocks: std::ops::Range<u64>) -> Result<bool, RpcError> {
    let distances = (0..CONSECUTIVE).chain(std::iter::successors(Some(CONSECUTIVE), |last| last.checked_mul(2)));
    let numbers = distances.map(|distance| blocks.start.saturating_add(distance));
    let requests: Vec<_> = numbers.take_while(|number| *number < blocks.end).map(Request::block).collect();
    for some in requests.chunks(CONSECUTIVE as usize) {
        for answer in rpc.ask_all(some.to_vec()).await {
            let header = match decode::<Option<Header>>(rpc.chain(), answer) {
                Ok(None) => return Ok(true),
                Err(error) if error.is_pruned() => return Ok(true),
                header => header?.filter(|header| !header.logs_bloom.is_zero()),
            };
            let Some(Header { number, .. }) = header else { continue };
            let request = Request::new("eth_getLogs", &json!([{ "fromBlock": number, "toBlock": number }]));
            return match rpc.ask_for::<Vec<IgnoredAny>>(request).await {
                Ok(logs) => Ok(logs.is_empty()),
                Err(error @ (RpcError::Node { .. } | RpcError::TooLarge { .. })) => Ok(error.is_pruned()),
                Err(error) => Err(error),
            };
        }
    }
    Ok(false)
}
