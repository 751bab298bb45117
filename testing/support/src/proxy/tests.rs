//! The proxy in front of a real anvil, controlled as scripts do it.

use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tokio::time::Instant;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::Role;

use super::*;
use crate::anvil::Anvil;
use crate::wait::eventually;

struct Fixture {
    _anvil: Anvil,
    direct: Node,
    proxy: Proxy,
    client: Node,
    control_url: String,
}

impl Fixture {
    async fn start() -> Self {
        let anvil = Anvil::start("--no-mining --accounts 0");
        let address = (Ipv4Addr::LOCALHOST, 0).into();
        let mut proxy = Proxy::with_faults(&anvil.url, address, Faults::default()).await.unwrap();
        let control_url = proxy.serve_control().await.unwrap();
        let direct = Node::new(&anvil.url).unwrap();
        let client = Node::new(&proxy.url).unwrap();
        Self { _anvil: anvil, direct, proxy, client, control_url }
    }

    async fn set(&self, faults: Value) -> StatusCode {
        self.client.http.put(format!("{}/faults", self.control_url)).json(&faults).send().await.unwrap().status()
    }

    async fn control(&self, method: reqwest::Method, route: &str) -> Value {
        let request = self.client.http.request(method, format!("{}{route}", self.control_url));
        request.send().await.unwrap().json().await.unwrap()
    }

    async fn mine(&self, blocks: u64) {
        self.direct.call("anvil_mine", json!([blocks])).await.unwrap();
    }

    async fn head(&self) -> Value {
        self.client.call("eth_blockNumber", json!([])).await.unwrap()
    }

    async fn handshake(&self) -> reqwest::Response {
        let mut request = self.client.http.get(&self.proxy.url);
        for (name, value) in [
            (header::CONNECTION, "upgrade"),
            (header::UPGRADE, "websocket"),
            (header::SEC_WEBSOCKET_VERSION, "13"),
            (header::SEC_WEBSOCKET_KEY, "AAAAAAAAAAAAAAAAAAAAAA=="),
        ] {
            request = request.header(name, value);
        }
        request.send().await.unwrap()
    }
}

pub(super) fn request(id: u64, method: &str, params: Value) -> Value {
    json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params })
}

#[tokio::test]
async fn a_batch_passes_unchanged_and_is_counted() {
    let fixture = Fixture::start().await;
    let batch = json!([request(1, "eth_chainId", json!([])), request(2, "eth_chainId", json!([]))]).to_string();
    let answer = fixture.client.post(batch.clone().into()).await.unwrap();
    assert_eq!(answer, fixture.direct.post(batch.clone().into()).await.unwrap());
    let expected = json!({
        "http_requests": 1, "methods": { "eth_chainId": 2 }, "request_bytes": batch.len(), "answer_bytes": answer.len(),
        "refused": {}, "searched_blocks": 0,
    });
    assert_eq!(fixture.control(reqwest::Method::GET, "/counts").await, expected);
}

