//! An idle node's routine reads share one call, and its searches one request.

use std::assert_matches;

use alloy::eips::BlockNumHash;
use alloy::primitives::{U256, address};
use ditto_chain::{Answer, Batcher, ContractCall, LogFilter, RpcError, routine_reads};
use futures::future::join_all;

use super::*;
use crate::proxy::{Anvil, Mischief};

/// Returns its input.
const ECHO: Address = Address::repeat_byte(0xa1);
/// Reverts with its input.
const REVERTS: Address = Address::repeat_byte(0xa2);
/// Loops until it has no gas.
const ENDLESS: Address = Address::repeat_byte(0xa3);
const NO_CODE: Address = Address::repeat_byte(0xa4);
/// Each logs the two words of its input as topics.
const EMITTERS: [Address; 2] =
    [address!("e000000000000000000000000000000000000001"), address!("e000000000000000000000000000000000000002")];

async fn with_contracts(anvil: Anvil) -> Anvil {
    let emits = "0x60203560003560006000a200";
    for (address, code) in [
        (ECHO, "0x366000600037366000f3"),
        (REVERTS, "0x366000600037366000fd"),
        (ENDLESS, "0x5b63ffffffff51600056"),
        (EMITTERS[0], emits),
        (EMITTERS[1], emits),
    ] {
        anvil.ask("anvil_setCode", json!([address, code])).await;
    }
    anvil
}

fn calls() -> Vec<ContractCall> {
    let call = |to, length: usize| (to, Bytes::from(vec![length as u8; length]));
    vec![call(ECHO, 100), call(REVERTS, 4), call(ECHO, 0), call(NO_CODE, 36), call(REVERTS, 0), call(ECHO, 33)]
}

fn texts(answers: Vec<Answer>) -> Vec<Result<String, RpcError>> {
    answers.into_iter().map(|answer| answer.map(|json| json.get().to_owned())).collect()
}

async fn separately(rpc: &Rpc, calls: &[ContractCall], block: B256) -> Vec<Result<String, RpcError>> {
    texts(rpc.ask_all(calls.iter().map(|(to, data)| Request::call(*to, data, block)).collect()).await)
}

#[tokio::test]
async fn concurrent_reads_share_one_call_and_get_the_answers_of_separate_ones() {
    let anvil = with_contracts(Anvil::start(0).await).await;
    let block = anvil.mine(10).await.hash;
    let proxy = Proxy::start(&anvil).await;
    let rpc = rpc(&config(&[&proxy]));
    let expected = separately(&rpc, &calls(), block).await;
    assert_eq!(expected[1], Err(RpcError::Reverted(vec![4; 4].into())));
    proxy.forget();
    let (all, some) =
        tokio::join!(routine_reads(&rpc, calls(), block), routine_reads(&rpc, calls().split_off(3), block));
    assert_eq!(texts(all), expected);
    assert_eq!(texts(some), expected[3..]);
    assert_eq!(proxy.asked("eth_call"), 1);
}

#[tokio::test]
async fn reads_of_different_blocks_get_each_block_s_state() {
    let anvil = Anvil::start(0).await;
    anvil.set_block_number(ECHO).await;
    let blocks = [anvil.mine(10).await, anvil.mine(20).await];
    let rpc = rpc(&config(&[&Proxy::start(&anvil).await]));
    let answers = join_all(blocks.map(|block| routine_reads(&rpc, vec![(ECHO, Bytes::new())], block.hash))).await;
    assert_eq!(answers.iter().map(|answers| number(&answers[0])).collect::<Vec<_>>(), [1, 2]);
}

#[tokio::test]
async fn a_call_without_gas_is_no_revert_and_fails_no_other() {
    let anvil = with_contracts(Anvil::start(0).await).await;
    let block = anvil.mine(10).await.hash;
    let rpc = rpc(&config(&[&Proxy::start(&anvil).await]));
    let calls = [calls(), vec![(ENDLESS, Bytes::new())]].concat();
    let answers = texts(routine_reads(&rpc, calls.clone(), block).await);
    assert_matches!(answers.last(), Some(Err(RpcError::Node { .. })), "{answers:?}");
    assert_eq!(answers, separately(&rpc, &calls, block).await);
}

