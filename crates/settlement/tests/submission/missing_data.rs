//! Facts that an endpoint does not report, or reports from an earlier state.

use super::*;

/// geth does this while it indexes its blocks: a transaction that it does not find may still be in one.
pub async fn a_transaction_without_a_receipt_is_resent(fixture: &mut Fixture) {
    let node = proxy::with_faults(&fixture.chain.anvil.url, Faults { indexing: true, ..Faults::default() }).await;
    let endpoints = vec![node.url.clone()];
    let rig = Rig::start(&fixture.chain, &Setting { endpoints, ..Setting::of(&fixture.chain) });
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    fixture.chain.ask("anvil_dropAllTransactions", json!([])).await;
    fixture.executed += 1;
    fixture.mines_until_it_happens().await;
    assert_eq!(rig.state(&certificate), "submitted", "no node reports the receipt");
    node.control.change(|faults| faults.indexing = false);
    rig.until_executed(&certificate).await;
}

/// The endpoint has the block and the account's new nonce, but not yet the receipt.
pub async fn a_late_receipt_does_not_lose_the_nonce(fixture: &mut Fixture) {
    let node = proxy::with_faults(&fixture.chain.anvil.url, Faults::default()).await;
    let endpoints = vec![node.url.clone()];
    let rig = Rig::start(&fixture.chain, &Setting { endpoints, ..Setting::of(&fixture.chain) });
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    node.control.change(|faults| faults.late_receipts = 1);
    fixture.mine(1).await;
    // Many polls.
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(rig.submission(&certificate).map(|s| (s.stage, s.attempt)), Some((Stage::Sent, 1)));
    node.control.change(|faults| faults.late_receipts = 0);
    fixture.executes(&rig, &certificate).await;
}

/// An endpoint that knows the latest block may pass a search to a machine that has not seen it.
pub async fn a_node_without_the_block_is_not_searched_for_outcomes(fixture: &Fixture, done: &Certified, before: u64) {
    let behind = Proxy::start(&fixture.chain.anvil.url).await;
    behind.set(Fault::SearchesUpTo(before));
    let endpoints = vec![behind.url.clone(), fixture.chain.anvil.url.clone()];
    let rig = Rig::start(&fixture.chain, &Setting { endpoints, ..Setting::of(&fixture.chain) });
    assert!(rig.ledger.propose(&done.batch, before).await.unwrap());
    rig.until_executed(done).await;
}

/// Two batches whose time is over. The endpoint has forgotten the first block in which the older one may have been
/// executed, or never finishes searching it.
pub async fn pruned_history_of_one_batch_blocks_no_other(
    fixture: &Fixture,
    mut over: [Arc<Certified>; 2],
    forgotten: u64,
) {
    // In the order in which the aggregator checks them.
    over.sort_by_key(|certified| (certified.batch.valid_until(), certified.id()));
    let [older, other] = &over;
    for fault in [Fault::ForgotAllBefore(forgotten), Fault::IsLostBefore(forgotten)] {
        let node = Proxy::start(&fixture.chain.anvil.url).await;
        node.set(fault);
        let endpoints = vec![node.url.clone()];
        // Long enough for requests that do not hang, even on a busy machine.
        let setting = Setting { endpoints, timeout_ms: 1_500, ..Setting::of(&fixture.chain) };
        let rig = Rig::start(&fixture.chain, &setting);
        assert!(rig.ledger.propose(&older.batch, forgotten - 1).await.unwrap());
        assert!(rig.ledger.propose(&other.batch, forgotten).await.unwrap());
        rig.until("the other one has ended", || rig.state(other) != "proposed").await;
        assert_eq!(rig.state(older), "proposed", "the outcome of the older batch is unknown");
        node.set(Fault::None);
        rig.until("the older one has ended, too", || rig.state(older) != "proposed").await;
    }
}
