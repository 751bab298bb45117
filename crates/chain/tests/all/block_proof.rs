//! Answers prove their block, and are otherwise those of the node.

use std::assert_matches;

use alloy::eips::BlockNumHash;
use alloy::eips::eip2935::HISTORY_STORAGE_ADDRESS;
use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_chain::{Anchor, Answer, CALL_GAS, Heads, Request, RpcConfigError, RpcError, at, routine_read};
use ditto_support::anvil;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::proxy::{Anvil, Mischief};

/// Returns its sender and the transaction's origin.
const SENDER: Address = Address::repeat_byte(0xb1);
/// Calls its sender with 4,000 gas, which is too little for a cold account besides, and returns what that returns.
const CALLS_BACK: Address = Address::repeat_byte(0xb2);
/// Returns its first storage slot, which is 7.
const ACCOUNT: Address = Address::repeat_byte(0xb3);
const REVERTS: Address = Address::repeat_byte(0xb4);
const INVALID: Address = Address::repeat_byte(0xb5);
const ENDLESS: Address = Address::repeat_byte(0xb6);

/// A chain with the contracts, and a block of it that has a parent and a child.
async fn chain(first_block: u64) -> (Anvil, BlockNumHash) {
    let flags = format!("--timestamp {} --hardfork prague --number {first_block}", proxy::GENESIS);
    let anvil = Anvil::of(anvil::Anvil::start(&flags));
    for (address, code) in [
        (SENDER, "0x335f523260205260405ff3"),
        (CALLS_BACK, "0x60205f5f5f5f33610fa0f15060205ff3"),
        (ACCOUNT, "0x5f545f5260205ff3"),
        (REVERTS, "0x365f5f37365ffd"),
        (INVALID, "0xfe"),
        (ENDLESS, "0x5b63ffffffff515f56"),
    ] {
        anvil.ask("anvil_setCode", json!([address, code])).await;
    }
    anvil.ask("anvil_setStorageAt", json!([ACCOUNT, "0x0", B256::with_last_byte(7)])).await;
    anvil.ask("anvil_setBalance", json!([ACCOUNT, "0x9"])).await;
    anvil.mine(10).await;
    anvil.mine(20).await;
    let block = anvil.mine(30).await;
    anvil.mine(40).await;
    (anvil, block)
}

async fn proving(config: &ChainConfig) -> Arc<Rpc> {
    rpc(config).with_block_proofs(config).await.unwrap()
}

/// Every kind of read that a run can make at a pin, and of the block before it.
fn reads(pin: BlockNumHash) -> Vec<Request> {
    let call = |from, to, data: &str| json!({ "from": from, "to": to, "data": data, "gas": CALL_GAS });
    let parent_number = B256::from(U256::from(pin.number - 2)).to_string();
    let blocks =
        [(json!(at(pin.hash)), Anchor::Hash(pin.hash)), (json!(format!("{:#x}", pin.number - 1)), Anchor::Chain(pin))];
    let mut requests = Vec::new();
    for (block, anchor) in blocks {
        let mut add = |method, params| requests.push(Request::raw(method, &params).anchored(anchor));
        for from in [Address::ZERO, ACCOUNT, Address::repeat_byte(0xee)] {
            for (to, data) in
                [(SENDER, "0x"), (CALLS_BACK, "0x"), (ACCOUNT, "0x"), (REVERTS, "0x0102"), (REVERTS, "0x")]
            {
                add("eth_call", json!([call(from, to, data), block]));
            }
        }
        add("eth_call", json!([call(Address::ZERO, INVALID, "0x"), block]));
        add("eth_call", json!([call(Address::ZERO, HISTORY_STORAGE_ADDRESS, &parent_number), block]));
        add(
            "eth_call",
            json!([call(Address::ZERO, INVALID, "0x"), block, { INVALID.to_string(): { "code": "0x60015ff3" } }]),
        );
        add("eth_getBalance", json!([ACCOUNT, block]));
        add("eth_getCode", json!([ACCOUNT, block]));
        add("eth_getCode", json!([Address::ZERO, block]));
        add("eth_getStorageAt", json!([ACCOUNT, "0x0", block]));
    }
    requests
}

fn texts(answers: Vec<Answer>) -> Vec<Result<String, RpcError>> {
    answers.into_iter().map(|answer| answer.map(|json| json.get().to_owned())).collect()
}

