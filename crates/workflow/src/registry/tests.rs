#![allow(clippy::unwrap_used)]
use std::assert_matches;
use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::rpc::types::Log;
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use alloy::transports::http::reqwest::Url;
use ditto_chain::bindings::curators::Curators;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Batcher, CallsAt, ChainConfig, Head, MockTransport, Rpc, RpcError};
use ditto_daemon::stage::Deadline;
use ditto_protocol::proposal::Pin;
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::*;
use crate::curated::Follow;
use crate::policy::Policy;

mod history;
mod stored;

/// A simulated chain.
#[derive(Debug, Default)]
struct Chain {
    head: u64,
    /// Blocks from this number on belong to this fork.
    forks: (u64, u8),
    /// Publications: block and workflow.
    published: Vec<(u64, u64)>,
    cancelled: Vec<(u64, u64)>,
    /// `eth_getLogs` fails from this block on.
    broken_from: Option<u64>,
    /// The endpoint silently leaves out the logs of these blocks.
    silent: std::ops::Range<u64>,
    /// `eth_getLogs` reports pruned history before this block.
    pruned_before: u64,
    /// The endpoint has no state before this block.
    state_from: u64,
    /// The number of `eth_call`s.
    calls: usize,
    /// Most logs per response.
    most: Option<usize>,
    /// All logs have a time of 0.
    timeless: bool,
    codes: Vec<Vec<u8>>,
    /// The code of the curator's versions, with the time of their announcement.
    curated: Vec<(u64, B256)>,
    /// The requested ranges.
    asked: Vec<(u64, u64)>,
}

impl Chain {
    fn header(&self, number: u64) -> Value {
        let quantity = format!("0x{number:x}");
        json!({ "number": quantity, "hash": self.hash(number), "timestamp": quantity })
    }

    fn hash(&self, number: u64) -> B256 {
        let fork = if number >= self.forks.0 { self.forks.1 } else { 0 };
        keccak256([&number.to_be_bytes()[..], &[fork]].concat())
    }

    fn pin(&self, number: u64) -> Pin {
        Pin { chain_id: 1, number, hash: self.hash(number) }
    }

