//! What a slot's plan waits for, and what it does not wait for.
#![allow(clippy::unwrap_used)]
use super::*;
use alloy::primitives::{Address, B256, U256};
use axum::routing::post;
use axum::{Json, Router};
use ditto_chain::Rpc;
use ditto_core::telemetry::measured;
use ditto_protocol::bls::SecretKey;
use ditto_protocol::operators::Member;
use futures::FutureExt;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use crate::pipeline::plan::pins::leave_if_behind;
use ditto_workflow::registry::triggers::Trigger;

/// An endpoint that stops at this block. Its chain has a block every second.
async fn standing_at(last: u64) -> String {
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
async fn a_node_that_stands_still_is_left_for_one_that_goes_on() {
    let nodes = vec![standing_at(5).await.into(), standing_at(9).await.into()];
    let rpc = Arc::new(Rpc::new(1, &ChainConfig::new(nodes)).unwrap());
    let stop = CancellationToken::new();
    let mut heads = Heads::follow(rpc.clone(), Duration::from_millis(10), stop.clone());
    let number = |heads: &Heads| heads.latest().map(|head| head.number);
    assert!(heads.changed().await);
    assert_eq!(number(&heads), Some(5));
    assert!(!leave_if_behind(&rpc, &heads, 4), "the node has a later block than this pin");
    assert!(leave_if_behind(&rpc, &heads, 5));
    assert_eq!(tokio::time::timeout(Duration::from_secs(60), heads.changed()).await, Ok(true));
    assert_eq!(number(&heads), Some(9));
    stop.cancel();
}

#[tokio::test]
async fn a_node_that_fails_for_a_moment_costs_no_slot() {
    let failed = || NoPlan::Rpc(RpcError::NoBlock { chain: 1, block: B256::ZERO });
    let mut outcomes = vec![Ok(()), Err(failed())];
    assert!(persist(Deadline::none(), || std::future::ready(outcomes.pop().unwrap())).await.is_ok());
    let over = Deadline::after(Duration::ZERO);
    assert!(persist(over, || std::future::ready(Err::<(), _>(failed()))).await.is_err(), "the deadline has passed");
    let mut tries = 0;
    let without_a_pin = || {
        tries += 1;
        std::future::ready(Err::<(), _>(NoPlan::NoPin("no block".into())))
    };
    assert!(persist(Deadline::none(), without_a_pin).await.is_err());
    assert_eq!(tries, 1, "a missing pin is not tried again, because it was already waited for");
}

#[test]
fn what_the_own_vote_weighs_is_shown_and_nothing_outside_the_set() {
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

#[test]
fn who_has_neither_a_rank_nor_a_vote_that_counts_sits_out() {
    let context =
        |own_rank, own_standing| SlotContext { own_rank, own_index: Some(0), own_standing, ..SlotContext::bare(9) };
    let idle = || measured("ditto_operator_idle_slots_total", &[]) as u64;
    assert!(!sits_out(&context(None, Eligibility::Attests)) && !sits_out(&context(Some(2), Eligibility::Unseated)));
    assert_eq!(idle(), 0);
    for standing in [Eligibility::Unseated, Eligibility::BelowMinimum, Eligibility::Powerless] {
        assert!(sits_out(&context(None, standing)));
    }
    assert_eq!(idle(), 3);
}

#[test]
fn a_rare_moment_is_run_by_all_and_a_frequent_one_by_its_committee() {
    let network: NetworkConfig = serde_json::from_value(serde_json::json!({
        "name": "n", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": Address::ZERO, "edition_2_from": 0,
    }))
    .unwrap();
    let every = |every| Workflow { triggers: Ok(vec![Trigger::Interval { every, phase: 0 }]), ..Workflow::bare(1) };
    let known = |workflow: &Workflow, moment, slot| must_be_known(&network, workflow, moment, slot);
    assert!(known(&every(1_800), 3_600, 3_600));
    assert!(!known(&every(1_800), 3_600, 3_605), "a later attempt has its own committee");
    assert!(!known(&every(5), 3_600, 3_600), "the next moment takes its place");
    assert!(!known(&Workflow::bare(1), 3_600, 3_600), "without a schedule every slot is another moment");
}

#[tokio::test]
async fn what_is_known_goes_on_without_what_is_not_and_that_follows() {
    let (tell, told) = tokio::sync::oneshot::channel();
    let slow = async { told.await.unwrap() }.boxed();
    let looks = [slow, std::future::ready(2).boxed(), std::future::ready(3).boxed()];
    let mut looking = futures::stream::iter(looks).buffer_unordered(CONCURRENT);
    let mut known = known_by(Instant::now() + Duration::from_millis(50), &mut looking).await;
    known.sort_unstable();
    assert_eq!(known, [2, 3]);
    tell.send(1).unwrap();
    assert_eq!(looking.collect::<Vec<_>>().await, [1]);
}
