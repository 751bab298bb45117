#![allow(clippy::unwrap_used)]
use super::*;
use crate::testing::*;
use alloy::primitives::B256;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::quorum::TaskRule;

struct Bench {
    screening: Screening,
    governance: Governance,
    bans: Bans,
    asked: RequestedParts,
    batch: Arc<Batch>,
}

fn bench() -> Bench {
    let (sets, bans, asked) = (AcceptedSets::new(), Bans::default(), RequestedParts::default());
    sets.replace(vec![operator_set(&[1, 1, 1, 0])]);
    let governance = Governance::new(sets);
    governance.set_rule(Some(TaskRule::default()));
    let config = CollectionConfig { parked_votes: 4, parked_votes_per_peer: 2, ..CollectionConfig::default() };
    let mut screening = Screening::new(config, bans.clone(), asked.clone());
    let batch = batch(0, 2);
    assert!(screening.open(batch.clone()).is_empty());
    Bench { screening, governance, bans, asked, batch }
}

impl Bench {
    fn direct(&mut self, operator: usize, vote: Vote) -> Result<ScreenedVote, VoteRejection> {
        let origin = VoteOrigin::Directly(controller(operator));
        self.screening.screen(vote, origin, PeerId::random(), &self.governance, now_ms())
    }

    fn gossiped(&mut self, vote: Vote) -> Result<ScreenedVote, VoteRejection> {
        self.screening.screen(vote, VoteOrigin::ByGossip, PeerId::random(), &self.governance, now_ms())
    }
}

#[test]
fn a_vote_is_accepted_once_and_a_conflicting_one_is_equivocation() {
    let mut bench = bench();
    let batch = bench.batch.clone();
    assert_eq!(bench.direct(1, vote(&batch, 1, &[0, 3])).unwrap().attester, 1);
    assert_eq!(bench.direct(1, vote(&batch, 1, &[0, 3])).unwrap_err(), VoteRejection::Duplicate);
    assert_eq!(bench.direct(1, vote(&batch, 1, &[0, 0])).unwrap_err(), VoteRejection::Equivocation);
    assert_eq!(bench.gossiped(vote(&batch, 1, &[0, 3])).unwrap_err(), VoteRejection::Duplicate);
}

#[test]
fn votes_of_non_members_impostors_and_banned_operators_are_refused() {
    let mut bench = bench();
    let batch = bench.batch.clone();
    assert_eq!(bench.direct(2, vote(&batch, 1, &[0, 0])).unwrap_err(), VoteRejection::Impostor);
    assert_eq!(
        bench.direct(3, vote(&batch, 3, &[0, 0])).unwrap_err(),
        VoteRejection::Stranger,
        "the operator has no power"
    );
    assert_eq!(
        bench.gossiped(vote(&batch, 4, &[0, 0])).unwrap_err(),
        VoteRejection::Stranger,
        "the operator is not a member"
    );
    bench.bans.ban(controller(0), now_ms());
    assert_eq!(bench.direct(0, vote(&batch, 0, &[0, 0])).unwrap_err(), VoteRejection::Banned);
    let mut other_set = vote(&batch, 1, &[0, 0]);
    other_set.set_id = 2;
    assert_eq!(bench.direct(1, other_set).unwrap_err(), VoteRejection::WrongSet);
}

#[test]
fn ineligible_attesters_are_refused_before_any_curve_operation() {
    let mut bench = bench();
    let batch = bench.batch.clone();
    bench.governance.set_rule(Some(TaskRule { minimum_attester_power: 2, ..TaskRule::default() }));
    assert_eq!(bench.direct(1, vote(&batch, 1, &[0, 0])).unwrap_err(), VoteRejection::BelowMinimum);
    bench.governance.set_rule(Some(TaskRule { max_attesters: 1, ..TaskRule::default() }));
    let (_, electorate) = bench.governance.electorate(1, SLOT).unwrap();
    let [seated] = electorate.seats().unwrap() else { panic!("one seat") };
    for attester in (0..3).filter(|attester| attester != seated) {
        let mut junk = vote(&batch, attester, &[0, 0]);
        junk.signature = [7; 96];
        assert_eq!(
            bench.direct(attester, junk).unwrap_err(),
            VoteRejection::NotInCommittee,
            "the refusal comes before its signature is parsed"
        );
    }
    assert_eq!(
        bench.direct(3, vote(&batch, 3, &[0, 0])).unwrap_err(),
        VoteRejection::Stranger,
        "the operator has no power"
    );
    assert!(bench.direct(*seated, vote(&batch, *seated, &[0, 0])).is_ok());
    bench.governance.set_rule(Some(TaskRule::default()));
    let other = usize::from(*seated == 0);
    assert!(bench.direct(other, vote(&batch, other, &[0, 0])).is_ok(), "governance may lift the cap at any time");
}

