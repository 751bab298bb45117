use std::time::Duration;

use serde_json::{Value, json};

use super::*;
use crate::proxy::batch::{Batch, success};
use crate::proxy::blocks::quantity;
use crate::proxy::tests::request;

const HEAD: u64 = 1_000_000;

/// A provider whose node answers every request with three items.
struct Customer {
    provider: Provider,
    budget: RateBudget,
}

struct Reply {
    status: u16,
    body: Value,
}

impl Customer {
    fn of(provider: Value) -> Self {
        Self { provider: serde_json::from_value(provider).unwrap(), budget: RateBudget::default() }
    }

    fn ask(&mut self, body: &Value) -> Reply {
        let mut screening = Screening::admit(&self.provider, &mut self.budget, body.to_string().as_bytes()).unwrap();
        screening.check_blocks(|name| (name == "latest").then_some(HEAD));
        let answer = screening.passing().map(|body| {
            let mut batch = Batch::parse(&body).unwrap();
            batch.messages.iter_mut().for_each(|message| *message = success(message, json!([1, 2, 3])));
            batch.to_body()
        });
        let body = serde_json::from_slice(&screening.finish(answer)).unwrap();
        Reply { status: screening.status.as_u16(), body }
    }
}

fn search(blocks: u64) -> Value {
    request(7, "eth_getLogs", json!([{ "fromBlock": quantity(HEAD + 1 - blocks) }]))
}

fn calls(count: u64) -> Value {
    (0..count).map(|id| request(id, "eth_call", json!([{}]))).collect()
}

#[test]
fn one_block_too_many_gets_the_vendors_error() {
    for (preset, most, status, code, text) in [
        ("alchemy-free", 10, 400, -32_600, "up to a 10 block range"),
        ("infura-team", 10_000, 200, -32_602, "limit of 10000"),
        ("quicknode-build", 10_000, 413, -32_614, "a 10,000 range"),
        ("drpc-free", 10_000, 400, 35, "over 10000 blocks"),
        ("base-public", 2_000, 413, -32_614, "a 2,000 range"),
        ("publicnode", 128, 403, -32_602, "personal token"),
        ("reth-archive", 100_000, 200, -32_602, "range 100000"),
    ] {
        let mut customer = Customer::of(json!({ "preset": preset }));
        assert!(customer.ask(&search(most)).body["result"].is_array(), "{preset}");
        let refused = customer.ask(&search(most + 1));
        assert_eq!(refused.status, status, "{preset}");
        assert_eq!(refused.body["id"], 7);
        assert_eq!(refused.body["error"]["code"], code, "{preset}");
        assert!(refused.body["error"]["message"].as_str().unwrap().contains(text), "{preset}");

        let in_batch = customer.ask(&json!([search(most + 1)]));
        assert_eq!(in_batch.status, 200);
        assert_eq!(in_batch.body, json!([refused.body]));
    }
}

#[test]
fn numbers_replace_the_presets_and_zero_removes_a_limit() {
    let passes = |most: u64, blocks| {
        Customer::of(json!({ "preset": "alchemy-free", "log_blocks": most })).ask(&search(blocks)).status == 200
    };
    assert!(passes(20, 20));
    assert!(!passes(20, 21));
    assert!(passes(0, HEAD));
}

#[test]
fn only_searches_have_too_many_results() {
    let batch = json!([search(1), request(8, "eth_getBlockReceipts", json!(["latest"]))]);
    assert!(Customer::of(json!({ "log_results": 3 })).ask(&batch).body[0]["result"].is_array());
    let answers = Customer::of(json!({ "log_results": 2 })).ask(&batch).body;
    assert_eq!(answers[0]["error"]["code"], -32_005);
    assert!(answers[1]["result"].is_array());
}

#[test]
fn a_long_batch_gets_one_error() {
    let mut customer = Customer::of(json!({ "preset": "drpc-free" }));
    assert_eq!(customer.ask(&calls(3)).status, 200);
    let refused = customer.ask(&calls(4));
    assert_eq!(refused.status, 500);
    assert_eq!(refused.body["error"]["code"], 31);
    assert!(refused.body["id"].is_null());
}

#[tokio::test(start_paused = true)]
async fn batches_are_refused_until_an_overdraft_is_paid() {
    let mut customer = Customer::of(json!({ "preset": "quicknode-build" }));
    assert_eq!(customer.ask(&calls(100)).status, 200);
    tokio::time::advance(Duration::from_secs(1)).await;
    let refused = customer.ask(&calls(100));
    assert_eq!(refused.status, 429);
    assert_eq!(refused.body["error"]["code"], -32_007);
    tokio::time::advance(Duration::from_millis(20)).await;
    assert_eq!(customer.ask(&calls(1)).status, 200);
}

#[tokio::test(start_paused = true)]
async fn a_strict_rate_never_passes_more_than_a_burst() {
    let mut customer = Customer::of(json!({ "rate": 50, "rate_refuses": "strict-batch" }));
    assert_eq!(customer.ask(&calls(50)).status, 200);
    assert_eq!(customer.ask(&calls(1)).status, 429);
    tokio::time::advance(Duration::from_secs(60)).await;
    assert_eq!(customer.ask(&calls(51)).status, 429);
    assert_eq!(customer.ask(&calls(50)).status, 200);
}

#[tokio::test(start_paused = true)]
async fn alchemy_refuses_the_requests_beyond_its_units() {
    // One call a second, in a window of ten.
    let reply = Customer::of(json!({ "preset": "alchemy-paid", "rate": 26 })).ask(&calls(12));
    assert_eq!(reply.status, 200);
    let answers = reply.body.as_array().unwrap();
    assert_eq!(answers.len(), 12);
    let refused = answers.iter().filter(|answer| answer["error"]["code"] == 429);
    assert_eq!(refused.map(|answer| answer["id"].clone()).collect::<Value>(), json!([10, 11]));
}
