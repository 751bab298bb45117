//! Tests whether an endpoint has pruned the logs of a range of blocks. It also compiles to WebAssembly.
//!
//! Nodes prune from the oldest block on. So the first block of a range whose header shows logs decides for all of it.

use std::ops::Range;

use alloy::primitives::{Bloom, U64};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use crate::wire::request::decode;
use crate::{Answer, Request, Rpc, RpcError};

/// On a chain that is in use, one of so many consecutive blocks has logs. After them the distance doubles.
pub(crate) const CONSECUTIVE: u64 = 8;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Header {
    number: U64,
    #[serde(default)]
    logs_bloom: Bloom,
}

/// Whether the endpoint omits logs that the headers of these blocks show. It requests one header at a time, so a chain
/// that is in use takes two requests. An endpoint that refuses to return a whole block's logs cannot be tested.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn omits_logs(rpc: &Rpc, blocks: Range<u64>) -> Result<bool, RpcError> {
    probe(rpc.chain(), blocks, 1, |requests| rpc.ask_all(requests)).await
}

/// Whether `ask` lacks the logs of the first of these blocks that is found to have some.
pub(crate) async fn probe<F: Future<Output = Vec<Answer>>>(
    chain: u64,
    blocks: Range<u64>,
    headers_per_batch: usize,
    ask: impl Fn(Vec<Request>) -> F,
) -> Result<bool, RpcError> {
    for batch in samples(blocks).chunks(headers_per_batch) {
        let requests = batch.iter().copied().map(Request::block).collect();
        for answer in ask(requests).await {
            let header = match decode::<Option<Header>>(chain, answer) {
                Ok(Some(header)) => header,
                Ok(None) => return Ok(true),
                Err(error) if error.is_pruned() => return Ok(true),
                Err(error) => return Err(error),
            };
            if header.logs_bloom.is_zero() {
                continue;
            }
            let request =
                Request::new("eth_getLogs", &json!([{ "fromBlock": header.number, "toBlock": header.number }]));
            let answer = ask(vec![request]).await.pop().ok_or_else(|| RpcError::shape(chain, "no answer"))?;
            return match decode::<Vec<IgnoredAny>>(chain, answer) {
                Ok(logs) => Ok(logs.is_empty()),
                Err(error @ (RpcError::Node { .. } | RpcError::TooLarge { .. })) => Ok(error.is_pruned()),
                Err(error) => Err(error),
            };
        }
    }
    Ok(false)
}

/// The blocks whose headers are read, in order.
fn samples(blocks: Range<u64>) -> Vec<u64> {
    let distances = (0..CONSECUTIVE).chain(std::iter::successors(Some(CONSECUTIVE), |last| last.checked_mul(2)));
    let numbers = distances.map(|distance| blocks.start.saturating_add(distance));
    numbers.take_while(|number| *number < blocks.end).collect()
}
