//! A scripted node for tests.
#![allow(clippy::unwrap_used)]
use std::sync::{Arc, Mutex};

use axum::routing::post;
use axum::{Json, Router};
use ditto_chain::{CallsAt, ChainConfig, Rpc};
use serde_json::{Value, json};

/// Answers a request by method and parameters; an error is the node's message about a revert.
pub trait Script: Send + 'static {
    fn answer(&mut self, method: &str, params: &Value) -> Result<Value, &'static str>;
}

/// Starts the node, and returns a client for it and the script, which the test may change.
pub async fn node<S: Script>(chain: u64, script: S) -> (Arc<Rpc>, Arc<Mutex<S>>) {
    let script = Arc::new(Mutex::new(script));
    let answering = script.clone();
    let answer = move |Json(asked): Json<Value>| {
        let script = answering.clone();
        async move {
            let one = |asked: &Value| {
                let method = asked["method"].as_str().unwrap();
                let answered = match method {
                    "eth_chainId" => Ok(json!(format!("0x{chain:x}"))),
                    _ => script.lock().unwrap().answer(method, &asked["params"]),
                };
                match answered {
                    Ok(result) => json!({ "jsonrpc": "2.0", "id": asked["id"], "result": result }),
                    Err(why) => {
                        json!({ "jsonrpc": "2.0", "id": asked["id"], "error": { "code": 3, "message": why } })
                    }
                }
            };
            Json(asked.as_array().map_or_else(|| one(&asked), |all| all.iter().map(one).collect()))
        }
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/", post(answer))).await });
    let mut config = ChainConfig::new(vec![url.into()]);
    // The script answers calls, and has no state on which they could run elsewhere.
    config.evm.calls = CallsAt::Node;
    (Arc::new(Rpc::new(chain, &config).unwrap()), script)
}