    fn answer(&mut self, request: &Value) -> Value {
        let number = |value: &Value| u64::from_str_radix(value.as_str().unwrap().trim_start_matches("0x"), 16).unwrap();
        let params = &request["params"];
        let result = match request["method"].as_str().unwrap() {
            "eth_chainId" => json!("0x1"),
            "eth_getBlockByNumber" => match number(&params[0]) {
                asked if asked <= self.head => self.header(asked),
                _ => Value::Null,
            },
            "eth_getBlockByHash" => {
                let asked: B256 = params[0].as_str().unwrap().parse().unwrap();
                let found = (0..=self.head).find(|number| self.hash(*number) == asked).unwrap();
                self.header(found)
            }
            "eth_getLogs" => {
                let (from, to) = (number(&params[0]["fromBlock"]), number(&params[0]["toBlock"]));
                self.asked.push((from, to));
                if self.broken_from.is_some_and(|broken| to >= broken) {
                    return json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -1, "message": "down" } });
                }
                if from < self.pruned_before {
                    let pruned = json!({ "code": 4444, "message": "pruned history unavailable" });
                    return json!({ "jsonrpc": "2.0", "id": request["id"], "error": pruned });
                }
                let logs = self.logs(from, to, &params[0]["topics"][0]);
                if self.most.is_some_and(|most| logs.as_array().unwrap().len() > most) {
                    let refused = json!({ "code": -32005, "message": "query returned more than 10000 results" });
                    return json!({ "jsonrpc": "2.0", "id": request["id"], "error": refused });
                }
                logs
            }
            _ if params[1].is_string() && number(&params[1]) < self.state_from => {
                return json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -1, "message": "no state" } });
            }
            _ => self.call(params),
        };
        json!({ "jsonrpc": "2.0", "id": request["id"], "result": result })
    }

    fn logs(&self, from: u64, to: u64, events: &Value) -> Value {
        let published = self.published.iter().map(|(block, id)| {
            let event = WorkflowRegistry::WorkflowPublished {
                id: *id,
                account: Address::ZERO,
                codeHash: B256::ZERO,
                workflow: WorkflowRegistry::Workflow {
                    account: Address::ZERO,
                    codeHash: B256::ZERO,
                    sessionKey: Address::ZERO,
                    triggers: Vec::new(),
                    args: Bytes::new(),
                    validAfter: Default::default(),
                    validUntil: Default::default(),
                },
            };
            (*block, event.encode_log_data())
        });
        let cancelled = self.cancelled.iter().map(|(block, id)| {
            let event = WorkflowRegistry::WorkflowCancelled { id: *id };
            (*block, event.encode_log_data())
        });
        let mut logs: Vec<_> = published.chain(cancelled).filter(|(block, _)| (from..=to).contains(block)).collect();
        logs.retain(|(block, _)| !self.silent.contains(block));
        logs.retain(|(_, data)| events.as_array().unwrap().contains(&json!(data.topics()[0])));
        logs.sort_by_key(|(block, _)| *block);
        let log = |((block, data), index)| Log {
            transaction_hash: Some(B256::ZERO),
            log_index: Some(index),
            inner: alloy::primitives::Log { address: Address::ZERO, data },
            block_hash: Some(self.hash(block)),
            block_number: Some(block),
            block_timestamp: self.timeless.then_some(0),
            ..Log::default()
        };
        json!(logs.into_iter().zip(0..).map(log).collect::<Vec<_>>())
    }

    fn call(&mut self, params: &Value) -> Value {
        self.calls += 1;
        let data: Bytes = serde_json::from_value(params[0]["data"].clone()).unwrap();
        let at = match params[1].as_str() {
            Some(number) => u64::from_str_radix(&number[2..], 16).unwrap(),
            None => (0..=self.head).rev().find(|number| json!(self.hash(*number)) == params[1]["blockHash"]).unwrap(),
        };
        if WorkflowRegistry::countCall::abi_decode(&data).is_ok() {
            let count = self.published.iter().filter(|(block, _)| *block <= at).count() as u64;
            return json!(Bytes::from(count.abi_encode()));
        }
        if let Ok(call) = WorkflowRegistry::isCancelledCall::abi_decode(&data) {
            let is_cancelled = self.cancelled.iter().any(|(block, id)| *block <= at && *id == call.id);
            return json!(Bytes::from(is_cancelled.abi_encode()));
        }
        if Curators::versionsCall::abi_decode(&data).is_ok() {
            let version = |(announced_at, code): &(u64, B256)| Curators::Version {
                codeHash: *code,
                policyHash: B256::ZERO,
                announcedAt: *announced_at,
                withdrawnAt: 0,
            };
            let versions: Vec<_> = self.curated.iter().map(version).collect();
            return json!(Bytes::from(Curators::versionsCall::abi_encode_returns(&versions)));
        }
        let asked = WorkflowRegistry::codeOfCall::abi_decode(&data).unwrap().codeHash;
        let code = self.codes.iter().find(|code| keccak256(code) == asked).cloned().unwrap_or(b"other".to_vec());
        json!(Bytes::from(WorkflowRegistry::codeOfCall::abi_encode_returns(&code.into())))
    }
}

/// An endpoint for each chain, at the port with the chain's index. They answer at once: over HTTP, a slow answer
/// would make the client probe the endpoint with further requests.
#[derive(Debug)]
struct Endpoints(Vec<Arc<Mutex<Chain>>>);

