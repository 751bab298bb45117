//! The gossip verdicts on proposals: section 7 of `docs/spec/protocol.md`, row by row. Forwarders of rejected messages
//! are penalised, so nothing is rejected that an honest operator may have considered valid.

use ditto_p2p::PeerId;

use super::*;

impl Bench {
    /// Receives a batch by gossip; returns its outcome and the immediate gossip verdict.
    async fn gossiped(&mut self, batch: &ProposedBatch) -> (Outcome, Vec<Acceptance>) {
        let before = self.transport.reported().len();
        let from = Some((PeerId::random(), MessageToken::detached()));
        let item = JudgeInput::Proposed { batch: Box::new(batch.clone()), from };
        let outcome = self.judge.handle(item, Deadline::none()).await;
        (outcome, self.transport.reported().split_off(before))
    }
}

#[tokio::test]
async fn every_outcome_has_its_gossip_verdict() {
    let mut bench = Bench::new().await;
    let batch = |signer, change: fn(&mut ProposedBatch)| bench.batch(signer, vec![task(1)], change);
    let strangers = |change: fn(&mut ProposedBatch)| bench.batch_of(&stranger(), vec![task(1)], change);
    let mut forged = batch(0, |_| {});
    forged.signature[5] ^= 1;
    let mut heavy = task(1);
    heavy.op.call_gas = bench.judge.network.batch_gas;
    let (ignored, rejected) = (Acceptance::Ignore, Acceptance::Reject);
    let rows = [
        (forged, "malformed", rejected),
        (batch(0, |batch| batch.proposal.slot = SLOT + 2), "out_of_time", ignored),
        // `validity_slots` is 3 by default: that slot's validity ends where this one begins.
        (batch(0, |batch| batch.proposal.slot = SLOT - 3), "out_of_time", ignored),
        // That slot is not planned yet.
        (strangers(|batch| batch.proposal.slot = SLOT + 1), "not_elected", ignored),
        // Another node's operator set may elect this member.
        (batch(2, |_| {}), "not_elected", ignored),
        (batch(0, |batch| batch.proposal.setId = 2), "not_elected", ignored),
        (batch(0, |batch| batch.proposal.taskDefinitionId = 2), "not_elected", ignored),
        (batch(0, |batch| batch.proposal.aggregator = Address::repeat_byte(9)), "not_elected", ignored),
        (strangers(|batch| batch.proposal.setId = 2), "not_elected", ignored),
        (strangers(|_| {}), "not_elected", rejected),
        (batch(1, |_| {}), "too_early", ignored),
        (
            batch(0, |batch| {
                batch.pins[0].number = 4;
                batch.proposal.pins = checked_pins(&batch.pins, hash_pins(&batch.pins), 1);
            }),
            "wrong_pin",
            ignored,
        ),
        (batch(0, |batch| batch.engine_id = B256::ZERO), "other_engine", ignored),
        (batch(0, |_| {}), "taken", Acceptance::Accept),
        (batch(0, |_| {}), "duplicate", ignored),
        (bench.batch(0, vec![heavy], |_| {}), "too_large", rejected),
        (bench.batch(0, vec![task(2)], |_| {}), "too_many", ignored),
    ];
    for (at, (batch, outcome, answer)) in rows.into_iter().enumerate() {
        assert_eq!(bench.gossiped(&batch).await, (outcome, vec![answer]), "row {at}");
    }
}

#[tokio::test]
async fn an_operator_notices_that_it_refuses_all_other_operators_proposals() {
    let mut bench = Bench::new().await;
    let (slot_ms, delay_ms) = (2_000, bench.judge.network.fallback_delay_ms);
    bench.clock.advance(slot_ms);
    for slot in SLOT + 1..SLOT + 7 {
        bench.plan(slot).await;
        // The first two members are elected. The second may propose after a delay.
        bench.clock.advance(delay_ms);
        for performer in [0, 1] {
            let batch = bench.batch(performer, vec![task(1)], |batch| {
                batch.proposal.slot = slot;
                batch.engine_id = B256::ZERO;
            });
            assert_eq!(bench.gossiped(&batch).await.0, "other_engine");
        }
        bench.clock.advance(slot_ms - delay_ms);
    }
    let reason = bench.judge.stats.agreement.lacking().unwrap_or_default();
    assert!(reason.contains("other_engine"), "{reason}");
}

/// The performer does not sign its engine's id, so every forwarder can change it.
#[tokio::test]
async fn copies_with_another_engine_do_not_displace_the_genuine_proposal() {
    for slot in [SLOT, SLOT + 1] {
        let mut bench = Bench::new().await;
        // The task is not due, so it is judged immediately.
        let genuine = bench.batch(0, vec![task(99)], |batch| batch.proposal.slot = slot);
        let mut copy = genuine.clone();
        for engine in 1..=5 {
            copy.engine_id = B256::repeat_byte(engine);
            assert_eq!(bench.gossiped(&copy).await, ("other_engine", vec![Acceptance::Ignore]), "slot {slot}");
        }
        let planned = slot == SLOT;
        let at_once = if planned { vec![Acceptance::Accept] } else { Vec::new() };
        assert_eq!(bench.gossiped(&genuine).await, ("taken", at_once));
        assert_eq!(
            bench.gossiped(&copy).await,
            ("other_engine", vec![Acceptance::Ignore]),
            "another copy after the genuine proposal is ignored too"
        );
        if !planned {
            bench.plan(slot).await;
            assert_eq!(
                bench.transport.reported().last(),
                Some(&Acceptance::Accept),
                "the proposal waits for the plan and is then accepted"
            );
        }
        assert_eq!(bench.verdicts().await, [vec![Verdict::Reject(Reason::NotDue)]]);
    }
}

#[tokio::test]
async fn an_early_proposal_gets_its_gossip_verdict_when_the_plan_arrives() {
    let mut bench = Bench::new().await;
    let next = SLOT + 1;
    for signer in [0, 2] {
        let early = bench.batch(signer, vec![task(1)], |batch| batch.proposal.slot = next);
        assert_eq!(bench.gossiped(&early).await, ("taken", Vec::new()), "the elected performer is not known yet");
        assert_eq!(bench.gossiped(&early).await, ("duplicate", vec![Acceptance::Ignore]));
    }
    let before = bench.transport.reported().len();
    bench.plan(next).await;
    assert_eq!(bench.transport.reported()[before..], [Acceptance::Accept, Acceptance::Ignore]);
}
