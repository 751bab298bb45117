//! Blocks that disappear after somebody relied on them.

use super::*;

/// Replaces the last blocks with empty ones; endpoints also forget their transactions.
async fn lose_all_after(ground: &Ground, block: u64) {
    let depth = head(&ground.chain).await.0 - block;
    ground.chain.ask("anvil_reorg", json!([depth, []])).await;
    ground.chain.ask("anvil_dropAllTransactions", json!([])).await;
    assert_eq!(ground.chain.executions().await, ground.executed);
}

pub async fn within_the_confirmations_it_is_sent_again(ground: &mut Ground) {
    let depth = 3;
    let config = SubmissionConfig { confirmations: depth, ..quick() };
    let rig = Rig::start(&ground.chain, &Setting { config, ..Setting::of(&ground.chain) });
    let certificate = ground.certificate();
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    ground.mine(depth).await;
    let mined = || rig.submission(&certificate).is_some_and(|s| matches!(s.stage, Stage::Mined { .. }));
    rig.until("it is in a block", mined).await;
    assert_eq!(rig.state(&certificate), "submitted", "the transaction is not deep enough to count");
    // The deepest reorganisation that Ditto handles: the transaction is in the first of these blocks, and they are
    // replaced without it.
    ground.chain.ask("anvil_reorg", json!([depth, []])).await;
    ground.chain.ask("anvil_dropAllTransactions", json!([])).await;
    assert_eq!(ground.chain.executions().await, 0);
    rig.until("it is sent again", || rig.submission(&certificate).is_some_and(|s| s.stage == Stage::Sent)).await;
    assert_eq!(rig.submission(&certificate).unwrap().signed.len(), 1, "the same bytes are sent again");
    ground.executes(&rig, &certificate).await;
    // A transaction with enough confirmations does not change.
    ground.mine(1).await;
    assert_eq!(rig.state(&certificate), "executed");
}

pub async fn after_a_deeper_one_the_operation_is_attempted_again(ground: &mut Ground) {
    let config = SubmissionConfig { confirmations: 1, ..quick() };
    let rig = Rig::start(&ground.chain, &Setting { config, ..Setting::of(&ground.chain) });
    let before = head(&ground.chain).await.0;
    let task = ground.chain.record(5, ground.chain.slot());
    let first = certified(&ground.chain, &ground.set, vec![task.clone()], &ALL, 0);
    rig.submit(&first).await;
    ground.mines_until_executed(&rig, &first).await;
    assert_eq!(ground.chain.executions().await, ground.executed + 1);
    lose_all_after(ground, before).await;
    // Its occurrence is not spent, so operators propose it again. The lost nonce blocks others, and is filled.
    let again = certified(&ground.chain, &ground.set, vec![task], &ALL, 1);
    rig.submit(&again).await;
    ground.executes(&rig, &again).await;
    assert_eq!(rig.state(&first), "executed", "the ledger keeps the recorded outcome");
}

pub async fn a_standby_waits_until_what_it_found_is_deep(ground: &mut Ground) {
    let signer = ground.chain.operators[2].signer.clone();
    ground.chain.fund(signer.address()).await;
    let config = SubmissionConfig { confirmations: 2, ..quick() };
    let standby = StandbyConfig { rank: 1, step_seconds: 2 };
    let active = Rig::start(&ground.chain, &Setting::of(&ground.chain));
    let second =
        Rig::start(&ground.chain, &Setting { signer: signer.clone(), standby, config, ..Setting::of(&ground.chain) });
    let found = || measured("ditto_aggregator_hindrances_total", &[("hindrance", "done")]);
    let (before, found_before) = (head(&ground.chain).await.0, found());
    let shared = ground.certificate();
    active.submit(&shared).await;
    until_sent(&active, &shared).await;
    ground.mine(1).await;
    active.until_executed(&shared).await;
    active.crash().await;
    // The deadline passes, and the standby finds the aggregator's submission; then that block disappears.
    second.submit(&shared).await;
    ground.chain.ask("evm_increaseTime", json!([30])).await;
    ground.mine(1).await;
    second.until("it is found on the chain", || found() > found_before).await;
    lose_all_after(ground, before).await;
    assert_eq!(second.state(&shared), "certified", "the task may be attempted again, so it is not executed yet");
    // The chain's clock went back with its blocks.
    ground.chain.ask("evm_increaseTime", json!([30])).await;
    ground.executes(&second, &shared).await;
    assert_eq!(nonce(&ground.chain, signer.address()).await, 1, "the standby sent the transaction");
}