impl Endpoints {
    fn connect(self, log_blocks: u64) -> Batcher {
        let urls = (0..self.0.len()).map(|index| format!("http://node.test:{index}").into());
        let mut config = ChainConfig::new(urls.collect());
        config.limits.log_blocks = log_blocks;
        config.evm.calls = CallsAt::Node;
        Batcher::start(Arc::new(Rpc::with_transport(1, &config, Arc::new(self)).unwrap()), 100)
    }
}

impl MockTransport for Endpoints {
    fn answer<'a>(&'a self, url: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let mut chain = self.0[usize::from(url.port().unwrap())].lock().unwrap();
        let answer: Value = match serde_json::from_str(&body).unwrap() {
            Value::Array(requests) => requests.iter().map(|request| chain.answer(request)).collect(),
            request => chain.answer(&request),
        };
        Box::pin(std::future::ready(Ok(answer.to_string().into_bytes())))
    }
}

/// A common limit on the range of a request.
const LOG_BLOCKS: u64 = 2_000;

/// A simulated chain, and a client of its endpoint.
struct Node {
    chain: Arc<Mutex<Chain>>,
    batcher: Batcher,
}

impl Node {
    fn start(head: u64) -> Self {
        Self::limited(head, LOG_BLOCKS)
    }

    /// An endpoint with this limit on the range of a request.
    fn limited(head: u64, log_blocks: u64) -> Self {
        let chain = Arc::new(Mutex::new(Chain { head, ..Chain::default() }));
        let batcher = Endpoints(vec![chain.clone()]).connect(log_blocks);
        Self { chain, batcher }
    }

    fn chain(&self) -> MutexGuard<'_, Chain> {
        self.chain.lock().unwrap()
    }

    /// Syncs to a block of the current chain, and returns the workflows and the requested ranges.
    async fn sync(&self, registry: &mut Registry, to: u64) -> Result<(Vec<u64>, Vec<(u64, u64)>), RpcError> {
        let pin = self.chain().pin(to);
        registry.sync(&self.batcher, pin, |_| ()).await?;
        let asked = std::mem::take(&mut self.chain().asked);
        Ok((registry.workflows().map(|workflow| workflow.id).collect(), asked))
    }
}

#[tokio::test]
async fn ranges_that_were_read_are_kept_when_a_later_one_fails() {
    let node = Node::start(5_000);
    let mut registry = Registry::new(Address::ZERO, 10);
    node.chain().published = vec![(20, 1), (2_500, 2), (4_500, 3)];
    node.chain().broken_from = Some(5_000);
    node.sync(&mut registry, 5_000).await.unwrap_err();
    node.chain().broken_from = None;
    node.chain().asked.clear();
    let (workflows, asked) = node.sync(&mut registry, 5_000).await.unwrap();
    assert_eq!((workflows, asked), (vec![1, 2, 3], vec![(5_000, 5_000)]), "only the failed block is read again");
    assert_eq!(
        registry.workflows().map(|workflow| workflow.published_at).max(),
        Some(4_500),
        "the publication has its block's time"
    );
    let (_, asked) = node.sync(&mut registry, 5_000).await.unwrap();
    assert!(asked.is_empty(), "no block is left to read");
}

#[tokio::test]
async fn a_log_of_time_zero_has_its_block_s_time() {
    let node = Node::start(50);
    let mut registry = Registry::new(Address::ZERO, 0);
    node.chain().published = vec![(20, 1)];
    node.chain().timeless = true;
    node.sync(&mut registry, 50).await.unwrap();
    assert_eq!(
        registry.workflows().map(|workflow| workflow.published_at).max(),
        Some(20),
        "a log without a time has its block's time"
    );
}

#[tokio::test]
async fn more_publications_than_a_node_gives_at_once_are_read_in_parts() {
    let node = Node::start(200_000);
    node.chain().state_from = u64::MAX;
    let mut registry = Registry::new(Address::ZERO, 0);
    node.chain().published = (1..=40).map(|id| (1_000 + id, id)).collect();
    node.chain().most = Some(3);
    let (workflows, asked) = node.sync(&mut registry, 200_000).await.unwrap();
    assert_eq!(workflows, (1..=40).collect::<Vec<_>>());
    assert!(
        asked.iter().any(|(from, to)| *from > 1_040 && to - from == 1_999),
        "after the dense blocks the ranges grow again"
    );
}

