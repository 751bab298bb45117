//! Imitates clients and providers, according to their source code and documentation: what each answers when a
//! request holds too much, covers too long a range, or is not supported. Each test ends with answers, or with an
//! error that names the endpoint and the cause.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use ditto_chain::{Anchor, Batcher, ChainConfig, LogFilter, Request, Rpc};
use serde_json::{Value, json};

use crate::{balance, rpc};

const CHAIN: u64 = 31_337;
const HEAD: B256 = B256::repeat_byte(0xbb);

type Answer = (StatusCode, HeaderMap, String);
/// Replaces the answer to a batch; `None` answers normally.
type Manner = Box<dyn Fn(&[Value]) -> Option<Answer> + Send + Sync>;

struct Node {
    url: String,
    /// Sizes of the batches that were answered.
    done: Arc<Mutex<Vec<usize>>>,
    refused: Arc<AtomicUsize>,
}

fn json_with(status: u16, body: &Value) -> Answer {
    (StatusCode::from_u16(status).unwrap(), HeaderMap::new(), body.to_string())
}

fn error(id: &Value, code: i64, message: &str) -> Value {
    json!({ "jsonrpc": "2.0", "id": id, "error": { "code": code, "message": message } })
}

/// An endpoint on loopback with a chain of 2,000 blocks. It ends with the test's runtime.
async fn node(manner: Manner) -> Node {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (done, refused) = (Arc::new(Mutex::new(Vec::new())), Arc::new(AtomicUsize::new(0)));
    let (counted, refusals) = (done.clone(), refused.clone());
    let manner = Arc::new(manner);
    let handle = move |body: Bytes| {
        let (counted, refusals, manner) = (counted.clone(), refusals.clone(), manner.clone());
        async move {
            let asked: Vec<Value> = serde_json::from_slice(&body).unwrap();
            if let Some(refusal) = manner(&asked) {
                refusals.fetch_add(1, Ordering::SeqCst);
                return refusal;
            }
            counted.lock().unwrap().push(asked.len());
            json_with(200, &asked.iter().map(work).collect())
        }
    };
    tokio::spawn(async move { axum::serve(listener, Router::new().fallback(handle)).await });
    Node { url, done, refused }
}

fn work(request: &Value) -> Value {
    let result = match request["method"].as_str().unwrap() {
        "eth_chainId" => json!("0x7a69"),
        "eth_getBalance" => json!("0x1"),
        "eth_getBlockByNumber" => json!({ "hash": HEAD }),
        "eth_getLogs" => json!([]),
        other => panic!("{other}"),
    };
    json!({ "jsonrpc": "2.0", "id": request["id"], "result": result })
}

fn config(node: &Node) -> ChainConfig {
    let mut config = ChainConfig::new(vec![node.url.as_str().into()]);
    config.timeout_ms = 20_000;
    (config.limits.backoff_ms, config.limits.backoff_max_ms, config.limits.retries) = (1, 5, 3);
    config
}

/// Refuses batches of more than `most` requests in the way of this client.
fn limited(most: usize, refuse: impl Fn(&[Value]) -> Answer + Send + Sync + 'static) -> Manner {
    Box::new(move |asked| (asked.len() > most).then(|| refuse(asked)))
}

