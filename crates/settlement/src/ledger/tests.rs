#![allow(clippy::unwrap_used)]
use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};

use super::*;
use crate::batch::Certified;
use crate::testing::*;
use alloy::primitives::B256;
use ditto_protocol::bls::Purpose;
use ditto_protocol::verdict::VerdictVector;
use ditto_tx::{Signed, Stage};

fn open(dir: &Path) -> Ledger {
    open_with(dir, LedgerConfig::default())
}

fn open_with(dir: &Path, config: LedgerConfig) -> Ledger {
    Ledger::open(dir, &identity("test", &domain(), Address::ZERO), domain(), &config).unwrap()
}

fn certified(batch: &Arc<Batch>, verdicts: &[u8]) -> Certified {
    let signature = secret(0).sign(&[1; 32], Purpose::Vote);
    let verdicts = VerdictVector::from_bytes(verdicts).unwrap();
    Certified { batch: batch.clone(), part: 0, verdicts, signers: vec![0, 2, 3], members: 4, signature }
}

fn executed() -> TaskState {
    TaskState::Executed { tx: B256::repeat_byte(4) }
}

fn expired() -> TaskState {
    TaskState::Expired { reason: "no_quorum".into() }
}

fn labels(moved: &[TaskTransition]) -> Vec<&'static str> {
    moved.iter().map(|moved| moved.state.label()).collect()
}

/// Returns how many tasks now have their first certificate.
async fn certify(ledger: &Ledger, certified: &Certified) -> usize {
    let Recorded::First(moved) = ledger.certify(certified).await.unwrap() else { panic!("it is not the first") };
    assert!(moved.iter().all(|moved| moved.state == TaskState::Certified));
    moved.len()
}

/// The same for a certificate that replaces another.
async fn recertify(ledger: &Ledger, certified: &Certified) -> usize {
    let Recorded::Anew(moved) = ledger.certify(certified).await.unwrap() else { panic!("no other gave way to it") };
    assert!(moved.iter().all(|moved| moved.state == TaskState::Certified));
    moved.len()
}

#[tokio::test]
async fn every_task_ends_exactly_once_across_restarts() {
    let dir = tempfile::tempdir().unwrap();
    let batch = batch(0, 3);
    let ledger = open(dir.path());
    assert!(ledger.propose(&batch, 7).await.unwrap());
    assert!(!ledger.propose(&batch, 8).await.unwrap(), "a batch is proposed once");
    drop(ledger);

    let ledger = open(dir.path());
    assert_eq!(certify(&ledger, &certified(&batch, &[0, 3, 255])).await, 2, "the abstained task is not decided");
    let second = ledger.certify(&certified(&batch, &[3, 3, 3])).await.unwrap();
    assert_eq!(second, Recorded::Repeated, "one certificate per batch");
    drop(ledger);

    let ledger = open(dir.path());
    let [unfinished] = ledger.unfinished().unwrap().try_into().unwrap();
    assert_eq!((unfinished.batch.id, unfinished.since_block), (batch.id, 7));
    assert_eq!(unfinished.batch.proposed, batch.proposed);
    let restored = unfinished.certified.unwrap();
    assert_eq!(restored.verdicts.bytes(), [0, 3, 255]);
    assert_eq!((&restored.signers[..], restored.members), (&[0, 2, 3][..], 4));
    ledger.submit(batch.id.into(), &Submission::prepared(5, 1_000_000, 1)).await.unwrap();
    ledger.note(batch.id.into(), BTreeMap::from([(1, "later".to_owned())])).await.unwrap();
    assert_eq!(labels(&ledger.end(&batch, vec![(0, executed())], 9).await.unwrap()), ["executed"]);
    assert!(ledger.end(&batch, vec![(0, expired())], 9).await.unwrap().is_empty(), "the task has already ended");
    drop(ledger);

    let ledger = open(dir.path());
    let open_now = ledger.batch(batch.id.into()).unwrap().unwrap();
    assert_eq!(open_now.submission.unwrap().nonce, 5);
    assert_eq!(open_now.notes[&1], "later");
    assert!(ledger.overdue(batch.valid_until()).is_empty());
    assert_eq!(ledger.overdue(batch.valid_until() + 1), [batch.id.into()]);
    let rest = (0..3).map(|index| (index, expired())).collect();
    assert_eq!(labels(&ledger.end(&batch, rest, 10).await.unwrap()), ["expired", "expired"]);
    assert_eq!((ledger.open_batches(), ledger.unfinished().unwrap().len()), (0, 0));
    drop(ledger);

    let ledger = open(dir.path());
    assert_eq!(ledger.open_batches(), 0);
    let ends: Vec<_> = ledger.states(batch.id.into()).unwrap().into_values().map(|state| state.label()).collect();
    assert_eq!(ends, ["executed", "expired", "expired"]);
    assert!(!ledger.propose(&batch, 7).await.unwrap(), "an ended batch is not proposed again");
}

