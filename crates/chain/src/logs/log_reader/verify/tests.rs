#![allow(clippy::unwrap_used)]
use std::assert_matches;
use std::sync::Arc;

use alloy::consensus::Header as Inner;
use alloy::primitives::{Address, B256, Bytes, U64};
use alloy::rpc::types::Header;
use alloy::transports::http::reqwest::Url;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::*;
use crate::{Batcher, ChainConfig, Heads, MockTransport, Rpc};

const CONTRACT: Address = Address::repeat_byte(1);
const OTHER: Address = Address::repeat_byte(2);
const PAID: B256 = B256::repeat_byte(3);
const REFUNDED: B256 = B256::repeat_byte(4);
const HEAD: u64 = 9;

/// How the node deviates from a perfect one.
#[derive(Debug, Default)]
struct Habits {
    /// `eth_getLogs` leaves out the logs after this position (block and index).
    indexed: Option<(u64, u64)>,
    /// The index catches up after this many requests for logs.
    late_answers: Option<usize>,
    no_receipts: bool,
    /// Logs and receipts of earlier blocks are silently missing.
    pruned_before: u64,
    needs_address: bool,
    /// This many batches go to a backend that has only the first block.
    lagging_batches: usize,
    /// The methods that were requested.
    asked: Vec<String>,
}

#[derive(Debug)]
struct Node {
    chain: u64,
    blocks: Vec<(Header, Vec<Log>)>,
    habits: Mutex<Habits>,
}

impl Node {
    /// [`CONTRACT`] emits [`PAID`] in the blocks 3 and 8, and both events in block 9. Block 6 is a false positive.
    fn new(chain: u64, habits: Habits) -> Arc<Self> {
        let mut parent_hash = B256::ZERO;
        let block = |number: u64| {
            let events = match number {
                3 | 8 => vec![(CONTRACT, PAID)],
                6 => vec![(CONTRACT, B256::ZERO), (OTHER, PAID)],
                9 => vec![(CONTRACT, PAID), (CONTRACT, REFUNDED)],
                _ => vec![(OTHER, B256::ZERO)],
            };
            let log = |((address, topic), index)| Log {
                inner: alloy::primitives::Log::new_unchecked(address, vec![topic], Bytes::new()),
                block_number: Some(number),
                transaction_hash: Some(B256::ZERO),
                log_index: Some(index),
                ..Log::default()
            };
            let mut logs: Vec<Log> = events.into_iter().zip(0..).map(log).collect();
            let logs_bloom = bloom_of(&logs);
            let header = Header::new(Inner { number, parent_hash, gas_used: 1, logs_bloom, ..Inner::default() });
            parent_hash = header.hash;
            for log in &mut logs {
                log.block_hash = Some(header.hash);
            }
            (header, logs)
        };
        Arc::new(Self { chain, blocks: (0..=HEAD).map(block).collect(), habits: Mutex::new(habits) })
    }

