//! A JSON-RPC proxy that misbehaves on demand, in ways that the shared proxy does not.

use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use ditto_support::proxy::{self, Faults, Upstream};
use serde_json::{Value, json};

/// Starts the shared proxy. It refuses subscriptions, because its faults would not change them.
pub async fn with_faults(upstream: &str, faults: Faults) -> proxy::Proxy {
    let faults = Faults { no_subscriptions: true, ..faults };
    proxy::Proxy::with_faults(upstream, (Ipv4Addr::LOCALHOST, 0).into(), faults).await.unwrap()
}

/// How the proxy misbehaves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Forwards everything.
    None,
    /// Answers 503 and forwards nothing.
    Down,
    /// Never answers, and forwards nothing.
    Hangs,
    /// Forwards everything, but never answers requests with transactions.
    LosesTheAnswerToTransactions,
    /// Has forgotten everything before this block.
    ForgotAllBefore(u64),
    /// Never answers a search that begins before this block.
    IsLostBefore(u64),
    /// Reports the latest block, but answers requests by number as if this block were the last: several machines
    /// share one address.
    SearchesUpTo(u64),
    /// Refuses transactions, and counts them.
    TakesNoTransactions,
    /// Refuses transactions of more than a kilobyte because of their total fee, as endpoints do by default above
    /// one coin.
    FindsLargeTransactionsTooDear,
    /// Behaves like a relay: accepts single transactions, and refuses and counts everything else.
    TakesOnlySingleTransactions,
}

#[derive(Clone)]
pub struct Proxy {
    pub url: String,
    fault: Arc<Mutex<Fault>>,
    refused: Arc<AtomicUsize>,
}

impl Proxy {
    pub async fn start(upstream: &str) -> Self {
        let state = Self { url: String::new(), fault: Arc::new(Mutex::new(Fault::None)), refused: Arc::default() };
        let shared = state.clone();
        let proxy = proxy::Proxy::start(upstream, 0, move |upstream, body| answer(shared.clone(), upstream, body));
        Self { url: proxy.await.unwrap().detach(), ..state }
    }

    /// Number of refused requests.
    pub fn refused(&self) -> usize {
        self.refused.load(Ordering::Relaxed)
    }

    pub fn set(&self, fault: Fault) {
        *self.fault.lock().unwrap() = fault;
    }
}

async fn answer(proxy: Proxy, upstream: Upstream, body: Bytes) -> Response {
    let fault = proxy.fault.lock().unwrap().clone();
    let sends = body.windows(22).any(|word| word == b"eth_sendRawTransaction");
    let refuses = match fault {
        Fault::TakesNoTransactions => sends,
        Fault::TakesOnlySingleTransactions => !sends || body.first() == Some(&b'['),
        _ => false,
    };
    if refuses {
        proxy.refused.fetch_add(1, Ordering::Relaxed);
        return StatusCode::BAD_REQUEST.into_response();
    }
    if fault == Fault::FindsLargeTransactionsTooDear && sends && body.len() > 2_048 {
        let asked: Vec<Value> = serde_json::from_slice(&body).unwrap();
        let message = "tx fee (1.20 ether) exceeds the configured cap (1.00 ether)";
        let refused = |request: &Value| json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -32000, "message": message } });
        return axum::Json(asked.iter().map(refused).collect::<Vec<_>>()).into_response();
    }
    let body = match fault {
        Fault::Down => return StatusCode::SERVICE_UNAVAILABLE.into_response(),
        Fault::Hangs => std::future::pending().await,
        Fault::ForgotAllBefore(block) => changed(&body, |request| refuse_search_before(request, block)),
        Fault::IsLostBefore(block) if searches_before(&body, block) => std::future::pending().await,
        Fault::SearchesUpTo(block) => changed(&body, |request| search_up_to(request, block)),
        Fault::None
        | Fault::LosesTheAnswerToTransactions
        | Fault::IsLostBefore(_)
        | Fault::TakesNoTransactions
        | Fault::FindsLargeTransactionsTooDear
        | Fault::TakesOnlySingleTransactions => body,
    };
    let Ok(answer) = upstream.forward(body).await else { return StatusCode::BAD_GATEWAY.into_response() };
    if sends && fault == Fault::LosesTheAnswerToTransactions {
        return std::future::pending().await;
    }
    ([("content-type", "application/json")], answer).into_response()
}

/// The body after `change` was applied to every request.
fn changed(body: &[u8], change: impl Fn(&mut Value)) -> Bytes {
    let mut asked: Value = serde_json::from_slice(body).unwrap();
    match &mut asked {
        Value::Array(batch) => batch.iter_mut().for_each(change),
        one => change(one),
    }
    Bytes::from(serde_json::to_vec(&asked).unwrap())
}

fn number(text: &Value) -> Option<u64> {
    u64::from_str_radix(text.as_str()?.strip_prefix("0x")?, 16).ok()
}

fn searches_before(body: &[u8], block: u64) -> bool {
    let asked: Value = serde_json::from_slice(body).unwrap();
    let begins = |request: &Value| number(&request["params"][0]["fromBlock"]).is_some_and(|from| from < block);
    asked.as_array().map_or_else(|| begins(&asked), |batch| batch.iter().any(begins))
}

/// Replaces a search that begins before this block with a request that the endpoint answers with an error.
fn refuse_search_before(request: &mut Value, block: u64) {
    if number(&request["params"][0]["fromBlock"]).is_some_and(|from| from < block) {
        request["method"] = json!("query_exceeds_max_block_range");
    }
}

/// Ends searches at this block, and hides later blocks from requests by number.
fn search_up_to(request: &mut Value, block: u64) {
    if request["method"] == "eth_getLogs" {
        for field in ["fromBlock", "toBlock"] {
            let asked = number(&request["params"][0][field]).unwrap();
            request["params"][0][field] = json!(format!("{:#x}", asked.min(block)));
        }
    } else if request["method"] == "eth_getBlockByNumber"
        && number(&request["params"][0]).is_some_and(|asked| asked > block)
    {
        request["params"][0] = json!("0x7fffffff");
    }
}
