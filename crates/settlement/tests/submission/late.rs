//! Certificates that arrive too late, or cost too much.

use axum::response::IntoResponse;
use ditto_support::proxy::provider::Provider;

use super::*;

pub async fn a_base_fee_above_the_ceiling_is_waited_for(fixture: &mut Fixture) {
    let ceiling = 10_000_000_000;
    fixture.chain.ask("anvil_setNextBlockBaseFeePerGas", json!([U256::from(ceiling + 1)])).await;
    fixture.mine(1).await;
    let config = SubmissionConfig { max_fee_wei: ceiling, ..quick() };
    let rig = Rig::start(&fixture.chain, &Setting { config, ..Setting::of(&fixture.chain) });
    let (certificate, next) = (fixture.certificate(), fixture.nonce().await);
    rig.submit(&certificate).await;
    rig.until("the reason is noted", || notes(&rig, &certificate).contains("is above `submission.max_fee_wei`")).await;
    assert!(rig.submission(&certificate).is_none(), "no nonce is used");
    // The base fee falls by an eighth with every empty block.
    fixture.executes(&rig, &certificate).await;
    assert_eq!(fixture.nonce().await, next + 1);
}

pub async fn a_net_ceiling_does_not_limit_what_operations_repay(fixture: &mut Fixture) {
    let config = SubmissionConfig { max_fee_wei: 1, min_priority_fee_wei: 1, max_fee_is_net: Some(true), ..quick() };
    let rig = Rig::start(&fixture.chain, &Setting { config, ..Setting::of(&fixture.chain) });
    fixture.chain.ask("anvil_setNextBlockBaseFeePerGas", json!([U256::from(1_000)])).await;
    fixture.mine(1).await;
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    fixture.executes(&rig, &certificate).await;
}

pub async fn a_transaction_above_the_nodes_fee_cap_blocks_no_other(fixture: &mut Fixture) {
    let node = Proxy::start(&fixture.chain.anvil.url).await;
    let setting = Setting { endpoints: vec![node.url.clone()], ..Setting::of(&fixture.chain) };
    let rig = Rig::start(&fixture.chain, &setting);
    // First the rig learns the state of the chain from the endpoint.
    let first = fixture.certificate();
    rig.submit(&first).await;
    fixture.executes(&rig, &first).await;
    node.set(Fault::FindsLargeTransactionsTooDear);
    let expensive = fixture.certificate();
    rig.submit(&expensive).await;
    let given_up = || rig.submission(&expensive).is_some_and(|sent| !sent.is_in_flight());
    rig.until("it is given up", given_up).await;
    let nonce = rig.submission(&expensive).unwrap().nonce;
    node.set(Fault::None);
    let next = fixture.certificate();
    rig.submit(&next).await;
    until_sent(&rig, &next).await;
    fixture.mines_until_executed(&rig, &next).await;
    fixture.mines_until_executed(&rig, &expensive).await;
    assert_eq!(fixture.nonce().await, nonce + 2, "the refusal has used no nonce");
    fixture.executed += 2;
    assert_eq!(fixture.chain.executions().await, fixture.executed);
}

pub async fn a_certificate_that_expires_during_its_simulation_is_not_sent(fixture: &mut Fixture) {
    let certificate = fixture.certificate();
    let mut setting = Setting::of(&fixture.chain);
    let validity = certificate.batch.valid_until() - now_ms() / 1000;
    let clock = setting.clock.clone();
    let slow = ditto_support::proxy::Proxy::start(&fixture.chain.anvil.url, 0, move |upstream, body| {
        // Only the probe has a fee.
        if String::from_utf8_lossy(&body).contains("maxFeePerGas") {
            clock.go(validity + 1);
        }
        async move { ([("content-type", "application/json")], upstream.forward(body).await.unwrap()).into_response() }
    });
    setting.endpoints = vec![slow.await.unwrap().detach()];
    let rig = Rig::start(&fixture.chain, &setting);
    let too_late = || useless::tries("too_late");
    let before = too_late();
    rig.submit(&certificate).await;
    rig.until("it is dropped or sent", || too_late() > before || rig.submission(&certificate).is_some()).await;
    assert!(rig.submission(&certificate).is_none(), "the submitter would pay for a revert");
}

