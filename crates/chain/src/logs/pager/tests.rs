#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bloom, U64};
use alloy::transports::http::reqwest::Url;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{Batcher, ChainConfig, MockTransport, Request};

const ANCHOR: BlockNumHash = BlockNumHash { number: 80_000_000, hash: B256::repeat_byte(1) };
/// The endpoint searches only ten blocks at a time for this contract.
const BUSY: Address = Address::repeat_byte(9);

#[derive(Clone, Copy, Debug, Default)]
enum Form {
    #[default]
    OfRequest,
    OfBatch,
    Timeout,
}

#[derive(Debug, Default)]
struct Provider {
    range: u64,
    form: Form,
    /// Every so many requests, one is refused for the rate. 0: none.
    limited_every: usize,
    /// A larger batch is refused for the rate.
    burst: Option<usize>,
    logs: Vec<u64>,
    requests: usize,
    /// The blocks of each search, and the number of refused ones.
    searches: Vec<u64>,
    refused: usize,
}

impl Provider {
    fn reply(&mut self, request: &Value) -> Result<Value, Value> {
        self.requests += 1;
        if self.requests.is_multiple_of(self.limited_every) {
            return Err(json!({ "code": 429, "message": "slow down" }));
        }
        if request["method"] != "eth_getLogs" {
            return Ok(
                json!({ "hash": ANCHOR.hash, "number": request["params"][0], "logsBloom": Bloom::with_last_byte(1) }),
            );
        }
        let filter = &request["params"][0];
        let [from, to] =
            ["fromBlock", "toBlock"].map(|key| filter[key].as_str().unwrap().parse::<U64>().unwrap().to::<u64>());
        self.searches.push(to - from + 1);
        if to - from >= if filter["address"][0] == json!(BUSY) { 10 } else { self.range } {
            self.refused += 1;
            return Err(json!({ "code": -32_602, "message": "the range is too wide" }));
        }
        let log = |block: &u64| Log::<alloy::primitives::LogData> {
            block_number: Some(*block),
            block_hash: Some(ANCHOR.hash),
            transaction_hash: Some(B256::ZERO),
            log_index: Some(0),
            ..Log::default()
        };
        Ok(json!(self.logs.iter().filter(|block| (from..=to).contains(block)).map(log).collect::<Vec<_>>()))
    }

    fn answer(&mut self, requests: &[Value]) -> Result<Value, String> {
        let whole = |code: i64, message| {
            Ok(json!({ "jsonrpc": "2.0", "id": null, "error": { "code": code, "message": message } }))
        };
        if self.burst.is_some_and(|burst| requests.len() > burst) {
            return whole(-32_007, "request limit reached");
        }
        let refused = self.refused;
        let replies = requests.iter().map(|request| match self.reply(request) {
            Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
            Err(error) => json!({ "jsonrpc": "2.0", "id": request["id"], "error": error }),
        });
        let replies = replies.collect();
        match self.form {
            Form::OfBatch if self.refused > refused => whole(35, "such ranges are not supported"),
            Form::Timeout if self.refused > refused => Err("it did not answer in time".into()),
            _ => Ok(replies),
        }
    }

    fn connect(self, log_blocks: u64) -> (Arc<Mutex<Self>>, Arc<Rpc>) {
        let provider = Arc::new(Mutex::new(self));
        let mut config = ChainConfig::new(vec!["http://node.test".into()]);
        config.limits.log_blocks = log_blocks;
        (provider.clone(), Arc::new(Rpc::with_transport(1, &config, provider).unwrap()))
    }
}

impl MockTransport for Mutex<Provider> {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let answer = self.lock().answer(&serde_json::from_str::<Vec<Value>>(&body).unwrap());
        Box::pin(std::future::ready(answer.map(|answer| answer.to_string().into_bytes())))
    }
}

fn up_to(to: u64) -> LogFilter {
    LogFilter { from: 1, to, ..LogFilter::default() }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]

    #[test]
    fn both_directions_find_each_log_once_within_any_limits(
        range in 200..3_000_u64,
        configured in 100..5_000_u64,
        form in prop::sample::select(vec![Form::OfRequest, Form::OfBatch, Form::Timeout]),
        limited_every in prop_oneof![Just(0), 2..20_usize],
        logs in prop::collection::btree_set(1..=10_000_u64, 0..30),
    ) {
        let logs = Vec::from_iter(logs);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
        runtime.block_on(async {
            let provider = Provider { range, form, limited_every, logs: logs.clone(), ..Provider::default() };
            let (provider, rpc) = provider.connect(configured);
            let blocks = |found: Vec<Log>| found.iter().map(|log| log.block_number.unwrap()).collect::<Vec<_>>();
            assert_eq!(blocks(rpc.logs(ANCHOR, &up_to(10_000)).await.unwrap()), logs);
            assert_eq!(blocks(rpc.newest_logs(ANCHOR, &up_to(10_000), usize::MAX).await.unwrap().1), logs);
            assert!(provider.lock().searches.iter().all(|blocks| *blocks <= configured));
        });
    }
}

