//! A call that takes the endpoint a long time, sent together with others.

use std::assert_matches;
use std::time::Duration;

use alloy::primitives::{Address, B256, U256, bytes};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{Batcher, Heads, RpcError};
use futures::future::join_all;
use tokio_util::sync::CancellationToken;

use crate::proxy::{Anvil, Mischief, Proxy};
use crate::{LONG, config, number_at, rpc};

const COSTLY: Address = Address::repeat_byte(0xcc);
/// Pause between two checks.
const POLL: Duration = Duration::from_millis(20);

#[tokio::test]
async fn a_slow_call_delays_no_other_and_is_isolated_next_time() {
    let anvil = Anvil::start(0).await;
    let pins = [anvil.mine(1).await, anvil.mine(2).await];
    let proxy = Proxy::start(&anvil).await;
    let mut config = config(&[&proxy]);
    config.timeout_ms = 5_000;
    config.limits.batch_wait_us = 100_000;
    let node = Batcher::start(rpc(&config), 100);
    for (pin, first) in pins.into_iter().zip([true, false]) {
        proxy.forget();
        proxy.be(Mischief::HeldWith("cccccccccccccccc"));
        let asker = node.clone();
        let costly = tokio::spawn(async move { asker.ask(number_at(COSTLY, pin.hash)).await });
        let others = join_all((1..=60).map(|byte| node.ask(number_at(Address::repeat_byte(byte), pin.hash)))).await;
        assert!(others.iter().all(Result::is_ok), "{others:?}");
        if first {
            // Nobody releases it: the call is too much for the endpoint, and gets no answer.
            let costly = tokio::time::timeout(LONG, costly).await.unwrap().unwrap();
            assert_matches!(costly, Err(RpcError::Transport { .. }));
            continue;
        }
        let arrived = async {
            while proxy.held().is_empty() {
                tokio::time::sleep(POLL).await;
            }
        };
        tokio::time::timeout(LONG, arrived).await.unwrap();
        assert_eq!(proxy.held(), [1], "the slow request travels alone from the start");
        proxy.release();
        assert!(tokio::time::timeout(LONG, costly).await.unwrap().unwrap().is_ok());
    }
}

#[tokio::test]
async fn a_dry_run_goes_by_itself() {
    let anvil = Anvil::start(0).await;
    let pin = anvil.mine(1).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = config(&[&proxy]);
    config.limits.batch_wait_us = 100_000;
    let node = Batcher::start(rpc(&config), 100);
    // PUSH1 7, PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN.
    let (code, call) = (bytes!("600760005260206000f3"), AttestationCenter::doneCall { proposal: B256::ZERO, index: 0 });
    let dry_run = node.call(COSTLY, &call, pin.hash, Some(&code));
    let (dry_run, read) = tokio::join!(dry_run, node.ask(number_at(COSTLY, pin.hash)));
    assert_eq!(dry_run.unwrap(), U256::from(7));
    assert!(read.is_ok());
    assert_eq!(proxy.batches().len(), 2);
}

#[tokio::test]
async fn a_uniformly_slow_node_gets_no_split_retries() {
    let anvil = Anvil::start(0).await;
    let pin = anvil.mine(1).await;
    let proxy = Proxy::start(&anvil).await;
    // The endpoint still reports its head.
    proxy.be(Mischief::HeldWith("blockHash"));
    let mut config = config(&[&proxy]);
    config.timeout_ms = 2_000;
    let rpc = rpc(&config);
    let stop = CancellationToken::new();
    let _heads = Heads::follow(rpc.clone(), POLL, stop.clone());
    let node = Batcher::start(rpc, 100);
    let answers = join_all((1..=60).map(|byte| node.ask(number_at(Address::repeat_byte(byte), pin.hash)))).await;
    assert!(answers.iter().all(|answer| matches!(answer, Err(RpcError::Transport { .. }))), "{answers:?}");
    assert_eq!(proxy.asked("eth_call"), 60, "each request is sent once");
    stop.cancel();
}

#[tokio::test]
async fn the_head_is_followed_whatever_else_takes_long() {
    let anvil = Anvil::start(0).await;
    let pin = anvil.mine(1).await;
    let proxy = Proxy::start(&anvil).await;
    proxy.be(Mischief::HeldWith("cccccccccccccccc"));
    let mut config = config(&[&proxy]);
    config.limits.concurrency = 2;
    config.timeout_ms = 10 * LONG.as_millis() as u64;
    let rpc = rpc(&config);
    let ask = |_| {
        let rpc = rpc.clone();
        tokio::spawn(async move { rpc.ask(number_at(COSTLY, pin.hash)).await })
    };
    let costly: Vec<_> = (0..3).map(ask).collect();
    let arrived = async {
        while proxy.held().is_empty() {
            tokio::time::sleep(POLL).await;
        }
    };
    tokio::time::timeout(LONG, arrived).await.unwrap();
    let stop = CancellationToken::new();
    let mut heads = Heads::follow(rpc.clone(), POLL, stop.clone());
    assert!(tokio::time::timeout(LONG, heads.changed()).await.unwrap());
    assert_eq!(heads.latest().unwrap().number, pin.number);
    proxy.release();
    for costly in costly {
        assert!(tokio::time::timeout(LONG, costly).await.unwrap().unwrap().is_ok());
    }
    stop.cancel();
}
