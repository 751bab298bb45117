//! These tests need real time, because a builder's timeout is fixed.

use std::collections::HashSet;

use alloy::primitives::Address;
use ditto_support::builder::Builder;

use super::*;
use crate::testing::{CHAIN, GWEI, Node, PAYEE, key, until};
use crate::web3signer::{Config, Web3Signer};
use crate::{Broadcast, Call, Fees, Private};

const REVERTING: Address = Address::repeat_byte(0xbb);

/// A call that differs from those with other nonces.
fn transaction(nonce: u8, to: Address) -> Signed {
    let call = Call::new(to, vec![nonce].into(), 100_000);
    let fees = Fees { max: 9 * GWEI, priority: GWEI };
    Account::new(key(), CHAIN, []).sign_call(nonce.into(), &call, fees, 0).unwrap()
}

fn broadcast(node: &Node, signer: Signer, builder: &str) -> Broadcast {
    let account = Arc::new(Account::with_signer(signer, CHAIN, []));
    let route = Route { builders: vec![builder.to_owned()], public_after_blocks: Some(2) };
    Broadcast::public(node.rpc.clone()).bundling(account, move || Some(route.clone()))
}

#[tokio::test]
async fn one_block_takes_all_transactions_in_any_order_and_refunds_their_sender() {
    for order in [[0, 1, 2], [2, 0, 1]] {
        let node = Node::start().await;
        let builder = Builder::start(&node.url, 0).await.unwrap();
        let broadcast = broadcast(&node, key().into(), &builder.url);
        let transactions = order.map(|nonce| transaction(nonce, PAYEE));
        for signed in &transactions {
            broadcast.send(&[signed]).await.remove(0).unwrap();
        }
        until(async || builder.bundles() == 5).await;
        assert_eq!(builder.included().await, transactions.iter().map(|signed| signed.hash).collect());
        assert_eq!(builder.refunded().await, HashSet::from([key().address()]));
        node.mine(1).await;
        assert_eq!(node.count("latest").await, 3);
    }
}

#[tokio::test]
async fn only_the_longer_bundle_has_an_optional_field() {
    let node = Node::start().await;
    node.faults().refuses = Some("eth_sendBundle");
    let route = Route { builders: vec![node.url.clone()], public_after_blocks: None };
    let account = Arc::new(Account::new(key(), CHAIN, []));
    let broadcast = Broadcast::public(node.rpc.clone()).bundling(account, move || Some(route.clone()));
    let [first, second] = [0, 1].map(|nonce| transaction(nonce, PAYEE));
    for signed in [&first, &second] {
        broadcast.send(&[signed]).await.remove(0).unwrap_err();
    }
    let expected = [
        json!([{ "txs": [first.raw], "blockNumber": "0x2" }]),
        json!([{ "txs": [first.raw, second.raw], "blockNumber": "0x2", "droppingTxHashes": [first.hash] }]),
        json!([{ "txs": [second.raw], "blockNumber": "0x2" }]),
    ];
    let sent = node.requests("eth_sendBundle");
    assert_eq!(sent.len(), expected.len());
    assert!(expected.iter().all(|bundle| sent.contains(bundle)), "{sent:?}");
}

#[tokio::test]
async fn a_failing_signer_does_not_make_a_transaction_public() {
    let node = Node::start().await;
    let builder = Builder::start(&node.url, 0).await.unwrap();
    // The builder is no Web3Signer, and refuses its requests.
    let config: Config = serde_json::from_value(json!({ "url": builder.url, "address": key().address() })).unwrap();
    let broadcast = broadcast(&node, Web3Signer::new(&config).unwrap().into(), &builder.url);
    let signed = transaction(0, PAYEE);
    let error = broadcast.send(&[&signed]).await.remove(0).unwrap_err().to_string();
    assert!(error.contains("cannot sign the bundle"), "{error}");
    assert_eq!((broadcast.block_of(&signed), node.count("pending").await), (Some(2), 0));
}

#[tokio::test]
async fn the_tests_builder_takes_a_whole_bundle_or_nothing() {
    let node = Node::start().await;
    node.ask("anvil_setCode", json!([REVERTING, "0x5f5ffd"])).await;
    let builder = Builder::start(&node.url, 0).await.unwrap();
    let relay = Relay::new(0, &builder.url.as_str().into()).unwrap();
    let pending_after = async |transactions: &[&Signed]| {
        let raw: Vec<Bytes> = transactions.iter().map(|signed| signed.raw.clone()).collect();
        let SignedBundle { body, header } = SignedBundle::new(&key().into(), &raw, 2).await.unwrap();
        relay.ask(CHAIN, body, Some(header)).await.unwrap();
        node.count("pending").await
    };
    let [first, second, third] = [0, 1, 2].map(|nonce| transaction(nonce, PAYEE));
    assert_eq!(pending_after(&[&first, &transaction(1, REVERTING)]).await, 0);
    assert_eq!(pending_after(&[&first]).await, 1);
    assert_eq!(pending_after(&[&first, &second]).await, 1, "its first nonce is used");
    assert_eq!(pending_after(&[&third]).await, 1, "it waits for the second");
    assert_eq!(pending_after(&[&second]).await, 3);
}
