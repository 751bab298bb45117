//! A block builder in front of anvil, with the requests, signatures and errors of Flashbots' `eth_sendBundle`.
//!
//! It passes a bundle's transactions to anvil's pool if they are for the next block and do not revert.

use std::collections::HashSet;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::Decodable2718;
use alloy::primitives::{Address, B256, Bytes, Signature, U64, keccak256};
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::{Json, Router};
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio::task::AbortHandle;

const MAX_TRANSACTIONS: usize = 100;
const MAX_BYTES: usize = 300_000;

/// A running builder. Dropping it stops it.
#[derive(Debug)]
pub struct Builder {
    pub url: String,
    shared: Arc<Shared>,
    server: AbortHandle,
}

#[derive(Debug)]
struct Shared {
    node: String,
    http: reqwest::Client,
    /// It builds no block whose number is a multiple of this; 0 builds all.
    loses_every: AtomicU64,
    bundles: AtomicU64,
    included: Mutex<HashSet<B256>>,
}

/// An HTTP status, and the code and message of a JSON-RPC error.
type Refusal = (StatusCode, i64, &'static str);

impl Builder {
    /// Listens on a port of loopback; 0 takes any.
    pub async fn start(node: &str, port: u16) -> io::Result<Self> {
        let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        let url = format!("http://{}", listener.local_addr()?);
        let (http, loses_every, bundles, included) = Default::default();
        let shared = Arc::new(Shared { node: node.to_owned(), http, loses_every, bundles, included });
        let server = axum::serve(listener, Router::new().fallback(answer).with_state(shared.clone()));
        Ok(Self { url, shared, server: tokio::spawn(server.into_future()).abort_handle() })
    }

    /// Leaves the blocks whose number is a multiple of this to other builders: all with 1, none with 0.
    pub fn lose_every(&self, blocks: u64) {
        self.shared.loses_every.store(blocks, Ordering::SeqCst);
    }

    /// The number of well-formed bundles so far.
    #[must_use]
    pub fn bundles(&self) -> u64 {
        self.shared.bundles.load(Ordering::SeqCst)
    }

    /// The transactions that it has passed on.
    pub async fn included(&self) -> HashSet<B256> {
        self.shared.included.lock().await.clone()
    }
}

impl Drop for Builder {
    fn drop(&mut self) {
        self.server.abort();
    }
}

async fn answer(State(shared): State<Arc<Shared>>, headers: HeaderMap, body: String) -> (StatusCode, Json<Value>) {
    let request: Value = serde_json::from_str(&body).unwrap_or_default();
    let (status, key, value) = match read(&headers, &body, &request) {
        Ok((block, transactions)) => {
            shared.build(block, transactions).await;
            shared.bundles.fetch_add(1, Ordering::SeqCst);
            (StatusCode::OK, "result", json!({ "bundleHash": keccak256(&body) }))
        }
        Err((status, code, message)) => (status, "error", json!({ "code": code, "message": message })),
    };
    (status, Json(json!({ "jsonrpc": "2.0", "id": request["id"], key: value })))
}

fn read(headers: &HeaderMap, body: &str, request: &Value) -> Result<(u64, Vec<Bytes>), Refusal> {
    let header = headers.get("x-flashbots-signature").and_then(|header| header.to_str().ok());
    let is_signed = header.and_then(|header| header.split_once(":0x")).and_then(|(address, signature)| {
        let signer = signature.parse::<Signature>().ok()?.recover_address_from_msg(keccak256(body).to_string()).ok()?;
        Some(signer == address.parse::<Address>().ok()?)
    });
    if is_signed != Some(true) {
        return Err((StatusCode::FORBIDDEN, -32_025, "invalid flashbots signature"));
    }
    if request["method"] != "eth_sendBundle" {
        return Err((StatusCode::BAD_REQUEST, -32_601, "rpc method is not whitelisted"));
    }
    let (bundle, invalid) = (&request["params"][0], (StatusCode::BAD_REQUEST, -32_602, "unable to decode bundle"));
    let block = bundle["blockNumber"].as_str().and_then(|text| u64::from_str_radix(text.strip_prefix("0x")?, 16).ok());
    let transactions: Vec<Bytes> = serde_json::from_value(bundle["txs"].clone()).map_err(|_| invalid)?;
    let bytes: usize = transactions.iter().map(|raw| raw.len()).sum();
    let fits = (1..=MAX_TRANSACTIONS).contains(&transactions.len()) && bytes <= MAX_BYTES;
    Ok((block.filter(|_| fits).ok_or(invalid)?, transactions))
}

impl Shared {
    /// Stops at the first transaction that cannot be included. Submitters send every prefix of a bundle, too.
    async fn build(&self, block: u64, transactions: Vec<Bytes>) -> Option<()> {
        let mut included = self.included.lock().await;
        let number = |value| serde_json::from_value::<U64>(value).ok().map(|number| number.to::<u64>());
        let is_next = number(self.ask("eth_blockNumber", json!([])).await?)? + 1 == block;
        (is_next && !block.is_multiple_of(self.loses_every.load(Ordering::SeqCst))).then_some(())?;
        for raw in transactions {
            let transaction = TxEnvelope::decode_2718_exact(&raw).ok()?;
            let from = transaction.signature().recover_address_from_prehash(&transaction.signature_hash()).ok()?;
            let next = number(self.ask("eth_getTransactionCount", json!([from, "pending"])).await?)?;
            if transaction.nonce() < next {
                continue;
            }
            (transaction.nonce() == next).then_some(())?;
            let gas = U64::from(transaction.gas_limit());
            let call = json!({ "from": from, "to": transaction.to(), "data": transaction.input(), "gas": gas });
            self.ask("eth_call", json!([call, "pending"])).await?;
            self.ask("eth_sendRawTransaction", json!([raw])).await?;
            included.insert(*transaction.tx_hash());
        }
        Some(())
    }

    async fn ask(&self, method: &str, params: Value) -> Option<Value> {
        let request = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
        let mut response: Value = self.http.post(&self.node).json(&request).send().await.ok()?.json().await.ok()?;
        response.get_mut("result").map(Value::take)
    }
}
