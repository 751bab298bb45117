//! A scripted node for tests.
#![allow(clippy::unwrap_used)]
use std::fmt;
use std::sync::{Arc, Mutex};

use alloy::transports::http::reqwest::Url;
use ditto_chain::{CallsAt, ChainConfig, MockTransport, Rpc};
use futures::future::BoxFuture;
use serde_json::{Value, json};

/// Answers a request by method and parameters; an error is the node's message about a revert.
pub trait Script: Send + 'static {
    fn answer(&mut self, method: &str, params: &Value) -> Result<Value, &'static str>;
}

/// Answers without a connection, so that no request can time out.
struct Node<S> {
    chain: u64,
    script: Arc<Mutex<S>>,
}

impl<S: Script> Node<S> {
    fn reply(&self, request: &Value) -> Value {
        let answer = match request["method"].as_str().unwrap() {
            "eth_chainId" => Ok(json!(format!("0x{:x}", self.chain))),
            method => self.script.lock().unwrap().answer(method, &request["params"]),
        };
        match answer {
            Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
            Err(why) => json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": 3, "message": why } }),
        }
    }
}

impl<S> fmt::Debug for Node<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node").field("chain", &self.chain).finish_non_exhaustive()
    }
}

impl<S: Script> MockTransport for Node<S> {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let answer: Value = match serde_json::from_str(&body).unwrap() {
            Value::Array(requests) => requests.iter().map(|request| self.reply(request)).collect(),
            request => self.reply(&request),
        };
        Box::pin(std::future::ready(Ok(answer.to_string().into_bytes())))
    }
}

/// Returns a client for a new node, and the script, which the test may change.
pub fn node<S: Script>(chain: u64, script: S) -> (Arc<Rpc>, Arc<Mutex<S>>) {
    let script = Arc::new(Mutex::new(script));
    let mut config = ChainConfig::new(vec!["http://node.test".into()]);
    // The script answers calls, and has no state on which they could run elsewhere.
    config.evm.calls = CallsAt::Node;
    let node = Node { chain, script: script.clone() };
    (Arc::new(Rpc::with_transport(chain, &config, Arc::new(node)).unwrap()), script)
}
