#![allow(clippy::unwrap_used)]
use std::collections::BTreeMap;

use ditto_p2p::PeerId;
use ditto_protocol::bls::Signature;

use super::*;
use crate::testing::*;

fn screened(batch: &Arc<Batch>, attester: usize, verdicts: &[u8], direct: bool) -> ScreenedVote {
    let vote = vote(batch, attester, verdicts);
    ScreenedVote {
        batch: batch.clone(),
        attester,
        verdicts: vote.verdicts,
        signature: Signature::from_bytes(&vote.signature).unwrap(),
        sender: direct.then(PeerId::random),
    }
}

fn due(pool: &mut VotePool, set: &Arc<Electorate>, timer: Duration) -> Vec<ReadyGroup> {
    let long = Duration::from_secs(60);
    let due = pool.due(&Timeouts { group: timer, split: long, answers: long }, now_ms(), |_| Some(set.clone()));
    due.into_iter()
        .map(|due| if let Job::Group(ready) = due { *ready } else { panic!("nothing is contested") })
        .collect()
}

#[test]
fn a_group_is_ready_when_all_have_voted_or_its_timer_expires() {
    let (set, batch) = (Arc::new(electorate(&operator_set(&[1; 4]))), batch(0, 2));
    let mut pool = VotePool::default();
    for attester in 0..3 {
        assert!(matches!(pool.add(screened(&batch, attester, &[0, 0], true), &set), Effect::Waits));
    }
    assert!(due(&mut pool, &set, Duration::from_secs(60)).is_empty());
    assert!(
        matches!(pool.add(screened(&batch, 3, &[0, 3], true), &set), Effect::Waits),
        "the vote is in a group of its own, which is small"
    );
    let ready = due(&mut pool, &set, Duration::ZERO);
    assert_eq!(ready.len(), 1);
    assert_eq!(ready[0].candidates.len(), 3);
    assert!(due(&mut pool, &set, Duration::ZERO).is_empty(), "the group was already handed out");

    let other = crate::testing::batch(0, 3);
    for attester in 0..3 {
        pool.add(screened(&other, attester, &[0, 0, 0], true), &set);
    }
    assert!(matches!(pool.add(screened(&other, 3, &[0, 0, 0], true), &set), Effect::Ready(_)));
}

#[test]
fn votes_are_late_after_a_certificate_but_not_after_a_failure() {
    let (set, batch) = (Arc::new(electorate(&operator_set(&[1; 4]))), batch(0, 1));
    let mut pool = VotePool::default();
    for attester in 0..3 {
        pool.add(screened(&batch, attester, &[0], true), &set);
    }
    let ready = due(&mut pool, &set, Duration::ZERO).remove(0);
    let mut left = ready.candidates.clone();
    let bad = left.remove(&1).unwrap();
    let failed = Found { certificate: None, culprits: vec![(1, bad[0].1)], checks: 3, bisections: 1 };
    assert_eq!(pool.finish_check(batch.id, &ready.verdicts, left, &failed, &set), None);
    assert!(due(&mut pool, &set, Duration::ZERO).is_empty(), "two of four votes decide nothing");
    let Effect::Ready(ready) = pool.add(screened(&batch, 3, &[0], true), &set) else {
        panic!("everybody was heard, and three of four decide")
    };
    let good = Found {
        certificate: Some((vec![0, 2, 3], ready.candidates[&0][0].0)),
        culprits: vec![],
        checks: 1,
        bisections: 0,
    };
    assert_eq!(pool.finish_check(batch.id, &ready.verdicts, BTreeMap::new(), &good, &set), Some(0));
    assert!(matches!(pool.add(screened(&batch, 1, &[0], true), &set), Effect::Late));
}

#[test]
fn a_gossiped_vote_counts_only_after_verification() {
    let (set, batch) = (Arc::new(electorate(&operator_set(&[1; 4]))), batch(0, 1));
    let mut pool = VotePool::default();
    for attester in 0..4 {
        let added = pool.add(screened(&batch, attester, &[0], attester == 0), &set);
        assert!(matches!(added, Effect::Waits));
    }
    assert!(due(&mut pool, &set, Duration::ZERO).is_empty(), "direct votes get their time first");
    assert_eq!(pool.tally(batch.id, 0, Some(&set)).unwrap().approve, 1);
    let none = Timeouts { group: Duration::ZERO, split: Duration::ZERO, answers: Duration::ZERO };
    let mut due_now = pool.due(&none, now_ms(), |_| Some(set.clone()));
    let Some(Job::Gossiped(unverified)) = due_now.pop() else { panic!("the gossiped votes are due for a check") };
    let (votes, one) = (unverified.votes.clone(), unverified.votes[2]);
    assert_eq!(votes.iter().map(|(attester, _)| *attester).collect::<Vec<_>>(), [1, 2, 3]);
    let sorted = Sorted { sound: votes[..2].to_vec(), bad: 0, open: vec![one], checks: 1 };
    assert!(
        matches!(pool.add_verified(*unverified, sorted, &set), Effect::Waits),
        "three of four votes are there, and the last may still come"
    );
    assert_eq!(pool.tally(batch.id, 0, Some(&set)).unwrap().approve, 3);
    let ready = due(&mut pool, &set, Duration::ZERO).remove(0);
    assert!(ready.candidates[&0][0].1.is_some() && ready.candidates[&1][0].1.is_none());
}

#[test]
fn tasks_certified_before_a_restart_are_not_decided_again() {
    let (set, batch) = (Arc::new(electorate(&operator_set(&[1; 4]))), batch(0, 2));
    let mut pool = VotePool::default();
    pool.certified(&batch, 1, &ditto_protocol::verdict::VerdictVector::from_bytes(&[0, 255]).unwrap());
    for attester in 0..4 {
        assert!(matches!(pool.add(screened(&batch, attester, &[0, 255], true), &set), Effect::Late));
        let added = pool.add(screened(&batch, attester, &[0, 0], true), &set);
        if attester < 3 {
            assert!(matches!(added, Effect::Waits), "the whole batch can no longer be certified");
            continue;
        }
        let Effect::Contested(contested) = added else { panic!("the rest is asked for") };
        let request = pool.finish_contested(*contested, &set).unwrap();
        let asked: Vec<_> = request.vectors.iter().map(|vector| vector.bytes()).collect();
        assert_eq!(asked, [[255, 0]]);
    }
}