#[tokio::test]
async fn an_endpoint_that_ignores_overrides_gets_separate_calls_and_one_that_is_down_does_not() {
    let anvil = with_contracts(Anvil::start(0).await).await;
    let block = anvil.mine(10).await.hash;
    let proxy = Proxy::start(&anvil).await;
    let rpc = rpc(&config(&[&proxy]));
    let expected = separately(&rpc, &calls(), block).await;
    proxy.be(Mischief::Instead("eth_call", "\"code\"", "0x"));
    assert_eq!(texts(routine_reads(&rpc, calls(), block).await), expected);
    proxy.be(Mischief::Status(502));
    proxy.forget();
    let answers = routine_reads(&rpc, calls(), block).await;
    assert!(answers.iter().all(|answer| matches!(answer, Err(RpcError::Transport { .. }))), "{answers:?}");
    assert!(proxy.asked("eth_call") <= 1);
}

#[tokio::test]
async fn balances_share_one_call_unless_the_endpoint_ignores_overrides() {
    let anvil = with_contracts(Anvil::start(0).await).await;
    anvil.ask("anvil_setBalance", json!([ECHO, "0x7"])).await;
    let block = anvil.mine(10).await.hash;
    let proxy = Proxy::start(&anvil).await;
    let rpc = rpc(&config(&[&proxy]));
    let balances = async || rpc.balances_together(&[NO_CODE, ECHO], block).await;
    assert_eq!(balances().await, Some(Ok(vec![U256::ZERO, U256::from(7)])));
    assert_eq!(proxy.asked("eth_call"), 1);
    proxy.be(Mischief::Instead("eth_call", "\"code\"", "0x"));
    assert_eq!(balances().await, None);
    proxy.be(Mischief::Status(502));
    assert_matches!(balances().await, Some(Err(RpcError::Transport { .. })));
}

/// Blocks 1 to 3 have one log each. The third is like the first, but for another value.
async fn with_logs(anvil: Anvil) -> (Anvil, BlockNumHash) {
    let anvil = with_contracts(anvil).await;
    let from = anvil.ask("eth_accounts", json!([])).await[0].clone();
    for (to, topics) in [(EMITTERS[0], [1, 7]), (EMITTERS[1], [2, 7]), (EMITTERS[0], [1, 8])] {
        let data = Bytes::from(topics.map(B256::repeat_byte).concat());
        anvil.ask("eth_sendTransactionSync", json!([{ "from": from, "to": to, "data": data }])).await;
    }
    let pin = anvil.block("0x3").await;
    (anvil, pin)
}

/// Makes two unlike searches, with the headers of one proxy, and returns the blocks of their logs.
async fn search(chain: u64, proxy: &Proxy, pin: BlockNumHash, then: impl AsyncFnOnce(&Rpc)) -> Vec<Vec<u64>> {
    let rpc = Arc::new(Rpc::new(chain, &config(&[proxy])).unwrap());
    assert_eq!(rpc.log_anchor(pin.number).await.unwrap(), pin);
    then(&rpc).await;
    proxy.forget();
    let node = Batcher::start(rpc, 100);
    let filter = |emitter: usize, topics: &[u8]| {
        let topics = topics.iter().map(|byte| vec![B256::repeat_byte(*byte)]).collect();
        LogFilter { address: vec![EMITTERS[emitter]], topics, from: 1, to: 3 }
    };
    let filters = [filter(0, &[1, 7]), filter(1, &[2])];
    let found = join_all(filters.iter().map(|filter| node.logs(pin, filter))).await;
    found.into_iter().map(|logs| logs.unwrap().iter().map(|log| log.block_number).collect()).collect()
}

#[tokio::test]
async fn unlike_searches_share_one_request_that_needs_guards_only_without_exact_blooms() {
    for (chain, guards) in [(CHAIN, 0), (42_161, 2)] {
        let (anvil, pin) = with_logs(Anvil::start_on(chain, proxy::GENESIS, "prague").await).await;
        let proxy = Proxy::start(&anvil).await;
        assert_eq!(search(chain, &proxy, pin, async |_| ()).await, [[1], [2]]);
        assert_eq!(proxy.asked("eth_getLogs"), 1, "chain {chain}");
        assert_eq!(proxy.asked("eth_getBlockByNumber"), guards, "chain {chain}");
    }
}

#[tokio::test]
async fn a_refused_wide_filter_fails_no_search() {
    let (anvil, pin) = with_logs(Anvil::start(0).await).await;
    let proxy = Proxy::start(&anvil).await;
    let refuse = async |_: &Rpc| proxy.be(Mischief::ShortRanges(1));
    assert_eq!(search(CHAIN, &proxy, pin, refuse).await, [[1], [2]]);
}