#[tokio::test]
async fn a_node_is_asked_for_no_more_blocks_than_the_configuration_says() {
    let node = Node::limited(1_000, 400);
    let mut registry = Registry::new(Address::ZERO, 0);
    let (_, asked) = node.sync(&mut registry, 1_000).await.unwrap();
    assert_eq!(asked, [(0, 399), (400, 799), (800, 1_000)]);
}

#[tokio::test]
async fn a_long_sync_reports_progress() {
    let node = Node::start(5_000);
    let mut registry = Registry::new(Address::ZERO, 0);
    let (pin, reports) = (node.chain().pin(5_000), Mutex::new(Vec::new()));
    registry.sync(&node.batcher, pin, |block| reports.lock().unwrap().push(block)).await.unwrap();
    assert_eq!(reports.into_inner().unwrap(), [1_999], "after block 3,999 only one request is left");
}

#[tokio::test]
async fn a_node_that_lags_or_is_on_another_fork_is_not_believed() {
    let node = Node::start(100);
    let mut registry = Registry::new(Address::ZERO, 0);
    node.sync(&mut registry, 90).await.unwrap();
    node.chain().published = vec![(105, 1)];
    let error = node.sync(&mut registry, 110).await.unwrap_err();
    assert_matches!(error, RpcError::NoBlock { .. }, "{error}");
    let mut other = node.chain().pin(95);
    other.hash = B256::ZERO;
    let error = registry.sync(&node.batcher, other, |_| ()).await.unwrap_err();
    assert_matches!(error, RpcError::NoBlock { block: B256::ZERO, .. }, "{error}");
    node.chain().head = 120;
    node.chain().asked.clear();
    let (workflows, asked) = node.sync(&mut registry, 110).await.unwrap();
    assert_eq!((workflows, asked), (vec![1], vec![(91, 110)]), "the failed syncs changed nothing");
}

#[tokio::test]
async fn a_reorganisation_of_a_few_blocks_reads_a_few_blocks() {
    let node = Node::start(20_000);
    let mut registry = Registry::new(Address::ZERO, 0);
    node.chain().published = vec![(50, 1), (60, 2), (10_190, 3)];
    node.chain().cancelled = vec![(10_195, 1)];
    for to in [10_000, 10_100, 10_150, 10_200] {
        node.sync(&mut registry, to).await.unwrap();
    }
    assert_eq!(registry.workflows().map(|workflow| workflow.id).collect::<Vec<_>>(), [2, 3]);
    {
        let mut chain = node.chain();
        chain.forks = (10_180, 1);
        chain.published.pop();
        chain.cancelled = vec![(10_192, 2)];
    }
    let (workflows, asked) = node.sync(&mut registry, 10_202).await.unwrap();
    assert_eq!(workflows, [1], "the other fork lacks the third workflow and did not cancel the first");
    assert_eq!(asked, [(10_101, 10_202)], "the reading restarts at the checkpoint");

    let (workflows, asked) = node.sync(&mut registry, 10_190).await.unwrap();
    assert_eq!((workflows, asked), (vec![1, 2], vec![(10_101, 10_190)]), "an earlier pin restarts at the checkpoint");

    node.chain().forks = (40, 2);
    node.chain().published = vec![(70, 1)];
    node.chain().cancelled.clear();
    let (workflows, asked) = node.sync(&mut registry, 10_203).await.unwrap();
    assert_eq!(workflows, [1], "after a reorganisation of the whole chain, the reading restarts at the beginning");
    assert!(asked.contains(&(0, 1_999)));
}