#[test]
fn a_vote_must_fit_its_batch_and_decide_a_task() {
    let mut bench = bench();
    let batch = bench.batch.clone();
    let mut short = vote(&batch, 1, &[0, 0]);
    short.verdicts.0.pop();
    assert_eq!(bench.direct(1, short).unwrap_err(), VoteRejection::WrongLength);
    assert_eq!(bench.direct(1, vote(&batch, 1, &[255, 255])).unwrap_err(), VoteRejection::Abstains);
    let mut junk = vote(&batch, 1, &[0, 0]);
    junk.signature = [7; 96];
    assert_eq!(bench.direct(1, junk).unwrap_err(), VoteRejection::NoPoint);
    assert!(bench.direct(1, vote(&batch, 1, &[0, 255])).is_ok(), "the refused votes do not count against the attester");
}

#[test]
fn a_forger_who_is_faster_does_not_silence_the_attester() {
    let mut bench = bench();
    let batch = bench.batch.clone();
    for forger in 5..12 {
        let mut forged = vote(&batch, forger, &[0, 0]);
        forged.attester = 1;
        let taken = bench.gossiped(forged);
        assert_eq!(taken.is_ok(), forger < 8, "at most three gossiped votes are kept per attester");
    }
    assert!(bench.direct(1, vote(&batch, 1, &[0, 0])).is_ok());
}

#[test]
fn votes_for_an_unknown_batch_are_parked_within_limits() {
    let mut bench = bench();
    let late = batch(1, 3);
    let peer = PeerId::random();
    let mut park = |attester, peer| {
        let origin = VoteOrigin::Directly(controller(attester));
        bench
            .screening
            .screen(vote(&late, attester, &[0, 0, 0]), origin, peer, &bench.governance, now_ms())
            .unwrap_err()
    };
    assert_eq!(park(0, peer), VoteRejection::Parked);
    assert_eq!(park(1, peer), VoteRejection::Parked);
    assert_eq!(park(2, peer), VoteRejection::UnknownBatch, "one peer's share is full");
    assert_eq!(park(2, PeerId::random()), VoteRejection::Parked);
    assert_eq!(park(2, PeerId::random()), VoteRejection::Parked);
    assert_eq!(park(2, PeerId::random()), VoteRejection::UnknownBatch, "the share of all peers is full");
    assert_eq!(bench.screening.open(late.clone()).len(), 4);
    assert!(bench.screening.parked_by.is_empty());

    let never = batch(2, 4);
    assert_eq!(bench.direct(0, vote(&never, 0, &[0, 0, 0, 0])).unwrap_err(), VoteRejection::Parked);
    assert_eq!(bench.screening.forget(now_ms() + 1_999), 0);
    assert_eq!(bench.screening.forget(now_ms() + 2_000), 1);
    assert_eq!(bench.screening.room_for(late.id, Address::ZERO, SLOT), Err(AdmissionError::Known));
    bench.screening.forget(network().valid_until(SLOT) * 1000);
    assert_eq!(bench.screening.room_for(late.id, Address::ZERO, SLOT), Ok(()));
}

#[test]
fn a_batch_is_known_whatever_engine_its_message_names_and_not_when_it_was_changed() {
    let Bench { screening, batch, .. } = bench();
    let mut again = batch.proposed.clone();
    again.engine_id = B256::repeat_byte(7);
    assert!(screening.knows(&again, batch.id));
    again.tasks[0].op.call_gas += 1;
    assert!(!screening.knows(&again, batch.id), "a batch with changed content counts as unknown");
    let other = crate::testing::batch(1, 2);
    assert!(!screening.knows(&other.proposed, other.id));
}

#[test]
fn a_performer_is_limited_to_two_proposals_per_slot() {
    let mut bench = bench();
    let performer = signer(0).address();
    let second = batch(0, 3);
    assert_eq!(bench.screening.room_for(second.id, performer, SLOT), Ok(()));
    bench.screening.open(second);
    let third = batch(0, 4);
    assert_eq!(bench.screening.room_for(third.id, performer, SLOT), Err(AdmissionError::Equivocation));
    let sibling = BatchId { proposal: bench.batch.id.proposal, index: 1 };
    assert_eq!(
        bench.screening.room_for(sibling, performer, SLOT),
        Ok(()),
        "another batch of the same proposal is accepted"
    );
}

fn ask(bench: &Bench, vectors: &[&[u8]]) {
    let vectors = vectors.iter().map(|bytes| VerdictVector::from_bytes(bytes).unwrap()).collect();
    bench.asked.add(&crate::votes::SplitRequest { batch: bench.batch.clone(), round: 0, vectors });
}