#[tokio::test]
async fn an_executed_operation_supersedes_itself_in_other_batches() {
    let dir = tempfile::tempdir().unwrap();
    let ledger = open(dir.path());
    let (first, fallback) = (batch(0, 2), batch(1, 2));
    assert_eq!(first.hashes, fallback.hashes);
    ledger.propose(&first, 1).await.unwrap();
    ledger.propose(&fallback, 1).await.unwrap();
    let moved = ledger.end(&first, vec![(0, executed()), (1, expired())], 1).await.unwrap();
    assert_eq!(labels(&moved), ["executed", "expired", "superseded"]);
    assert_eq!(
        ledger.states(fallback.id.into()).unwrap()[&1],
        TaskState::Proposed,
        "the same operation in the other batch only expired"
    );
    drop(ledger);
    let ledger = open(dir.path());
    assert_eq!(ledger.open_batches(), 1);
    assert_eq!(labels(&ledger.end(&fallback, vec![(0, executed()), (1, executed())], 2).await.unwrap()), ["executed"]);
    assert_eq!(ledger.open_batches(), 0);
}

#[tokio::test]
async fn an_executed_operation_supersedes_others_on_its_nonce() {
    let dir = tempfile::tempdir().unwrap();
    let ledger = open(dir.path());
    let (first, mut later) = (batch(0, 1), task(1));
    later.op.call_data = vec![9].into();
    let proposed = propose(1, vec![later, task(2)]);
    let later = Batch::new(&domain(), proposed.id(&domain()), proposed, now_ms());
    assert_ne!(first.hashes[0], later.hashes[0]);
    ledger.propose(&first, 1).await.unwrap();
    ledger.propose(&later, 1).await.unwrap();
    let twins: BTreeSet<PartId> = ledger.twins(&first).into_iter().collect();
    assert_eq!(twins, BTreeSet::from([first.id.into(), later.id.into()]));
    let moved = ledger.end(&first, vec![(0, executed())], 1).await.unwrap();
    assert_eq!(labels(&moved), ["executed", "superseded"]);
    assert_eq!(
        ledger.states(later.id.into()).unwrap()[&1],
        TaskState::Proposed,
        "the operation has a nonce of its own"
    );
}

async fn proposed_and_ended(ledger: &Ledger, batch: &Batch) {
    ledger.propose(batch, 1).await.unwrap();
    let ends = (0u16..).zip(&batch.hashes).map(|(index, _)| (index, expired())).collect();
    ledger.end(batch, ends, 1).await.unwrap();
}

#[tokio::test]
async fn old_ended_batches_are_pruned_at_runtime_and_open_ones_are_kept() {
    let dir = tempfile::tempdir().unwrap();
    let ledger = open_with(dir.path(), LedgerConfig { keep_slots: 10, ..LedgerConfig::default() });
    let (done, pending) = (batch(0, 3), batch(1, 2));
    proposed_and_ended(&ledger, &done).await;
    ledger.propose(&pending, 1).await.unwrap();
    ledger.forget(SLOT + 10, 0).await.unwrap();
    assert_eq!(ledger.tasks().unwrap().len(), 5, "the batch is not old enough to be forgotten");
    assert!(!ledger.forget(SLOT + 11, 0).await.unwrap(), "nothing is left to forget");
    assert!(ledger.tasks().unwrap().iter().all(|task| task.batch == pending.id), "the older batch is forgotten");
    assert_eq!(ledger.states(pending.id.into()).unwrap().len(), 2, "an open batch is kept, however old it is");
    ledger.end(&pending, vec![(0, expired()), (1, expired())], 1).await.unwrap();
    ledger.forget(SLOT + 11, 0).await.unwrap();
    assert!(ledger.tasks().unwrap().is_empty());
}

#[tokio::test]
async fn pruning_by_count_keeps_batches_that_could_be_proposed_again() {
    let dir = tempfile::tempdir().unwrap();
    let ledger = open_with(dir.path(), LedgerConfig { keep_tasks: 3, ..LedgerConfig::default() });
    for performer in 0..4 {
        proposed_and_ended(&ledger, &batch(performer, 2)).await;
    }
    let end = network().valid_until(SLOT);
    ledger.forget(SLOT, end).await.unwrap();
    assert_eq!(ledger.tasks().unwrap().len(), 8, "a batch that is still valid may be proposed again");
    ledger.forget(SLOT, end + 1).await.unwrap();
    assert_eq!(ledger.tasks().unwrap().len(), 2);
}

