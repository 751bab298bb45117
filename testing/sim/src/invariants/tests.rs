//! Checks that the checker detects each broken invariant.
#![allow(clippy::unwrap_used)]

use ditto_fixtures::{SLOT, domain, propose, signer, signer_key, task};
use ditto_protocol::verdict::{Reason, VerdictVector};
use ditto_protocol::wire::encode_batch;

use super::*;

/// A checker for an aggregator, an honest operator and a liar.
fn checker() -> InvariantChecker {
    let honest = |honest| (signer(0), honest);
    InvariantChecker::new(domain(), vec![honest(true), honest(true), honest(false)], false)
}

/// A proposal of one operation.
fn proposal(call: u8) -> ProposedBatch {
    let mut task = task(1, SLOT);
    task.op.call_data = vec![call].into();
    propose(&domain(), &signer_key(0), SLOT, vec![task])
}

fn vote(batch: &ProposedBatch, verdict: Verdict) -> Vec<u8> {
    let verdicts = VerdictVector(vec![verdict]);
    // The checker does not check signatures, so any point of the curve is fine.
    let signature = ditto_protocol::bls::SecretKey::derive(&[7; 32]).unwrap();
    let signature = signature.sign(&[0; 32], ditto_protocol::bls::Purpose::Vote).to_bytes();
    Vote { batch: batch.id(&domain()), set_id: 1, attester: 0, verdicts, signature }.encode().unwrap()
}

/// The number of broken invariants after a node sent these messages.
fn broken(node: usize, messages: &[(Topic, Vec<u8>)]) -> usize {
    let mut checker = checker();
    for (topic, bytes) in messages {
        checker.published(node, *topic, bytes);
    }
    checker.broken.len()
}

#[test]
fn only_an_honest_operator_must_not_equivocate() {
    let (one, other) = (proposal(1), proposal(2));
    let proposes = |batch: &ProposedBatch| (Topic::Proposals, encode_batch(batch).unwrap());
    let vote_message = |batch: &ProposedBatch, verdict| (Topic::Votes, vote(batch, verdict));
    let rejects = Verdict::Reject(Reason::OtherOperation);
    assert_eq!(broken(1, &[proposes(&one), proposes(&one), vote_message(&one, Verdict::Approve)]), 0);
    assert_eq!(broken(1, &[proposes(&one), proposes(&other)]), 1);
    assert_eq!(broken(1, &[proposes(&one), vote_message(&one, Verdict::Approve), vote_message(&one, rejects)]), 1);
    assert_eq!(
        broken(1, &[vote_message(&one, Verdict::Approve), vote_message(&one, rejects), proposes(&one)]),
        1,
        "in any order"
    );
    assert_eq!(
        broken(
            2,
            &[proposes(&one), proposes(&other), vote_message(&one, Verdict::Approve), vote_message(&one, rejects)]
        ),
        0
    );
}

#[test]
fn a_task_ends_once_and_stays_in_the_ledger() {
    let task = |state: &TaskState| TaskRecord {
        batch: BatchId { proposal: B256::ZERO, index: 0 },
        place: 0,
        part: 0,
        slot: SLOT,
        occurrence: Occurrence { workflow: 1, slot: SLOT },
        user_op_hash: B256::ZERO,
        proposed_ms: 0,
        ended_ms: 0,
        state: state.clone(),
    };
    let looks = |states: &[Option<TaskState>]| {
        let mut checker = checker();
        for state in states {
            checker.ledger(&state.iter().map(task).collect::<Vec<_>>(), None);
        }
        checker.broken.len()
    };
    let expired = || Some(TaskState::Expired { reason: "no_quorum".into() });
    assert_eq!(looks(&[Some(TaskState::Proposed), expired(), expired()]), 0);
    assert_eq!(looks(&[expired(), Some(TaskState::Executed { tx: B256::ZERO })]), 1);
    assert_eq!(looks(&[expired(), None]), 1);
}
