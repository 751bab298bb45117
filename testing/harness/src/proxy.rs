//! A real anvil, and a proxy in front of it that counts requests and misbehaves on demand.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use alloy::transports::http::reqwest;
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use ditto_support::anvil;
use ditto_support::proxy::{self, Upstream};
use serde_json::{Value, json};

pub const CHAIN: u64 = 31_337;
/// Time of the first block on every test chain.
pub const GENESIS: u64 = 1_000_000;

/// A chain that mines on demand.
pub struct Anvil {
    _process: anvil::Anvil,
    pub url: String,
    http: reqwest::Client,
}

impl Anvil {
    /// Chains with another `fork` have other blocks from the first one on.
    pub async fn start(fork: u64) -> Self {
        Self::start_as(fork, "prague").await
    }

    /// The same with the rules of this hard fork.
    pub async fn start_as(fork: u64, rules: &str) -> Self {
        Self::start_on(CHAIN, GENESIS - fork, rules).await
    }

    /// A chain with this id, whose first block is of this time.
    pub async fn start_on(chain: u64, time: u64, rules: &str) -> Self {
        Self::of(anvil::Anvil::start(&format!("--chain-id {chain} --timestamp {time} --hardfork {rules} --accounts 1")))
    }

    #[must_use]
    pub fn of(process: anvil::Anvil) -> Self {
        let http = reqwest::Client::builder().timeout(Duration::from_secs(30)).build().unwrap();
        Self { url: process.url.clone(), http, _process: process }
    }

    async fn try_ask(&self, method: &str, params: Value) -> Option<Value> {
        let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string();
        let request = self.http.post(&self.url).header("content-type", "application/json").body(body);
        let answer: Value = serde_json::from_slice(&request.send().await.ok()?.bytes().await.ok()?).ok()?;
        answer.get("result").cloned()
    }

    pub async fn ask(&self, method: &str, params: Value) -> Value {
        self.try_ask(method, params.clone()).await.unwrap_or_else(|| panic!("{method} {params}"))
    }

    /// Mines one block at this time after [`GENESIS`].
    pub async fn mine(&self, seconds: u64) -> BlockNumHash {
        self.ask("evm_mine", json!([GENESIS + seconds])).await;
        self.block("latest").await
    }

    pub async fn block(&self, tag: &str) -> BlockNumHash {
        let block = self.ask("eth_getBlockByNumber", json!([tag, false])).await;
        let number = u64::from_str_radix(&block["number"].as_str().unwrap()[2..], 16).unwrap();
        BlockNumHash { number, hash: serde_json::from_value(block["hash"].clone()).unwrap() }
    }