    fn reply(&self, habits: &mut Habits, head: u64, method: &str, params: &Value) -> Result<Value, &'static str> {
        let number = |value: &Value| serde_json::from_value::<U64>(value.clone()).unwrap().to::<u64>();
        let known = || self.blocks.iter().filter(|(header, _)| header.number <= head);
        let by_hash = |hash: &Value| known().find(|(header, _)| json!(header.hash) == *hash);
        habits.asked.push(method.to_owned());
        Ok(match method {
            "eth_chainId" => json!(U64::from(self.chain)),
            "eth_getBlockByNumber" if params[0] == "latest" => json!(self.blocks[head as usize].0),
            "eth_getBlockByHash" => json!(by_hash(&params[0]).map(|(header, _)| header)),
            "eth_getBlockByNumber" => json!(known().map(|(header, _)| header).nth(number(&params[0]) as usize)),
            "eth_call" => by_hash(&params[1]["blockHash"]).map(|_| json!("0x")).ok_or("header for hash not found")?,
            "eth_getBlockReceipts" if !habits.no_receipts => {
                let numbered = || known().nth(if params[0] == "latest" { head } else { number(&params[0]) } as usize);
                let block = by_hash(&params[0]).or_else(numbered);
                let kept = block.filter(|(header, _)| header.number >= habits.pruned_before);
                json!(kept.map(|(_, logs)| [json!({ "logs": logs })]))
            }
            "eth_getLogs" if habits.needs_address && params[0]["address"].is_null() => return Err("name an address"),
            "eth_getLogs" => {
                let (from, to) = (number(&params[0]["fromBlock"]), number(&params[0]["toBlock"]));
                let address = serde_json::from_value(params[0]["address"].clone()).unwrap_or_default();
                let topics = serde_json::from_value(params[0]["topics"].clone()).unwrap_or_default();
                let filter = LogFilter { address, topics, from, to };
                let indexed = habits.indexed.filter(|_| habits.late_answers != Some(0)).unwrap_or((HEAD, u64::MAX));
                habits.late_answers = habits.late_answers.map(|left| left.saturating_sub(1));
                let logs = known().flat_map(|(_, logs)| logs).filter(|log| filter.matches_log(log));
                json!(
                    logs.filter(|log| ((habits.pruned_before, 0)..=indexed).contains(&position(log)))
                        .collect::<Vec<_>>()
                )
            }
            _ => return Err("the method does not exist"),
        })
    }

    fn asked(&self, method: &str) -> usize {
        self.habits.lock().asked.iter().filter(|asked| *asked == method).count()
    }

    async fn connect(self: &Arc<Self>) -> (Arc<Rpc>, BlockNumHash) {
        let mut config = ChainConfig::new(vec!["http://node.test".into()]);
        (config.limits.backoff_ms, config.limits.patience_ms) = (1, 100);
        let rpc = Arc::new(Rpc::with_transport(self.chain, &config, self.clone()).unwrap());
        let anchor = rpc.log_anchor(HEAD).await.unwrap();
        (rpc, anchor)
    }
}

impl MockTransport for Node {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let mut habits = self.habits.lock();
        let head = if habits.lagging_batches > 0 { 0 } else { HEAD };
        habits.lagging_batches = habits.lagging_batches.saturating_sub(1);
        let reply = |request: Value| match self.reply(
            &mut habits,
            head,
            request["method"].as_str().unwrap(),
            &request["params"],
        ) {
            Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
            Err(text) => {
                json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -32000, "message": text } })
            }
        };
        let replies: Value = serde_json::from_str::<Vec<Value>>(&body).unwrap().into_iter().map(reply).collect();
        Box::pin(std::future::ready(Ok(replies.to_string().into_bytes())))
    }
}

fn position(log: &Log) -> (u64, u64) {
    (log.block_number.unwrap(), log.log_index.unwrap())
}

fn filter() -> LogFilter {
    LogFilter { address: vec![CONTRACT], topics: vec![vec![PAID, REFUNDED]], from: 0, to: HEAD }
}

const ALL: [(u64, u64); 4] = [(3, 0), (8, 0), (9, 0), (9, 1)];

async fn search(rpc: &Rpc, anchor: BlockNumHash) -> Result<Vec<(u64, u64)>, RpcError> {
    Ok(rpc.logs(anchor, &filter()).await?.iter().map(position).collect())
}

#[tokio::test(start_paused = true)]
async fn a_false_positive_costs_one_request_for_all_searches() {
    let node = Node::new(1, Habits { no_receipts: true, ..Habits::default() });
    let (rpc, anchor) = node.connect().await;
    for _ in 0..3 {
        assert_eq!(search(&rpc, anchor).await.unwrap(), ALL);
    }
    assert_eq!((node.asked("eth_getLogs"), node.asked("eth_getBlockReceipts")), (3 + 1, 0));
}

#[tokio::test(start_paused = true)]
async fn every_way_to_read_recovers_late_logs_from_receipts() {
    for (chain, indexed) in [(1, (7, 0)), (1, (9, 0)), (10, (7, 0))] {
        let (rpc, anchor) = Node::new(chain, Habits { indexed: Some(indexed), ..Habits::default() }).connect().await;
        let positions = |logs: Vec<Log>| logs.iter().map(position).collect::<Vec<_>>();
        assert_eq!(search(&rpc, anchor).await.unwrap(), ALL, "chain {chain}, indexed up to {indexed:?}");
        assert_eq!(positions(rpc.newest_logs(anchor, &filter(), 1).await.unwrap().1), ALL);
        assert_eq!(positions(crate::LogPager::default().page(&rpc, anchor, &filter()).await.unwrap().logs), ALL);
    }
    let node = Node::new(1, Habits { indexed: Some((7, 0)), ..Habits::default() });
    let rpc = Rpc::with_transport(1, &ChainConfig::new(vec!["http://node.test".into()]), node).unwrap();
    let anchor = rpc.log_anchor(HEAD).await.unwrap();
    assert_eq!(Batcher::start(Arc::new(rpc), 10).logs(anchor, &filter()).await.unwrap().len(), ALL.len());
}

