//! The revised entry point: takeovers, and the move from the earlier one.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::ChainConfig;
use ditto_executor::config::ExecutorConfig;
use ditto_executor::service::Executor;
use ditto_fixtures::entry_point::{callsCall, cancelCall};
use ditto_harness::executor::{CHAIN, Fixture, GWEI, OWNER};
use ditto_telemetry::{Readiness, measured};
use serde_json::{Value, json};

use crate::{LATER, PAYEE};

#[tokio::test(flavor = "multi_thread")]
#[test_fork::fork]
async fn an_unused_turn_is_taken_over_and_its_executor_is_not_judged_idle() {
    let takeovers = || measured("ditto_executor_takeovers_total", &[]);
    let before = takeovers();
    let fixture = Fixture::new(2).await;
    let directory = tempfile::tempdir().unwrap();
    fixture.vault(PAYEE, LATER, 100 * GWEI).await;
    let working = fixture.executor_that_keeps(0, Some(directory.path())).await;
    // With two turns in a row, a slow machine has a second chance.
    let begins = async || fixture.is_on_duty(1).await && fixture.is_on_duty_in(10, 1).await;
    fixture.mine_until("the absent one's turn", begins).await;
    let mut own_blocks = 10;
    while fixture.is_on_duty_in(own_blocks + 1, 1).await && own_blocks < 30 {
        own_blocks += 1;
    }
    let last = fixture.anvil.number().await + own_blocks;
    fixture.anvil.ask::<Value>("evm_setNextBlockTimestamp", json!([LATER])).await;
    while fixture.anvil.balance(PAYEE).await.is_zero() {
        assert!(fixture.anvil.number().await < last, "the turn is over");
        fixture.anvil.mine().await;
        tokio::time::sleep(std::time::Duration::from_millis(400)).await;
    }
    fixture.mine_until("the turn is over", async || fixture.anvil.number().await > last).await;
    assert_eq!((fixture.anvil.balance(PAYEE).await, working.totals().succeeded), (U256::ONE, 1));
    assert_eq!(fixture.idle(&working.records).await, []);
    fixture.mine_until("the takeover is counted", async || takeovers() > before).await;
}

/// One owner moves between two payments, as in docs/workflows/vaults.md. Another stays.
#[tokio::test(flavor = "multi_thread")]
async fn one_executor_serves_both_entry_points_while_an_owner_moves() {
    let stays = Address::repeat_byte(0x78);
    let mut fixture = Fixture::before_the_revision(1).await;
    let old_vault = fixture.vault_that_pays(3, PAYEE, LATER, 100 * GWEI).await;
    fixture.vault_that_pays(3, stays, LATER, 100 * GWEI).await;
    let earlier = fixture.revise().await;

    let endpoints: ChainConfig = serde_json::from_value(json!({ "rpc": [fixture.anvil.url], "poll_ms": 10 })).unwrap();
    let config = ExecutorConfig { earlier_entry_point: Some(earlier), ..ExecutorConfig::default() };
    let ready = Readiness::new();
    let checks = (ready.check("executor"), ready.check("alone"));
    checks.1.ready();
    let signer = fixture.signers[0].clone().into();
    let executor = Executor::stand_alone(CHAIN, &endpoints, fixture.dep, signer, config, None, checks).await.unwrap();
    let balances = async || [fixture.anvil.balance(PAYEE).await, fixture.anvil.balance(stays).await];
    let pay = async |number: u64| {
        fixture.anvil.ask::<Value>("evm_setNextBlockTimestamp", json!([LATER + (number - 1) * 1_000_000_000])).await;
        fixture.mine_until("both are paid", async || balances().await == [U256::from(number); 2]).await;
        let later = fixture.anvil.number().await + 5;
        fixture.mine_until("some blocks have passed", async || fixture.anvil.number().await >= later).await;
        assert_eq!(balances().await, [U256::from(number); 2]);
    };
    pay(1).await;

    let data = Bytes::from(callsCall { workflowId: U256::ONE }.abi_encode());
    let stored: Bytes = fixture.anvil.ask("eth_call", json!([{ "to": old_vault, "data": data }, "latest"])).await;
    let call = callsCall::abi_decode_returns(&stored).unwrap();
    fixture.send(OWNER, old_vault, cancelCall { workflowId: U256::ONE }).await;
    fixture.vault_that_pays(call.left, PAYEE, call.next.to(), 100 * GWEI).await;
    pay(2).await;
    pay(3).await;
    assert_eq!(fixture.active().await, 0);
    executor.shutdown(false).await;
}
