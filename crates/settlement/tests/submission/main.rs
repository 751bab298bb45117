//! Tests the guarantees of `docs/spec/submission.md`, against anvil and through endpoints that misbehave. Blocks are
//! mined only on demand, so that nothing depends on the speed of the machine.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod at_once;
mod bundles;
mod doctor;
mod late;
mod missing_data;
mod nonces;
mod proxy;
mod relay;
mod reorganised;
mod rig;
mod round_trips;
mod useless;

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{B256, U64, U256};
use ditto_chain::{Head, SetReader};
use ditto_harness::settlement as support;
use ditto_protocol::operators::OperatorSet;
use ditto_settlement::batch::Certified;
use ditto_settlement::config::{StandbyConfig, SubmissionConfig};
use ditto_support::proxy::Faults;
use ditto_telemetry::measured;
use ditto_tx::Stage;
use proxy::{Fault, Proxy};
use rig::{PATIENCE, Rig, Setting, certified, head, nonce, quick};
use serde_json::json;
use support::{CHAIN, Chain, Rules, now_ms};

const ALL: [usize; 3] = [0, 1, 2];

/// A chain that mines on demand, its operator set, and the number of its executed operations.
struct Fixture {
    chain: Chain,
    set: Arc<OperatorSet>,
    executed: u64,
    account: usize,
    /// The accounts and slots of the certificates so far.
    used: std::collections::HashSet<(usize, u64)>,
}

impl Fixture {
    async fn new(rules: Rules) -> Self {
        let chain = Chain::start_with(3, 12, rules).await;
        chain.ask("evm_setIntervalMining", json!([0])).await;
        let (number, hash) = head(&chain).await;
        let at = Head { number, hash, parent: Default::default(), timestamp: 0, base_fee: 0 };
        let reader = SetReader::new(chain.rpc.clone(), chain.contracts.obls, chain.network.set_settles_blocks);
        let set = reader.current(&at).await.unwrap();
        Self { chain, set, executed: 0, account: 0, used: Default::default() }
    }

    /// A certificate for one operation of an account without operations in flight.
    fn certificate(&mut self) -> Arc<Certified> {
        self.signed_by(&ALL)
    }

    fn signed_by(&mut self, signers: &[usize]) -> Arc<Certified> {
        self.account = (self.account + 1) % self.chain.accounts.len();
        let mut slot = self.chain.slot();
        // A fast machine returns to an account within a slot, and that occurrence has executed.
        while !self.used.insert((self.account, slot)) {
            std::thread::sleep(Duration::from_millis(20));
            slot = self.chain.slot();
        }
        let task = self.chain.record(self.account, slot);
        certified(&self.chain, &self.set, vec![task], signers, 0)
    }

    async fn mine(&self, blocks: u64) {
        self.chain.ask("anvil_mine", json!([U64::from(blocks)])).await;
    }

    /// Mines until the event has happened.
    async fn mines_until(&self, happens: impl Future<Output = ()>) {
        let mining = async {
            loop {
                self.mine(1).await;
                tokio::time::sleep(Duration::from_millis(150)).await;
            }
        };
        tokio::select! {
            () = mining => {}
            () = happens => {}
        }
    }

    /// Mines until this rig records the batch as executed.
    async fn mines_until_executed(&self, rig: &Rig, certified: &Certified) {
        self.mines_until(rig.until_executed(certified)).await;
    }

    /// Mines until the batch is executed, and checks that nothing else was.
    async fn executes(&mut self, rig: &Rig, certified: &Certified) {
        self.mines_until_executed(rig, certified).await;
        self.executed += certified.batch.hashes.len() as u64;
        assert_eq!(self.chain.executions().await, self.executed, "each operation executes once");
    }

