//! The mirror reports exactly the queries whose inputs changed; a real anvil is the reference.

use std::assert_matches;
use std::sync::{Arc, OnceLock};

use alloy::eips::BlockNumHash;
use alloy::eips::eip7928::{AccountChanges, SlotChanges, compute_block_access_list_hash};
use alloy::primitives::{Address, B256, U256};
use alloy::rpc::types::Header;
use alloy::transports::http::reqwest;
use ditto_chain::mirror::{ChangeSource, Job, Mirror, Query, Ran};
use ditto_chain::{Anchor, CallsAt, Request, Rpc};
use ditto_daemon::stage::Deadline;
use serde_json::{Value, json};

use crate::proxy::{Anvil, Mischief, Proxy};
use crate::{LONG, config, rpc};

/// With one word it returns that slot; with two it stores the second in it.
const STORE: &str = "0x36604014601057 5f35545f5260205ff3 5b6020355f3555";
const SENDER: Address = Address::repeat_byte(0x5e);

pub fn contract(number: u8) -> Address {
    Address::left_padding_from(&[0xc0, 0xc0, number])
}

pub fn word(number: u64) -> B256 {
    U256::from(number).into()
}

pub fn call(id: u64, to: u8, argument: u64) -> Job {
    Job {
        id,
        query: Arc::new(Query::Call { from: Address::ZERO, to: contract(to), data: word(argument).into() }),
        gas: 100_000,
    }
}

/// One of anvil's blocks, as a node after Amsterdam serves it.
#[derive(Debug)]
struct Listed {
    at_anvil: B256,
    header: Header,
    list: Value,
}

/// Puts a server in front of the proxy that serves this block, once it is set.
async fn serve_listed(proxy: &mut Proxy, listed: Arc<OnceLock<Listed>>) {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let upstream = std::mem::replace(&mut proxy.url, format!("http://{}", listener.local_addr().unwrap()));
    let http = reqwest::Client::new();
    let answer = move |mut body: String| async move {
        let asked: Vec<Value> = serde_json::from_str(&body).unwrap();
        if let Some(listed) = listed.get() {
            body = body.replace(&listed.header.hash.to_string(), &listed.at_anvil.to_string());
        }
        let reply = http.post(upstream).body(body).send().await.unwrap().bytes().await.unwrap();
        let mut answers: Vec<Value> = serde_json::from_slice(&reply).unwrap();
        for (request, answer) in asked.iter().zip(&mut answers) {
            let result = match (request["method"].as_str().unwrap(), listed.get()) {
                ("eth_getBlockByNumber", Some(listed)) => json!(listed.header),
                ("eth_getBlockAccessList", Some(listed)) => listed.list.clone(),
                _ => continue,
            };
            *answer = json!({ "jsonrpc": "2.0", "id": request["id"], "result": result });
        }
        json!(answers).to_string()
    };
    tokio::spawn(async move { axum::serve(listener, axum::Router::new().fallback(answer)).await });
}

pub struct Followed {
    listed: Arc<OnceLock<Listed>>,
    pub anvil: Anvil,
    pub proxy: Proxy,
    pub rpc: Arc<Rpc>,
    pub mirror: Mirror,
    pub seconds: u64,
}

impl Followed {
    pub async fn start(codes: &[&str], trace_from: usize) -> Self {
        let anvil = Anvil::start(0).await;
        for (number, code) in (0..).zip(codes) {
            anvil.ask("anvil_setCode", json!([contract(number), code.replace(' ', "")])).await;
        }
        anvil.ask("evm_setAutomine", json!([false])).await;
        anvil.ask("anvil_impersonateAccount", json!([SENDER])).await;
        anvil.ask("anvil_setBalance", json!([SENDER, U256::from(u64::MAX)])).await;
        let (mut proxy, listed) = (Proxy::start(&anvil).await, Arc::default());
        serve_listed(&mut proxy, Arc::clone(&listed)).await;
        let mut config = config(&[&proxy]);
        config.evm.calls = CallsAt::Auto;
        let rpc = rpc(&config);
        let mut followed = Self { listed, anvil, proxy, mirror: rpc.mirror(trace_from), rpc, seconds: 0 };
        followed.step().await;
        followed
    }

