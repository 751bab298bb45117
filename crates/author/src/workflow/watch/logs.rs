//! Reads a contract's logs over many blocks: at once if the endpoint allows it, otherwise in parts, the newest
//! first.

use alloy::rpc::types::Log;
use ditto_chain::{Request, Rpc, RpcError};
use serde_json::{Value, json};

/// Parts that are requested together.
const CONCURRENCY: usize = 8;

/// Logs, and how far back the search reached.
pub struct Found {
    /// The logs, the oldest first.
    pub logs: Vec<Log>,
    /// The first block that was searched.
    pub from: u64,
}

/// Reads the logs with these topics, in at most `questions` parts.
///
/// # Errors
/// When the endpoint returns none of them.
pub async fn logs(rpc: &Rpc, filter: &Value, (from, to): (u64, u64), questions: usize) -> Result<Found, RpcError> {
    let request = |from: u64, to: u64| {
        let mut filter = filter.clone();
        filter["fromBlock"] = json!(format!("0x{from:x}"));
        filter["toBlock"] = json!(format!("0x{to:x}"));
        Request::new("eth_getLogs", &json!([filter]))
    };
    if let Ok(logs) = rpc.ask_for(request(from, to)).await {
        return Ok(Found { logs, from });
    }
    // Many endpoints answer for a limited range only.
    let range = rpc.limits().log_blocks;
    let (mut parts, mut open, mut left) = (Vec::new(), Some(to), questions);
    while let Some(last) = open.filter(|_| left > 0) {
        let ends = std::iter::successors(Some(last), |end| end.checked_sub(range).filter(|end| *end >= from));
        let ranges: Vec<(u64, u64)> =
            ends.take(CONCURRENCY.min(left)).map(|end| (from.max((end + 1).saturating_sub(range)), end)).collect();
        let asked = ranges.iter().map(|(from, to)| request(*from, *to)).collect();
        for answer in rpc.ask_all(asked).await {
            let logs: Vec<Log> = serde_json::from_str(answer?.get())
                .map_err(|error| RpcError::Shape { chain: rpc.chain(), cause: error.to_string() })?;
            parts.push(logs);
        }
        left -= ranges.len();
        open = ranges.last().and_then(|(first, _)| first.checked_sub(1)).filter(|end| *end >= from);
    }
    let reached = open.map_or(from, |end| end + 1);
    Ok(Found { logs: parts.into_iter().rev().flatten().collect(), from: reached })
}
