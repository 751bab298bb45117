//! The turns of an executor that has left, for which `takeoverAt` names nobody.

use alloy::primitives::{U64, U256};
use alloy::sol_types::SolEvent;
use ditto_executor::contracts::DittoEntryPoint::{
    DittoEntryPointTurnTakenOver, currentEpochCall, deactivateExecutorCall, deregisterOperatorFromAVSCall,
    isValidExecutorCall, setParamsCall, takeoverAtCall,
};
use ditto_harness::executor::{Fixture, GWEI, OWNER, Running};
use serde_json::{Value, json};

use crate::{LATER, PAYEE};

/// Blocks of a turn. Its second half leaves a slow machine time to see the due workflow.
const TURN: u64 = 64;
/// Turns of the epoch. One in nine is of the kind that is tested.
const TURNS: u64 = 200;
/// The executor that leaves. The two before it stay.
const LEAVER: usize = 2;

/// Three executors of equal stake and a vault. The first executor runs, and has begun a long epoch.
async fn network() -> (Fixture, Running) {
    let fixture = Fixture::new(3).await;
    let params = setParamsCall { blockSlotSizeNext: U256::from(TURN), epochSizeNext: U256::from(TURN * TURNS) };
    fixture.send(OWNER, fixture.dep, params).await;
    fixture.vault(PAYEE, LATER, 100 * GWEI).await;
    let first = crate::on_duty(&fixture).await;
    (fixture, first)
}

/// The first blocks of the leaver's turns, after the present one.
async fn leavers_turns(fixture: &Fixture) -> Vec<u64> {
    let start: u64 = fixture.view(currentEpochCall {}).await.startBlock.to();
    let executor = fixture.signers[LEAVER].address();
    let mut turns = Vec::new();
    for first in (2..TURNS).map(|turn| start + turn * TURN) {
        if fixture.view(isValidExecutorCall { blockNumber: U256::from(first), executor }).await {
            turns.push(first);
        }
    }
    turns
}

async fn mine_up_to(fixture: &Fixture, block: u64) {
    while let left @ 1.. = block.saturating_sub(fixture.anvil.number().await) {
        fixture.anvil.ask::<Value>("anvil_mine", json!([U64::from(left.min(TURN))])).await;
    }
}

/// Mines up to the first of these turns for which `takeoverAt` names nobody, and returns its last block.
async fn enter_unnamed_turn(fixture: &Fixture, turns: Vec<u64>) -> u64 {
    for first in turns {
        let last = first + TURN - 1;
        if fixture.view(takeoverAtCall { blockNumber: U256::from(last) }).await.signer.is_zero() {
            mine_up_to(fixture, first + TURN / 4).await;
            return last;
        }
    }
    panic!("the contract names a taker for all of the leaver's turns");
}

/// Makes the vault due, and checks that it runs before the turn ends, with one transaction of one executor.
async fn assert_one_takes_over(fixture: &Fixture, last: u64) {
    let anvil = &fixture.anvil;
    let sent =
        async || anvil.nonce(fixture.signers[0].address()).await + anvil.nonce(fixture.signers[1].address()).await;
    let sent_before = sent().await;
    let has_run = async || !anvil.balance(PAYEE).await.is_zero();
    anvil.ask::<Value>("evm_setNextBlockTimestamp", json!([LATER])).await;
    fixture.mine_until("the turn nearly ends", async || anvil.number().await >= last - 2).await;
    fixture.wait_until("the takeover is sent", async || has_run().await || anvil.pending().await > 0).await;
    fixture.mine_until("the turn ends", async || anvil.number().await >= last).await;

    assert_eq!(anvil.balance(PAYEE).await, U256::ONE);
    assert_eq!(sent().await + anvil.pending().await, sent_before + 1);
    let topics = [DittoEntryPointTurnTakenOver::SIGNATURE_HASH];
    let filter = json!([{ "address": fixture.dep, "topics": topics, "fromBlock": U64::from(last - TURN) }]);
    assert_eq!(anvil.ask::<Vec<Value>>("eth_getLogs", filter).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn exactly_one_executor_takes_over_the_turn_of_one_that_stopped_gracefully() {
    let (fixture, first) = network().await;
    first.pipeline.shutdown().await;
    let turns = leavers_turns(&fixture).await;
    fixture.send(fixture.signers[LEAVER].address(), fixture.dep, deactivateExecutorCall {}).await;
    let last = enter_unnamed_turn(&fixture, turns).await;
    // They start after the departure, so they can only know of it from the logs.
    let _executors = [fixture.executor(0).await, fixture.executor(1).await];
    assert_one_takes_over(&fixture, last).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn running_executors_take_over_the_turn_of_an_operator_that_deregistered() {
    let (fixture, _first) = network().await;
    let _second = fixture.executor(1).await;
    let turns = leavers_turns(&fixture).await;
    let operator = fixture.operator(LEAVER).await;
    fixture.send(operator, fixture.dep, deregisterOperatorFromAVSCall { operator }).await;
    let last = enter_unnamed_turn(&fixture, turns).await;
    assert_one_takes_over(&fixture, last).await;
}