#[tokio::test]
async fn a_proved_answer_is_that_of_the_node() {
    for first_block in [0, 20_000] {
        let (anvil, pin) = chain(first_block).await;
        let config = config(&[&Proxy::start(&anvil).await]);
        let proved = proving(&config).await;
        let expected = texts(rpc(&config).ask_all(reads(pin)).await);
        assert!(expected.iter().all(|answer| matches!(answer, Ok(_) | Err(RpcError::Reverted(_)))), "{expected:?}");
        assert_eq!(texts(proved.ask_all(reads(pin)).await), expected);
        assert_matches!(proved.ask(number_at(ENDLESS, pin.hash)).await, Err(RpcError::Node { .. }));
    }
}

/// Asserts that no read at the pin, or at its parent, takes an earlier or a later state.
async fn assert_refuses_other_blocks(rpc: &Arc<Rpc>, proxy: &Proxy, pin: BlockNumHash) {
    for other in [pin.number + 1, pin.number - 2] {
        proxy.be(Mischief::StateOf(other));
        let mut answers = rpc.ask_all(reads(pin)).await;
        answers.push(routine_read(rpc, (ACCOUNT, Bytes::new()), pin.hash).await);
        for answer in answers {
            assert!(answer.as_ref().is_err_and(|error| error.to_string().contains("another block")), "{answer:?}");
        }
        assert_eq!(rpc.load_slots(ACCOUNT, &[U256::ZERO], pin.hash).await, None);
    }
}

#[tokio::test]
async fn no_call_at_the_node_takes_another_blocks_state() {
    for first_block in [0, 20_000] {
        let (anvil, pin) = chain(first_block).await;
        let proxy = Proxy::start(&anvil).await;
        assert_refuses_other_blocks(&proving(&config(&[&proxy])).await, &proxy, pin).await;
    }
}

#[tokio::test]
async fn no_local_call_takes_another_blocks_state() {
    let (anvil, pin) = chain(0).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = config(&[&proxy]);
    config.evm.calls = CallsAt::Auto;
    let rpc = proving(&config).await;
    proxy.be(Mischief::StateOf(pin.number + 1));
    // Calls run locally only at a pin.
    let stop = CancellationToken::new();
    let heads = Heads::follow(rpc.clone(), Duration::from_millis(20), stop.clone());
    let pinned = tokio::time::timeout(LONG, heads.pin(proxy::GENESIS + 30)).await.unwrap().unwrap();
    assert_eq!(pinned.hash, pin.hash);
    assert_refuses_other_blocks(&rpc, &proxy, pin).await;
    stop.cancel();
}

#[tokio::test]
async fn another_endpoint_or_another_attempt_replaces_a_wrong_answer() {
    let (anvil, pin) = chain(0).await;
    let (wrong, right) = (Proxy::start(&anvil).await, Proxy::start(&anvil).await);
    let both = proving(&config(&[&wrong, &right])).await;
    let alone = proving(&config(&[&wrong])).await;
    wrong.be(Mischief::StateOf(pin.number + 1));
    assert_eq!(number(&both.ask(number_at(ACCOUNT, pin.hash)).await), 7);
    wrong.be_for(3, Mischief::StateOf(pin.number - 1));
    assert_eq!(number(&alone.ask(number_at(ACCOUNT, pin.hash)).await), 7);
}

#[tokio::test]
async fn a_proof_costs_no_request_once_the_header_and_the_sender_are_known() {
    let (anvil, pin) = chain(0).await;
    let proxy = Proxy::start(&anvil).await;
    let rpc = proving(&config(&[&proxy])).await;
    let from_account = json!([{ "from": ACCOUNT, "to": CALLS_BACK, "data": "0x" }, at(pin.hash)]);
    let from_account = Request::raw("eth_call", &from_account).anchored(Anchor::Hash(pin.hash));
    let requests = vec![number_at(ACCOUNT, pin.hash), from_account];
    rpc.ask_all(requests.clone()).await;
    proxy.forget();
    assert_eq!(rpc.ask_all(requests).await.iter().map(number).collect::<Vec<_>>(), [7, 7]);
    assert_eq!((proxy.batches().len(), proxy.requests()), (1, 2));
}

#[tokio::test]
async fn a_chain_without_the_history_contract_is_refused_unless_the_configuration_opts_out() {
    let anvil = Anvil::start_as(0, "cancun").await;
    anvil.set_number(ACCOUNT, 7).await;
    let block = anvil.mine(10).await;
    let mut config = config(&[&Proxy::start(&anvil).await]);
    let refusal = rpc(&config).with_block_proofs(&config).await.unwrap_err();
    assert_eq!(refusal, RpcConfigError::NoBlockProof { chain: CHAIN });
    config.unproved_state = true;
    assert_eq!(number(&proving(&config).await.ask(number_at(ACCOUNT, block.hash)).await), 7);
}