    pub async fn send(&self, to: u8, slot: u64, value: u64) {
        let data = alloy::hex::encode_prefixed([word(slot), word(value)].concat());
        let transaction = json!({ "from": SENDER, "to": contract(to), "data": data, "value": "0x1", "gas": "0x20000" });
        self.anvil.ask("eth_sendTransaction", json!([transaction])).await;
    }

    /// Mines a block and follows it. Returns the stale queries, and whether the traces missed a change.
    pub async fn step(&mut self) -> (Vec<u64>, bool) {
        self.seconds += 10;
        self.follow(self.anvil.mine(self.seconds).await).await
    }

    async fn follow(&mut self, head: BlockNumHash) -> (Vec<u64>, bool) {
        self.rpc.ask(Request::block(head.number)).await.unwrap();
        let advanced = async {
            loop {
                if let Some(step) = self.mirror.advance(head).await {
                    return step;
                }
                tokio::task::yield_now().await;
            }
        };
        let mut step = tokio::time::timeout(LONG, advanced).await.unwrap();
        step.stale.sort_unstable();
        (step.stale, step.missed_a_change)
    }

    async fn run(&mut self, job: Job) -> Ran {
        self.mirror.run(vec![job], Deadline::NONE).await.pop().unwrap().1
    }
}

#[tokio::test]
async fn only_the_readers_of_changed_state_become_stale() {
    for trace_from in [0, usize::MAX] {
        // The others return their own balance, and that of the first.
        let mut chain = Followed::start(&[STORE, "0x475f5260205ff3", "0x62c0c000315f5260205ff3"], trace_from).await;
        let jobs = (0..600).map(|slot| call(slot, 0, slot)).chain([call(701, 1, 0), call(702, 2, 0)]).collect();
        assert_eq!(chain.mirror.run(jobs, Deadline::NONE).await.len(), 602);
        for value in [5, 0] {
            chain.send(0, 3, value).await;
            chain.send(0, 9_999, value).await;
            assert_eq!(chain.step().await, (vec![3, 702], false));
            let ran = chain.run(call(3, 0, 3)).await;
            assert_matches!(ran, Ran::Answered { returned: Ok(data), is_volatile: false, .. } if data[..] == word(value)[..]);
        }
        (0..600).for_each(|id| chain.mirror.forget(id));
        chain.send(1, 0, 0).await;
        assert_eq!(chain.step().await, (vec![701], false));
        assert!(chain.mirror.entries() < 10);
        assert_eq!(chain.proxy.asked("debug_traceBlockByHash"), if trace_from == 0 { 3 } else { 0 });
        let source = if trace_from == 0 { ChangeSource::Traces } else { ChangeSource::Reloading };
        assert_eq!(chain.mirror.change_source(), source);
    }
}

#[tokio::test]
async fn a_change_that_no_trace_shows_ends_the_use_of_traces() {
    let mut chain = Followed::start(&[STORE], 0).await;
    chain.run(call(1, 0, 1)).await;
    for (value, is_missed) in [(1, true), (2, false)] {
        chain.anvil.ask("anvil_setStorageAt", json!([contract(0), word(1), word(value)])).await;
        assert_eq!(chain.step().await, (vec![1], is_missed));
    }
}

