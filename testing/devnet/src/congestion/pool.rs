//! An RPC node that keeps transactions in a limited pool, and forwards all other requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::eip2718::Decodable2718;
use alloy::primitives::{Address, B256, Bytes};
use axum::body;
use axum::http::StatusCode;
use ditto_support::proxy::{Proxy, Upstream};
use parking_lot::Mutex;
use serde_json::{Value, json};

const SEND: &str = "eth_sendRawTransaction";

/// The running node. Dropping it stops it.
#[derive(Debug)]
pub struct Pool {
    /// Its URL.
    pub url: String,
    pub(super) content: Arc<Mutex<Content>>,
    _server: Proxy,
}

#[derive(Debug, Default)]
pub(super) struct Content {
    /// By sender and nonce.
    pub transactions: BTreeMap<(Address, u64), TxEnvelope>,
    /// The senders' next nonces on the chain.
    pub nonces: BTreeMap<Address, u64>,
    /// The number of transactions that exceeded the limit.
    pub refused: u64,
    limit: usize,
}

impl Content {
    fn add(&mut self, raw: &Value) -> Result<B256, &'static str> {
        let raw: Bytes = serde_json::from_value(raw.clone()).map_err(|_| "invalid bytes")?;
        let new = TxEnvelope::decode_2718(&mut &raw[..]).map_err(|_| "invalid transaction")?;
        let from = new.signature().recover_address_from_prehash(&new.signature_hash()).map_err(|_| "invalid sender")?;
        let (hash, pooled) = (*new.tx_hash(), self.transactions.range((from, 0)..=(from, u64::MAX)).count());
        match self.transactions.get(&(from, new.nonce())) {
            Some(old) if *old.tx_hash() == hash => return Err("already known"),
            Some(old) if old.max_fee_per_gas() * 11 > new.max_fee_per_gas() * 10 => {
                return Err("replacement transaction underpriced");
            }
            None if self.nonces.get(&from).is_some_and(|next| new.nonce() < *next) => return Err("nonce too low"),
            None if pooled >= self.limit => {
                self.refused += 1;
                return Err("txpool is full");
            }
            _ => {}
        }
        self.transactions.insert((from, new.nonce()), new);
        Ok(hash)
    }

    fn answer(&mut self, request: &Value) -> Value {
        match self.add(&request["params"][0]) {
            Ok(hash) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": hash }),
            Err(why) => json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -32_000, "message": why } }),
        }
    }
}

impl Pool {
    /// Starts it in front of the node at `real`, with this limit for each sender.
    ///
    /// # Errors
    /// When it cannot listen.
    pub async fn start(real: &str, limit: usize) -> anyhow::Result<Self> {
        let content = Arc::new(Mutex::new(Content { limit, ..Content::default() }));
        let (pooled, port) = (content.clone(), ditto_daemon::ports::free_port()?);
        let server = Proxy::start(real, port, move |node, body| answer(pooled.clone(), node, body)).await?;
        Ok(Self { url: server.url.clone(), content, _server: server })
    }
}

async fn answer(content: Arc<Mutex<Content>>, node: Upstream, body: body::Bytes) -> Result<body::Bytes, StatusCode> {
    // Nodes never batch transactions with other requests.
    if String::from_utf8_lossy(&body).contains(SEND) {
        let answer = match serde_json::from_slice(&body).map_err(|_| StatusCode::BAD_REQUEST)? {
            Value::Array(requests) => requests.iter().map(|request| content.lock().answer(request)).collect(),
            request => content.lock().answer(&request),
        };
        return Ok(answer.to_string().into());
    }
    node.forward(body).await
}