#[tokio::test]
async fn new_faults_replace_the_old_ones_and_unknown_ones_are_refused() {
    let fixture = Fixture::start().await;
    fixture.set(json!({ "retry_after_seconds": 60 })).await;
    assert_eq!(fixture.set(json!({ "retry_after": 1 })).await, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(fixture.control(reqwest::Method::GET, "/faults").await["retry_after_seconds"], 60);
    let refused = fixture.client.http.post(&fixture.proxy.url).body("{}").send().await.unwrap();
    assert_eq!(refused.status(), StatusCode::TOO_MANY_REQUESTS);
    assert_eq!(refused.headers()[header::RETRY_AFTER], "60");

    fixture.set(json!({ "replace": { "from": "7a69", "to": "7a6a" } })).await;
    assert_eq!(fixture.client.call("eth_chainId", json!([])).await.unwrap(), "0x7a6a");
}

/// A slow machine cannot break a lower bound.
#[tokio::test]
async fn an_answer_is_not_early() {
    let fixture = Fixture::start().await;
    fixture.set(json!({ "round_trip_ms": 200, "answer_delay_ms": 100 })).await;
    let began = Instant::now();
    assert_eq!(fixture.head().await, "0x0");
    assert!(began.elapsed() >= Duration::from_millis(300));
}

#[tokio::test]
async fn held_requests_pass_in_rounds() {
    let fixture = Fixture::start().await;
    fixture.set(json!({ "hold": true })).await;
    let asking = async { [fixture.head().await, fixture.head().await] };
    let releasing = async {
        eventually("the first request", async || fixture.proxy.control.counts().http_requests == 1).await;
        fixture.mine(1).await;
        assert_eq!(fixture.control(reqwest::Method::POST, "/release").await, json!(["eth_blockNumber"]));
        eventually("the second request", async || fixture.proxy.control.counts().http_requests == 2).await;
        fixture.mine(1).await;
        fixture.set(json!({})).await;
    };
    let (heads, ()) = tokio::join!(asking, releasing);
    assert_eq!(heads, ["0x1", "0x2"], "each request reaches the node only after its release");
}

#[tokio::test]
async fn a_node_that_is_behind_lacks_the_newest_blocks() {
    let fixture = Fixture::start().await;
    fixture.mine(9).await;
    let newest = fixture.direct.call("eth_getBlockByNumber", json!(["latest", false])).await.unwrap();
    let block = async |tag: &str| fixture.client.call("eth_getBlockByNumber", json!([tag, false])).await.unwrap();

    fixture.set(json!({ "blocks_behind": 4 })).await;
    assert_eq!(fixture.head().await, "0x5");
    assert_eq!(block("latest").await["number"], "0x5");
    assert_eq!(block("pending").await["number"], "0x5");
    assert!(block("0x6").await.is_null());
    let logs = request(1, "eth_getLogs", json!([{ "blockHash": newest["hash"] }]));
    assert_eq!(fixture.client.ask(&logs).await.unwrap()["error"]["message"], "header for hash not found");

    fixture.set(json!({ "newest_block": 7 })).await;
    assert_eq!(block("latest").await["number"], "0x7");

    fixture.set(json!({ "lagging_backend": 1 })).await;
    let mut heads = [fixture.head().await, fixture.head().await, fixture.head().await];
    heads.sort_by_key(ToString::to_string);
    assert_eq!(heads, ["0x8", "0x9", "0x9"]);
}

#[tokio::test]
async fn a_node_that_is_indexing_refuses_only_receipts() {
    let fixture = Fixture::start().await;
    fixture.set(json!({ "indexing": true })).await;
    let receipt = request(1, "eth_getTransactionReceipt", json!([format!("0x{}", "11".repeat(32))]));
    let answers = fixture.client.ask(&json!([receipt, request(2, "eth_chainId", json!([]))])).await.unwrap();
    assert_eq!(answers[0]["error"]["message"], "transaction indexing is in progress");
    assert_eq!(answers[1]["result"], "0x7a69");
}

#[tokio::test]
async fn a_source_adds_its_logs_or_its_error_for_its_topic() {
    let fixture = Fixture::start().await;
    let script = async |axum::Json(asked): axum::Json<Value>| {
        let (key, value) =
            if asked["id"] == 1 { ("result", json!(["scripted"])) } else { ("error", json!("too many")) };
        axum::Json(json!({ "id": asked["id"], key: value }))
    };
    let (url, _server) = serve((Ipv4Addr::LOCALHOST, 0).into(), Router::new().fallback(script)).await.unwrap();
    let [topic, other] = ["11", "22"].map(|byte| format!("0x{}", byte.repeat(32)));
    fixture.set(json!({ "more_logs": { "topic": topic, "url": url } })).await;

    let logs = |id, topic: &str| request(id, "eth_getLogs", json!([{ "topics": [topic] }]));
    let answers = fixture.client.ask(&json!([logs(1, &topic), logs(2, &topic), logs(3, &other)])).await.unwrap();
    assert_eq!(answers[0]["result"], json!(["scripted"]));
    assert_eq!(answers[1]["error"], "too many");
    assert_eq!(answers[2]["result"], json!([]));
}

#[tokio::test]
async fn a_subscription_passes_late_unless_it_is_refused() {
    let fixture = Fixture::start().await;
    let connection = fixture.handshake().await.upgrade().await.unwrap();
    let mut socket = WebSocketStream::from_raw_socket(connection, Role::Client, None).await;
    socket.send(Message::text(request(1, "eth_subscribe", json!(["newHeads"])).to_string())).await.unwrap();
    socket.next().await.unwrap().unwrap();

    fixture.set(json!({ "round_trip_ms": 200, "announcement_delay_ms": 100, "no_subscriptions": true })).await;
    let began = Instant::now();
    fixture.mine(1).await;
    let announcement = socket.next().await.unwrap().unwrap().into_data();
    assert!(began.elapsed() >= Duration::from_millis(200));
    assert_eq!(serde_json::from_slice::<Value>(&announcement).unwrap()["params"]["result"]["number"], "0x1");
    assert!(fixture.proxy.control.counts().answer_bytes > announcement.len() as u64);
    assert_eq!(fixture.handshake().await.status(), StatusCode::METHOD_NOT_ALLOWED);
}

#[tokio::test]
async fn a_provider_refuses_old_blocks_by_any_name_and_counts_them() {
    let fixture = Fixture::start().await;
    fixture.mine(9).await;
    let old = fixture.direct.call("eth_getBlockByNumber", json!(["0x5", false])).await.unwrap();
    assert_eq!(fixture.set(json!({ "provider": { "preset": "none" } })).await, StatusCode::UNPROCESSABLE_ENTITY);
    fixture.set(json!({ "provider": { "preset": "publicnode", "state_depth": 4, "log_depth": 4, "batch": 2 } })).await;
    let balance = |id, block: Value| request(id, "eth_getBalance", json!([old["miner"], block]));

    let batch = json!([balance(1, json!("0x6")), balance(2, json!({ "blockHash": old["hash"] }))]);
    let answers = fixture.client.ask(&batch).await.unwrap();
    assert_eq!(answers[0]["result"], "0x0");
    assert_eq!(answers[1]["error"]["code"], -32_602);
    assert_eq!(fixture.client.ask(&balance(1, json!("0x5"))).await, Err(StatusCode::FORBIDDEN));
    assert_eq!(
        fixture.client.call("eth_getLogs", json!([{ "fromBlock": "earliest" }])).await,
        Err(StatusCode::FORBIDDEN)
    );
    fixture.client.ask(&(0..3).map(|id| balance(id, json!("latest"))).collect()).await.unwrap();
    fixture.client.call("eth_getLogs", json!([{ "fromBlock": "0x6" }])).await.unwrap();

    let counts = fixture.control(reqwest::Method::GET, "/counts").await;
    assert_eq!(counts["refused"], json!({ "state_depth": 2, "log_depth": 1, "batch": 3 }));
    assert_eq!(counts["searched_blocks"], 4);
}