#[tokio::test]
async fn a_start_reads_only_open_batches() {
    let dir = tempfile::tempdir().unwrap();
    let ledger = open(dir.path());
    let (done, pending) = (batch(0, 1), batch(1, 2));
    proposed_and_ended(&ledger, &done).await;
    ledger.propose(&pending, 1).await.unwrap();
    // An entry that cannot be read. Also, an earlier release kept no index by slot.
    let change = |tx: &WriteTransaction| {
        tx.open_table(TASKS)?.insert(task_key(done.id, 0).as_slice(), b"no record".as_slice())?;
        tx.delete_table(SLOTS)?;
        Ok(())
    };
    ledger.writer.store().write(change).unwrap();
    drop(ledger);
    let ledger = open_with(dir.path(), LedgerConfig { keep_slots: 10, ..LedgerConfig::default() });
    assert!(ledger.tasks().is_err());
    assert_eq!((ledger.open_batches(), ledger.overdue(u64::MAX)), (1, vec![pending.id.into()]));
    ledger.end(&pending, vec![(0, expired()), (1, expired())], 1).await.unwrap();
    ledger.forget(SLOT + 11, 0).await.unwrap();
    assert!(
        ledger.states(pending.id.into()).unwrap().is_empty(),
        "the batch is forgotten although the index by slot was missing"
    );
}

#[tokio::test]
async fn open_batches_of_another_release_are_written_off_without_blocking_the_start() {
    let dir = tempfile::tempdir().unwrap();
    let ledger = open(dir.path());
    let (old, own) = (batch(0, 3), batch(1, 2));
    ledger.propose(&old, 1).await.unwrap();
    ledger.propose(&own, 1).await.unwrap();
    let part = Certified { part: 2, ..certified(&old, &[255, 0, 255]) };
    certify(&ledger, &part).await;
    let (hash, raw) = (B256::repeat_byte(6), Default::default());
    let sent = Signed { hash, raw, max_fee: 1, priority_fee: 1, at_ms: 1, cancels: false };
    let submission = Submission { signed: vec![sent], ..Submission::prepared(5, 1_000_000, 1) };
    ledger.submit(part.id(), &submission).await.unwrap();
    ledger.end(&old, vec![(2, expired())], 9).await.unwrap();
    let upgrade = |tx: &WriteTransaction| {
        for id in [PartId::from(old.id), part.id()] {
            let mut record = batch_record(tx, id)?.unwrap();
            let mut bytes = record.wire.to_vec();
            bytes[0] = wire::VERSION - 1;
            record.wire = bytes.into();
            put_batch(tx, id, &record)?;
        }
        Ok(())
    };
    ledger.writer.store().write(upgrade).unwrap();
    drop(ledger);

    let ledger = open(dir.path());
    let reason = |moved: &TaskTransition| match &moved.state {
        TaskState::Expired { reason } => reason.clone(),
        other => panic!("{other:?}"),
    };
    let reasons: Vec<_> = ledger.written_off().iter().map(reason).collect();
    assert!(reasons.iter().all(|reason| reason.starts_with("other_release")), "{reasons:?}");
    let named: Vec<_> = reasons.iter().map(|reason| reason.contains(&hash.to_string())).collect();
    assert_eq!(named, [false, true], "a task with a sent transaction is reported as such");
    let goes_on: Vec<_> = ledger.unfinished().unwrap().iter().map(Unfinished::id).collect();
    assert_eq!((goes_on, ledger.overdue(u64::MAX)), (vec![own.id.into()], vec![own.id.into()]));
    drop(ledger);
    assert!(open(dir.path()).written_off().is_empty(), "tasks are written off once");
}

#[tokio::test]
async fn another_network_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    drop(open(dir.path()));
    assert_eq!(list(dir.path(), &identity("test", &domain(), Address::ZERO)).unwrap(), []);
    let other = identity("other", &domain(), Address::ZERO);
    assert_matches!(list(dir.path(), &other), Err(LedgerError::Store(StoreError::Foreign { .. })));
}