#[tokio::test]
async fn an_edit_with_late_logs_fails_the_sync_until_they_arrive() {
    let node = Node::start(200);
    let mut registry = Registry::new(Address::ZERO, 0);
    node.chain().published = vec![(20, 1), (105, 2), (115, 3)];
    node.chain().cancelled = vec![(105, 1)];
    node.chain().silent = 100..110;
    assert_eq!(node.sync(&mut registry, 100).await.unwrap().0, [1]);
    for pin in [110, 110, 120] {
        let error = node.sync(&mut registry, pin).await.unwrap_err().to_string();
        assert!(error.contains("incomplete") && error.contains("publication of workflow 2"), "{error}");
    }
    node.chain().silent = 0..0;
    assert_eq!(node.sync(&mut registry, 120).await.unwrap().0, [2, 3]);
    assert_eq!(registry.workflows().map(|workflow| workflow.published_at).collect::<Vec<_>>(), [105, 115]);
}

#[tokio::test]
async fn missing_cancellations_are_found_at_a_fixed_cost_per_sync() {
    let node = Node::start(200);
    let mut registry = Registry::new(Address::ZERO, 0);
    let count = 4 * audit::SAMPLE as u64;
    node.chain().published = (1..=count).map(|id| (10, id)).collect();
    node.chain().cancelled = vec![(101, count - 40), (101, count)];
    node.chain().silent = 101..102;
    for pin in [100, 101] {
        node.sync(&mut registry, pin).await.unwrap();
        assert_eq!(std::mem::take(&mut node.chain().calls), 1 + audit::SAMPLE);
    }
    let (workflows, _) = node.sync(&mut registry, 102).await.unwrap();
    assert_eq!(workflows, (1..count).filter(|id| *id != count - 40).collect::<Vec<_>>(), "one finding reveals both");
    for _ in 0..4 {
        node.sync(&mut registry, 106).await.unwrap();
    }
    node.chain().calls = 0;
    node.sync(&mut registry, 106).await.unwrap();
    assert_eq!(node.chain().calls, 0, "without new answers, the checks end after one rotation");
}

#[tokio::test]
async fn silently_pruned_history_is_named_and_read_when_it_is_back() {
    let node = Node::limited(1_100, 100);
    let mut registry = Registry::new(Address::ZERO, 0);
    node.chain().published = vec![(20, 1), (30, 2), (950, 3)];
    node.chain().cancelled = vec![(960, 2)];
    node.chain().silent = 0..900;
    let error = node.sync(&mut registry, 1_000).await.unwrap_err().to_string();
    assert!(error.contains("`registry_first_block` (now 0)") && error.contains("pruned"), "{error}");
    node.chain().asked.clear();
    node.sync(&mut registry, 1_001).await.unwrap_err();
    assert_eq!(node.chain().asked, [(1_001, 1_001), (902, 1_001)], "the history is not searched in every slot");
    node.chain().silent = 0..0;
    assert_eq!(node.sync(&mut registry, 1_010).await.unwrap().0, [1, 3]);
}

#[tokio::test]
async fn another_endpoint_fills_the_gap_of_a_pruned_one() {
    let (pruned, whole) = (Node::start(100), Node::start(100));
    for node in [&pruned, &whole] {
        node.chain().published = vec![(20, 1), (90, 2)];
    }
    pruned.chain().silent = 0..50;
    let both = Endpoints(vec![pruned.chain.clone(), whole.chain.clone()]).connect(LOG_BLOCKS);
    let (mut registry, pin) = (Registry::new(Address::ZERO, 0), whole.chain().pin(100));
    registry.sync(&both, pin, |_| ()).await.unwrap();
    assert_eq!(registry.workflows().count(), 2);
}