#[tokio::test]
async fn a_smaller_batch_limit_is_learned_from_every_client_and_all_requests_are_answered() {
    let whole =
        |status, code, message: &'static str| move |_: &[Value]| json_with(status, &error(&Value::Null, code, message));
    let first = |code, message: &'static str| {
        move |asked: &[Value]| json_with(200, &json!([error(&asked[0]["id"], code, message)]))
    };
    let each = |status, code, message: &'static str| {
        move |asked: &[Value]| json_with(status, &asked.iter().map(|one| error(&one["id"], code, message)).collect())
    };
    let refuse = |_: &[Value]| {
        let mut error = error(&Value::Null, -32_010, "The batch request was too large");
        error["error"]["data"] = json!("Exceeded max limit of 20");
        json_with(200, &error)
    };
    for (client, most, manner) in [
        ("geth", 30, limited(30, first(-32_600, "batch too large"))),
        (
            "Erigon",
            40,
            limited(
                40,
                whole(
                    200,
                    -32_000,
                    "batch limit 40 exceeded (can increase by --rpc.batch.limit). Requested batch of size: 100",
                ),
            ),
        ),
        ("Erigon 3.0, which closes the connection", 60, limited(60, |_| std::panic::resume_unwind(Box::new(())))),
        ("reth", 20, limited(20, refuse)),
        ("Nethermind", 25, limited(25, whole(503, -32_005, "Batch size limit exceeded"))),
        ("Besu", 50, limited(50, whole(200, -32_005, "Number of requests exceeds max batch size"))),
        (
            "dRPC",
            3,
            limited(
                3,
                each(
                    500,
                    31,
                    "Batch of more than 3 requests are not allowed on free tier, to use this feature register paid account",
                ),
            ),
        ),
        ("one by one", 1, limited(1, whole(200, -32_600, "batch requests are not supported"))),
    ] {
        let node = node(manner).await;
        let rpc = rpc(&config(&node));
        let ask = async || rpc.ask_all((0..150).map(|byte| balance(byte as u8)).collect()).await;
        assert!(ask().await.iter().all(Result::is_ok), "{client}");
        assert!(rpc.taken_at_once() <= most, "{client}: {}", rpc.taken_at_once());
        let refused = node.refused.load(Ordering::SeqCst);
        assert!(ask().await.iter().all(Result::is_ok), "{client}");
        assert_eq!(node.refused.load(Ordering::SeqCst), refused, "{client}: later batches keep the endpoint's limit");
        assert_eq!(rpc.trouble(), None, "{client}");
        // Requests by number must also prove their block, within the batch limit.
        let anchor = Anchor::Chain(BlockNumHash { number: 9, hash: HEAD });
        let by_number = (0..10).map(|byte| balance(byte).anchored(anchor)).collect();
        assert!(rpc.ask_all(by_number).await.iter().all(Result::is_ok), "{client}");
        assert_eq!(node.refused.load(Ordering::SeqCst), refused, "{client}: the guards count towards the limit");
    }
}

#[tokio::test]
async fn a_single_request_is_repeated_if_its_checks_exceed_the_batch_limit() {
    for anchor in [Anchor::None, Anchor::Hash(HEAD), Anchor::Chain(BlockNumHash { number: 9, hash: HEAD })] {
        let node = node(limited(1, |_| json_with(200, &error(&Value::Null, -32_600, "batch too large")))).await;
        let rpc = rpc(&config(&node));
        let answer = rpc.ask(balance(1).anchored(anchor)).await;
        assert!(answer.is_ok(), "{anchor:?}: {answer:?}");
        assert_eq!((rpc.taken_at_once(), rpc.refuses_batches()), (1, false), "{anchor:?}");
    }
}

/// An endpoint that refuses every array with this message. Also returns the methods of its other requests.
async fn without_batches(message: &'static str) -> (ChainConfig, Arc<Mutex<Vec<Value>>>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let methods = Arc::new(Mutex::new(Vec::new()));
    let seen = methods.clone();
    let handle = move |body: Bytes| {
        let asked: Value = serde_json::from_slice(&body).unwrap();
        if asked.is_array() {
            return std::future::ready(json_with(200, &error(&Value::Null, -32_600, message)));
        }
        seen.lock().unwrap().push(asked["method"].clone());
        std::future::ready(json_with(200, &work(&asked)))
    };
    tokio::spawn(async move { axum::serve(listener, Router::new().fallback(handle)).await });
    (ChainConfig::new(vec![url.as_str().into()]), methods)
}

