//! An anvil that mines on demand, behind an endpoint that misbehaves on demand.

#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::signers::local::PrivateKeySigner;
use axum::Json;
use ditto_chain::{ChainConfig, Request, Rpc};
use ditto_support::anvil::Anvil;
use ditto_support::proxy::Proxy;
use ditto_support::wait::eventually;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};

use crate::{Account, Call, Fees, Submission};

pub const CHAIN: u64 = 31_337;
pub const GWEI: u64 = 1_000_000_000;
pub const PAYEE: Address = Address::repeat_byte(0xaa);

pub fn key() -> PrivateKeySigner {
    PrivateKeySigner::from_bytes(&B256::repeat_byte(7)).unwrap()
}

#[derive(Clone, Default)]
pub struct Faults {
    /// Returns `null` for every receipt.
    pub hides_receipts: bool,
    /// Does not have this method.
    pub refuses: Option<&'static str>,
    /// Has `txpool_contentFrom`, which anvil does not.
    pub shows_pool_as_geth: bool,
    /// Reports this block as the latest.
    pub behind_at: Option<u64>,
    /// Accepts transactions without passing them on.
    pub swallows: bool,
    /// Mines the next transaction, and reports its nonce as used, as a node does when a lost request is repeated.
    pub loses_answer: bool,
    /// Refuses this many transactions as geth does for a low tip.
    pub below_minimum: usize,
    /// Every request so far: method and parameters.
    pub requests: Vec<(String, Value)>,
}

pub struct Node {
    /// The endpoint with the faults.
    pub rpc: Arc<Rpc>,
    pub url: String,
    anvil: Arc<Rpc>,
    faults: Arc<Mutex<Faults>>,
    _process: Anvil,
}

fn connect(url: &str) -> Arc<Rpc> {
    let config = ChainConfig::new(vec![url.into()]);
    Arc::new(Rpc::new(CHAIN, &ChainConfig { timeout_ms: ditto_fixtures::PATIENCE_MS, ..config }).unwrap())
}

impl Node {
    pub async fn start() -> Self {
        let process = Anvil::start("--no-mining --accounts 1");
        let (anvil, faults) = (connect(&process.url), Arc::<Mutex<Faults>>::default());
        let shared = (anvil.clone(), faults.clone());
        let serve = move |_, body: axum::body::Bytes| {
            let (anvil, faults) = shared.clone();
            async move {
                let mut answers = Vec::new();
                let body: Value = serde_json::from_slice(&body).unwrap();
                for request in body.as_array().cloned().unwrap_or_else(|| vec![body.clone()]) {
                    let id = request["id"].clone();
                    answers.push(match answer(&anvil, &faults, request).await {
                        Ok(result) => json!({ "jsonrpc": "2.0", "id": id, "result": result }),
                        Err(why) => json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32000, "message": why } }),
                    });
                }
                Json(if body.is_array() { Value::from(answers) } else { answers.remove(0) })
            }
        };
        let url = Proxy::start(&process.url, 0, serve).await.unwrap().detach();
        let node = Self { rpc: connect(&url), url, anvil, faults, _process: process };
        node.ask("anvil_setBalance", json!([key().address(), U256::from(10_u128.pow(20))])).await;
        node.mine(1).await;
        node
    }

    pub fn faults(&self) -> MutexGuard<'_, Faults> {
        self.faults.lock()
    }

    /// The parameters of all requests with this method.
    pub fn requests(&self, method: &str) -> Vec<Value> {
        self.faults().requests.iter().filter(|(name, _)| name == method).map(|(_, params)| params.clone()).collect()
    }

    /// Waits for this many further requests with this method.
    pub async fn until_asked(&self, method: &str, times: usize) {
        let before = self.requests(method).len();
        until(async || self.requests(method).len() >= before + times).await;
    }

    pub async fn ask(&self, method: &'static str, params: Value) -> Value {
        self.anvil.ask_for(Request::raw(method, &params)).await.unwrap()
    }

    pub async fn mine(&self, blocks: u64) {
        self.ask("anvil_mine", json!([U64::from(blocks)])).await;
    }

    /// The number of the key's transactions at "latest" or "pending".
    pub async fn count(&self, block: &str) -> u64 {
        self.anvil.nonce(key().address(), block.parse().unwrap()).await.unwrap()
    }

    /// The wei that [`PAYEE`] has received.
    pub async fn paid(&self) -> u64 {
        serde_json::from_value::<U64>(self.ask("eth_getBalance", json!([PAYEE, "latest"])).await).unwrap().to()
    }

    /// Puts a transfer to [`PAYEE`] into the pool, as another process with the key would.
    pub async fn transfer(&self, nonce: u64, wei: u64, fee_gwei: u64) -> Submission {
        let call = Call { value: U256::from(wei), ..Call::new(PAYEE, Bytes::new(), 21_000) };
        let fees = Fees { max: fee_gwei * GWEI, priority: fee_gwei * GWEI };
        let signed = Account::new(key(), CHAIN, []).sign_call(nonce, &call, fees, 0).unwrap();
        self.anvil.ask(signed.request()).await.unwrap();
        Submission { signed: vec![signed], ..Submission::prepared(nonce, 21_000, 1) }
    }
}

async fn answer(anvil: &Rpc, faults: &Mutex<Faults>, request: Value) -> Result<Value, String> {
    let method: &'static str = request["method"].as_str().unwrap().to_owned().leak();
    let (sends, mut params) = (method == "eth_sendRawTransaction", request["params"].clone());
    let now = {
        let mut faults = faults.lock();
        faults.requests.push((method.to_owned(), params.clone()));
        let now = Faults { requests: Vec::new(), ..*faults };
        if sends {
            (faults.loses_answer, faults.below_minimum) = (false, now.below_minimum.saturating_sub(1));
        }
        now
    };
    match method {
        _ if now.refuses == Some(method) => return Err("the method does not exist".to_owned()),
        _ if sends && now.below_minimum > 0 => return Err("transaction gas price below minimum".to_owned()),
        _ if sends && now.swallows => return Ok(json!(B256::ZERO)),
        "eth_getTransactionReceipt" if now.hides_receipts => return Ok(Value::Null),
        "txpool_contentFrom" if now.shows_pool_as_geth => {
            let all: Value = anvil.ask_for(Request::raw("txpool_content", &json!([]))).await.unwrap();
            return Ok(json!({ "pending": all["pending"].as_object().unwrap().values().next(), "queued": {} }));
        }
        _ => {}
    }
    if let Some(block) = now.behind_at {
        if method == "eth_blockNumber" {
            return Ok(json!(U64::from(block)));
        }
        let named = params.as_array_mut().into_iter().flatten().filter(|param| **param == "latest");
        for param in named {
            *param = json!(U64::from(block));
        }
    }
    let result = anvil.ask_for(Request::raw(method, &params)).await.map_err(|error| error.to_string());
    if sends && now.loses_answer {
        anvil.ask(Request::raw("anvil_mine", &json!(["0x1"]))).await.unwrap();
        return Err("nonce too low".to_owned());
    }
    result
}

pub async fn until(holds: impl AsyncFn() -> bool) {
    eventually("the test's condition", holds).await;
}
