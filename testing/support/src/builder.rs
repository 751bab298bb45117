//! A block builder in front of anvil, with the requests, signatures and errors of Flashbots' `eth_sendBundle`.
//!
//! It passes a bundle for the next block to anvil's pool, and treats it as rbuilder does. A bundle is atomic. It waits until
//! its first nonce is the next one, and is void once that nonce is used, whatever `droppingTxHashes` lists.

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
    books: Mutex<Books>,
}

#[derive(Debug, Default)]
struct Books {
    /// The bundles whose first nonce is not the next one yet, in order of arrival.
    waiting: Vec<Bundle>,
    included: HashSet<B256>,
    refunded: HashSet<Address>,
}

#[derive(Debug)]
struct Bundle {
    block: u64,
    /// Who signed the request.
    signer: Address,
    /// At least one.
    transactions: Vec<Decoded>,
}

#[derive(Debug)]
struct Decoded {
    raw: Bytes,
    from: Address,
    envelope: TxEnvelope,
}

/// An HTTP status, and the code and message of a JSON-RPC error.
type Refusal = (StatusCode, i64, &'static str);

impl Builder {
    /// Listens on a port of loopback; 0 takes any.
    pub async fn start(node: &str, port: u16) -> io::Result<Self> {
        let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        let url = format!("http://{}", listener.local_addr()?);
        let (http, loses_every, bundles, books) = Default::default();
        let shared = Arc::new(Shared { node: node.to_owned(), http, loses_every, bundles, books });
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
        self.shared.books.lock().await.included.clone()
    }

    /// The addresses that BuilderNet would refund: the signers of the requests whose bundles were passed on.
    pub async fn refunded(&self) -> HashSet<Address> {
        self.shared.books.lock().await.refunded.clone()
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
        Ok(bundle) => {
            shared.build(bundle).await;
            shared.bundles.fetch_add(1, Ordering::SeqCst);
            (StatusCode::OK, "result", json!({ "bundleHash": keccak256(&body) }))
        }
        Err((status, code, message)) => (status, "error", json!({ "code": code, "message": message })),
    };
    (status, Json(json!({ "jsonrpc": "2.0", "id": request["id"], key: value })))
}

fn read(headers: &HeaderMap, body: &str, request: &Value) -> Result<Bundle, Refusal> {
    let header = headers.get("x-flashbots-signature").and_then(|header| header.to_str().ok());
    let signer = header.and_then(|header| header.split_once(":0x")).and_then(|(address, signature)| {
        let signer = signature.parse::<Signature>().ok()?.recover_address_from_msg(keccak256(body).to_string()).ok()?;
        (signer == address.parse::<Address>().ok()?).then_some(signer)
    });
    let signer = signer.ok_or((StatusCode::FORBIDDEN, -32_025, "invalid flashbots signature"))?;
    if request["method"] != "eth_sendBundle" {
        return Err((StatusCode::BAD_REQUEST, -32_601, "rpc method is not whitelisted"));
    }
    let (bundle, invalid) = (&request["params"][0], (StatusCode::BAD_REQUEST, -32_602, "unable to decode bundle"));
    let block = bundle["blockNumber"].as_str().and_then(|text| u64::from_str_radix(text.strip_prefix("0x")?, 16).ok());
    let transactions: Vec<Bytes> = serde_json::from_value(bundle["txs"].clone()).map_err(|_| invalid)?;
    let bytes: usize = transactions.iter().map(|raw| raw.len()).sum();
    let fits = (1..=MAX_TRANSACTIONS).contains(&transactions.len()) && bytes <= MAX_BYTES;
    let block = block.filter(|_| fits).ok_or(invalid)?;
    let transactions = transactions.into_iter().map(decode).collect::<Option<_>>().ok_or(invalid)?;
    Ok(Bundle { block, signer, transactions })
}

fn decode(raw: Bytes) -> Option<Decoded> {
    let envelope = TxEnvelope::decode_2718_exact(&raw).ok()?;
    let from = envelope.signature().recover_address_from_prehash(&envelope.signature_hash()).ok()?;
    Some(Decoded { raw, from, envelope })
}

impl Shared {
    /// Includes the bundle if it can, and then those that have waited for it.
    async fn build(&self, bundle: Bundle) -> Option<()> {
        let mut books = self.books.lock().await;
        let block = self.number("eth_blockNumber", json!([])).await? + 1;
        if block.is_multiple_of(self.loses_every.load(Ordering::SeqCst)) {
            return None;
        }
        books.waiting.push(bundle);
        books.waiting.retain(|bundle| bundle.block == block);
        while let Some(index) = self.first_ready(&books.waiting).await {
            let bundle = books.waiting.remove(index);
            if self.include(&bundle).await {
                books.included.extend(bundle.transactions.iter().map(|transaction| *transaction.envelope.tx_hash()));
                books.refunded.insert(bundle.signer);
            }
        }
        Some(())
    }

    async fn first_ready(&self, bundles: &[Bundle]) -> Option<usize> {
        for (index, bundle) in bundles.iter().enumerate() {
            if self.is_next(bundle.transactions.first()?).await {
                return Some(index);
            }
        }
        None
    }

    async fn is_next(&self, transaction: &Decoded) -> bool {
        let count = self.number("eth_getTransactionCount", json!([transaction.from, "pending"])).await;
        count == Some(transaction.envelope.nonce())
    }

    /// Passes on all transactions, or none. Each is tried after the earlier ones, which a failure takes back.
    async fn include(&self, bundle: &Bundle) -> bool {
        for (index, transaction) in bundle.transactions.iter().enumerate() {
            if self.pass_on(transaction).await.is_none() {
                for earlier in bundle.transactions[..index].iter().rev() {
                    self.ask("anvil_dropTransaction", json!([earlier.envelope.tx_hash()])).await;
                }
                return false;
            }
        }
        true
    }

    /// `None` if the transaction has the wrong nonce, reverts or is refused.
    async fn pass_on(&self, transaction: &Decoded) -> Option<Value> {
        if !self.is_next(transaction).await {
            return None;
        }
        let Decoded { raw, from, envelope } = transaction;
        let gas = U64::from(envelope.gas_limit());
        let call = json!({ "from": from, "to": envelope.to(), "data": envelope.input(), "gas": gas });
        self.ask("eth_call", json!([call, "pending"])).await?;
        self.ask("eth_sendRawTransaction", json!([raw])).await
    }

    async fn number(&self, method: &str, params: Value) -> Option<u64> {
        let number: U64 = serde_json::from_value(self.ask(method, params).await?).ok()?;
        Some(number.to())
    }

    async fn ask(&self, method: &str, params: Value) -> Option<Value> {
        let request = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
        let mut response: Value = self.http.post(&self.node).json(&request).send().await.ok()?.json().await.ok()?;
        response.get_mut("result").map(Value::take)
    }
}
