//! Batches go to block builders, as bundles for one block.

use ditto_support::builder::Builder;

use super::*;

struct Private {
    fixture: Fixture,
    builder: Builder,
    node: Proxy,
    setting: Setting,
}

impl Private {
    /// The first builder is down, the second refuses bundles, and the third builds no block yet. The endpoint counts
    /// the transactions that it gets.
    async fn new(public_after_blocks: Option<u64>) -> Self {
        Self::with_validity(public_after_blocks, 60).await
    }

    async fn with_validity(public_after_blocks: Option<u64>, validity_slots: u64) -> Self {
        let fixture = Fixture::new(Rules { validity_slots, ..Rules::default() }).await;
        let url = &fixture.chain.anvil.url;
        let (builder, node) = (Builder::start(url, 0).await.unwrap(), Proxy::start(url).await);
        builder.lose_every(1);
        node.set(Fault::TakesNoTransactions);
        let down = Builder::start(url, 0).await.unwrap().url.clone();
        let builders = Some([&down, url, &builder.url].map(|url| url.as_str().into()).into());
        let config = SubmissionConfig { builders, public_after_blocks, max_attempts: 1, stuck_ms: 100, ..quick() };
        let setting = Setting { endpoints: vec![node.url.clone()], config, ..Setting::of(&fixture.chain) };
        Self { fixture, builder, node, setting }
    }

    /// Mines a block without the bundle, and waits for the next bundle.
    async fn lose_a_block(&self, rig: &Rig) {
        let before = self.builder.bundles();
        self.fixture.mine(1).await;
        rig.until("it is sent for the next block", || self.builder.bundles() > before).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bundles_that_miss_expire_or_fail_cost_nothing_and_block_nothing() {
    let mut private = Private::new(None).await;
    let (rig, first) = (Rig::start(&private.fixture.chain, &private.setting), private.fixture.nonce().await);

    // Missed blocks are no attempts.
    let missed = private.fixture.certificate();
    rig.submit(&missed).await;
    rig.until("it is sent", || private.builder.bundles() > 0).await;
    for _ in 0..3 {
        private.lose_a_block(&rig).await;
    }
    private.builder.lose_every(0);
    private.fixture.executes(&rig, &missed).await;

    // Another submitter executes the first of two waiting batches, so ours would revert.
    private.builder.lose_every(1);
    let (failing, behind) = (private.fixture.certificate(), private.fixture.certificate());
    for certificate in [&failing, &behind] {
        rig.submit(certificate).await;
        until_sent(&rig, certificate).await;
    }
    let Private { mut fixture, builder, node, setting } = private;
    let other = fixture.chain.operators[2].signer.clone();
    fixture.chain.fund(other.address()).await;
    let standby = StandbyConfig { rank: 1, step_seconds: 1 };
    let other = Rig::start(&fixture.chain, &Setting { signer: other, standby, ..Setting::of(&fixture.chain) });
    other.submit(&failing).await;
    fixture.chain.ask("evm_increaseTime", json!([30])).await;
    fixture.executes(&other, &failing).await;
    builder.lose_every(0);
    fixture.executes(&rig, &behind).await;
    assert_eq!(fixture.nonce().await, first + 2);

    // An expired batch is not cancelled, and leaves its nonce to the next one.
    builder.lose_every(1);
    let expiring = fixture.certificate();
    rig.submit(&expiring).await;
    until_sent(&rig, &expiring).await;
    let left = expiring.batch.valid_until() - now_ms() / 1000;
    setting.clock.go(left + 1);
    let has_expired = || rig.submission(&expiring).is_some_and(|submission| submission.stage == Stage::Expired);
    fixture.mines_until(rig.until("it has expired", has_expired)).await;
    builder.lose_every(0);
    let slot = fixture.chain.slot() + 30;
    let next = certified(&fixture.chain, &fixture.set, vec![fixture.chain.record(9, slot)], &ALL, 0);
    rig.submit(&next).await;
    fixture.executes(&rig, &next).await;
    assert_eq!((fixture.nonce().await, node.refused()), (first + 3, 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_batch_becomes_public_only_after_the_stated_number_of_blocks() {
    let mut private = Private::new(Some(2)).await;
    let (rig, certificate) = (Rig::start(&private.fixture.chain, &private.setting), private.fixture.certificate());
    rig.submit(&certificate).await;
    rig.until("it is sent", || private.builder.bundles() > 0).await;
    private.lose_a_block(&rig).await;
    assert_eq!(private.node.refused(), 0);
    private.fixture.mine(1).await;
    rig.until("it is public", || private.node.refused() > 0).await;
    private.node.set(Fault::None);
    private.fixture.executes(&rig, &certificate).await;
    assert!(private.builder.included().await.is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_batch_becomes_public_for_the_last_block_of_its_validity() {
    const PAUSE: u64 = 100;
    let Private { mut fixture, builder, node, setting } = Private::with_validity(Some(9), 600).await;
    node.set(Fault::None);
    let waiting = fixture.certificate();
    let late = fixture.certificate();
    // Two more blocks fit into the validity.
    let latest = waiting.batch.valid_until() - 5 * PAUSE / 2;
    for before in (0..5).rev() {
        fixture.chain.ask("evm_mine", json!([latest - before * PAUSE])).await;
    }
    setting.clock.go(latest - now_ms() / 1000);
    let rig = Rig::start(&fixture.chain, &setting);
    rig.submit(&waiting).await;
    until_sent(&rig, &waiting).await;
    let hash = rig.submission(&waiting).unwrap().last_hash();
    assert!(fixture.chain.ask("eth_getTransactionByHash", json!([hash])).await.is_null());

    // The first of them is missed.
    setting.clock.go(PAUSE * 7 / 4);
    fixture.until_a_node_has(hash).await;
    rig.submit(&late).await;
    until_sent(&rig, &late).await;
    fixture.until_a_node_has(rig.submission(&late).unwrap().last_hash()).await;
    assert_eq!(builder.bundles(), 1);
}