pub async fn expired_twins_do_not_resume_each_other(fixture: &mut Fixture) {
    let first = fixture.certificate();
    let twin = certified(&fixture.chain, &fixture.set, first.batch.proposed.tasks.clone(), &ALL, 1);
    let setting = Setting::of(&fixture.chain);
    setting.clock.go(first.batch.valid_until() - now_ms() / 1000 + 1);
    let rig = Rig::start(&fixture.chain, &setting);
    let before = useless::tries("too_late");
    rig.record(&twin).await;
    rig.submit(&first).await;
    rig.until("the first is too late", || useless::tries("too_late") > before).await;
    // Each poll would submit one of them again.
    tokio::time::sleep(10 * Duration::from_millis(quick().poll_ms)).await;
    assert_eq!((useless::tries("too_late") - before) as u64, 1);
}

/// Returns a certificate that was executed before, the cancelled one, and a block before both.
pub async fn a_transaction_not_mined_in_time_is_cancelled(fixture: &mut Fixture) -> ([Arc<Certified>; 2], u64) {
    let before = head(&fixture.chain).await.0;
    let config = SubmissionConfig { stuck_ms: 300, ..quick() };
    let setting = Setting { config, ..Setting::of(&fixture.chain) };
    let rig = Rig::start(&fixture.chain, &setting);
    // A reason that delays a start is recorded and would become the reason of the task's end; after this
    // certificate there is none.
    let first = fixture.certificate();
    rig.submit(&first).await;
    fixture.executes(&rig, &first).await;
    let (certificate, next) = (fixture.certificate(), fixture.nonce().await);
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    let last_cancels = || rig.submission(&certificate).is_some_and(|s| s.signed.last().unwrap().cancels);
    assert!(!last_cancels(), "the cancellation comes too early");
    let validity = certificate.batch.valid_until() * 1000 - now_ms();
    setting.clock.go(validity / 1000 + 1);
    rig.until("it is cancelled", last_cancels).await;
    // It is in the ledger before a node has it, and the first transaction could still be mined until then.
    let cancellation = rig.submission(&certificate).unwrap().signed.last().unwrap().hash;
    fixture.until_a_node_has(cancellation).await;
    fixture.mine(1).await;
    let expired = || rig.submission(&certificate).is_some_and(|s| s.stage == Stage::Expired);
    rig.until("the cancellation is in a block", expired).await;
    assert_eq!(fixture.nonce().await, next + 1, "the cancellation uses the nonce");
    assert_eq!(fixture.chain.executions().await, fixture.executed, "the cancelled operation does not execute");
    // The tasks end only when the chain's clock has also reached the deadline.
    assert_eq!(rig.state(&certificate), "submitted");
    fixture.chain.ask("evm_increaseTime", json!([validity / 1000 + 10])).await;
    fixture.mine(1).await;
    rig.until("its task is written off", || rig.state(&certificate) == "expired").await;
    ([first, certificate], before)
}

pub async fn outcomes_from_a_downtime_are_found(fixture: &Fixture, done: &Certified, before: u64) {
    let most = 40;
    let provider = Some(Provider { log_blocks: Some(most), ..Provider::default() });
    let proxy = proxy::with_faults(&fixture.chain.anvil.url, Faults { provider, ..Faults::default() }).await;
    fixture.mine(most).await;
    // If a request covers more blocks than the endpoint searches at once, the aggregator finds the limit.
    for log_blocks in [most, 2_000] {
        let endpoints = vec![proxy.url.clone()];
        let rig = Rig::start(&fixture.chain, &Setting { endpoints, log_blocks, ..Setting::of(&fixture.chain) });
        // The aggregator knows the batch, and nothing that happened since.
        assert!(rig.ledger.propose(&done.batch, before.saturating_sub(most)).await.unwrap());
        rig.until_executed(done).await;
    }
}
