//! Blocks that disappear after somebody relied on them.

use super::*;

/// Replaces the last blocks with empty ones; endpoints also forget their transactions.
async fn lose_all_after(fixture: &Fixture, block: u64) {
    let depth = head(&fixture.chain).await.0 - block;
    fixture.chain.ask("anvil_reorg", json!([depth, []])).await;
    fixture.chain.ask("anvil_dropAllTransactions", json!([])).await;
    assert_eq!(fixture.chain.executions().await, fixture.executed);
}

pub async fn a_transaction_is_resent_after_a_shallow_reorganisation(fixture: &mut Fixture) {
    let depth = 3;
    let config = SubmissionConfig { confirmations: depth, ..quick() };
    let rig = Rig::start(&fixture.chain, &Setting { config, ..Setting::of(&fixture.chain) });
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    fixture.mine(depth).await;
    let mined = || rig.submission(&certificate).is_some_and(|s| matches!(s.stage, Stage::Mined { .. }));
    rig.until("it is in a block", mined).await;
    assert_eq!(rig.state(&certificate), "submitted", "the transaction is not deep enough to count");
    // The deepest reorganisation that Ditto handles: the transaction is in the first of these blocks, and they are
    // replaced without it.
    fixture.chain.ask("anvil_reorg", json!([depth, []])).await;
    fixture.chain.ask("anvil_dropAllTransactions", json!([])).await;
    assert_eq!(fixture.chain.executions().await, 0);
    rig.until("it is sent again", || rig.submission(&certificate).is_some_and(|s| s.stage == Stage::Sent)).await;
    assert_eq!(rig.submission(&certificate).unwrap().signed.len(), 1, "the same bytes are sent again");
    fixture.executes(&rig, &certificate).await;
    // A transaction with enough confirmations does not change.
    fixture.mine(1).await;
    assert_eq!(rig.state(&certificate), "executed");
}

pub async fn an_operation_is_retried_after_a_deep_reorganisation(fixture: &mut Fixture) {
    let config = SubmissionConfig { confirmations: 1, ..quick() };
    let rig = Rig::start(&fixture.chain, &Setting { config, ..Setting::of(&fixture.chain) });
    let before = head(&fixture.chain).await.0;
    let task = fixture.chain.record(5, fixture.chain.slot());
    let first = certified(&fixture.chain, &fixture.set, vec![task.clone()], &ALL, 0);
    rig.submit(&first).await;
    fixture.mines_until_executed(&rig, &first).await;
    assert_eq!(fixture.chain.executions().await, fixture.executed + 1);
    lose_all_after(fixture, before).await;
    // Its occurrence is not spent, so operators propose it again. The lost nonce blocks others, and is filled.
    let again = certified(&fixture.chain, &fixture.set, vec![task], &ALL, 1);
    rig.submit(&again).await;
    fixture.executes(&rig, &again).await;
    assert_eq!(rig.state(&first), "executed", "the ledger keeps the recorded outcome");
}

pub async fn a_standby_waits_for_confirmations_of_another_submission(fixture: &mut Fixture) {
    let signer = fixture.chain.operators[2].signer.clone();
    fixture.chain.fund(signer.address()).await;
    let config = SubmissionConfig { confirmations: 2, ..quick() };
    let standby = StandbyConfig { rank: 1, step_seconds: 2 };
    let active = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let second =
        Rig::start(&fixture.chain, &Setting { signer: signer.clone(), standby, config, ..Setting::of(&fixture.chain) });
    let found = || measured("ditto_aggregator_hindrances_total", &[("hindrance", "done")]);
    let (before, found_before) = (head(&fixture.chain).await.0, found());
    let shared = fixture.certificate();
    active.submit(&shared).await;
    until_sent(&active, &shared).await;
    fixture.mine(1).await;
    active.until_executed(&shared).await;
    active.crash().await;
    // The deadline passes, and the standby finds the aggregator's submission; then that block disappears.
    second.submit(&shared).await;
    fixture.chain.ask("evm_increaseTime", json!([30])).await;
    fixture.mine(1).await;
    second.until("it is found on the chain", || found() > found_before).await;
    lose_all_after(fixture, before).await;
    assert_eq!(second.state(&shared), "certified", "the task may be attempted again, so it is not executed yet");
    // The chain's clock went back with its blocks.
    fixture.chain.ask("evm_increaseTime", json!([30])).await;
    fixture.executes(&second, &shared).await;
    assert_eq!(nonce(&fixture.chain, signer.address()).await, 1, "the standby sent the transaction");
}
