//! An endpoint in front of anvil with the faults of hosted providers.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::Context;
use axum::Json;
use axum::body::Bytes;
use axum::http::StatusCode;
use clap::Args;
use ditto_support::proxy::{Proxy, Upstream};
use serde_json::{Value, json};
use tokio::sync::watch;

/// The load balancer's backends, of which one lags.
const BACKENDS: u64 = 3;

#[derive(Args, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// The endpoint's `eth_getLogs` silently omits the logs of this many newest blocks.
    #[arg(long, default_value_t = 0, value_name = "BLOCKS")]
    pub late_logs: u64,
    /// The endpoint keeps logs and receipts of only this many blocks, and silently omits older ones.
    #[arg(long, value_name = "BLOCKS")]
    pub pruned_logs: Option<u64>,
    /// Every third request reaches a backend that is this many blocks behind.
    #[arg(long, default_value_t = 0, value_name = "BLOCKS")]
    pub lagging_backend: u64,
    /// The endpoint has no receipts for this many newest blocks.
    #[arg(long, default_value_t = 0, value_name = "BLOCKS")]
    pub late_receipts: u64,
}

/// The running endpoint. Dropping it stops it.
#[derive(Debug)]
pub struct Endpoint {
    pub url: String,
    _server: Proxy,
}

/// One request's view of the provider.
struct Backend {
    faults: Faults,
    node: Upstream,
    is_behind: bool,
    /// The newest block that the provider has, if that is not the node's.
    newest: Option<u64>,
}

/// Starts it in front of the node at `upstream`.
///
/// # Errors
/// When it cannot listen.
pub async fn start(upstream: &str, faults: Faults) -> anyhow::Result<Endpoint> {
    start_behind(upstream, faults, None).await
}

/// As [`start`]. With `newest`, the provider has no block after that number.
pub(crate) async fn start_behind(
    upstream: &str,
    faults: Faults,
    newest: Option<watch::Receiver<u64>>,
) -> anyhow::Result<Endpoint> {
    let requests = Arc::new(AtomicU64::new(0));
    let server = Proxy::start(upstream, ditto_runtime::ports::free_port()?, move |node, body| {
        let is_behind = requests.fetch_add(1, Ordering::Relaxed).is_multiple_of(BACKENDS);
        let newest = newest.as_ref().map(|newest| *newest.borrow());
        handle(Backend { faults, node, is_behind, newest }, body)
    });
    let server = server.await.context("the endpoint cannot listen")?;
    Ok(Endpoint { url: server.url.clone(), _server: server })
}

async fn handle(proxy: Backend, body: Bytes) -> Result<Json<Value>, StatusCode> {
    let response = match serde_json::from_slice(&body).map_err(|_| StatusCode::BAD_REQUEST)? {
        Value::Array(batch) => proxy.answer(batch).await.map(Value::Array),
        single => proxy.answer(vec![single]).await.map(|mut responses| responses.pop().unwrap_or_default()),
    };
    response.map(Json)
}

impl Backend {
    async fn answer(&self, mut batch: Vec<Value>) -> Result<Vec<Value>, StatusCode> {
        let lag = if self.is_behind { self.faults.lagging_backend } else { 0 };
        let newest = match self.newest {
            Some(newest) => newest,
            None => number(&self.call("eth_blockNumber", json!([])).await?).unwrap_or_default(),
        };
        let head = newest.saturating_sub(lag);
        let hides_blocks = lag > 0 || self.newest.is_some();
        let (mut numbers, mut refused) = (HashMap::new(), Vec::new());
        for request in batch.iter_mut().filter(|_| hides_blocks) {
            let id = request["id"].clone();
            for parameter in request.get_mut("params").and_then(Value::as_array_mut).into_iter().flatten() {
                if parameter == "latest" {
                    *parameter = json!(format!("{head:#x}"));
                } else if let Some(hash) = parameter["blockHash"].as_str().filter(|_| lag > 0) {
                    if !numbers.contains_key(hash) {
                        let block = self.call("eth_getBlockByHash", json!([hash, false])).await?;
                        numbers.insert(hash.to_owned(), number(&block["number"]));
                    }
                    refused.extend((numbers[hash] > Some(head)).then(|| id.clone()));
                }
            }
        }
        let mut responses: Vec<Value> = self.post(json!(batch)).await?;
        for response in &mut responses {
            let id = response["id"].clone();
            let method =
                batch.iter().find(|request| request["id"] == id).and_then(|request| request["method"].as_str());
            if refused.contains(&id) {
                let error = json!({ "code": -32000, "message": "header for hash not found" });
                *response = json!({ "jsonrpc": "2.0", "id": id, "error": error });
            } else if let Some((method, result)) = method.zip(response.get_mut("result")) {
                // A block may have been mined since `head` was read.
                if hides_blocks || !method.starts_with("eth_getBlockBy") {
                    self.faults.apply(method, result, head);
                }
            }
        }
        Ok(responses)
    }

    async fn post<T: serde::de::DeserializeOwned>(&self, body: Value) -> Result<T, StatusCode> {
        serde_json::from_slice(&self.node.forward(body.to_string()).await?).map_err(|_| StatusCode::BAD_GATEWAY)
    }

    async fn call(&self, method: &str, params: Value) -> Result<Value, StatusCode> {
        let request = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
        let response: Value = self.post(request).await?;
        Ok(response["result"].clone())
    }
}

impl Faults {
    /// Removes from a result what a backend with this head does not have.
    fn apply(&self, method: &str, result: &mut Value, head: u64) {
        let lacks = |item: &Value, delay: u64| {
            number(&item["blockNumber"]).is_some_and(|block| {
                block.saturating_add(delay) > head
                    || self.pruned_logs.is_some_and(|kept| block.saturating_add(kept) <= head)
            })
        };
        match (method, result) {
            ("eth_blockNumber", result) => *result = json!(format!("{head:#x}")),
            ("eth_getLogs", Value::Array(logs)) => logs.retain(|log| !lacks(log, self.late_logs)),
            ("eth_getTransactionReceipt", receipt) if lacks(receipt, self.late_receipts) => *receipt = Value::Null,
            ("eth_getBlockReceipts", receipts) if lacks(&receipts[0], self.late_receipts) => *receipts = Value::Null,
            ("eth_getBlockByNumber" | "eth_getBlockByHash", block) if number(&block["number"]) > Some(head) => {
                *block = Value::Null
            }
            _ => {}
        }
    }
}

fn number(quantity: &Value) -> Option<u64> {
    u64::from_str_radix(quantity.as_str()?.strip_prefix("0x")?, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_and_pruned_data_is_omitted() {
        let faults = Faults { late_logs: 2, pruned_logs: Some(5), late_receipts: 1, ..Faults::default() };
        let item = |block: u64| json!({ "blockNumber": format!("{block:#x}") });
        let answer = |method, mut result| {
            faults.apply(method, &mut result, 10);
            result
        };
        assert_eq!(answer("eth_getLogs", (1..=10).map(item).collect()), (6..=8).map(item).collect::<Value>());
        assert_eq!(
            [5, 9, 10].map(|block| answer("eth_getTransactionReceipt", item(block)).is_null()),
            [true, false, true]
        );
        assert!(answer("eth_getBlockByHash", json!({ "number": "0xb" })).is_null());
    }
}