#[tokio::test]
async fn a_wrong_first_block_is_named() {
    let node = Node::start(100);
    node.chain().published = vec![(50, 1), (70, 2)];
    node.chain().pruned_before = 40;
    let head = BlockNumHash { number: 100, hash: node.chain().hash(100) };
    let probe = |first| Registry::new(Address::ZERO, first).probe(&node.batcher, head);
    for first in [0, 60, 80, 500] {
        let error = node.sync(&mut Registry::new(Address::ZERO, first), 100).await.unwrap_err().to_string();
        assert!(error.contains(&format!("`registry_first_block` (now {first})")), "{error}");
        match probe(first).await {
            Ok(found) => assert_eq!(found, FirstEvents::Missing),
            Err(error) => assert!(first == 0 && error.is_pruned(), "{error}"),
        }
    }
    assert_eq!(node.sync(&mut Registry::new(Address::ZERO, 40), 100).await.unwrap().0, [1, 2]);
    assert_eq!(probe(40).await.unwrap(), FirstEvents::Present);
}

#[tokio::test]
async fn the_probe_is_bounded_and_accepts_an_empty_registry() {
    let node = Node::limited(1_000, 10);
    let head = BlockNumHash { number: 1_000, hash: node.chain().hash(1_000) };
    let probe = || Registry::new(Address::ZERO, 0).probe(&node.batcher, head);
    assert_eq!(probe().await.unwrap(), FirstEvents::Present);
    node.chain().published = vec![(900, 1)];
    assert_eq!(probe().await.unwrap(), FirstEvents::NotReached { searched_to: 159 });
}

#[tokio::test]
async fn unavailable_code_does_not_fail_other_code() {
    let node = Node::start(10);
    let registry = Registry::new(Address::ZERO, 0);
    node.chain().codes = vec![b"code".to_vec()];
    let (good, bad, pin) = (keccak256(b"code"), keccak256(b"lost"), node.chain().pin(10).hash);
    let codes = registry.codes.fetch(&node.batcher, HashSet::from([good, bad]), pin, Deadline::none()).await;
    assert_eq!(codes[&good].as_ref().unwrap().as_ref(), b"code");
    assert_matches!(codes[&bad], Err(CodeError::Hash { .. }));
    let late = Deadline::after(Duration::ZERO);
    let codes = registry.codes.fetch(&node.batcher, HashSet::from([good, bad]), pin, late).await;
    assert!(codes[&good].is_ok() && matches!(codes[&bad], Err(CodeError::Late)), "known code needs no request");
}

#[tokio::test]
async fn a_follower_runs_the_version_in_force_at_the_pin() {
    let node = Node::start(10);
    let mut registry = Registry::new(Address::ZERO, 0);
    let within = Policy { rules: Vec::new(), maxValuePerOp: U256::ZERO, maxCallGas: 0, maxFeePerGas: 0 };
    let (curator, name) = (Address::ZERO, B256::repeat_byte(1));
    let follow = Follow { curator, name, notice: 10, version: 1, since: 0, within }.encode();
    node.chain().codes = vec![follow.clone(), b"old".to_vec(), b"new".to_vec(), b"own".to_vec()];
    let (follows, own) = (keccak256(&follow), keccak256(b"own"));
    let mut at = async |time: u64| {
        let hash = node.chain().pin(10).hash;
        let pin = Head { number: 10, hash, parent: B256::ZERO, timestamp: time, base_fee: 0 };
        let asked = HashSet::from([follows, own]);
        let codes = registry.running(&node.batcher, asked, &pin, Deadline::none()).await;
        assert_eq!(codes[&own].as_ref().unwrap().bytes.as_ref(), b"own");
        let code = codes[&follows].as_ref().unwrap().clone();
        assert_eq!(keccak256(&code.bytes), code.hash);
        code.bytes.to_vec()
    };
    assert_eq!(at(100).await, follow, "nothing is in force");
    node.chain().curated = vec![(50, keccak256(b"old")), (190, keccak256(b"new"))];
    assert_eq!(at(199).await, b"old");
    assert_eq!(at(200).await, b"new");
}
