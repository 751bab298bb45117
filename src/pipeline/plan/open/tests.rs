#![allow(clippy::unwrap_used)]

use std::time::Duration;

use alloy::primitives::{Address, B256, U256};
use axum::routing::post;
use axum::{Json, Router};
use ditto_chain::Rpc;
use ditto_fixtures::{PATIENCE, PATIENCE_MS};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::operators::Member;
use ditto_telemetry::measured;
use serde_json::{Value, json};

use super::*;
use crate::pipeline::plan::pins::fail_over_if_behind;

/// An endpoint that stops at this block. Its chain has a block every second.
pub(in crate::pipeline::plan) async fn stalled_at(last: u64) -> String {
    let answer = move |Json(asked): Json<Value>| async move {
        let one = |asked: &Value| {
            let result = if asked["method"] == "eth_chainId" {
                json!("0x1")
            } else {
                let hash = |number: u64| B256::from(U256::from(number + 1));
                let named = serde_json::from_value::<B256>(asked["params"][0].clone());
                let number = named.map_or(last, |hash| U256::from_be_bytes(hash.0).to::<u64>() - 1);
                let parent = number.checked_sub(1).map_or(B256::ZERO, hash);
                let (text, hash) = (format!("{number:#x}"), hash(number));
                json!({ "number": text, "hash": hash, "parentHash": parent, "timestamp": text })
            };
            json!({ "jsonrpc": "2.0", "id": asked["id"], "result": result })
        };
        Json(asked.as_array().unwrap().iter().map(one).collect::<Value>())
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/", post(answer))).await });
    url
}

#[tokio::test]
async fn a_stalled_node_is_replaced_by_one_with_new_blocks() {
    let nodes = vec![stalled_at(5).await.into(), stalled_at(9).await.into()];
    let mut config = ChainConfig::new(nodes);
    config.timeout_ms = PATIENCE_MS;
    let rpc = Arc::new(Rpc::new(1, &config).unwrap());
    let stop = CancellationToken::new();
    let mut heads = Heads::follow(rpc.clone(), Duration::from_millis(10), stop.clone());
    let number = |heads: &Heads| heads.latest().map(|head| head.number);
    assert!(heads.changed().await);
    assert_eq!(number(&heads), Some(5));
    assert!(!fail_over_if_behind(&rpc, &heads, 4), "the node has a later block than this pin");
    assert!(fail_over_if_behind(&rpc, &heads, 5));
    assert_eq!(tokio::time::timeout(PATIENCE, heads.changed()).await, Ok(true));
    assert_eq!(number(&heads), Some(9));
    stop.cancel();
}

#[test_fork::test]
fn own_power_is_exported_and_is_zero_outside_the_set() {
    let member = |n: u8, power| Member {
        controller: Address::repeat_byte(n),
        signer: Address::repeat_byte(n),
        power,
        key: SecretKey::derive(&[n; 32]).unwrap().public(),
    };
    let shown = || {
        let names = ["ditto_operator_set_id", "ditto_operator_own_power", "ditto_operator_total_power"];
        names.map(|name| measured(name, &[]) as u64)
    };
    assert_eq!(shown(), [0, 0, 0]);
    let set = OperatorSet::new(7, vec![member(1, 300), member(2, 700)], B256::ZERO);
    measure_power(&set, Some(1));
    assert_eq!(shown(), [7, 700, 1_000]);
    let mut next = set;
    next.id = 8;
    measure_power(&next, None);
    assert_eq!(shown(), [8, 0, 1_000]);
}