#[tokio::test]
async fn an_access_list_replaces_the_trace_if_the_header_has_its_hash() {
    let storage_changes = vec![SlotChanges::new(U256::from(1), Vec::new())];
    let list = [AccountChanges { address: contract(0), storage_changes, ..AccountChanges::default() }];
    for (served, traces) in [(json!(list), 0), (json!([]), 1), (Value::Null, 1)] {
        let mut chain = Followed::start(&[STORE], 0).await;
        chain.mirror.run(vec![call(1, 0, 1), call(2, 0, 2)], Deadline::NONE).await;
        chain.send(0, 1, 7).await;
        let at_anvil = chain.anvil.mine(100).await.hash;
        let block = chain.anvil.ask("eth_getBlockByHash", json!([at_anvil, false])).await;
        let mut header: Header = serde_json::from_value(block).unwrap();
        header.inner.block_access_list_hash = Some(compute_block_access_list_hash(&list));
        header.hash = header.inner.hash_slow();
        let head = BlockNumHash::new(header.number, header.hash);
        chain.listed.set(Listed { at_anvil, header, list: served }).unwrap();
        assert_eq!(chain.follow(head).await, (vec![1], false));
        assert_eq!(chain.proxy.asked("debug_traceBlockByHash"), traces);
        assert_eq!(chain.mirror.change_source() == ChangeSource::AccessLists, traces == 0);
    }
}

#[tokio::test]
async fn failed_traces_pause_for_longer_until_one_succeeds() {
    let mut chain = Followed::start(&[STORE], 0).await;
    chain.run(call(1, 0, 1)).await;
    let mut traced = Vec::new();
    for block in 0..42 {
        let refuses = Mischief::Refuses("debug_traceBlockByHash", -32_601, "method not found");
        chain.proxy.be(if block == 36 { Mischief::None } else { refuses });
        chain.proxy.forget();
        chain.send(0, 1, block + 1).await;
        assert_eq!(chain.step().await, (vec![1], false));
        traced.extend((chain.proxy.asked("debug_traceBlockByHash") > 0).then_some(block));
        assert_eq!(chain.proxy.asked("eth_getBlockAccessList"), 0);
    }
    assert_eq!(traced, [0, 4, 36, 37, 41]);
}

#[tokio::test]
async fn a_reorganisation_restores_the_earlier_values() {
    let mut chain = Followed::start(&[STORE], 0).await;
    let snapshot = chain.anvil.ask("evm_snapshot", json!([])).await;
    chain.send(0, 1, 7).await;
    chain.step().await;
    chain.run(call(1, 0, 1)).await;
    chain.anvil.ask("evm_revert", json!([snapshot])).await;
    assert_eq!(chain.step().await, (vec![1], false));
}

#[tokio::test]
async fn an_answer_that_depends_on_gas_or_on_the_block_is_not_kept() {
    // Returns its gas; loops for ever; calls the loop and returns whether that succeeded.
    let gas = ["0x5a5f5260205ff3", "0x5b5f56", "0x5f5f5f5f62c0c0015afa5f5260205ff3"];
    // BLOCKHASH, COINBASE, TIMESTAMP, NUMBER, PREVRANDAO, GASLIMIT, BASEFEE, and a call with ether.
    let block = ["0x5f40", "0x41", "0x42", "0x43", "0x44", "0x45", "0x48", "0x5f5f5f5f60015f5af1"];
    let mut chain = Followed::start(&[&gas[..], &block].concat(), 0).await;
    for number in 0..11 {
        let ran = chain.run(call(0, number, 0)).await;
        let is_right =
            if number < 3 { ran == Ran::NeedsGas } else { matches!(ran, Ran::Answered { is_volatile: true, .. }) };
        assert!(is_right, "{number}: {ran:?}");
    }
}

#[tokio::test]
async fn a_call_at_the_pin_does_not_load_a_changed_slot_again() {
    let mut chain = Followed::start(&[STORE], 0).await;
    chain.run(call(1, 0, 1)).await;
    chain.send(0, 1, 7).await;
    let pin = chain.anvil.mine(100).await;
    chain.follow(pin).await;
    // Anvil applies this to the pin's state, so a second load would show.
    for slot in [1, 2] {
        chain.anvil.ask("anvil_setStorageAt", json!([contract(0), word(slot), word(8)])).await;
    }
    for (slot, value) in [(1, 7), (2, 8)] {
        let read = Request::raw("eth_getStorageAt", &json!([contract(0), word(slot), { "blockHash": pin.hash }]));
        assert_eq!(chain.rpc.ask_for::<B256>(read.anchored(Anchor::Hash(pin.hash))).await.unwrap(), word(value));
    }
}