    /// Mines a block with a transaction that emits one log without data.
    pub async fn emit(&self, topic: B256) {
        // PUSH32 topic, PUSH1 0, PUSH1 0, LOG1, STOP: run as a constructor.
        let code = format!("0x7f{}60006000a100", alloy::hex::encode(topic));
        let from = self.ask("eth_accounts", json!([])).await[0].clone();
        let sent = self.ask("eth_sendTransaction", json!([{ "from": from, "data": code, "gas": "0x30d40" }])).await;
        // The hash is returned before the block exists. Chains that do not mine by themselves are not waited for.
        for _ in 0..50 {
            if !self.ask("eth_getTransactionReceipt", json!([sent])).await.is_null() {
                return;
            }
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
    }

    /// Puts a contract at an address that returns the number of the present block.
    pub async fn set_block_number(&self, at: Address) {
        // NUMBER, PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN.
        self.ask("anvil_setCode", json!([at, "0x4360005260206000f3"])).await;
    }

    /// Puts a contract at an address that returns this number. Anvil applies this to the latest block as well.
    pub async fn set_number(&self, at: Address, number: u8) {
        // PUSH1 number, PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN.
        self.ask("anvil_setCode", json!([at, format!("0x60{number:02x}60005260206000f3")])).await;
    }
}

/// A way of misbehaving.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Mischief {
    #[default]
    None,
    /// An HTTP response with this status and no body.
    Status(u16),
    /// This text instead of an answer.
    Garbage(String),
    /// The answers of a batch in reverse order.
    Reversed,
    /// Every answer twice, the second time with another result.
    Twice,
    /// No answer to requests of this method.
    Silent(&'static str),
    /// This error for requests of this method.
    Refuses(&'static str, i64, &'static str),
    /// This result for requests of a method that contain this text.
    Instead(&'static str, &'static str, &'static str),
    /// `null` for requests of this method.
    Null(&'static str),
    /// Endless spaces after the answer.
    Padded(usize),
    /// An error for logs of more blocks than this.
    ShortRanges(u64),
    /// Answers reads of state from the block with this number, whichever hash they name.
    StateOf(u64),
    /// Reports this chain id.
    ChainId(u64),
    /// Answers only after [`Proxy::release`].
    Held,
    /// Answers batches that contain this text only after [`Proxy::release`].
    HeldWith(&'static str),
}

#[derive(Default)]
struct Shared {
    mischief: Mutex<Mischief>,
    /// Number of HTTP requests after which the proxy behaves normally again; `None`: never.
    until: Mutex<Option<usize>>,
    methods: Mutex<BTreeMap<String, usize>>,
    batches: Mutex<Vec<usize>>,
    held: Mutex<Vec<usize>>,
    in_flight: AtomicUsize,
    most_in_flight: AtomicUsize,
    released: tokio::sync::Notify,
}

/// A proxy on loopback. It ends with the test's runtime.
#[derive(Clone)]
pub struct Proxy {
    shared: Arc<Shared>,
    pub url: String,
}

impl Proxy {
    pub async fn start(upstream: &Anvil) -> Self {
        Self::start_at(upstream, 0).await
    }

    pub async fn start_at(upstream: &Anvil, port: u16) -> Self {
        let shared = Arc::<Shared>::default();
        let state = shared.clone();
        let proxy =
            proxy::Proxy::start(&upstream.url, port, move |upstream, body| handle(state.clone(), upstream, body));
        Self { shared, url: proxy.await.unwrap().detach() }
    }

    /// Misbehaves in this way from now on.
    pub fn be(&self, mischief: Mischief) {
        *self.shared.mischief.lock().unwrap() = mischief;
        *self.shared.until.lock().unwrap() = None;
    }

    /// Misbehaves in this way for this many HTTP requests.
    pub fn be_for(&self, requests: usize, mischief: Mischief) {
        self.be(mischief);
        *self.shared.until.lock().unwrap() = Some(requests);
    }

    /// Answers everything that is held, and holds no more.
    pub fn release(&self) {
        self.be(Mischief::None);
        self.shared.released.notify_waiters();
    }

    /// Number of requests of this method.
    pub fn asked(&self, method: &str) -> usize {
        self.shared.methods.lock().unwrap().get(method).copied().unwrap_or_default()
    }

    /// Number of JSON-RPC requests, without those that check the chain.
    pub fn requests(&self) -> usize {
        self.shared.methods.lock().unwrap().iter().filter(|(method, _)| *method != "eth_chainId").map(|(_, n)| n).sum()
    }

    /// Sizes of the batches so far.
    pub fn batches(&self) -> Vec<usize> {
        self.shared.batches.lock().unwrap().clone()
    }

    /// Sizes of the batches that were held because of their text.
    pub fn held(&self) -> Vec<usize> {
        self.shared.held.lock().unwrap().clone()
    }

    pub fn most_in_flight(&self) -> usize {
        self.shared.most_in_flight.load(Ordering::SeqCst)
    }

    pub fn forget(&self) {
        self.shared.methods.lock().unwrap().clear();
        self.shared.batches.lock().unwrap().clear();
        self.shared.held.lock().unwrap().clear();
        self.shared.most_in_flight.store(0, Ordering::SeqCst);
    }
}

async fn handle(shared: Arc<Shared>, upstream: Upstream, body: Bytes) -> Response {
    let in_flight = shared.in_flight.fetch_add(1, Ordering::SeqCst) + 1;
    shared.most_in_flight.fetch_max(in_flight, Ordering::SeqCst);
    let answer = answer(&shared, &upstream, body).await;
    shared.in_flight.fetch_sub(1, Ordering::SeqCst);
    answer
}

async fn answer(shared: &Shared, upstream: &Upstream, body: Bytes) -> Response {
    let asked: Vec<Value> = serde_json::from_slice(&body).expect("requests come as an array");
    shared.batches.lock().unwrap().push(asked.len());
    for request in &asked {
        let method = request["method"].as_str().unwrap().to_owned();
        *shared.methods.lock().unwrap().entry(method).or_default() += 1;
    }
    let mischief = {
        let mut until = shared.until.lock().unwrap();
        match &mut *until {
            Some(0) => Mischief::None,
            Some(left) => {
                *left -= 1;
                shared.mischief.lock().unwrap().clone()
            }
            None => shared.mischief.lock().unwrap().clone(),
        }
    };
    match &mischief {
        Mischief::Status(status) => return StatusCode::from_u16(*status).unwrap().into_response(),
        Mischief::Garbage(text) => return text.clone().into_response(),
        Mischief::Held => {
            let released = shared.released.notified();
            if *shared.mischief.lock().unwrap() == Mischief::Held {
                released.await;
            }
        }
        Mischief::HeldWith(text) if String::from_utf8_lossy(&body).contains(*text) => {
            shared.held.lock().unwrap().push(asked.len());
            let released = shared.released.notified();
            if *shared.mischief.lock().unwrap() == mischief {
                released.await;
            }
        }
        _ => {}
    }
    let body = if let Mischief::StateOf(number) = mischief { at_block(asked.clone(), number) } else { body };
    let Ok(reply) = upstream.forward(body).await else { return StatusCode::BAD_GATEWAY.into_response() };
    let reply: Vec<Value> = serde_json::from_slice(&reply).expect("anvil answers a batch with an array");
    let error = |id: &Value, code: i64, message: &str| json!({ "jsonrpc": "2.0", "id": id, "error": { "code": code, "message": message } });
    let method = |id: &Value| {
        asked.iter().find(|request| request["id"] == *id).map(|request| request["method"].as_str().unwrap().to_owned())
    };
    let number = |value: &Value| u64::from_str_radix(value.as_str().unwrap().trim_start_matches("0x"), 16).unwrap();
    let mut answers = Vec::with_capacity(reply.len());
    for answer in reply {
        let (id, of) = (answer["id"].clone(), method(&answer["id"]).unwrap());
        match &mischief {
            Mischief::Silent(method) if of == *method => {}
            Mischief::Refuses(method, code, message) if of == *method => answers.push(error(&id, *code, message)),
            Mischief::Instead(method, text, result)
                if of == *method && asked.iter().any(|one| one["id"] == id && one.to_string().contains(text)) =>
            {
                answers.push(json!({ "jsonrpc": "2.0", "id": id, "result": result }));
            }
            Mischief::Null(method) if of == *method => {
                answers.push(json!({ "jsonrpc": "2.0", "id": id, "result": null }));
            }
            Mischief::ChainId(chain) if of == "eth_chainId" => {
                answers.push(json!({ "jsonrpc": "2.0", "id": id, "result": format!("{chain:#x}") }));
            }
            Mischief::ShortRanges(most) if of == "eth_getLogs" => {
                let filter = &asked.iter().find(|request| request["id"] == id).unwrap()["params"][0];
                if number(&filter["toBlock"]) - number(&filter["fromBlock"]) < *most {
                    answers.push(answer);
                } else {
                    answers.push(error(&id, -32005, "query returned more than 10000 results"));
                }
            }
            Mischief::Twice => {
                answers.push(answer);
                answers.push(json!({ "jsonrpc": "2.0", "id": id, "result": "0xbad" }));
            }
            _ => answers.push(answer),
        }
    }
    if mischief == Mischief::Reversed {
        answers.reverse();
    }
    let mut text = Value::Array(answers).to_string();
    if let Mischief::Padded(bytes) = mischief {
        text.extend(std::iter::repeat_n(' ', bytes));
    }
    text.into_response()
}

/// The same requests, with this number in place of each block's hash.
fn at_block(mut requests: Vec<Value>, number: u64) -> Bytes {
    let parameters = requests.iter_mut().filter_map(|request| request["params"].as_array_mut()).flatten();
    for parameter in parameters.filter(|parameter| parameter.get("blockHash").is_some()) {
        *parameter = json!(format!("{number:#x}"));
    }
    Value::Array(requests).to_string().into()
}
