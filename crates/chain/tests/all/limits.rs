//! Limits that protect endpoints: batch size, concurrency, rate.

use std::assert_matches;

use alloy::primitives::Address;
use ditto_chain::{Batcher, Heads, Rpc, RpcConfigError, RpcError};
use ditto_telemetry::measured;
use futures::future::join_all;
use tokio_util::sync::CancellationToken;

use crate::proxy::{Anvil, CHAIN, Mischief, Proxy};
use crate::{LONG, balance, config, number_at, rpc};

#[tokio::test]
#[test_fork::fork]
async fn batches_are_cut_by_number_by_bytes_and_by_rate() {
    let anvil = Anvil::start(0).await;
    let proxy = Proxy::start(&anvil).await;
    let ask = async |config: ditto_chain::ChainConfig| {
        proxy.forget();
        let answers = rpc(&config).ask_all((1..=40).map(balance).collect()).await;
        assert!(answers.iter().all(Result::is_ok));
        assert_eq!(proxy.asked("eth_getBalance"), 40);
        // Until an endpoint has passed the check of its chain, the check adds a request.
        proxy.batches().into_iter().max().unwrap()
    };
    let mut config = config(&[&proxy]);
    config.batch = 7;
    assert!(ask(config.clone()).await <= 8);
    config.batch = 100;
    config.limits.batch_bytes = balance(1).params.len() * 5;
    assert!(ask(config.clone()).await <= 6);
    config.limits.batch_bytes = 1;
    assert!(ask(config.clone()).await <= 2, "a request that is too large travels alone");
    config.limits.batch_bytes = 1 << 20;
    let endpoint = config.rpc[0].expose().trim_start_matches("http://").trim_end_matches('/').to_owned();
    let paced = || measured("ditto_rpc_paced_total", &[("chain", "31337"), ("endpoint", &endpoint)]) as u64;
    assert_eq!(paced(), 0);
    config.limits.requests_per_second = 20;
    assert!(ask(config.clone()).await <= 21, "at most one second's worth of requests goes out at once");
    assert!(paced() > 0);
    let rpc = rpc(&config);
    assert_eq!(rpc.throttle(), None);
    rpc.ask_all((1..=100).map(balance).collect()).await;
    let heads = Heads::follow(rpc, LONG, CancellationToken::new());
    let missing = heads.lacking(0);
    assert!(missing.starts_with("requests wait for `chains.31337.limits.requests_per_second = 20`"), "{missing}");
}

#[tokio::test]
async fn batches_in_flight_are_limited() {
    let anvil = Anvil::start(0).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = config(&[&proxy]);
    config.batch = 1;
    config.limits.concurrency = 3;
    let rpc = rpc(&config);
    let answers = rpc.ask_all((1..=60).map(balance).collect()).await;
    assert!(answers.iter().all(Result::is_ok));
    assert!((1..=3).contains(&proxy.most_in_flight()), "{}", proxy.most_in_flight());
}

#[tokio::test]
async fn many_callers_share_few_batches() {
    let anvil = Anvil::start(0).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = config(&[&proxy]);
    config.limits.batch_wait_us = 200_000;
    let node = Batcher::start(rpc(&config), 100);
    let answers = join_all((0..150).map(|byte| node.ask(balance(byte)))).await;
    assert!(answers.iter().all(Result::is_ok));
    assert!(proxy.batches().len() <= 3, "{:?}", proxy.batches());
}

