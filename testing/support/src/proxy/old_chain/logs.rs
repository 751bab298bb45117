//! Searches a range of real and skipped blocks. Anvil gets only the real ones, because it would visit every number.

use std::ops::Range;

use alloy::rpc::types::{Filter, Log};
use axum::http::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};

use super::gap::{self, Gap};
use crate::proxy::batch::{failure, success};
use crate::proxy::blocks::{self, quantity};
use crate::proxy::node::Node;

/// As reth's default. The busy token has billions of logs.
const MAX_LOGS: usize = 20_000;
/// EIP-1474's code.
const LIMIT_EXCEEDED: i64 = -32_005;

/// `None` if the range has no skipped block, or the request is malformed.
pub(super) async fn search(node: &Node, gaps: &[Gap], request: &Value) -> Result<Option<Value>, StatusCode> {
    let Some(mut rest) = range(node, request).await? else { return Ok(None) };
    if gaps.iter().all(|gap| overlap(gap, &rest).is_empty()) {
        return Ok(None);
    }
    let Ok(filter) = Filter::deserialize(&request["params"][0]) else { return Ok(None) };
    let mut found = Vec::new();
    while !rest.is_empty() {
        let next = gaps.iter().find(|gap| !overlap(gap, &rest).is_empty());
        if let Some(gap) = next.filter(|gap| gap.blocks().contains(&rest.start)) {
            let blocks = overlap(gap, &rest);
            rest.start = blocks.end;
            let Some(logs) = skipped_logs(gap, &filter, blocks, MAX_LOGS.saturating_sub(found.len())) else {
                let message = format!("query returned more than {MAX_LOGS} results");
                return Ok(Some(failure(request, LIMIT_EXCEEDED, &message)));
            };
            found.extend(logs);
        } else {
            let end = next.map_or(rest.end, |gap| gap.blocks().start);
            let mut part = request.clone();
            part["params"][0]["fromBlock"] = quantity(rest.start);
            part["params"][0]["toBlock"] = quantity(end - 1);
            rest.start = end;
            let mut answer = node.ask(&part).await?;
            let Some(logs) = answer.get_mut("result").and_then(Value::as_array_mut) else { return Ok(Some(answer)) };
            found.append(logs);
        }
    }
    Ok(Some(success(request, found.into())))
}

async fn range(node: &Node, request: &Value) -> Result<Option<Range<u64>>, StatusCode> {
    let Some([first, last]) = blocks::log_range(request) else { return Ok(None) };
    let ends = resolve(node, first).await?.zip(resolve(node, last).await?);
    Ok(ends.map(|(first, last)| first..last.saturating_add(1)))
}

/// `None` for a real block's hash, which needs no number here.
async fn resolve(node: &Node, name: &str) -> Result<Option<u64>, StatusCode> {
    if name.starts_with("0x") { Ok(gap::number_of(name)) } else { node.number_of(name).await }
}

fn overlap(gap: &Gap, blocks: &Range<u64>) -> Range<u64> {
    gap.blocks().start.max(blocks.start)..gap.blocks().end.min(blocks.end)
}

/// `None` if there are more than `most`.
fn skipped_logs(gap: &Gap, filter: &Filter, blocks: Range<u64>, most: usize) -> Option<Vec<Value>> {
    let matching: Vec<usize> =
        (0..gap.traffic.logs.len()).filter(|index| filter.matches(&gap.traffic.logs[*index])).collect();
    if matching.is_empty() {
        return Some(Vec::new());
    }
    if blocks.end - blocks.start > (most / matching.len()) as u64 {
        return None;
    }
    let log = |number, index: usize| Log {
        inner: gap.traffic.logs[index].clone(),
        block_hash: Some(gap::hash_of(number)),
        block_number: Some(number),
        block_timestamp: Some(gap.time_of(number)),
        transaction_hash: Some(gap::hash_of(number)),
        transaction_index: Some(0),
        log_index: Some(index as u64),
        removed: false,
    };
    Some(blocks.flat_map(|number| matching.iter().map(move |index| json!(log(number, *index)))).collect())
}
