//! An RPC node that keeps transactions in a limited pool, and forwards all other requests.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::eip2718::Decodable2718;
use alloy::primitives::{Address, B256, Bytes};
use axum::extract::{DefaultBodyLimit, State};
use axum::http::{StatusCode, header};
use axum::routing::post;
use axum::{Router, body};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio_util::task::AbortOnDropHandle;

const SEND: &str = "eth_sendRawTransaction";

/// The running node. Dropping it stops it.
#[derive(Debug)]
pub struct Pool {
    /// Its URL.
    pub url: String,
    pub(super) content: Arc<Mutex<Content>>,
    _server: AbortOnDropHandle<std::io::Result<()>>,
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
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, ditto_runtime::ports::free_port()?)).await?;
        let url = format!("http://{}", listener.local_addr()?);
        let content = Arc::new(Mutex::new(Content { limit, ..Content::default() }));
        let state = (reqwest::Client::new(), real.to_owned(), content.clone());
        let router = Router::new().route("/", post(answer)).layer(DefaultBodyLimit::max(64 << 20)).with_state(state);
        let server = tokio::spawn(async move { axum::serve(listener, router).await });
        Ok(Self { url, content, _server: AbortOnDropHandle::new(server) })
    }
}

async fn answer(
    State((http, real, content)): State<(reqwest::Client, String, Arc<Mutex<Content>>)>,
    body: String,
) -> Result<body::Bytes, StatusCode> {
    // Nodes never batch transactions with other requests.
    if body.contains(SEND) {
        let answer = match serde_json::from_str(&body).map_err(|_| StatusCode::BAD_REQUEST)? {
            Value::Array(requests) => requests.iter().map(|request| content.lock().answer(request)).collect(),
            request => content.lock().answer(&request),
        };
        return Ok(answer.to_string().into());
    }
    let request = http.post(real).header(header::CONTENT_TYPE.as_str(), "application/json").body(body);
    async { request.send().await?.bytes().await }.await.map_err(|_| StatusCode::BAD_GATEWAY)
}
