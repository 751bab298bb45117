#![allow(clippy::unwrap_used)]

use alloy::primitives::{Address, B256, U64, keccak256};
use alloy::transports::http::reqwest::Url;
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::*;
use crate::{ChainConfig, LogEntry, MockTransport, Rpc};

const ROUND_TRIP: Duration = Duration::from_millis(100);
/// Enough for at most 15 pages.
const SLOT: Duration = Duration::from_millis(450);
const PAGE_BLOCKS: u64 = 5;
const LAST: u64 = 250;
const HEAD: u64 = 1_000;

/// A distant endpoint, at which every contract has a log in every tenth block.
#[derive(Debug, Default)]
struct Provider {
    fork: u8,
    /// The first block of each page that was requested.
    pages: Vec<u64>,
}

impl Provider {
    fn start() -> (Arc<Mutex<Self>>, Batcher) {
        let provider = Arc::<Mutex<Self>>::default();
        let mut config = ChainConfig::new(vec!["http://node.test".into()]);
        config.limits.log_blocks = PAGE_BLOCKS;
        let rpc = Rpc::with_transport(1, &config, provider.clone()).unwrap();
        (provider, Batcher::start(Arc::new(rpc), 100))
    }

    fn block(&self, number: u64) -> BlockNumHash {
        BlockNumHash { number, hash: keccak256(format!("{number} of fork {}", self.fork)) }
    }

    fn logs(&self, filter: &LogFilter) -> Vec<LogEntry> {
        let mut logs = Vec::new();
        for number in (filter.from..=filter.to).filter(|number| number.is_multiple_of(10)) {
            logs.extend(filter.address.iter().map(|address| LogEntry {
                address: *address,
                topics: Vec::new(),
                data: Default::default(),
                block_number: number,
                block_hash: self.block(number).hash,
                transaction_hash: B256::ZERO,
                log_index: address[0].into(),
            }));
        }
        logs
    }

    fn result(&mut self, request: &Value) -> Value {
        let number = |value: &Value| serde_json::from_value::<U64>(value.clone()).unwrap().to::<u64>();
        let parameter = &request["params"][0];
        if request["method"] == "eth_chainId" {
            return json!("0x1");
        }
        if request["method"] != "eth_getLogs" {
            return json!({ "hash": self.block(number(parameter)).hash, "number": parameter });
        }
        let filter = LogFilter {
            address: serde_json::from_value(parameter["address"].clone()).unwrap(),
            topics: Vec::new(),
            from: number(&parameter["fromBlock"]),
            to: number(&parameter["toBlock"]),
        };
        self.pages.push(filter.from);
        json!(self.logs(&filter))
    }

    fn reads_of_first_page(&self) -> usize {
        self.pages.iter().filter(|from| **from == 1).count()
    }
}

impl MockTransport for Mutex<Provider> {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let requests: Vec<Value> = serde_json::from_str(&body).unwrap();
        let reply =
            |request: &Value| json!({ "jsonrpc": "2.0", "id": request["id"], "result": self.lock().result(request) });
        let replies: Value = requests.iter().map(reply).collect();
        Box::pin(async move {
            tokio::time::sleep(ROUND_TRIP).await;
            Ok(replies.to_string().into_bytes())
        })
    }
}

fn filter(contract: u8, from: u64, to: u64) -> LogFilter {
    LogFilter { address: vec![Address::repeat_byte(contract)], topics: Vec::new(), from, to }
}

/// `None` if the slot's end has cancelled the search.
async fn in_a_slot(node: &Batcher, anchor: BlockNumHash, filter: &LogFilter) -> Option<Vec<LogEntry>> {
    let found = tokio::time::timeout(SLOT, node.logs(anchor, filter)).await.ok()?;
    Some(found.unwrap())
}

#[tokio::test(start_paused = true)]
async fn a_cancelled_search_continues_in_the_next_slot() {
    let (provider, node) = Provider::start();
    let [own, other] = [1, 2].map(|contract| filter(contract, 1, LAST));
    let anchor = |slot: u64| provider.lock().block(HEAD + slot);
    // It shares its first pages with a search that is never repeated.
    let first = tokio::join!(in_a_slot(&node, anchor(0), &own), in_a_slot(&node, anchor(0), &other));
    assert_eq!(first, (None, None));
    let mut slot = 1;
    let found = loop {
        if let Some(found) = in_a_slot(&node, anchor(slot), &own).await {
            break found;
        }
        slot += 1;
        assert!(slot < LAST / PAGE_BLOCKS, "each slot reads at least a page");
    };
    assert_eq!(found, provider.lock().logs(&own));
    assert_eq!(provider.lock().reads_of_first_page(), 1);

    assert_eq!(node.logs(anchor(slot), &own).await.unwrap(), found);
    assert_eq!(provider.lock().reads_of_first_page(), 2, "a finished search keeps nothing");
}

#[tokio::test(start_paused = true)]
async fn a_reorganisation_discards_the_kept_pages() {
    for later_blocks in [0, 1] {
        let (provider, node) = Provider::start();
        let filter = filter(1, 1, LAST);
        let replaced = provider.lock().block(HEAD);
        assert_eq!(in_a_slot(&node, replaced, &filter).await, None);
        provider.lock().fork = 1;
        let anchor = provider.lock().block(HEAD + later_blocks);
        let found = node.logs(anchor, &filter).await.unwrap();
        assert_eq!(found, provider.lock().logs(&filter));
    }
}

#[tokio::test(start_paused = true)]
async fn short_searches_at_both_ends_of_a_long_one_do_not_wait_for_it() {
    let (provider, node) = Provider::start();
    let anchor = provider.lock().block(HEAD);
    let filters = [filter(1, 1, LAST), filter(2, 1, 10), filter(3, LAST - 9, LAST)];
    let found = join_all(filters.iter().map(|filter| in_a_slot(&node, anchor, filter))).await;
    let provider = provider.lock();
    assert_eq!(found, [None, Some(provider.logs(&filters[1])), Some(provider.logs(&filters[2]))]);
    assert_eq!(provider.reads_of_first_page(), 1, "searches that begin together share their pages");
}
