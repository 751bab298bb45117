#![allow(clippy::unwrap_used)]
use ditto_p2p::PeerId;
use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::evidence::Unproven;
use crate::testing::*;
use crate::verify::messages::Effect;
use crate::verify::vote_pool::{DISPUTES, VotePool};
use crate::votes::ScreenedVote;

pub const BOTH: Penalties = Penalties { dissent: true, rejected: true };
const PERFORMER: usize = 0;

/// The dispute that an expired batch leaves. Member `i` sends `verdicts[i]`, and those in `forged` sign with another key.
fn dispute(powers: &[u128], verdicts: &[Vec<u8>], forged: &[usize]) -> Option<Dispute> {
    let electorate = Arc::new(electorate(&operator_set(powers)));
    let batch = batch(PERFORMER, verdicts[0].len() as u64);
    let mut pool = VotePool::default();
    for (attester, verdicts) in verdicts.iter().enumerate() {
        let vote = vote(&batch, if forged.contains(&attester) { 99 } else { attester }, verdicts);
        let signature = Signature::from_bytes(&vote.signature).unwrap();
        let sender = Some(PeerId::random());
        let vote = ScreenedVote { batch: batch.clone(), attester, verdicts: vote.verdicts, signature, sender };
        // The stage puts a group back after its check.
        match pool.add(vote, &electorate) {
            Effect::Ready(ready) => pool.put_back(*ready, Some(&electorate)),
            Effect::Contested(contested) => pool.put_back_contested(*contested),
            _ => {}
        }
    }
    pool.forget(now_ms(), |_| Some(electorate.clone()));
    assert!(pool.disputes.is_empty(), "more votes may come");
    pool.forget(u64::MAX, |_| Some(electorate.clone()));
    pool.disputes.pop_front()
}

/// The records from the votes of members with equal power.
pub fn records(verdicts: &[&[u8]]) -> Vec<Record> {
    let powers = vec![1; verdicts.len()];
    let verdicts: Vec<_> = verdicts.iter().map(|verdicts| verdicts.to_vec()).collect();
    dispute(&powers, &verdicts, &[]).unwrap().prove(&operator_set(&powers), &domain(), BOTH, now_ms())
}

fn accused(records: &[Record]) -> BTreeSet<(&'static str, usize)> {
    let member = |record: &Record| (0..9).find(|member| controller(*member) == record.operator).unwrap();
    records.iter().map(|record| (record.label(), member(record))).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// The model is the contract's rule: more than two thirds signed one vector.
    #[test]
    fn exactly_the_members_that_a_quorum_contradicts_are_accused(
        powers in vec(1..5u128, 5),
        common in vec(prop::sample::select(vec![0, 0, 3, 255]), 2),
        own in vec(prop::option::weighted(0.3, vec(prop::sample::select(vec![0, 3, 4, 255]), 2)), 5),
        forged in vec(0..5usize, 0..2),
        dissent: bool,
        rejected: bool,
    ) {
        let verdicts: Vec<Vec<u8>> = own.into_iter().map(|own| own.unwrap_or_else(|| common.clone())).collect();
        let valid = || (0..5).filter(|member| !forged.contains(member));
        let power = |vector: &Vec<u8>| valid().filter(|one| verdicts[*one] == *vector).map(|one| powers[one]).sum::<u128>();
        let rejects = |verdict: &u8| (1..255).contains(verdict);
        let mut expected = BTreeSet::new();
        if let Some(quorum) = verdicts.iter().find(|vector| 3 * power(vector) > 2 * powers.iter().sum::<u128>()) {
            expected.extend((rejected && quorum.iter().any(rejects)).then_some(("rejected", PERFORMER)));
            let opposes = |(a, b): (&u8, &u8)| *a == 0 && rejects(b) || *b == 0 && rejects(a);
            let dissenters = valid().filter(|one| dissent && verdicts[*one].iter().zip(quorum).any(opposes));
            expected.extend(dissenters.map(|member| ("dissent", member)));
        }

        let prove = |found: Dispute| found.prove(&operator_set(&powers), &domain(), Penalties { dissent, rejected }, 1);
        let records = dispute(&powers, &verdicts, &forged).map_or_default(prove);
        prop_assert_eq!(accused(&records), expected.clone());
        prop_assert_eq!(records.len(), expected.len());
        for record in records {
            let read: Record = serde_json::from_str(&serde_json::to_string(&record).unwrap()).unwrap();
            prop_assert_eq!((&read, read.verify()), (&record, Ok(())));
        }
    }
}

#[test]
fn a_rejection_by_a_third_accuses_nobody() {
    assert!(dispute(&[1; 4], &[vec![0], vec![0], vec![3], vec![3]], &[]).is_none());
}

#[test]
fn approving_another_ranks_version_is_no_proof() {
    let mut record = records(&[&[0], &[0], &[0], &[3]]).remove(0);
    let mut task = task(1);
    task.op.call_gas += 1;
    let proposed = propose(1, vec![task]);
    let other = Arc::new(Batch::new(&domain(), proposed.check(&domain()).unwrap(), proposed, now_ms()));
    let approval = vote(&other, 3, &[0]);
    let approval = SignedStatement { batch: other, verdicts: approval.verdicts, signature: approval.signature };
    let Proof::Dissent { vote, quorum, .. } = &mut record.proof else { panic!("{record:?}") };
    *vote = signed_vote(&domain(), &approval);
    assert!(vote.double_approval(&quorum.vote).is_some(), "the contract would convict");
    assert_eq!(record.verify(), Err(Unproven::NoConflict));
}

#[test_fork::test]
fn waiting_disputes_are_bounded() {
    let dropped = || ditto_telemetry::measured("ditto_aggregator_disputes_total", &[("outcome", "dropped")]);
    let before = dropped();
    let electorate = Arc::new(electorate(&operator_set(&[9, 1])));
    let mut pool = VotePool::default();
    for workflow in 0..=DISPUTES as u64 {
        let proposed = propose(1, vec![task(workflow)]);
        let batch = Arc::new(Batch::new(&domain(), proposed.check(&domain()).unwrap(), proposed, now_ms()));
        let vote = vote(&batch, 0, &[3]);
        let signature = Signature::from_bytes(&vote.signature).unwrap();
        let sender = Some(PeerId::random());
        pool.add(ScreenedVote { batch, attester: 0, verdicts: vote.verdicts, signature, sender }, &electorate);
    }
    pool.forget(u64::MAX, |_| Some(electorate.clone()));
    assert_eq!((pool.disputes.len(), dropped() - before), (DISPUTES, 1.0));
}