#[tokio::test]
async fn a_certificate_is_replaced_when_its_signers_lose_power() {
    let dir = tempfile::tempdir().unwrap();
    let (ledger, batch) = (open(dir.path()), batch(0, 2));
    ledger.propose(&batch, 1).await.unwrap();
    let first = certified(&batch, &[0, 255]);
    let others = Certified { signers: vec![1, 2, 3], ..first.clone() };
    certify(&ledger, &first).await;
    ledger.lost_power(&others).await.unwrap();
    assert_eq!(ledger.certify(&others).await.unwrap(), Recorded::Repeated, "the first certificate may still succeed");
    ledger.lost_power(&first).await.unwrap();
    drop(ledger);

    let ledger = open(dir.path());
    assert_eq!(ledger.certify(&first).await.unwrap(), Recorded::Repeated, "the certificate is the same");
    assert_eq!(recertify(&ledger, &others).await, 0, "the task already has a certificate");
    let now = |ledger: &Ledger| ledger.batch(batch.id.into()).unwrap().unwrap();
    assert_eq!(now(&ledger).certified.unwrap().signers, [1, 2, 3]);
    ledger.lost_power(&others).await.unwrap();
    assert!(now(&ledger).powerless);
    ledger.submit(batch.id.into(), &Submission::prepared(5, 1_000_000, 1)).await.unwrap();
    assert_eq!(
        ledger.certify(&first).await.unwrap(),
        Recorded::Repeated,
        "a transaction carries the other certificate"
    );
    drop(ledger);
    assert_eq!(now(&open(dir.path())).certified.unwrap().signers, [1, 2, 3]);
}

#[tokio::test]
async fn recertification_in_parts_gives_no_task_two_certificates() {
    let dir = tempfile::tempdir().unwrap();
    let (ledger, batch) = (open(dir.path()), batch(0, 5));
    ledger.propose(&batch, 1).await.unwrap();
    let part = |part: u16, verdicts: &[u8]| Certified { part, ..certified(&batch, verdicts) };
    let whole = certified(&batch, &[0, 0, 0, 0, 255]);
    certify(&ledger, &whole).await;
    let (some, rest) = (part(2, &[255, 0, 255, 0, 0]), part(1, &[0, 255, 0, 255, 255]));
    assert_eq!(ledger.certify(&rest).await.unwrap(), Recorded::Repeated, "the first certificate may still succeed");
    ledger.lost_power(&whole).await.unwrap();
    // Two of its tasks, and the one that had no certificate.
    assert_eq!(recertify(&ledger, &some).await, 1);
    drop(ledger);

    let ledger = open(dir.path());
    assert_eq!(recertify(&ledger, &rest).await, 0);
    let held = |ledger: &Ledger, id: PartId| ledger.states(id).unwrap().into_keys().collect::<Vec<_>>();
    assert_eq!([some.id(), rest.id()].map(|id| held(&ledger, id)), [vec![1, 3, 4], vec![0, 2]]);
    assert!(ledger.batch(batch.id.into()).unwrap().is_none(), "nothing is waiting under the batch's id");
    assert_eq!(ledger.open_batches(), 2);

    // The same part again, with fewer tasks: the omitted one returns to the batch, and gets a third certificate.
    ledger.lost_power(&rest).await.unwrap();
    let (less, last) = (part(1, &[3, 255, 255, 255, 255]), part(3, &[255, 255, 0, 255, 255]));
    assert_eq!(recertify(&ledger, &less).await, 0);
    assert_eq!([batch.id.into(), less.id()].map(|id| held(&ledger, id)), [vec![2], vec![0]]);
    let waiting = ledger.batch(batch.id.into()).unwrap().unwrap();
    assert!(waiting.certified.is_none() && waiting.batch.proposed == batch.proposed);
    // A pending order for the first certificate finds no entry.
    ledger.submit(batch.id.into(), &Submission::prepared(5, 1_000_000, 1)).await.unwrap();
    assert!(ledger.batch(batch.id.into()).unwrap().unwrap().submission.is_none());
    assert_eq!(recertify(&ledger, &last).await, 0, "each task has one certificate");
    assert_eq!(ledger.open_batches(), 3);
    drop(ledger);

    let ledger = open(dir.path());
    assert_eq!(ledger.overdue(u64::MAX), [less.id(), some.id(), last.id()]);
    let ends = (0..5).map(|index| (index, executed())).collect();
    assert_eq!(ledger.end(&batch, ends, 9).await.unwrap().len(), 5, "each task ends once");
    assert_eq!((ledger.open_batches(), ledger.unfinished().unwrap().len()), (0, 0));
    assert_eq!(ledger.certify(&whole).await.unwrap(), Recorded::Repeated, "the tasks have ended");
}

#[test]
fn final_states_have_no_transitions() {
    let ends = [
        executed(),
        expired(),
        TaskState::Rejected { reason: String::new() },
        TaskState::FailedOnChain { reason: String::new() },
        TaskState::Superseded { tx: B256::ZERO },
    ];
    let ways = [TaskState::Proposed, TaskState::Certified, TaskState::Submitted];
    for end in &ends {
        assert!(ends.iter().chain(&ways).all(|next| !end.may_become(next)));
        assert!(ways.iter().all(|way| way.may_become(end)));
    }
}

