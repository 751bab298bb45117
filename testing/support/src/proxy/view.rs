//! Answers as a backend that lacks some blocks, logs or receipts.

use std::collections::HashMap;

use axum::body::Bytes;
use axum::http::StatusCode;
use serde_json::{Value, json};

use super::batch::{Batch, failure};
use super::blocks::number;
use super::faults::Faults;
use super::node::Node;

/// What the backend of one HTTP request has.
pub(super) struct View<'a> {
    faults: &'a Faults,
    head: u64,
    /// Blocks by which it is behind the provider's other backends, or behind the chain.
    lag: u64,
}

impl<'a> View<'a> {
    /// `lags` says whether the request has reached the lagging backend.
    pub async fn new(node: &Node, faults: &'a Faults, lags: bool) -> Result<Self, StatusCode> {
        let lag = faults.blocks_behind.saturating_add(if lags { faults.lagging_backend } else { 0 });
        let newest = match faults.newest_block {
            Some(newest) => newest,
            None => number(&node.call("eth_blockNumber", json!([])).await?).unwrap_or_default(),
        };
        Ok(Self { faults, head: newest.saturating_sub(lag), lag })
    }

    pub async fn answer(&self, node: &Node, body: &[u8]) -> Result<Bytes, StatusCode> {
        let mut requests = Batch::parse(body).ok_or(StatusCode::BAD_REQUEST)?;
        if self.hides_blocks() {
            requests.messages.iter_mut().for_each(|request| self.replace_tags(request));
        }
        let refused = if self.lag > 0 { self.for_unknown_hashes(node, &requests).await? } else { Vec::new() };
        let mut answers = Batch::parse(&node.post(requests.to_body()).await?).ok_or(StatusCode::BAD_GATEWAY)?;
        for answer in &mut answers.messages {
            let method = requests.counterpart(answer).and_then(|request| request["method"].as_str());
            if refused.contains(&answer["id"]) {
                *answer = failure(answer, -32_000, "header for hash not found");
            } else if self.faults.indexing && method == Some("eth_getTransactionReceipt") {
                *answer = failure(answer, -32_000, "transaction indexing is in progress");
            } else if let Some((method, result)) = method.zip(answer.get_mut("result")) {
                self.remove_missing(method, result);
            }
        }
        Ok(answers.to_body())
    }

    /// Otherwise a block after `head` was mined during the request, and the backend has it.
    fn hides_blocks(&self) -> bool {
        self.lag > 0 || self.faults.newest_block.is_some()
    }

    fn replace_tags(&self, request: &mut Value) {
        for parameter in request.get_mut("params").and_then(Value::as_array_mut).into_iter().flatten() {
            if parameter == "latest" || (parameter == "pending" && self.faults.blocks_behind > 0) {
                *parameter = json!(format!("{:#x}", self.head));
            }
        }
    }

    /// The ids of the requests that name a block after `head` by its hash.
    async fn for_unknown_hashes(&self, node: &Node, requests: &Batch) -> Result<Vec<Value>, StatusCode> {
        let mut numbers = HashMap::new();
        let mut ids = Vec::new();
        for request in &requests.messages {
            for parameter in request["params"].as_array().into_iter().flatten() {
                let Some(hash) = parameter["blockHash"].as_str() else { continue };
                if !numbers.contains_key(hash) {
                    let block = node.call("eth_getBlockByHash", json!([hash, false])).await?;
                    numbers.insert(hash, number(&block["number"]));
                }
                if numbers[hash] > Some(self.head) {
                    ids.push(request["id"].clone());
                }
            }
        }
        Ok(ids)
    }

    fn remove_missing(&self, method: &str, result: &mut Value) {
        let faults = self.faults;
        let is_hidden = |block: &Value| self.hides_blocks() && number(block) > Some(self.head);
        let lacks = |item: &Value, delay: u64| {
            number(&item["blockNumber"]).is_some_and(|block| {
                block.saturating_add(delay) > self.head
                    || faults.kept_logs().is_some_and(|kept| block.saturating_add(kept) <= self.head)
            })
        };
        match (method, result) {
            ("eth_blockNumber", result) => *result = json!(format!("{:#x}", self.head)),
            ("eth_getLogs", Value::Array(logs)) => logs.retain(|log| !lacks(log, faults.late_logs)),
            ("eth_getTransactionReceipt", receipt) if lacks(receipt, faults.late_receipts) => *receipt = Value::Null,
            ("eth_getBlockReceipts", receipts) if lacks(&receipts[0], faults.late_receipts) => *receipts = Value::Null,
            ("eth_getTransactionByHash", sent) if is_hidden(&sent["blockNumber"]) => *sent = Value::Null,
            ("eth_getBlockByNumber" | "eth_getBlockByHash", block) if is_hidden(&block["number"]) => {
                *block = Value::Null;
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_and_pruned_data_is_omitted() {
        let late = Faults { late_logs: 2, late_receipts: 1, newest_block: Some(10), ..Faults::default() };
        let faults = Faults { pruned_logs: Some(5), ..late };
        let item = |block: u64| json!({ "blockNumber": format!("{block:#x}") });
        let answer = |method, mut result| {
            View { faults: &faults, head: 10, lag: 0 }.remove_missing(method, &mut result);
            result
        };
        assert_eq!(answer("eth_getLogs", (1..=10).map(item).collect()), (6..=8).map(item).collect::<Value>());
        assert_eq!(
            [5, 9, 10].map(|block| answer("eth_getTransactionReceipt", item(block)).is_null()),
            [true, false, true]
        );
        assert_eq!([10, 11].map(|block| answer("eth_getTransactionByHash", item(block)).is_null()), [false, true]);
        assert!(answer("eth_getBlockByHash", json!({ "number": "0xb" })).is_null());
    }
}