#[tokio::test]
async fn a_rate_limit_is_waited_for() {
    let anvil = Anvil::start(0).await;
    let proxy = Proxy::start(&anvil).await;
    for mischief in [
        Mischief::Status(429),
        Mischief::Refuses("eth_getBalance", -32005, "rate limit exceeded"),
        Mischief::Garbage(r#"{"jsonrpc":"2.0","id":null,"error":{"code":429,"message":"too many requests"}}"#.into()),
    ] {
        proxy.forget();
        proxy.be_for(3, mischief.clone());
        let answer = rpc(&config(&[&proxy])).ask(balance(1)).await;
        assert!(answer.is_ok(), "{mischief:?} {answer:?}");
        assert_eq!(proxy.asked("eth_getBalance"), 4, "{mischief:?}");
        proxy.be(mischief.clone());
        let mut config = config(&[&proxy]);
        config.limits.retries = 2;
        proxy.forget();
        let answer = rpc(&config).ask(balance(1)).await;
        assert_matches!(answer, Err(RpcError::Transport { .. }), "{mischief:?} {answer:?}");
        assert_eq!(proxy.asked("eth_getBalance"), 3, "{mischief:?}: the pause is at most as long as configured");
    }
}

#[tokio::test]
async fn a_rate_limited_endpoint_fails_over_to_the_next() {
    let anvil = Anvil::start(0).await;
    let (first, second) = (Proxy::start(&anvil).await, Proxy::start(&anvil).await);
    first.be(Mischief::Status(429));
    let mut config = config(&[&first, &second]);
    (config.limits.backoff_ms, config.limits.backoff_max_ms) = (60_000, 60_000);
    let rpc = rpc(&config);
    for _ in 0..5 {
        assert!(rpc.ask(balance(1)).await.is_ok());
    }
    assert_eq!(
        (first.asked("eth_getBalance"), second.asked("eth_getBalance")),
        (1, 5),
        "the limited endpoint is left alone"
    );
}

#[tokio::test]
async fn a_long_pause_is_reported_instead_of_awaited() {
    let anvil = Anvil::start(0).await;
    let proxy = Proxy::start(&anvil).await;
    proxy.be(Mischief::Status(429));
    let mut config = config(&[&proxy]);
    (config.limits.backoff_ms, config.limits.backoff_max_ms) = (60_000, 60_000);
    let rpc = rpc(&config);
    for _ in 0..2 {
        let message = rpc.ask(balance(1)).await.unwrap_err().to_string();
        assert!(message.contains("rate limit"), "{message}");
    }
    assert_eq!(proxy.asked("eth_getBalance"), 1, "the endpoint is left alone during its pause");
}

#[tokio::test]
async fn expired_and_abandoned_requests_are_not_sent() {
    let anvil = Anvil::start(0).await;
    let pin = anvil.mine(1).await;
    let proxy = Proxy::start(&anvil).await;
    let mut config = config(&[&proxy]);
    config.limits.concurrency = 1;
    config.limits.patience_ms = 1;
    config.limits.batch_wait_us = 50_000;
    let node = Batcher::start(rpc(&config), 100);
    let late = node.ask(number_at(Address::ZERO, pin.hash)).await;
    assert_eq!(late.unwrap_err(), RpcError::Late { chain: CHAIN });
    drop(tokio::time::timeout(std::time::Duration::from_millis(1), node.ask(balance(1))).await);
    // All earlier requests have been collected by now.
    drop(tokio::time::timeout(LONG, node.ask(balance(2))).await.unwrap());
    assert_eq!(proxy.requests(), 0);
}

#[test]
fn a_limit_that_is_too_small_is_named_in_the_error() {
    let config = || ditto_chain::ChainConfig::new(vec!["http://127.0.0.1:1".into()]);
    let refused = |config: &ditto_chain::ChainConfig| match Rpc::new(CHAIN, config) {
        Err(RpcConfigError::Limit { field, .. }) => field,
        other => panic!("{other:?}"),
    };
    let mut none = config();
    none.batch = 0;
    assert_eq!(refused(&none), "batch");
    let mut none = config();
    none.poll_ms = 0;
    assert_eq!(refused(&none), "poll_ms", "the node would be asked without a pause");
    let mut none = config();
    none.limits.concurrency = 0;
    assert_eq!(refused(&none), "limits.concurrency");
    let mut none = config();
    none.limits.backoff_max_ms = 1;
    assert_eq!(refused(&none), "limits.backoff_max_ms");
    let mut none = config();
    none.rpc.clear();
    assert_matches!(Rpc::new(CHAIN, &none), Err(RpcConfigError::NoEndpoint { .. }));
}