    /// Mines until the chain has executed the expected operations, whatever a rig knows of them.
    async fn mines_until_it_happens(&self) {
        for _ in 0..200 {
            self.mine(1).await;
            if self.chain.executions().await == self.executed {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("it was not sent");
    }

    async fn until_a_node_has(&self, transaction: B256) {
        let found = async {
            while self.chain.ask("eth_getTransactionByHash", json!([transaction])).await.is_null() {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(PATIENCE, found).await.expect("no node has the transaction");
    }

    async fn nonce(&self) -> u64 {
        nonce(&self.chain, self.chain.submitter.address()).await
    }
}

async fn until_sent(rig: &Rig, certified: &Certified) {
    rig.until("it is sent", || rig.submission(certified).is_some_and(|s| s.stage == Stage::Sent)).await;
}

fn notes(rig: &Rig, certified: &Certified) -> String {
    rig.unfinished(certified).map_or_default(|left| left.notes.into_values().collect::<Vec<_>>().join("; "))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn nonces_fees_and_funds_heal_without_a_restart() {
    let mut fixture = Fixture::new(Rules { validity_slots: 60, ..Rules::default() }).await;
    at_once::several_submissions_are_in_flight(&mut fixture).await;
    at_once::certificates_beyond_the_pools_limit_wait_without_a_nonce(&mut fixture).await;
    at_once::certificates_wait_without_a_nonce_for_the_balance_and_for_a_delegated_key(&mut fixture).await;
    a_stuck_transaction_pays_more_up_to_the_ceiling(&mut fixture).await;
    a_forgotten_transaction_is_sent_again(&mut fixture).await;
    missing_data::a_transaction_without_a_receipt_is_resent(&mut fixture).await;
    missing_data::a_late_receipt_does_not_lose_the_nonce(&mut fixture).await;
    nonces::foreign_transactions_take_nonces(&mut fixture).await;
    nonces::gaps_are_filled(&mut fixture).await;
    an_empty_account_waits_for_funds(&mut fixture).await;
    a_transaction_prepared_before_a_crash_is_sent(&mut fixture).await;
    late::a_base_fee_above_the_ceiling_is_waited_for(&mut fixture).await;
    late::a_net_ceiling_does_not_limit_what_operations_repay(&mut fixture).await;
    late::a_transaction_above_the_nodes_fee_cap_blocks_no_other(&mut fixture).await;
    late::a_certificate_that_expires_during_its_simulation_is_not_sent(&mut fixture).await;
    late::expired_twins_do_not_resume_each_other(&mut fixture).await;
    let (over, before) = late::a_transaction_not_mined_in_time_is_cancelled(&mut fixture).await;
    late::outcomes_from_a_downtime_are_found(&fixture, &over[0], before).await;
    missing_data::a_node_without_the_block_is_not_searched_for_outcomes(&fixture, &over[0], before).await;
    missing_data::pruned_history_of_one_batch_blocks_no_other(&fixture, over, before).await;
}

async fn a_stuck_transaction_pays_more_up_to_the_ceiling(fixture: &mut Fixture) {
    let ceiling = 3_000_000_000;
    let config =
        SubmissionConfig { stuck_ms: 150, fee_bump_percent: 30, max_fee_wei: ceiling, rebroadcast_ms: 100, ..quick() };
    // The chain does not get the transactions, so every block leaves them out.
    let node = Proxy::start(&fixture.chain.anvil.url).await;
    node.set(Fault::TakesNoTransactions);
    let endpoints = vec![node.url.clone()];
    let rig = Rig::start(&fixture.chain, &Setting { config, endpoints, ..Setting::of(&fixture.chain) });
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    let fees = || -> Vec<u64> {
        rig.submission(&certificate).map_or_default(|s| s.signed.iter().map(|signed| signed.max_fee).collect())
    };
    rig.until("it is rebroadcast for longer than `stuck_ms`", || node.refused() >= 6).await;
    assert_eq!(fees().len(), 1, "no block has left it out");
    // The first one offers what its operation pays for. anvil's tip is one gwei: 1, 1.3, 1.69, 2.2, 2.86. The rest up to 3 is less than the increase that endpoints
    // require.
    fixture.mines_until(rig.until("the ceiling is reached", || fees().len() >= 6)).await;
    fixture.mines_until(tokio::time::sleep(Duration::from_millis(600))).await;
    let fees = fees();
    assert_eq!(fees.len(), 6, "{fees:?}");
    assert!(fees.windows(2).all(|pair| pair[1] * 100 >= pair[0] * 129), "{fees:?}");
    assert!(fees.iter().all(|fee| *fee <= ceiling));
    let nonces = rig.submission(&certificate).unwrap().nonce;
    assert_eq!(nonces, fixture.nonce().await, "all replacements use one nonce");
    node.set(Fault::None);
    fixture.executes(&rig, &certificate).await;
}

async fn a_forgotten_transaction_is_sent_again(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    until_sent(&rig, &certificate).await;
    fixture.chain.ask("anvil_dropAllTransactions", json!([])).await;
    fixture.executes(&rig, &certificate).await;
    let signed = rig.submission(&certificate).map(|s| s.signed.len());
    assert!(signed.is_none_or(|signed| signed == 1), "the same bytes are sent again: {signed:?}");
}

async fn an_empty_account_waits_for_funds(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let submitter = fixture.chain.submitter.address();
    let next = fixture.nonce().await;
    fixture.chain.ask("anvil_setBalance", json!([submitter, U256::ZERO])).await;
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    rig.until("the reason is noted", || notes(&rig, &certificate).contains("send it funds")).await;
    assert!(rig.submission(&certificate).is_none(), "no nonce is used");
    fixture.chain.fund(submitter).await;
    fixture.executes(&rig, &certificate).await;
    assert_eq!(fixture.nonce().await, next + 1);

    // The account was emptied while a transaction was in flight, and the endpoint forgot the transaction: it is
    // sent again until it can be paid for.
    let signed = fixture.certificate();
    rig.submit(&signed).await;
    until_sent(&rig, &signed).await;
    fixture.chain.ask("anvil_setBalance", json!([submitter, U256::ZERO])).await;
    fixture.chain.ask("anvil_dropAllTransactions", json!([])).await;
    tokio::time::sleep(Duration::from_millis(600)).await;
    fixture.mine(1).await;
    assert_eq!(fixture.nonce().await, next + 1, "no node accepts the transaction");
    fixture.chain.fund(submitter).await;
    fixture.executes(&rig, &signed).await;
    assert_eq!(fixture.nonce().await, next + 2);
}

async fn a_transaction_prepared_before_a_crash_is_sent(fixture: &mut Fixture) {
    let proxy = Proxy::start(&fixture.chain.anvil.url).await;
    let setting = Setting { endpoints: vec![proxy.url.clone()], timeout_ms: 300, ..Setting::of(&fixture.chain) };
    let rig = Rig::start(&fixture.chain, &setting);
    let (sent, waiting) = (fixture.certificate(), fixture.certificate());
    rig.submit(&sent).await;
    until_sent(&rig, &sent).await;
    // The transaction is recorded, and its answer never arrives: nobody knows whether an endpoint has it.
    proxy.set(Fault::LosesTheAnswerToTransactions);
    rig.submit(&waiting).await;
    rig.until("it is prepared", || rig.submission(&waiting).is_some()).await;
    let directory = rig.crash().await;
    fixture.chain.ask("anvil_dropAllTransactions", json!([])).await;
    proxy.set(Fault::None);
    let rig = Rig::in_directory(&fixture.chain, &setting, directory);
    rig.resume().await;
    let next = fixture.certificate();
    rig.submit(&next).await;
    until_sent(&rig, &next).await;
    let nonces = [&sent, &waiting, &next].map(|c| rig.submission(c).map(|s| s.nonce));
    let [Some(a), Some(b), Some(c)] = nonces else { panic!("{nonces:?}") };
    assert!(a < b && b < c, "an open nonce is not used twice: {nonces:?}");
    fixture.executed += 2;
    fixture.executes(&rig, &next).await;
    rig.until_executed(&sent).await;
    rig.until_executed(&waiting).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_that_are_down_slow_deaf_or_behind_lose_nothing() {
    let mut fixture = Fixture::new(Rules { validity_slots: 60, ..Rules::default() }).await;
    let (first, second) = (Proxy::start(&fixture.chain.anvil.url).await, Proxy::start(&fixture.chain.anvil.url).await);
    let endpoints = vec![first.url.clone(), second.url.clone()];
    let setting = Setting { endpoints, timeout_ms: 400, ..Setting::of(&fixture.chain) };

    // One endpoint is down, or hangs: the other one is used.
    for fault in [Fault::Down, Fault::Hangs] {
        first.set(fault);
        let rig = Rig::start(&fixture.chain, &setting);
        let certificate = fixture.certificate();
        rig.submit(&certificate).await;
        fixture.executes(&rig, &certificate).await;
    }

    // Both are down, before the certificate arrives and while it is in flight.
    first.set(Fault::None);
    let rig = Rig::start(&fixture.chain, &setting);
    let early = fixture.certificate();
    rig.submit(&early).await;
    until_sent(&rig, &early).await;
    first.set(Fault::Down);
    second.set(Fault::Down);
    let late = fixture.certificate();
    rig.submit(&late).await;
    rig.until("the reason is noted", || !notes(&rig, &late).is_empty()).await;
    assert!(rig.submission(&late).is_none());
    fixture.mine(1).await;
    fixture.executed += 1;
    first.set(Fault::None);
    second.set(Fault::None);
    fixture.executes(&rig, &late).await;
    rig.until_executed(&early).await;
    drop(rig);

    // Transactions arrive and their answers are lost; the other endpoint already has them, or has them mined.
    first.set(Fault::LosesTheAnswerToTransactions);
    let rig = Rig::start(&fixture.chain, &setting);
    let certificate = fixture.certificate();
    let next = fixture.nonce().await;
    rig.submit(&certificate).await;
    fixture.executes(&rig, &certificate).await;
    assert_eq!(fixture.nonce().await, next + 1, "the transaction is mined once");
    drop(rig);

    at_once::the_next_submission_does_not_wait_for_a_nodes_answer(&mut fixture, &first).await;

    // The first endpoint knows only the first block, and reports it as the latest: the second one is used.
    let faults = Faults { newest_block: Some(0), ..Faults::default() };
    let behind = proxy::with_faults(&fixture.chain.anvil.url, faults).await;
    let endpoints = vec![behind.url.clone(), second.url.clone()];
    let config = SubmissionConfig { max_head_age_seconds: 2, ..quick() };
    let born = seconds_of(&fixture.chain, "0x0").await * 1000;
    tokio::time::sleep(Duration::from_millis((born + 4_000).saturating_sub(now_ms()).min(4_000))).await;
    let rig = Rig::start(&fixture.chain, &Setting { config, endpoints, ..setting });
    let certificate = fixture.certificate();
    rig.submit(&certificate).await;
    rig.until("the reason is noted", || {
        notes(&rig, &certificate).contains("behind") || rig.submission(&certificate).is_some()
    })
    .await;
    fixture.executes(&rig, &certificate).await;
}

async fn chain_seconds(chain: &Chain) -> u64 {
    seconds_of(chain, "latest").await
}

async fn seconds_of(chain: &Chain, block: &str) -> u64 {
    let block = chain.ask("eth_getBlockByNumber", json!([block, false])).await;
    serde_json::from_value::<U64>(block["timestamp"].clone()).unwrap().to()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn a_submission_that_settles_nothing_is_not_sent() {
    let mut fixture = Fixture::new(Rules { validity_slots: 60, ..Rules::default() }).await;
    useless::a_used_nonce_costs_nobody_anything(&mut fixture).await;
    useless::an_empty_deposit_is_waited_for(&mut fixture).await;
    useless::a_small_batch_waits_and_goes(&mut fixture).await;
    relay::a_relay_gets_the_transactions_and_nothing_else(&mut fixture).await;
    useless::a_revoked_session_ends_as_failed(&mut fixture).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn reorganisations_are_recovered_from() {
    let mut fixture = Fixture::new(Rules { validity_slots: 60, deadline: 3 }).await;
    reorganised::a_transaction_is_resent_after_a_shallow_reorganisation(&mut fixture).await;
    reorganised::an_operation_is_retried_after_a_deep_reorganisation(&mut fixture).await;
    reorganised::a_standby_waits_for_confirmations_of_another_submission(&mut fixture).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn reverting_submissions_are_dropped_and_a_standby_submits_only_missing_ones() {
    let deadline = 3;
    let mut fixture = Fixture::new(Rules { validity_slots: 60, deadline }).await;
    a_reverting_submission_is_dropped(&mut fixture).await;
    a_held_back_certificate_steps_in(&mut fixture).await;
    a_standby_waits_for_the_deadline(&mut fixture, u64::from(deadline)).await;
}

async fn a_reverting_submission_is_dropped(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let before = fixture.nonce().await;
    let thin = fixture.signed_by(&[0]);
    rig.submit(&thin).await;
    rig.until("the reason is noted", || notes(&rig, &thin).contains("QuorumNotReached")).await;
    assert!(rig.submission(&thin).is_none());
    let good = fixture.certificate();
    rig.submit(&good).await;
    fixture.executes(&rig, &good).await;
    assert_eq!(fixture.nonce().await, before + 1, "only the transaction that succeeds is sent");
    assert_eq!(rig.state(&thin), "certified", "the certificate has yet to be written off");
}

async fn a_held_back_certificate_steps_in(fixture: &mut Fixture) {
    // Whatever endpoints say about the past.
    let node = Proxy::start(&fixture.chain.anvil.url).await;
    node.set(Fault::ForgotAllBefore(u64::MAX));
    let rig = Rig::start(&fixture.chain, &Setting { endpoints: vec![node.url.clone()], ..Setting::of(&fixture.chain) });
    let slot = fixture.chain.slot();
    let task = fixture.chain.record(0, slot);
    let failing = certified(&fixture.chain, &fixture.set, vec![task.clone()], &[1], 0);
    let twin = certified(&fixture.chain, &fixture.set, vec![task], &ALL, 1);
    assert_eq!(failing.batch.hashes, twin.batch.hashes);
    rig.record(&twin).await;
    rig.submit(&failing).await;
    fixture.executes(&rig, &twin).await;
    rig.until("the first is superseded", || rig.state(&failing) == "superseded").await;

    // The other way round: it is certified when the first one has already failed.
    let task = fixture.chain.record(5, fixture.chain.slot());
    let failing = certified(&fixture.chain, &fixture.set, vec![task.clone()], &[1], 0);
    let twin = certified(&fixture.chain, &fixture.set, vec![task], &ALL, 1);
    let tries = || measured("ditto_aggregator_hindrances_total", &[("hindrance", "no_quorum")]);
    let before = tries();
    rig.submit(&failing).await;
    rig.until("it is tried again", || tries() > before + 2.5).await;
    rig.record(&twin).await;
    fixture.executes(&rig, &twin).await;
}

async fn a_standby_waits_for_the_deadline(fixture: &mut Fixture, deadline: u64) {
    let signer = fixture.chain.operators[1].signer.clone();
    fixture.chain.fund(signer.address()).await;
    let standby = StandbyConfig { rank: 1, step_seconds: 2 };
    let active = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let second =
        Rig::start(&fixture.chain, &Setting { signer: signer.clone(), standby, ..Setting::of(&fixture.chain) });

    // Both are running: the aggregator submits, and the standby finds the operation executed.
    let shared = fixture.certificate();
    active.submit(&shared).await;
    second.submit(&shared).await;
    fixture.executes(&active, &shared).await;
    fixture.mines_until_executed(&second, &shared).await;
    assert_eq!(nonce(&fixture.chain, signer.address()).await, 0, "the standby sent nothing");

    // Blocks are late: the aggregator's transaction is still in the pool at the standby's turn.
    let late = chain_seconds(&fixture.chain).await - deadline - fixture.chain.network.genesis_seconds;
    let task = fixture.chain.record(4, late / 2);
    let pooled = certified(&fixture.chain, &fixture.set, vec![task], &ALL, 0);
    active.submit(&pooled).await;
    until_sent(&active, &pooled).await;
    second.submit(&pooled).await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert!(second.submission(&pooled).is_none(), "both would be mined, and one for nothing");
    fixture.executes(&active, &pooled).await;
    fixture.mines_until_executed(&second, &pooled).await;
    assert_eq!(nonce(&fixture.chain, signer.address()).await, 0, "the standby sent nothing");

    // The aggregator is gone: the standby waits for the deadline, and then submits.
    active.crash().await;
    let slot = chain_seconds(&fixture.chain).await.saturating_sub(fixture.chain.network.genesis_seconds) / 2 + 1;
    let start = fixture.chain.network.schedule().start_seconds(slot);
    let task = fixture.chain.record(3, slot);
    let orphan = certified(&fixture.chain, &fixture.set, vec![task], &ALL, 0);
    second.submit(&orphan).await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    if chain_seconds(&fixture.chain).await < start + deadline {
        assert!(second.submission(&orphan).is_none(), "it is not the second one's turn");
    }
    fixture.executes(&second, &orphan).await;
    let sent = tokio::time::timeout(PATIENCE, nonce(&fixture.chain, signer.address())).await.unwrap();
    assert_eq!(sent, 1);
    assert_eq!(CHAIN, fixture.chain.network.target_chain);
}