#[tokio::test(start_paused = true)]
async fn without_receipts_late_logs_are_requested_again() {
    let habits = Habits { indexed: Some((7, 0)), late_answers: Some(5), no_receipts: true, ..Habits::default() };
    let (rpc, anchor) = Node::new(1, habits).connect().await;
    assert_eq!(search(&rpc, anchor).await.unwrap(), ALL);
}

#[tokio::test(start_paused = true)]
async fn a_search_fails_while_logs_are_missing_and_succeeds_afterwards() {
    let node = Node::new(1, Habits { indexed: Some((8, 0)), no_receipts: true, ..Habits::default() });
    let (rpc, anchor) = node.connect().await;
    let error = search(&rpc, anchor).await.unwrap_err().to_string();
    assert!(error.contains("block 9 but not all of its logs"), "{error}");
    node.habits.lock().indexed = None;
    assert_eq!(search(&rpc, anchor).await.unwrap(), ALL);
}

#[tokio::test(start_paused = true)]
async fn another_endpoint_supplies_logs_that_the_first_one_never_has() {
    #[derive(Debug)]
    struct Two([Arc<Node>; 2]);
    impl MockTransport for Two {
        fn answer<'a>(&'a self, url: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
            self.0[usize::from(url.host_str() == Some("second.test"))].answer(url, body)
        }
    }
    let nodes =
        [Some((7, 0)), None].map(|indexed| Node::new(1, Habits { indexed, no_receipts: true, ..Habits::default() }));
    let config = ChainConfig::new(vec!["http://first.test".into(), "http://second.test".into()]);
    let rpc = Rpc::with_transport(1, &config, Arc::new(Two(nodes))).unwrap();
    assert_eq!(search(&rpc, rpc.log_anchor(HEAD).await.unwrap()).await.unwrap(), ALL);
}

#[tokio::test(start_paused = true)]
async fn a_node_that_refuses_to_list_a_block_s_logs_still_works() {
    let node = Node::new(1, Habits { no_receipts: true, needs_address: true, ..Habits::default() });
    let (rpc, anchor) = node.connect().await;
    for _ in 0..2 {
        assert_eq!(search(&rpc, anchor).await.unwrap(), ALL);
    }
    assert_eq!(node.asked("eth_getBlockReceipts"), 1, "the refusal is remembered");
}

#[tokio::test(start_paused = true)]
async fn a_lagging_backend_costs_a_retry() {
    let node = Node::new(1, Habits { lagging_batches: 3, ..Habits::default() });
    let (rpc, anchor) = node.connect().await;
    let call = || rpc.ask(Request::call(CONTRACT, &[], anchor.hash));
    node.habits.lock().lagging_batches = 2;
    assert_eq!(search(&rpc, anchor).await.unwrap(), ALL);
    node.habits.lock().lagging_batches = 2;
    call().await.unwrap();
    assert_eq!(node.asked("eth_call"), 3);
    node.habits.lock().lagging_batches = usize::MAX;
    assert_matches!(call().await, Err(RpcError::Node { .. }), "the retries end");
    assert_matches!(search(&rpc, anchor).await, Err(RpcError::NoBlock { .. }));
}

#[tokio::test(start_paused = true)]
async fn the_newest_pages_cover_the_end_of_the_range() {
    #[derive(Debug)]
    struct ShortRanges(Arc<Node>);
    impl MockTransport for ShortRanges {
        fn answer<'a>(&'a self, url: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
            let is_whole = body.contains(r#""fromBlock":"0x0""#) && body.contains(r#""toBlock":"0x9""#);
            self.0.answer(url, if is_whole { body.replace("eth_getLogs", "refused") } else { body })
        }
    }
    let mut config = ChainConfig::new(vec!["http://node.test".into()]);
    config.limits.log_blocks = 3;
    let rpc = Rpc::with_transport(1, &config, Arc::new(ShortRanges(Node::new(1, Habits::default())))).unwrap();
    let (anchor, filter) = (rpc.log_anchor(HEAD).await.unwrap(), filter());
    for (pages, from, expected) in [(1, 7, &ALL[1..]), (2, 4, &ALL[1..]), (100, 0, &ALL[..])] {
        let (reached, logs) = rpc.newest_logs(anchor, &filter, pages).await.unwrap();
        assert_eq!((reached, logs.iter().map(position).collect::<Vec<_>>()), (from, expected.to_vec()));
    }
    rpc.newest_logs(anchor, &filter, 0).await.unwrap_err();
}