#[test]
fn a_partial_vote_is_accepted_if_requested_and_consistent() {
    let mut bench = bench();
    let batch = bench.batch.clone();
    assert!(bench.direct(1, vote(&batch, 1, &[0, 3])).is_ok());
    assert_eq!(bench.direct(1, vote(&batch, 1, &[0, 255])).unwrap_err(), VoteRejection::Unasked);
    ask(&bench, &[&[0, 255], &[255, 0]]);
    assert!(bench.direct(1, vote(&batch, 1, &[0, 255])).is_ok());
    assert_eq!(bench.direct(1, vote(&batch, 1, &[0, 255])).unwrap_err(), VoteRejection::Duplicate);
    assert_eq!(
        bench.direct(1, vote(&batch, 1, &[255, 0])).unwrap_err(),
        VoteRejection::Equivocation,
        "the attester rejected that task before"
    );
    let contradictions = bench.screening.contradictions();
    assert_eq!(contradictions.len(), 1);
    assert_eq!((contradictions[0].attester, contradictions[0].first.verdicts.bytes()), (1, vec![0, 3]));
    assert_eq!(bench.direct(1, vote(&batch, 1, &[3, 3])).unwrap_err(), VoteRejection::Equivocation);
    assert!(bench.screening.contradictions().is_empty(), "one contradiction per attester and batch");
    assert!(bench.gossiped(vote(&batch, 0, &[0, 255])).is_ok(), "a part may come by gossip, and before the whole vote");
    assert!(bench.direct(0, vote(&batch, 0, &[0, 0])).is_ok(), "the whole vote may follow the part");
}

#[test]
fn a_forged_contradiction_silences_nobody_and_costs_a_bounded_number_of_checks() {
    let mut bench = bench();
    let batch = bench.batch.clone();
    for forger in 5..8 {
        let mut forged = vote(&batch, forger, &[3, 3]);
        forged.attester = 1;
        bench.gossiped(forged).unwrap();
    }
    assert!(
        bench.direct(1, vote(&batch, 1, &[0, 0])).is_ok(),
        "a direct vote counts, whatever was forged in the attester's name"
    );
    assert_eq!(bench.screening.contradictions().len(), 1, "the forged votes are checked once");
    let mut forged = vote(&batch, 9, &[4, 4]);
    forged.attester = 1;
    assert!(bench.gossiped(forged).is_err());
    assert!(bench.screening.contradictions().is_empty());
}

#[test]
fn two_operations_approved_for_one_occurrence_are_noticed_across_batches() {
    let mut bench = bench();
    let first = bench.batch.clone();
    // The fallback proposes the first task unchanged, and another operation for the second occurrence.
    let mut other = task(2);
    other.op.call_gas += 1;
    let proposed = propose(1, vec![task(1), other]);
    let id = proposed.check(&domain()).unwrap();
    let second = Arc::new(Batch::new(&domain(), id, proposed, now_ms()));
    bench.screening.open(second.clone());
    assert!(bench.direct(1, vote(&first, 1, &[0, 0])).is_ok());
    assert!(
        bench.direct(1, vote(&second, 1, &[0, 3])).is_ok(),
        "the attester approves one operation and rejects the other"
    );
    assert!(bench.direct(2, vote(&first, 2, &[0, 0])).is_ok());
    assert_eq!(bench.direct(2, vote(&second, 2, &[0, 0])).unwrap_err(), VoteRejection::Equivocation);
    let [contradiction] = bench.screening.contradictions().try_into().unwrap();
    assert_eq!((contradiction.first.batch.id, contradiction.second.batch.id), (first.id, second.id));
    assert!(bench.direct(0, vote(&first, 0, &[0, 255])).is_ok());
    assert_eq!(
        bench.direct(0, vote(&second, 0, &[3, 0])).unwrap_err(),
        VoteRejection::Equivocation,
        "the attester approved there and rejects here"
    );
    bench.screening.forget(network().valid_until(SLOT) * 1000);
    assert!(
        bench.screening.twins.get(first.id).next().is_none(),
        "the conflicting votes are forgotten with their batches"
    );
}

#[test]
fn a_harmless_contradiction_hides_no_double_approval() {
    let mut bench = bench();
    let first = bench.batch.clone();
    let mut other = task(2);
    other.op.call_gas += 1;
    let proposed = propose(1, vec![task(1), other]);
    let second = Arc::new(Batch::new(&domain(), proposed.check(&domain()).unwrap(), proposed, now_ms()));
    bench.screening.open(second.clone());
    assert!(bench.direct(1, vote(&first, 1, &[0, 0])).is_ok());
    let mut passed_on = |verdicts: &[u8]| {
        assert_eq!(bench.direct(1, vote(&second, 1, verdicts)).unwrap_err(), VoteRejection::Equivocation);
        bench.screening.contradictions().iter().map(|found| conflict(&found.first, &found.second)).collect::<Vec<_>>()
    };
    assert_eq!(passed_on(&[3, 3]), [Some(Conflict::Opposite)]);
    assert_eq!(passed_on(&[3, 0]), [Some(Conflict::DoubleApproval)]);
    assert!(passed_on(&[0, 0]).is_empty());
}