#[tokio::test]
async fn a_split_batch_has_a_certificate_per_part_and_each_task_ends_once() {
    let dir = tempfile::tempdir().unwrap();
    let batch = batch(0, 4);
    let ledger = open(dir.path());
    ledger.propose(&batch, 7).await.unwrap();
    let part = |part: u16, verdicts: &[u8]| Certified { part, ..certified(&batch, verdicts) };
    let (neighbours, poison) = (part(1, &[0, 255, 0, 255]), part(2, &[255, 4, 255, 255]));
    assert_eq!(certify(&ledger, &neighbours).await, 2);
    assert_eq!(ledger.certify(&neighbours).await.unwrap(), Recorded::Repeated, "a part is certified once");
    assert_eq!(certify(&ledger, &poison).await, 1);
    let third = ledger.certify(&part(3, &[255, 255, 0, 255])).await.unwrap();
    assert_eq!(third, Recorded::Repeated, "the task belongs to another part");
    ledger.submit(neighbours.id(), &Submission::prepared(5, 1_000_000, 1)).await.unwrap();
    ledger.submit(poison.id(), &Submission::prepared(6, 1_000_000, 1)).await.unwrap();
    drop(ledger);

    let ledger = open(dir.path());
    let mut left = ledger.unfinished().unwrap();
    left.sort_by_key(|left| left.part);
    let seen: Vec<_> = left.iter().map(|l| (l.part, l.submission.as_ref().map(|s| s.nonce))).collect();
    assert_eq!(seen, [(0, None), (1, Some(5)), (2, Some(6))]);
    assert_eq!(left[1].certified.as_ref().unwrap().id(), neighbours.id());
    let states_of = |id: PartId| ledger.states(id).unwrap().into_iter().collect::<Vec<_>>();
    assert_eq!(states_of(batch.id.into()), [(3, TaskState::Proposed)]);
    assert_eq!(states_of(neighbours.id()), [(0, TaskState::Submitted), (2, TaskState::Submitted)]);
    assert_eq!(states_of(poison.id()), [(1, TaskState::Submitted)]);
    assert_eq!(ledger.overdue(u64::MAX).len(), 3);

    ledger.end(&batch, vec![(0, executed()), (2, executed())], 9).await.unwrap();
    assert!(ledger.batch(neighbours.id()).unwrap().is_none(), "all tasks of the part have ended");
    assert_eq!(ledger.open_batches(), 2);
    assert_eq!(labels(&ledger.end(&batch, vec![(3, expired())], 9).await.unwrap()), ["expired"]);
    let rejected = TaskState::Rejected { reason: "policy".into() };
    assert_eq!(labels(&ledger.end(&batch, vec![(1, rejected)], 9).await.unwrap()), ["rejected"]);
    assert_eq!((ledger.open_batches(), ledger.unfinished().unwrap().len()), (0, 0));
}

#[tokio::test]
async fn an_acceptance_is_not_written_but_every_signed_transaction_is() {
    let dir = tempfile::tempdir().unwrap();
    let batch = batch(0, 1);
    let id = PartId::from(batch.id);
    let current = |ledger: &Ledger| ledger.batch(id).unwrap().unwrap().submission.unwrap();
    let file = || std::fs::read(path(dir.path())).unwrap();
    let first = Signed { hash: B256::ZERO, raw: vec![1].into(), max_fee: 1, priority_fee: 1, at_ms: 1, cancels: false };
    let prepared = Submission { signed: vec![first.clone()], ..Submission::prepared(5, 1_000_000, 1) };
    let mut sent = Submission { stage: Stage::Sent, ..prepared.clone() };

    let ledger = open(dir.path());
    ledger.propose(&batch, 1).await.unwrap();
    certify(&ledger, &certified(&batch, &[0])).await;
    ledger.submit(id, &prepared).await.unwrap();
    let before = file();
    ledger.submit(id, &sent).await.unwrap();
    assert!(file() == before, "the acceptance was written");
    assert_eq!(current(&ledger), sent);
    drop(ledger);

    let ledger = open(dir.path());
    assert_eq!(current(&ledger), prepared, "a restart sends the same bytes again");
    sent.signed.push(Signed { hash: B256::repeat_byte(1), max_fee: 2, ..first });
    ledger.submit(id, &sent).await.unwrap();
    drop(ledger);
    assert_eq!(current(&open(dir.path())), sent);
}