#[tokio::test(start_paused = true)]
async fn a_providers_limit_is_learned_once_and_pages_grow_without_one() {
    for range in [5, 10, 2_000, 10_000, 100_000] {
        let (provider, rpc) = Provider { range, ..Provider::default() }.connect(u64::MAX);
        rpc.logs(ANCHOR, &up_to(40 * range)).await.unwrap();
        let refused = provider.lock().refused;
        assert!(refused <= 4 && page_blocks(&rpc) == range, "{:?}", provider.lock());
        rpc.logs(ANCHOR, &up_to(3 * range)).await.unwrap();
        assert_eq!(provider.lock().refused, refused);

        provider.lock().range = u64::MAX;
        provider.lock().searches.clear();
        rpc.logs(ANCHOR, &up_to(ANCHOR.number)).await.unwrap();
        assert!(provider.lock().searches.len() < 100, "the plan has changed");
    }
}

#[tokio::test(start_paused = true)]
async fn a_busy_filter_does_not_shrink_the_pages_of_others() {
    let (provider, rpc) = Provider { range: 10_000, ..Provider::default() }.connect(u64::MAX);
    rpc.logs(ANCHOR, &up_to(10_000)).await.unwrap();
    rpc.logs(ANCHOR, &LogFilter { address: vec![BUSY], ..up_to(500) }).await.unwrap();
    provider.lock().searches.clear();
    rpc.logs(ANCHOR, &up_to(10_000)).await.unwrap();
    assert_eq!(provider.lock().searches, [10_000]);
}

#[tokio::test(start_paused = true)]
async fn an_outage_does_not_repeat_a_merged_search_for_each_caller() {
    let (provider, rpc) = Provider::default().connect(u64::MAX);
    let node = Batcher::start(rpc, 100);
    let filters: Vec<_> =
        (0..100).map(|byte| LogFilter { address: vec![Address::with_last_byte(byte)], ..up_to(5) }).collect();
    let found = futures::future::join_all(filters.iter().map(|filter| node.logs(ANCHOR, filter))).await;
    assert!(found.iter().all(Result::is_err));
    assert_eq!(provider.lock().searches, [5, 2, 1, 1]);
    assert_eq!(page_blocks(node.rpc()), FIRST_BLOCKS);
}

#[tokio::test(start_paused = true)]
async fn a_rate_limit_repeats_only_the_refused_requests() {
    for (limited_every, burst) in [(10, None), (0, Some(6))] {
        let (provider, rpc) = Provider { limited_every, burst, ..Provider::default() }.connect(1);
        assert!(rpc.ask_all((0..90).map(Request::block).collect()).await.iter().all(Result::is_ok));
        assert!(provider.lock().requests <= 102, "{:?}", provider.lock());
    }
}

#[tokio::test(start_paused = true)]
async fn old_pages_wait_for_the_endpoint_that_has_them_and_avoid_a_pruned_one() {
    #[derive(Debug)]
    struct ByPort([Mutex<Provider>; 2]);
    impl MockTransport for ByPort {
        fn answer<'a>(&'a self, url: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
            self.0[usize::from(url.port().unwrap())].answer(url, body)
        }
    }
    for ports in [[0, 1], [1, 0]] {
        let archive = Provider { range: 10, limited_every: 7, logs: (1..=200).collect(), ..Provider::default() };
        let pruned = Provider { range: u64::MAX, ..Provider::default() };
        let config = ChainConfig::new(ports.map(|port| format!("http://node.test:{port}").into()).into());
        let rpc = Rpc::with_transport(1, &config, Arc::new(ByPort([archive.into(), pruned.into()]))).unwrap();
        crate::logs::pruning::require_logs(&rpc, 1, ANCHOR.number).await.unwrap();
        assert_eq!(rpc.logs(ANCHOR, &up_to(200)).await.unwrap().len(), 200, "{ports:?}");
    }
}
