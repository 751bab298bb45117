//! Measures calls on one core in this process, beside an anvil that gets them in batches, as operators send them: the
//! balance of a token, and a dry run of 40 operations. Writes `target/bench/eth_call.json`.
#![allow(clippy::unwrap_used, clippy::expect_used)]

use std::assert_matches;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, U256, hex};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::{Anchor, CALL_GAS, Request};
use ditto_evm::{Call, Limits, Outcome};
use ditto_harness::eth_call::Node;
use serde_json::{Value, json};

alloy::sol!(DemoToken, "../../abi/DemoToken.json");

const TOKEN: Address = Address::repeat_byte(0x70);
const ENTRY_POINT: Address = Address::repeat_byte(0x12);
const OPERATIONS: u64 = 40;
/// How long each measurement takes.
const SPAN: Duration = Duration::from_secs(2);
/// Calls in one batch.
const BATCH: usize = 50;

/// Calls per second in this process, with reading the request.
fn here(node: &Node, params: &str) -> f64 {
    let (began, mut calls) = (Instant::now(), 0_u32);
    while began.elapsed() < SPAN {
        let call = Call::read(params).unwrap();
        let outcome = ditto_evm::call(&call, &node.block, node.rules, &node.known, &Limits::default());
        assert_matches!(outcome, Outcome::Returned(_));
        calls += 1;
    }
    f64::from(calls) / began.elapsed().as_secs_f64()
}

/// Calls per second at the node.
async fn there(node: &Node, params: &Value) -> f64 {
    let request = Request::raw("eth_call", params).anchored(Anchor::Hash(node.hash));
    let (began, mut calls) = (Instant::now(), 0);
    while began.elapsed() < SPAN {
        let answers = node.rpc.ask_all(vec![request.clone(); BATCH]).await;
        assert!(answers.iter().all(Result::is_ok), "{answers:?}");
        calls += answers.len();
    }
    calls as f64 / began.elapsed().as_secs_f64()
}

fn main() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let rows = runtime.block_on(async {
        let mut node = Node::start("prague").await;
        node.anvil.ask("anvil_setCode", json!([TOKEN, DemoToken::DEPLOYED_BYTECODE])).await;
        node.anvil.mine(100).await;
        node.pin("latest").await;
        let balance = DemoToken::balanceOfCall { account: ENTRY_POINT }.abi_encode();
        let executions = (0..OPERATIONS).map(|number| {
            let to = Address::from_word(B256::from(U256::from(number + 0x1_0000)));
            let data = DemoToken::approveCall { spender: to, value: U256::from(1) }.abi_encode();
            CallMeter::Execution { account: TOKEN, callData: data.into(), gasCap: U256::from(500_000) }
        });
        let trial = CallMeter::meterCall { executions: executions.collect() }.abi_encode();
        let meter = json!({ ENTRY_POINT.to_string(): { "code": hex::encode_prefixed(&CallMeter::DEPLOYED_BYTECODE) } });
        let mut rows = Vec::new();
        for (name, to, data, overrides) in
            [("balances_per_s", TOKEN, balance, json!({})), ("trials_of_40_per_s", ENTRY_POINT, trial, meter)]
        {
            let call = json!({ "from": Address::ZERO, "to": to, "data": hex::encode_prefixed(data), "gas": CALL_GAS });
            let params = node.params(&call, &overrides);
            // The first run reads the state.
            node.both(&params).await;
            let (value, peer) = (here(&node, &params.to_string()), there(&node, &params).await);
            rows.push(json!({
                "name": format!("eth_call.{name}"), "value": value, "unit": "calls a second on one core",
                "peer": "anvil, in batches", "peer_value": peer, "ratio": value / peer,
            }));
        }
        rows
    });
    let dir = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/bench");
    std::fs::create_dir_all(&dir).unwrap();
    std::fs::write(dir.join("eth_call.json"), serde_json::to_string_pretty(&rows).unwrap()).unwrap();
    for row in &rows {
        println!("{} {:.0} ({:.0}): {:.1} times", row["name"], row["value"], row["peer_value"], row["ratio"]);
    }
}
