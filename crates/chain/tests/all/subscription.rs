//! New blocks arrive by subscription, and a block at a pin's exact time can be the pin.

use alloy::primitives::Address;
use ditto_chain::{Heads, Request, unconfirmed_pin};
use ditto_support::anvil::Anvil;
use ditto_support::wait::eventually;
use futures::FutureExt;
use tokio_util::sync::CancellationToken;

use super::*;

async fn mine(rpc: &Rpc, time: u64) {
    rpc.ask(Request::raw("evm_mine", &json!([time]))).await.unwrap();
}

#[tokio::test]
#[test_fork::fork]
async fn blocks_arrive_without_polling_also_after_a_restart_of_the_node() {
    let subscribed = || ditto_telemetry::measured("ditto_chain_subscribed", &[("chain", "31337")]);
    assert!(subscribed() >= 0.0, "this installs the recorder");
    let port = ditto_daemon::ports::free_port().unwrap();
    let start = || Anvil::start_at(port, "--no-mining --timestamp 1000");
    let (mut anvil, stop) = (start(), CancellationToken::new());
    // The first endpoint has no WebSockets.
    let plain = ditto_support::proxy::Proxy::start(&anvil.url, 0, async |_, _| "no").await.unwrap();
    let ws = [&plain.url, &anvil.url].map(|url| url.replace("http", "ws").into()).into();
    let config = ChainConfig { poll_ms: 3_600_000, ws: Some(ws), ..ChainConfig::new(vec![anvil.url.as_str().into()]) };
    let rpc = rpc(&config);
    let mut heads = ditto_chain::subscribe_heads(rpc.clone(), &config, stop.clone());
    assert!(heads.changed().await);
    for since in [2_000, 5_000] {
        let mut time = since;
        let has_arrived = async || {
            time += 1;
            rpc.ask(Request::raw("evm_mine", &json!([time]))).await.ok();
            heads.latest().is_some_and(|head| head.timestamp > since)
        };
        eventually("a block arrives", has_arrived).await;
        assert!(subscribed() > 0.0);
        drop(anvil);
        anvil = start();
    }
    stop.cancel();
}

#[tokio::test]
async fn only_a_chain_with_unique_timestamps_has_pins_without_a_successor() {
    for (chain, step, is_known) in
        [(1, 12, true), (CHAIN, 1, true), (CHAIN, 0, false), (8_453, 2, false), (77, 2, false)]
    {
        let anvil = Anvil::start(&format!("--no-mining --timestamp 1000 --chain-id {chain}"));
        let rpc = Arc::new(Rpc::new(chain, &ChainConfig::new(vec![anvil.url.as_str().into()])).unwrap());
        let last = 2_000 + 9 * step;
        for block in 0..10 {
            mine(&rpc, 2_000 + block * step).await;
        }
        let stop = CancellationToken::new();
        let mut heads = Heads::follow(rpc, LONG, stop.clone());
        assert!(heads.changed().await);
        let pin = unconfirmed_pin(&heads, last).now_or_never().flatten();
        assert_eq!(pin.map(|pin| pin.number), is_known.then_some(10), "chain {chain}, {step} s");
        assert!(heads.pin(last).now_or_never().is_none() && unconfirmed_pin(&heads, last + 1).now_or_never().is_none());
        stop.cancel();
    }
}

/// Follows one node, with the subscription of another that has the same first block.
async fn two_nodes(poll_ms: u64) -> (Heads, [Arc<Rpc>; 2], impl Sized) {
    let nodes = [(); 2].map(|()| Anvil::start("--no-mining --timestamp 1000"));
    let [polled, announcing] = nodes.each_ref().map(|node| ChainConfig::new(vec![node.url.as_str().into()]));
    let config = ChainConfig { poll_ms, ws: Some(announcing.rpc.clone()), ..polled.clone() };
    let stop = CancellationToken::new();
    let mut heads = ditto_chain::subscribe_heads(rpc(&config), &config, stop.clone());
    assert!(heads.changed().await);
    (heads, [rpc(&polled), rpc(&announcing)], (nodes, stop.drop_guard()))
}

/// Announces a first block until the subscription has delivered one.
async fn announce_first_block(heads: &Heads, node: &Rpc) {
    let mut seen = heads.clone();
    let has_arrived = async || {
        mine(node, 2_000).await;
        let has_changed = tokio::time::timeout(Duration::from_secs(1), seen.changed()).await.is_ok();
        node.ask(Request::raw("anvil_rollback", &json!([1]))).await.unwrap();
        has_changed
    };
    eventually("the announced block arrives", has_arrived).await;
}

#[tokio::test]
async fn an_announced_header_needs_no_request() {
    let (heads, [_, announcing], _running) = two_nodes(3_600_000).await;
    announce_first_block(&heads, &announcing).await;
    assert_eq!(heads.latest().map(|head| (head.number, head.timestamp)), Some((1, 2_000)));
}

#[tokio::test]
async fn a_poll_replaces_an_announced_fork() {
    let (heads, [polled, announcing], _running) = two_nodes(50).await;
    announce_first_block(&heads, &announcing).await;
    mine(&polled, 3_000).await;
    eventually("the polled block is the head", async || heads.latest().is_some_and(|head| head.timestamp == 3_000))
        .await;
}

/// Follows the first of two nodes with the same blocks through a proxy, and subscribes at the second.
async fn subscribed_with_polls(block_seconds: u64) -> (Heads, Arc<Rpc>, Proxy, [proxy::Anvil; 2], impl Sized) {
    let nodes = [proxy::Anvil::start(0).await, proxy::Anvil::start(0).await];
    let polled = Proxy::start(&nodes[0]).await;
    let config = ChainConfig { ws: Some(vec![nodes[1].url.as_str().into()]), ..config(&[&polled]) };
    let rpc = rpc(&config);
    let stop = CancellationToken::new();
    let heads = ditto_chain::subscribe_heads(rpc.clone(), &config, stop.clone());
    let mut seconds = 0;
    // The announcing node gets each block first.
    let has_arrived = async || {
        seconds += block_seconds;
        let block = nodes[1].mine(seconds).await;
        tokio::time::sleep(Duration::from_millis(200)).await;
        let is_announced = heads.latest().is_some_and(|head| head.hash == block.hash);
        assert_eq!(nodes[0].mine(seconds).await, block);
        is_announced
    };
    eventually("a block is announced", has_arrived).await;
    (heads, rpc, polled, nodes, stop.drop_guard())
}

#[tokio::test]
async fn polls_pause_beside_a_subscription_until_a_request_misses_its_block() {
    let (heads, rpc, polled, nodes, _running) = subscribed_with_polls(12).await;
    let announced = nodes[1].mine(1_200).await;
    eventually("the fork is announced", async || heads.latest().is_some_and(|head| head.hash == announced.hash)).await;
    let canonical = nodes[0].mine(1_212).await;
    polled.forget();
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert_eq!(polled.requests(), 0, "it would poll every 20 ms");
    rpc.ask(number_at(Address::ZERO, announced.hash)).await.unwrap_err();
    eventually("a poll replaces it", async || heads.latest().is_some_and(|head| head.hash == canonical.hash)).await;
}

#[tokio::test]
async fn a_silent_subscription_is_replaced_by_polls() {
    let (heads, _, _, nodes, _running) = subscribed_with_polls(1).await;
    for seconds in [1_200, 1_212] {
        let block = nodes[0].mine(seconds).await;
        eventually("a poll finds the block", async || heads.latest().is_some_and(|head| head.hash == block.hash)).await;
    }
}