#[tokio::test]
async fn an_endpoint_that_refuses_all_batches_gets_bare_requests() {
    for message in ["Invalid Request", "batch requests are not supported", "batch too large"] {
        for count in [1, 20] {
            let (config, methods) = without_batches(message).await;
            let rpc = rpc(&config);
            let answers = rpc.ask_all((0..count).map(balance).collect()).await;
            assert!(answers.iter().all(Result::is_ok), "{message}: {answers:?}");
            assert_eq!((rpc.taken_at_once(), rpc.refuses_batches(), rpc.trouble()), (1, true, None), "{message}");

            methods.lock().unwrap().clear();
            let anchor = Anchor::Chain(BlockNumHash { number: 9, hash: HEAD });
            assert!(rpc.ask(balance(1).anchored(anchor)).await.is_ok(), "{message}");
            assert_eq!(*methods.lock().unwrap(), ["eth_getBlockByNumber", "eth_getBalance", "eth_getBlockByNumber"]);
        }
    }
}

#[tokio::test]
async fn an_endpoint_without_batches_must_be_on_the_right_chain() {
    let (config, methods) = without_batches("Invalid Request").await;
    let message = Rpc::new(1, &config).unwrap().ask(balance(1)).await.unwrap_err().to_string();
    assert!(message.contains("it is on chain 31337"), "{message}");
    assert!(methods.lock().unwrap().iter().all(|method| method == "eth_chainId"));
}

#[tokio::test]
async fn a_client_that_decides_runs_keeps_to_batches() {
    let (config, methods) = without_batches("Invalid Request").await;
    let rpc = rpc(&config);
    rpc.check_chain_ids().await.unwrap();
    assert!(rpc.refuses_batches());
    methods.lock().unwrap().clear();
    let rpc = rpc.with_block_proofs(&config).await.unwrap();
    let anchor = Anchor::Chain(BlockNumHash { number: 9, hash: HEAD });
    let message = rpc.ask(Request::block(8).anchored(anchor)).await.unwrap_err().to_string();
    assert!(message.contains("it refused the batch"), "{message}");
    assert!(methods.lock().unwrap().is_empty());
}

#[tokio::test]
async fn a_refusal_for_another_reason_keeps_the_batch_limit() {
    let node = node(Box::new(|asked| {
        let is_refused = asked.iter().any(|one| one["method"] == "eth_getBalance");
        is_refused.then(|| json_with(200, &error(&Value::Null, -32_600, "not on your plan")))
    }))
    .await;
    let rpc = rpc(&config(&node));
    let message = rpc.ask(balance(1)).await.unwrap_err().to_string();
    assert!(message.contains("not on your plan"), "{message}");
    assert_eq!((rpc.taken_at_once(), rpc.refuses_batches()), (100, false));
}

#[tokio::test]
async fn no_batch_has_more_requests_than_configured_whatever_guards_it() {
    for batch in [1, 2, 3, 4, 10, 100] {
        let node = node(Box::new(|_| None)).await;
        let mut config = config(&node);
        config.batch = batch;
        let rpc = rpc(&config);
        let anchor = Anchor::Chain(BlockNumHash { number: 9, hash: HEAD });
        for anchor in [anchor, Anchor::Hash(HEAD), Anchor::None] {
            let asked: Vec<Request> = (0..150).map(|byte| balance(byte as u8).anchored(anchor)).collect();
            assert!(rpc.ask_all(asked).await.iter().all(Result::is_ok), "{batch} {anchor:?}");
        }
        let largest = node.done.lock().unwrap().iter().copied().max();
        assert_eq!(largest, Some(batch), "the guards and the chain id are part of the batch limit");
    }
}

#[tokio::test]
async fn an_answer_that_is_too_long_is_asked_for_in_parts() {
    for (client, code, message) in [
        ("geth", -32_003, "response too large"),
        ("Nethermind", -32_005, "MaxBatchResponseBodySize of 32768KB exceeded"),
    ] {
        // Everything after the tenth request is left out.
        let node = node(Box::new(move |asked| {
            let one = |(at, one): (usize, &Value)| if at < 10 { work(one) } else { error(&one["id"], code, message) };
            (asked.len() > 10).then(|| json_with(200, &asked.iter().enumerate().map(one).collect()))
        }))
        .await;
        let rpc = rpc(&config(&node));
        assert!(rpc.ask_all((0..60).map(balance).collect()).await.iter().all(Result::is_ok), "{client}");
        assert_eq!(
            rpc.taken_at_once(),
            100,
            "{client}: the limit is on the answer's length, not on the number of requests"
        );
    }
}

