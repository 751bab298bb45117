use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::rpc::types::{Header, Log};
use serde::de::DeserializeOwned;

use super::*;
use crate::anvil::Anvil;
use crate::proxy::Proxy;
use crate::proxy::blocks::quantity;
use crate::proxy::tests::request;

const GENESIS: u64 = 1_700_000_000;
const TODAY: u64 = GENESIS + 180 * 86_400;
const SKIPPED: u64 = 40_000_000;
const TOKEN: Address = Address::repeat_byte(0x70);
const CONTRACT: Address = Address::repeat_byte(0xc0);
/// Writes a log, and returns the block's number, its time and the contract's balance.
const CODE: &str = "0x5f5fa0435f52426020524760405260605ff3";

/// The contract gets one wei in block 1, and another in the latest block. Block 2 is the last before the gap.
struct Fixture {
    _anvil: Anvil,
    _proxy: Proxy,
    client: Node,
}

impl Fixture {
    async fn start() -> Self {
        let anvil = Anvil::start(&format!("--no-mining --accounts 1 --hardfork prague --timestamp {GENESIS}"));
        let proxy = Proxy::old_chain(&anvil.url, NonZeroU64::new(200).unwrap()).await.unwrap();
        let fixture = Self { client: Node::new(&proxy.url).unwrap(), _anvil: anvil, _proxy: proxy };
        fixture.get::<Value>("anvil_setCode", json!([CONTRACT, CODE])).await;
        fixture.pay().await;
        assert!(fixture.get::<bool>(SKIP_METHOD, json!([TODAY, TOKEN])).await);
        fixture.pay().await;
        fixture
    }

    async fn get<T: DeserializeOwned>(&self, method: &str, params: Value) -> T {
        let answer = self.client.ask(&request(1, method, params)).await.unwrap();
        T::deserialize(&answer["result"]).unwrap_or_else(|error| panic!("{error}: {answer}"))
    }

    async fn pay(&self) {
        self.get::<B256>("eth_sendTransaction", json!([{ "to": CONTRACT, "value": "0x1" }])).await;
        self.get::<Value>("evm_mine", json!([])).await;
    }

    async fn header(&self, block: Value) -> Header {
        self.get("eth_getBlockByNumber", json!([block, false])).await
    }
}

#[tokio::test]
async fn parents_link_across_a_gap_and_real_headers_have_their_hashes() {
    let fixture = Fixture::start().await;
    let head = fixture.header(json!("latest")).await;
    assert!(head.number > 77_000_000 && head.timestamp >= TODAY);
    for number in (1..5).chain([SKIPPED]).chain(head.number - 20..=head.number) {
        let child = fixture.header(quantity(number)).await;
        let parent: Header = fixture.get("eth_getBlockByHash", json!([child.parent_hash, false])).await;
        assert_eq!(parent, fixture.header(quantity(number - 1)).await);
        assert!(parent.timestamp <= child.timestamp);
        assert_eq!(child.inner.hash_slow() == child.hash, number <= 2 || number >= head.number - 17, "{number}");
    }
    let backwards = fixture.client.ask(&request(1, SKIP_METHOD, json!([GENESIS, TOKEN]))).await.unwrap();
    assert_eq!(backwards["error"]["code"], SERVER_ERROR);
}

#[tokio::test]
async fn a_call_sees_its_blocks_number_time_and_state() {
    let fixture = Fixture::start().await;
    let head = fixture.header(json!("latest")).await.number;
    for number in [1, 2, 3, SKIPPED, head - 1, head] {
        let header = fixture.header(quantity(number)).await;
        let balance = if number == head { 2 } else { 1 };
        for block in [quantity(number), json!({ "blockHash": header.hash })] {
            let words: Bytes = fixture.get("eth_call", json!([{ "to": CONTRACT }, block])).await;
            let seen: Vec<u64> = words.chunks(32).map(|word| U256::from_be_slice(word).to()).collect();
            assert_eq!(seen, [number, header.timestamp, balance]);
        }
    }
}

#[tokio::test]
async fn a_search_joins_real_logs_and_the_busy_tokens() {
    let fixture = Fixture::start().await;
    let search = async |filter: Value| fixture.get::<Vec<Log>>("eth_getLogs", json!([filter])).await;
    let blocks = |logs: Vec<Log>| logs.iter().filter_map(|log| log.block_number).collect::<Vec<_>>();
    let head = fixture.header(json!("latest")).await.number;
    assert_eq!(blocks(search(json!({ "address": CONTRACT, "fromBlock": "earliest" })).await), [1, head]);
    let first = search(json!({ "fromBlock": "0x0", "toBlock": "0x4" })).await;
    assert_eq!(blocks(first), [[1].as_slice(), &[3; 50], &[4; 50]].concat());

    let header = fixture.header(quantity(SKIPPED)).await;
    let logs = search(json!({ "blockHash": header.hash })).await;
    assert_eq!(alloy::primitives::logs_bloom(logs.iter().map(|log| &log.inner)), header.logs_bloom);

    let all = request(1, "eth_getLogs", json!([{ "address": TOKEN, "fromBlock": "0x0" }]));
    let answers = fixture.client.ask(&json!([request(2, "eth_chainId", json!([])), all])).await.unwrap();
    assert_eq!(answers[0]["result"], "0x7a69");
    assert_eq!(answers[1]["error"]["code"], -32_005);
}
