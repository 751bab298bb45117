#![allow(clippy::unwrap_used)]
use std::time::{Duration, Instant};

use ditto_p2p::VoteReceipt;
use ditto_telemetry::measured;

use super::*;
use crate::pipeline::attest::ballot;

fn soon() -> Deadline {
    Deadline::at(Instant::now() + Duration::from_secs(600))
}

fn foreign(batch: BatchId, byte: u8) -> Heard {
    Heard::Gossiped(batch, vec![byte], PeerId::random(), Role::Operator([byte; 20]))
}

/// The topic of each gossip message, and the bytes of votes.
fn shape(events: &[Event]) -> Vec<(Topic, Vec<u8>)> {
    let of = |event: &Event| match event {
        Event::Gossip { topic: Topic::Proposals, .. } => (Topic::Proposals, vec![]),
        Event::Gossip { topic, bytes, .. } => (*topic, bytes.clone()),
        other => panic!("{other:?}"),
    };
    events.iter().map(of).collect()
}

#[test]
fn a_batch_is_passed_on_once_and_only_after_another_operator_votes() {
    let mut intake = Intake::new(PeerId::random());
    let (first, part) = (ballot(7, vec![1]), ballot(7, vec![2]));
    assert!(intake.hear(Heard::Own(first.clone(), soon())).is_empty());
    assert!(intake.hear(Heard::Own(part, soon())).is_empty());
    let votes = Topic::Votes;
    assert_eq!(
        shape(&intake.hear(foreign(first.id, 9))),
        [(Topic::Proposals, vec![]), (votes, vec![1]), (votes, vec![2]), (votes, vec![9])]
    );
    assert_eq!(shape(&intake.hear(foreign(first.id, 8))), [(votes, vec![8])]);
    assert_eq!(
        shape(&intake.hear(Heard::Own(ballot(7, vec![3]), soon()))),
        [(votes, vec![3])],
        "a later part is passed on too"
    );
}

#[test]
fn a_vote_that_is_faster_than_our_judgement_goes_ahead_and_the_batch_follows() {
    let mut intake = Intake::new(PeerId::random());
    let own = ballot(7, vec![1]);
    assert_eq!(shape(&intake.hear(foreign(own.id, 9))), [(Topic::Votes, vec![9])]);
    let events = intake.hear(Heard::Own(own, soon()));
    assert_eq!(shape(&events), [(Topic::Proposals, vec![]), (Topic::Votes, vec![1])]);
}

#[test]
fn a_vote_without_peers_passes_its_batch_on() {
    let mut intake = Intake::new(PeerId::random());
    let own = ballot(7, vec![1]);
    intake.hear(Heard::Own(own.clone(), soon()));
    let (feed, mut heard) = Feed::new();
    feed.isolated(&own);
    let events = intake.hear(heard.try_recv().unwrap());
    assert_eq!(shape(&events)[..2], [(Topic::Proposals, vec![]), (Topic::Votes, vec![1])]);
}

#[test]
fn expired_batches_are_forgotten_and_memory_is_bounded() {
    let mut intake = Intake::new(PeerId::random());
    let mut batches = HashSet::new();
    for slot in 0..=255 {
        let over = ballot(slot, vec![1]);
        batches.insert(over.id);
        intake.hear(Heard::Own(over, Deadline::at(Instant::now())));
    }
    assert!(batches.len() > 200 && intake.batches.len() <= 1);
    for number in 0..5 * MAX_WANTED as u64 {
        let mut name = [0; 32];
        name[..8].copy_from_slice(&number.to_be_bytes());
        intake.hear(foreign(BatchId { proposal: name.into(), index: 0 }, 1));
    }
    assert!(intake.wanted.len() <= MAX_WANTED);
}

#[test_fork::test]
fn votes_are_refused_without_a_standby_and_a_full_queue_answers_busy() {
    let (reply, mut answer) = VoteReply::detached();
    Feed::none().direct(vec![1], PeerId::random(), Role::Operator([1; 20]), reply);
    assert_eq!(answer.try_recv().unwrap(), Err(VoteRefusal::Unwanted));
    let dropped = || measured("ditto_operator_standby_dropped_total", &[("what", "direct_vote")]);
    let before = dropped();
    let (feed, heard) = Feed::new();
    for _ in 0..QUEUE_CAPACITY {
        feed.gossiped(ballot(1, vec![]).id, vec![1], PeerId::random(), Role::Operator([1; 20]));
    }
    let (reply, mut answer) = VoteReply::detached();
    feed.direct(vec![1], PeerId::random(), Role::Operator([1; 20]), reply);
    assert_eq!(answer.try_recv().unwrap(), Err(VoteRefusal::Busy));
    assert_eq!(heard.len(), QUEUE_CAPACITY);
    assert!(dropped() > before);

    let mut intake = Intake::new(PeerId::random());
    let (reply, mut answer) = VoteReply::detached();
    let junk = Heard::Direct { bytes: vec![0; 3], from: PeerId::random(), role: Role::Operator([1; 20]), reply };
    assert!(intake.hear(junk).is_empty());
    assert_eq!(answer.try_recv().unwrap(), Err::<VoteReceipt, _>(VoteRefusal::Malformed));
}

#[test]
fn only_operators_whose_turn_comes_in_time_collect_votes() {
    use ditto_protocol::operators::{Member, OperatorSet};
    let member = |byte: u8| {
        let (address, key) =
            (Address::repeat_byte(byte), ditto_protocol::bls::SecretKey::derive(&[byte; 32]).unwrap().public());
        Member { controller: address, signer: address, power: 1, key }
    };
    let sets = ditto_p2p::admission::AcceptedSets::new();
    let collecting = |step_seconds| {
        let turn = |byte| Turn {
            governance: Governance::new(sets.clone()),
            signer: Address::repeat_byte(byte),
            step_seconds,
            validity_seconds: 6,
        };
        (1..=10).filter(|byte| turn(*byte).may_act_on(&ballot(7, vec![]))).count()
    };
    assert_eq!(collecting(1), 10, "the set is not known yet");
    sets.replace(vec![Arc::new(OperatorSet::new(1, (1..=10).map(member).collect(), Default::default()))]);
    assert_eq!([0, 1, 4].map(collecting), [10, 6, FIRST_STANDBYS]);
}
