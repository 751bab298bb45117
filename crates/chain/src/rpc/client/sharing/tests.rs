use alloy::primitives::{Address, B256};
use alloy::transports::http::reqwest::Url;
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::*;
use crate::{ChainConfig, LATEST, MockTransport, at};

const BLOCK: B256 = B256::repeat_byte(1);
/// The node has no answer about this account.
const FAILING: Address = Address::repeat_byte(0xff);

/// Records the methods of each batch, apart from the check of its chain.
#[derive(Debug, Default)]
struct Node(Mutex<Vec<Vec<String>>>);

impl MockTransport for Node {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let requests = match serde_json::from_str(&body).unwrap() {
            Value::Array(requests) => requests,
            request => vec![request],
        };
        let methods = requests.iter().map(|request| request["method"].as_str().unwrap().to_owned());
        self.0.lock().push(methods.filter(|method| method != "eth_chainId").collect());
        let reply = |request: &Value| match &request["params"][0] {
            account if *account == json!(FAILING) => {
                json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -32_603, "message": "internal error" } })
            }
            _ => json!({ "jsonrpc": "2.0", "id": request["id"], "result": "0x1" }),
        };
        let replies = Value::from_iter(requests.iter().map(reply));
        Box::pin(async move { Ok(replies.to_string().into_bytes()) })
    }
}

impl Node {
    fn batch_sizes(&self) -> Vec<usize> {
        self.0.lock().iter().map(Vec::len).filter(|size| *size > 0).collect()
    }
}

fn client() -> (Arc<Rpc>, Arc<Node>) {
    let node = Arc::<Node>::default();
    let config = ChainConfig::new(vec!["http://node.invalid".into()]);
    (Rpc::with_transport(1, &config, node.clone()).unwrap().sharing(OtherUsers::None), node)
}

#[tokio::test(start_paused = true)]
async fn concurrent_reads_are_one_batch_and_repeated_ones_are_not_sent() {
    let (rpc, node) = client();
    for _ in 0..2 {
        let reads = (0..40).map(|index| rpc.balance(Address::with_last_byte(index % 20), at(BLOCK)));
        assert!(join_all(reads).await.iter().all(Result::is_ok));
    }
    assert_eq!(node.batch_sizes(), [20]);
}

#[tokio::test(start_paused = true)]
async fn failures_and_the_latest_state_are_asked_again() {
    let (rpc, node) = client();
    for _ in 0..2 {
        rpc.balance(FAILING, at(BLOCK)).await.unwrap_err();
        rpc.balance(Address::ZERO, LATEST).await.unwrap();
    }
    assert_eq!(node.batch_sizes(), [1; 4]);
}

#[tokio::test(start_paused = true)]
async fn a_receipt_is_kept_until_the_head_is_read_again() {
    let (rpc, node) = client();
    let receipt = || rpc.ask(Request::receipt(B256::ZERO));
    receipt().await.unwrap();
    receipt().await.unwrap();
    assert_eq!(node.batch_sizes(), [1]);
    rpc.block_number().await.unwrap();
    receipt().await.unwrap();
    assert_eq!(node.batch_sizes(), [1; 3]);
}

#[tokio::test(start_paused = true)]
async fn a_read_survives_the_caller_that_began_it() {
    let (rpc, node) = client();
    assert!(rpc.balance(Address::ZERO, at(BLOCK)).now_or_never().is_none());
    rpc.balance(Address::ZERO, at(BLOCK)).await.unwrap();
    assert_eq!(node.batch_sizes(), [1]);
}

#[tokio::test(start_paused = true)]
async fn a_read_is_not_sent_once_its_askers_have_left() {
    let (rpc, node) = client();
    let batches = &rpc.sharing.as_ref().unwrap().batches;
    let all_permits = batches.acquire_many(batches.available_permits() as u32).await.unwrap();
    let read = || rpc.balance(Address::ZERO, at(BLOCK));
    tokio::time::timeout(Duration::from_secs(1), read()).await.unwrap_err();
    drop(all_permits);
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(node.batch_sizes().is_empty());

    read().await.unwrap();
    assert_eq!(node.batch_sizes(), [1]);
}

#[tokio::test(start_paused = true)]
async fn a_request_that_is_asked_anew_gets_no_kept_answer() {
    let (rpc, node) = client();
    let request = Request::balance(Address::ZERO, at(BLOCK));
    rpc.ask(request.clone()).await.unwrap();
    rpc.ask(request.anew()).await.unwrap();
    assert_eq!(node.batch_sizes(), [1; 2]);
}

#[tokio::test(start_paused = true)]
async fn reads_that_wait_for_a_connection_share_the_next_batches() {
    let (rpc, node) = client();
    let rpc = &rpc;
    let batches = &rpc.sharing.as_ref().unwrap().batches;
    let all_permits = batches.acquire_many(batches.available_permits() as u32).await.unwrap();
    let reads = (0..150).map(|index: u8| async move {
        tokio::time::sleep(Duration::from_secs(index.into())).await;
        rpc.balance(Address::with_last_byte(index), at(BLOCK)).await.unwrap();
    });
    let release = async {
        tokio::time::sleep(Duration::from_secs(200)).await;
        drop(all_permits);
    };
    futures::join!(join_all(reads), release);
    let mut sizes = node.batch_sizes();
    sizes.sort_unstable();
    assert_eq!(sizes, [50, 100]);
}