async fn batched_search(rpc: &Arc<Rpc>, anchor: BlockNumHash) -> Result<Vec<(u64, u64)>, RpcError> {
    let logs = Batcher::start(rpc.clone(), 10).logs(anchor, &filter()).await?;
    Ok(logs.iter().map(|log| (log.block_number, log.log_index)).collect())
}

#[tokio::test(start_paused = true)]
async fn without_guards_a_lagging_backend_still_hides_no_log() {
    for is_verifiable in [true, false] {
        let node = Node::new(1, Habits { no_receipts: true, needs_address: !is_verifiable, ..Habits::default() });
        let (rpc, anchor) = node.connect().await;
        for _ in 0..2 {
            node.habits.lock().lagging_batches = 1;
            assert_eq!(batched_search(&rpc, anchor).await.unwrap(), ALL, "verifiable: {is_verifiable}");
        }
    }
    let node = Node::new(1, Habits::default());
    let (rpc, anchor) = node.connect().await;
    node.habits.lock().lagging_batches = usize::MAX;
    batched_search(&rpc, anchor).await.unwrap_err();
}

#[tokio::test(start_paused = true)]
async fn without_guards_another_fork_s_logs_are_not_believed() {
    /// Moves the logs of block 8 to another block of that number, in batches without guards.
    #[derive(Debug)]
    struct Forked(Arc<Node>);
    impl MockTransport for Forked {
        fn answer<'a>(&'a self, url: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
            let hash = self.0.blocks[8].0.hash.to_string();
            let other = if body.contains("eth_getBlockBy") { hash.clone() } else { B256::ZERO.to_string() };
            Box::pin(async move {
                let answer = String::from_utf8(self.0.answer(url, body).await?).unwrap();
                Ok(answer.replace(&hash, &other).into_bytes())
            })
        }
    }
    let node = Node::new(1, Habits::default());
    let config = ChainConfig::new(vec!["http://node.test".into()]);
    let rpc = Arc::new(Rpc::with_transport(1, &config, Arc::new(Forked(node.clone()))).unwrap());
    let anchor = rpc.log_anchor(HEAD).await.unwrap();
    let logs = Batcher::start(rpc, 10).logs(anchor, &filter()).await.unwrap();
    assert_eq!(logs.len(), ALL.len());
    assert!(logs.iter().all(|log| log.block_hash == node.blocks[log.block_number as usize].0.hash));
}

/// The clock runs, because a paused one does not advance while the test yields.
#[tokio::test]
async fn a_lagging_backend_does_not_move_the_head_back() {
    let node = Node::new(1, Habits::default());
    let heads = Heads::follow(node.connect().await.0, Duration::from_millis(20), Default::default());
    let head = || heads.latest().map(|head| head.number);
    while head().is_none() {
        tokio::task::yield_now().await;
    }
    node.habits.lock().lagging_batches = 3;
    while node.habits.lock().lagging_batches > 0 {
        assert_eq!(head(), Some(HEAD));
        tokio::task::yield_now().await;
    }
    // A node that has really lost blocks is followed.
    node.habits.lock().lagging_batches = usize::MAX;
    let rewound = async {
        while head() != Some(0) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(240), rewound).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn logs_that_only_an_old_block_lacks_count_as_pruned() {
    for (habits, is_pruned) in [
        (Habits { pruned_before: 5, ..Habits::default() }, true),
        (Habits { pruned_before: HEAD + 1, ..Habits::default() }, false),
    ] {
        let rpc = Node::new(1, habits).connect().await.0;
        let anchor = rpc.log_anchor(3).await.unwrap();
        let filter = LogFilter { address: vec![CONTRACT], from: 0, to: 3, ..LogFilter::default() };
        let error = rpc.logs(anchor, &filter).await.unwrap_err();
        assert_eq!(error.is_pruned(), is_pruned, "{error}");
    }
}