#[tokio::test]
async fn a_range_of_logs_is_cut_until_the_provider_takes_it() {
    for (provider, most, code, message) in [
        (
            "Alchemy",
            10,
            -32_600,
            "Under the Free tier plan, you can make eth_getLogs requests with up to a 10 block range.",
        ),
        ("QuickNode", 5, -32_614, "eth_getLogs is limited to a 5 range"),
        ("Infura", 700, -32_005, "query returned more than 10000 results. Try with this block range [0x1, 0x2]."),
        ("Besu", 1_000, -32_005, "Requested range exceeds maximum RPC range limit"),
    ] {
        let number = |value: &Value| u64::from_str_radix(&value.as_str().unwrap()[2..], 16).unwrap();
        let long = move |one: &Value| {
            let filter = &one["params"][0];
            one["method"] == "eth_getLogs" && number(&filter["toBlock"]) - number(&filter["fromBlock"]) >= most
        };
        let node = node(Box::new(move |asked| {
            let one = |one: &Value| if long(one) { error(&one["id"], code, message) } else { work(one) };
            asked.iter().any(long).then(|| json_with(200, &asked.iter().map(one).collect()))
        }))
        .await;
        let batcher = Batcher::start(rpc(&config(&node)), 100);
        let filter = LogFilter { address: vec![Address::ZERO], from: 1, to: 2_000, ..LogFilter::default() };
        let logs = batcher.logs(BlockNumHash { number: 2_000, hash: HEAD }, &filter).await;
        assert_eq!(logs, Ok(Vec::new()), "{provider}");
    }
}

#[tokio::test]
async fn a_failing_endpoint_is_reported_with_the_reason() {
    let page = |status, text: &'static str| -> Manner {
        Box::new(move |_| Some((StatusCode::from_u16(status).unwrap(), HeaderMap::new(), text.into())))
    };
    let spared = |status| -> Manner {
        let headers = HeaderMap::from_iter([(axum::http::header::RETRY_AFTER, HeaderValue::from_static("1"))]);
        Box::new(move |_| Some((StatusCode::from_u16(status).unwrap(), headers.clone(), String::new())))
    };
    for (manner, named) in [
        (spared(429), "rate limit"),
        (spared(503), "rate limit"),
        (page(503, "down for maintenance"), "HTTP 503 Service Unavailable (down for maintenance)"),
        (page(403, "invalid host specified\n"), "(invalid host specified): add the URL's host name"),
        (page(401, "{\"message\":\"no such key\"}"), "is the key in its URL right"),
        (page(200, "\n<!DOCTYPE html><html>"), "web page"),
        (page(200, ""), "not JSON-RPC"),
    ] {
        let node = node(manner).await;
        let mut config = config(&node);
        config.limits.retries = 0;
        let rpc = rpc(&config);
        assert_eq!(rpc.trouble(), None, "the endpoint has not been asked yet");
        let message = rpc.ask(balance(1)).await.unwrap_err().to_string();
        let host = node.url.trim_start_matches("http://");
        for message in [message, rpc.trouble().unwrap()] {
            assert!(
                message.contains(host) && message.contains(named) && message.contains("31337"),
                "{named}: {message}"
            );
        }
    }
    // One that does not answer, and one that does not exist.
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    for (url, named) in
        [(format!("http://{}", silent.local_addr().unwrap()), "in time"), ("http://127.0.0.1:1".into(), "refused")]
    {
        let mut config = ChainConfig::new(vec![url.as_str().into()]);
        config.timeout_ms = 50;
        let rpc = Rpc::new(CHAIN, &config).unwrap();
        assert!(rpc.ask(balance(1)).await.is_err());
        let message = rpc.trouble().unwrap().to_lowercase();
        assert!(message.contains(named), "{message}");
    }
}
