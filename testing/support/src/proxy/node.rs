//! A JSON-RPC server behind the proxy.

use std::io;

use axum::body::Bytes;
use axum::http::{StatusCode, header};
use serde_json::{Value, json};

use super::blocks;

#[derive(Clone)]
pub(super) struct Node {
    pub url: String,
    pub http: reqwest::Client,
}

impl Node {
    pub fn new(url: &str) -> io::Result<Self> {
        let http = reqwest::Client::builder().no_proxy().build().map_err(io::Error::other)?;
        Ok(Self { url: url.to_owned(), http })
    }

    /// The answer to a body, or the HTTP status that the proxy's client gets instead.
    pub async fn post(&self, body: Bytes) -> Result<Bytes, StatusCode> {
        let request = self.http.post(&self.url).header(header::CONTENT_TYPE, "application/json").body(body);
        let response = request.send().await.map_err(|_| StatusCode::BAD_GATEWAY)?;
        if !response.status().is_success() {
            return Err(response.status());
        }
        response.bytes().await.map_err(|_| StatusCode::BAD_GATEWAY)
    }

    /// The answer to one request.
    pub async fn ask(&self, request: &Value) -> Result<Value, StatusCode> {
        serde_json::from_slice(&self.post(request.to_string().into()).await?).map_err(|_| StatusCode::BAD_GATEWAY)
    }

    /// The number of the block with this tag or hash, if the node has it.
    pub async fn number_of(&self, name: &str) -> Result<Option<u64>, StatusCode> {
        let method = if blocks::is_hash(name) { "eth_getBlockByHash" } else { "eth_getBlockByNumber" };
        Ok(blocks::number(&self.call(method, json!([name, false])).await?["number"]))
    }

    /// A method's result, or `null` after an error.
    pub async fn call(&self, method: &str, params: Value) -> Result<Value, StatusCode> {
        let request = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
        Ok(self.ask(&request).await?["result"].clone())
    }
}
