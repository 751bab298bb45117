use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolCall;
use alloy::transports::http::reqwest::Url;
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::*;
use crate::rpc::client::call_each::CallEach;
use crate::{Anchor, ChainConfig, EthCall, LATEST, MockTransport, at};

const BLOCK: B256 = B256::repeat_byte(1);
/// The node has no answer about this account.
const FAILING: Address = Address::repeat_byte(0xff);
/// The node runs combined calls of this contract, which returns its call data.
const ECHO: Address = Address::repeat_byte(0xec);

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
            call => json!({ "jsonrpc": "2.0", "id": request["id"], "result": echoed(call).unwrap_or(json!("0x1")) }),
        };
        let replies = Value::from_iter(requests.iter().map(reply));
        Box::pin(async move { Ok(replies.to_string().into_bytes()) })
    }

    fn combines_calls(&self) -> bool {
        true
    }
}

/// The output of `CallEach`, if it calls only [`ECHO`].
fn echoed(call: &Value) -> Option<Value> {
    let data: Bytes = serde_json::from_value(call["data"].clone()).ok()?;
    let echo =
        |call: CallEach::Call| (call.target == ECHO).then_some(CallEach::Returned { success: true, data: call.data });
    let calls = CallEach::callEachCall::abi_decode(&data).ok()?.calls;
    let returned = calls.into_iter().map(echo).collect::<Option<Vec<_>>>()?;
    Some(json!(Bytes::from(CallEach::callEachCall::abi_encode_returns(&returned))))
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

#[test]
fn a_receipt_from_before_the_last_head_is_not_kept() {
    let request = Request::receipt(B256::ZERO);
    let mut cache = Cache::default();
    let head_reads = cache.head_reads;
    cache.forget_head();
    cache.entries.insert(request.clone(), Entry::Failed);
    let answer = Err(RpcError::Reverted(Bytes::new()));
    cache.settle(&request, &answer, head_reads);
    assert!(matches!(cache.entries[&request], Entry::Failed));
    cache.settle(&request, &answer, cache.head_reads);
    assert!(matches!(cache.entries[&request], Entry::Answered(_)));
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
async fn an_uncached_request_gets_no_kept_answer() {
    let (rpc, node) = client();
    let request = Request::balance(Address::ZERO, at(BLOCK));
    rpc.ask(request.clone()).await.unwrap();
    rpc.ask(request.uncached()).await.unwrap();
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

#[tokio::test(start_paused = true)]
async fn only_plain_calls_of_the_named_contracts_are_combined() {
    let (rpc, node) = client();
    rpc.combine_calls_of(vec![ECHO]);
    let calls = (0..5).map(|byte| Request::call(ECHO, &[byte], BLOCK)).collect();
    let outputs: Vec<Bytes> = rpc.ask_for_all(calls).await.unwrap();
    assert_eq!(outputs, Vec::from_iter((0..5_u8).map(|byte| Bytes::from(vec![byte]))));
    assert_eq!(node.batch_sizes(), [1]);

    let with_sender = EthCall::new(ECHO, vec![0_u8]).sent_by(ECHO);
    let with_sender = Request::execute(&with_sender, at(BLOCK)).anchored(Anchor::Hash(BLOCK));
    rpc.ask_all(vec![with_sender, Request::call(Address::ZERO, &[], BLOCK)]).await;
    assert_eq!(node.batch_sizes(), [1, 2]);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_does_not_run_combined_calls_is_asked_for_that_only_once() {
    let (rpc, node) = client();
    rpc.combine_calls_of(vec![Address::ZERO]);
    for bytes in [0..3_u8, 3..6] {
        let calls = bytes.map(|byte| Request::call(Address::ZERO, &[byte], BLOCK)).collect();
        assert!(rpc.ask_all(calls).await.iter().all(Result::is_ok));
    }
    assert_eq!(node.batch_sizes(), [1, 3, 3]);
}

#[tokio::test(start_paused = true)]
async fn earlier_calls_are_repeated_in_one_request() {
    let (rpc, node) = client();
    rpc.ask_all((0..5).map(|byte| Request::call(ECHO, &[byte], BLOCK)).collect()).await;
    // The node would refuse to combine this one.
    rpc.ask(Request::call(Address::ZERO, &[], BLOCK)).await.unwrap();
    let reads = rpc.state_reads(BLOCK, |contract, _| contract != ECHO).unwrap();
    assert_eq!(reads.repeat(&rpc, BLOCK).await.unwrap(), reads.repeat(&rpc, B256::ZERO).await.unwrap());
    assert_eq!(node.batch_sizes(), [5, 1, 1, 1]);
}

#[tokio::test(start_paused = true)]
async fn reads_are_not_repeated_if_one_has_failed() {
    let (rpc, _) = client();
    rpc.balance(FAILING, at(BLOCK)).await.unwrap_err();
    assert!(rpc.state_reads(BLOCK, |_, _| false).is_none());
    assert!(rpc.state_reads(B256::ZERO, |_, _| false).is_some());
}
