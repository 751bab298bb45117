#![allow(clippy::unwrap_used)]

use alloy::primitives::U64;
use alloy::sol_types::{SolError, SolEvent};
use serde_json::json;

use super::*;
use crate::fixtures::{GLAMSTERDAM, endpoint, revert};

fn submission(storage: StoragePrice, gas: u64) -> Signed {
    let entry_point = Address::repeat_byte(1);
    let intent = Intent { what: "publish".into(), to: entry_point, value: U256::ZERO, data: Bytes::new() };
    Signed { intent, gas, hash: B256::repeat_byte(2), storage }
}

#[test]
fn calls_of_any_size_get_their_gas_and_pass_the_entry_point() {
    let data = [1; 40_000];
    for needed in (1..60).map(|millions| millions * 1_000_000) {
        let limit = GLAMSTERDAM.most_call_gas(needed);
        let gas = submission_gas(GLAMSTERDAM, needed, &data);
        let visible = gas.min(TRANSACTION_GAS) - 16 * data.len() as u64 - verification_gas(GLAMSTERDAM);
        assert!(visible * 63 / 64 * 63 / 64 > limit + 10_000, "AA95 for {needed} gas");
        assert!(limit + gas.saturating_sub(TRANSACTION_GAS + verification_gas(GLAMSTERDAM)) >= needed);
        assert_eq!(reservoir_gas(StoragePrice::CHEAP, needed), 0);
    }
}

#[tokio::test]
async fn a_large_rehearsal_passes_only_if_the_calls_succeed() {
    let signed = submission(GLAMSTERDAM, 40_000_000);
    for success in [true, false] {
        let event = EntryPointReads::UserOperationEvent {
            userOpHash: signed.hash,
            sender: Address::ZERO,
            paymaster: Address::ZERO,
            nonce: U256::ZERO,
            success,
            actualGasCost: U256::ZERO,
            actualGasUsed: U256::ZERO,
        };
        let log = event.encode_log_data();
        let log = json!({ "address": signed.intent.to, "topics": log.topics(), "data": log.data });
        let rpc = endpoint(move |_, params| {
            assert_eq!(params[0]["validation"], true);
            assert_eq!(params[0]["blockStateCalls"][0]["calls"][0]["gas"], json!(U64::from(40_000_000)));
            Ok(json!([{ "calls": [{ "status": "0x1", "gasUsed": "0x1", "logs": [log] }] }]))
        });
        let problem = signed.rehearse(&rpc, Address::ZERO).await.err().map(|error| error.to_string());
        assert_eq!(problem.map(|text| text.contains("40,000,000 gas")), (!success).then_some(true));
    }
}

#[tokio::test]
async fn a_rehearsal_names_the_limit_that_it_exceeds() {
    let rpc = endpoint(|method, params| {
        let refusal = EntryPointReads::FailedOp { opIndex: U256::ZERO, reason: "AA95 out of gas".into() };
        match method {
            "eth_simulateV1" => Err(json!({ "code": -32601, "message": "the method does not exist" })),
            // Like geth, it gives a call more gas than a transaction would have.
            "eth_call" if params[0]["gas"] != json!(U64::from(100_000)) => Ok(json!("0x")),
            _ => Err(revert(&refusal.abi_encode())),
        }
    });
    let problem = async |signed: Signed| signed.rehearse(&rpc, Address::ZERO).await.unwrap_err().to_string();
    assert!(problem(submission(GLAMSTERDAM, 100_000)).await.contains("too little gas"));
    assert!(problem(submission(GLAMSTERDAM, 20_000_000)).await.contains("too little gas"));
    assert!(problem(submission(StoragePrice::CHEAP, 20_000_000)).await.contains("EIP-7825"));
}
