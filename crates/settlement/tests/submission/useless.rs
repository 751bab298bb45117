//! Submissions that would achieve nothing are not sent, and their tasks end with the right reason.

use ditto_protocol::task::Task;
use ditto_settlement::ledger::TaskState;

use super::*;

pub fn tries(cause: &'static str) -> f64 {
    measured("ditto_aggregator_hindrances_total", &[("hindrance", cause)])
}

impl Fixture {
    fn certify(&self, tasks: Vec<Task>) -> Arc<Certified> {
        certified(&self.chain, &self.set, tasks, &ALL, 0)
    }

    /// An operation of the next slot that was decided on the same state: other calls, and the same nonce.
    fn decided_again(&self, first: &Task, account: usize) -> Task {
        let mut again = self.chain.record(account, first.occurrence.slot + 1);
        again.op.nonce = first.op.nonce;
        again
    }
}

pub async fn a_used_nonce_costs_nobody_anything(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let slot = fixture.chain.slot();
    let first = fixture.chain.record(0, slot);
    let second = fixture.decided_again(&first, 0);
    let (first, stale) = (fixture.certify(vec![first]), fixture.certify(vec![second.clone()]));
    assert_ne!(first.batch.hashes, stale.batch.hashes);
    rig.submit(&first).await;
    fixture.executes(&rig, &first).await;

    let sent = fixture.nonce().await;
    rig.submit(&stale).await;
    rig.until("another operation took the nonce", || rig.state(&stale) == "superseded").await;
    let [TaskState::Executed { tx }, TaskState::Superseded { tx: by }] =
        [&first, &stale].map(|certified| rig.tasks(certified)[0].state.clone())
    else {
        panic!("{:?}", rig.tasks(&stale))
    };
    assert_eq!(tx, by);
    assert_eq!(fixture.nonce().await, sent, "no failing transaction was paid for");

    // In a batch with others it only costs them gas.
    let fresh = fixture.chain.record(1, slot);
    let mixed = fixture.certify(vec![second, fresh]);
    rig.submit(&mixed).await;
    fixture.executed += 1;
    fixture.mines_until_it_happens().await;
    let ended = || rig.tasks(&mixed).iter().all(|task| task.state.is_end());
    fixture.mines_until(rig.until("both have ended", ended)).await;
    let ends: Vec<_> = rig.tasks(&mixed).iter().map(|task| (task.place, task.state.label())).collect();
    assert!(ends.contains(&(0, "superseded")) && ends.contains(&(1, "executed")), "{ends:?}");
}

/// The chain's state may be different one block later.
pub async fn an_empty_deposit_is_waited_for(fixture: &mut Fixture) {
    let rig = Rig::start(&fixture.chain, &Setting::of(&fixture.chain));
    let mut expensive = fixture.chain.record(2, fixture.chain.slot());
    // At this fee, its gas limits cost more than the deposit of one coin.
    expensive.op.max_fee = 20_000_000_000_000;
    let certificate = fixture.certify(vec![expensive]);
    let (sent, before) = (fixture.nonce().await, tries("settles_nothing"));
    rig.submit(&certificate).await;
    rig.until("the reason is noted", || notes(&rig, &certificate).contains("AA21")).await;
    fixture.mine(1).await;
    rig.until("it is tried with the next block", || tries("settles_nothing") > before + 1.5).await;
    assert!(rig.submission(&certificate).is_none());
    assert_eq!(fixture.nonce().await, sent);
    fixture.mines_until(fixture.chain.deposit(fixture.chain.accounts[2], 15_000_000_000_000_000_000)).await;
    fixture.executes(&rig, &certificate).await;
}

/// It is given up when its validity ends, and the reason is kept.
pub async fn a_revoked_session_ends_as_failed(fixture: &mut Fixture) {
    let setting = Setting::of(&fixture.chain);
    let rig = Rig::start(&fixture.chain, &setting);
    let mut revoked = fixture.chain.record(3, fixture.chain.slot());
    revoked.terms.session_key = alloy::primitives::Address::repeat_byte(0xbd);
    let certificate = fixture.certify(vec![revoked]);
    let sent = fixture.nonce().await;
    rig.submit(&certificate).await;
    rig.until("the reason is noted", || notes(&rig, &certificate).contains("SessionUnknown")).await;
    let left = certificate.batch.valid_until().saturating_sub(now_ms() / 1000) + 10;
    setting.clock.go(left);
    fixture.chain.ask("evm_increaseTime", json!([left])).await;
    fixture.mine(1).await;
    rig.until("it has ended", || rig.state(&certificate) == "failed").await;
    assert_eq!(fixture.nonce().await, sent, "no failing transaction was paid for");
}

/// A batch that earns too little is submitted after a slot.
pub async fn a_small_batch_waits_and_goes(fixture: &mut Fixture) {
    let config = SubmissionConfig { worth_percent: 1_000_000, ..quick() };
    let rig = Rig::start(&fixture.chain, &Setting { config, ..Setting::of(&fixture.chain) });
    let certificate = fixture.certify(vec![fixture.chain.record(4, fixture.chain.slot())]);
    let before = tries("small");
    rig.submit(&certificate).await;
    rig.until("it waits", || tries("small") > before).await;
    assert!(rig.submission(&certificate).is_none());
    fixture.executes(&rig, &certificate).await;
}
