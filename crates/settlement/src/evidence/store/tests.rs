#![allow(clippy::unwrap_used)]
use std::sync::Arc;

use alloy::primitives::U256;
use ditto_protocol::verdict::VerdictVector;

use super::*;
use crate::batch::Batch;
use crate::evidence::Unproven;
use crate::evidence::export::export;
use crate::evidence::record::Proof;
use crate::testing::*;
use crate::verify::dispute::tests::records;
use crate::votes::{Contradiction, SignedStatement};

fn statement(batch: &Arc<Batch>, attester: usize, verdicts: &[u8]) -> SignedStatement {
    let signature = vote(batch, attester, verdicts).signature;
    SignedStatement { batch: batch.clone(), verdicts: VerdictVector::from_bytes(verdicts).unwrap(), signature }
}

fn of_votes(attester: usize, first: SignedStatement, second: SignedStatement) -> Record {
    let set = operator_set(&[1; 4]);
    let contradiction = Contradiction { attester, first, second };
    Record::of_votes(&domain(), &set.members[attester], &contradiction, now_ms())
}

fn turned(attester: usize) -> Record {
    let batch = batch(0, 2);
    of_votes(attester, statement(&batch, attester, &[0, 0]), statement(&batch, attester, &[0, 4]))
}

/// Two approved operations for one occurrence.
fn double_approval(attester: usize) -> Record {
    let mut task = task(1);
    task.op.call_gas += 1;
    let proposed = propose(1, vec![task]);
    let other = Arc::new(Batch::new(&domain(), proposed.check(&domain()).unwrap(), proposed, now_ms()));
    of_votes(attester, statement(&batch(0, 1), attester, &[0]), statement(&other, attester, &[0]))
}

#[test]
fn harmless_records_leave_room_for_a_proof() {
    let proof = double_approval(1);
    let proof_bytes = serde_json::to_vec_pretty(&proof).unwrap().len() as u64;
    let kinds = |dir: &Path| -> Vec<Kind> {
        RecordFile::list(dir).unwrap().into_iter().map(|file| file.record.unwrap().kind()).collect()
    };
    for (max_bytes, harmless) in [(1 << 20, 1), (2 * proof_bytes - 1, 0)] {
        let dir = tempfile::tempdir().unwrap();
        let open = || Store::open(dir.path(), EvidenceConfig { per_operator: 1, max_bytes }).unwrap();
        assert_eq!(open().keep(&turned(1)), StoreOutcome::New);
        assert_eq!(open().keep(&proof), StoreOutcome::New, "also after a restart");
        assert_eq!(open().keep(&turned(2)) == StoreOutcome::Full, harmless == 0);
        let kinds = kinds(dir.path());
        assert!(kinds.contains(&Kind::DoubleApproval));
        assert_eq!(kinds.len(), 1 + 2 * harmless);
    }
}

#[test]
fn proofs_are_exported_once_their_operations_have_expired() {
    let dir = tempfile::tempdir().unwrap();
    let store = Store::open(dir.path(), EvidenceConfig::default()).unwrap();
    store.keep(&turned(1));
    store.keep(&double_approval(1));
    store.keep(&Record::of_proposals(&domain(), &operator_set(&[1; 4]), &*batch(0, 2), &*batch(0, 3), 1));
    store.keep(&records(&[&[0], &[0], &[0], &[3]])[0]);
    std::fs::write(dir.path().join("evidence/broken.json"), b"{").unwrap();
    assert_eq!(RecordFile::list(dir.path()).unwrap().len(), 5);

    let public = dir.path().join("public");
    let export_at = |now| export(RecordFile::list(dir.path()).unwrap(), &public, &network(), now).unwrap();
    let early = export_at(batch(0, 1).valid_until());
    assert_eq!((early.exported.len(), early.unexpired, early.harmless), (0, 3, 1));
    assert_eq!(std::fs::read_dir(&public).unwrap().count(), 0);
    let late = export_at(batch(0, 1).valid_until() + 60);
    assert_eq!((late.exported.len(), late.unexpired, late.invalid), (3, 0, vec!["broken.json".to_owned()]));
    for path in late.exported {
        // As an editor on Windows saves it.
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, format!("\u{feff}{}", text.replace('\n', "\r\n"))).unwrap();
        assert_eq!(RecordFile::read(&path).proven, Ok(()));
    }
}

#[test]
fn a_record_proves_itself_and_nothing_else() {
    let evidence = turned(1);
    assert_eq!(evidence.verify(), Ok(()));
    let text = serde_json::to_string(&evidence).unwrap();
    let read: Record = serde_json::from_str(&text).unwrap();
    assert_eq!((&read, read.verify()), (&evidence, Ok(())));

    let mut elsewhere = evidence.clone();
    elsewhere.chain_id += 1;
    assert_eq!(elsewhere.verify(), Err(Unproven::Signature));
    let mut other_slot = evidence.clone();
    other_slot.slot += 1;
    assert_eq!(other_slot.verify(), Err(Unproven::NoConflict));
    let batch = batch(0, 2);
    let same = of_votes(1, statement(&batch, 1, &[0, 4]), statement(&batch, 1, &[0, 255]));
    assert_eq!(same.verify(), Err(Unproven::NoConflict), "the parts contain the same verdicts");
    let framed = of_votes(1, statement(&batch, 1, &[0, 0]), statement(&batch, 2, &[4, 4]));
    assert_eq!(framed.verify(), Err(Unproven::Signature), "a vote of another operator proves nothing");
    let mut broken = evidence;
    let Proof::Votes { key, .. } = &mut broken.proof else { panic!("votes") };
    *key = vec![1; 5].into();
    assert_eq!(broken.verify(), Err(Unproven::Malformed));
}

#[test]
fn two_proposals_for_one_slot_are_a_fault_and_two_batches_of_one_are_none() {
    let (one, other) = (batch(0, 2), batch(0, 3));
    let set = operator_set(&[1; 4]);
    let proposals = |a: &Batch, b: &Batch| Record::of_proposals(&domain(), &set, a, b, now_ms());
    let evidence = proposals(&one, &other);
    assert_eq!((evidence.operator, evidence.verify()), (controller(0), Ok(())));
    assert_eq!(proposals(&one, &one).verify(), Err(Unproven::NoConflict));
    assert_eq!(
        proposals(&one, &batch(1, 2)).verify(),
        Err(Unproven::NoConflict),
        "the proposals have different performers"
    );
    let mut forged = evidence;
    let Proof::Proposals { second, .. } = &mut forged.proof else { panic!("proposals") };
    second.proposal.pins.0[0] ^= 1;
    assert_eq!(forged.verify(), Err(Unproven::Signature));
}

#[test_fork::test]
fn evidence_survives_is_listed_once_and_has_bounds() {
    let counted = || ditto_telemetry::measured("ditto_aggregator_equivocations_total", &[("fault", "votes")]);
    let before = counted();
    let dir = tempfile::tempdir().unwrap();
    let config = EvidenceConfig { per_operator: 2, max_bytes: 1 << 20 };
    let store = Store::open(dir.path(), config).unwrap();
    assert_eq!(store.keep(&turned(1)), StoreOutcome::New);
    let mut again = turned(1);
    again.seen_ms += 5;
    assert_eq!(store.keep(&again), StoreOutcome::Known, "the evidence is known");
    assert!(counted() > before);
    drop(store);
    std::fs::write(dir.path().join("evidence/.half.json"), b"{").unwrap();
    std::fs::write(dir.path().join("evidence/000000000001-votes-zz-00.json"), b"{").unwrap();

    let store = Store::open(dir.path(), config).unwrap();
    assert_eq!(store.keep(&turned(1)), StoreOutcome::Known, "the evidence is known after a restart");
    let (one, other) = (batch(0, 2), batch(0, 3));
    let proposals = Record::of_proposals(&domain(), &operator_set(&[1; 4]), &*one, &*other, 1);
    assert_eq!(store.keep(&proposals), StoreOutcome::New);
    let listed = RecordFile::list(dir.path()).unwrap();
    let shown: Vec<_> = listed.iter().map(|l| (l.record.as_ref().ok().map(Record::label), l.proven.is_ok())).collect();
    assert_eq!(
        shown,
        [(None, false), (Some("proposals"), true), (Some("votes"), true)],
        "a broken file is listed as broken"
    );

    let batch = batch(0, 3);
    for (n, verdicts) in [[4, 0, 0], [0, 4, 0]].iter().enumerate() {
        let more = of_votes(1, statement(&batch, 1, &[0, 0, 0]), statement(&batch, 1, verdicts));
        assert_eq!(
            store.keep(&more),
            if n == 0 { StoreOutcome::New } else { StoreOutcome::Full },
            "one operator may have two records"
        );
    }
    assert_eq!(store.keep(&turned(2)), StoreOutcome::New, "another operator has its own limit");
    let small = Store::open(dir.path(), EvidenceConfig { per_operator: 9, max_bytes: 10 }).unwrap();
    assert_eq!(small.keep(&turned(3)), StoreOutcome::Full);
    assert_eq!(RecordFile::list(&dir.path().join("nowhere")).unwrap().len(), 0);
}

#[test]
fn operations_for_some_and_for_all_events_share_one_occurrence() {
    use ditto_protocol::task::Share;

    let batch = batch(0, 1);
    let Proof::Votes { mut first, .. } = of_votes(1, statement(&batch, 1, &[0]), statement(&batch, 1, &[0])).proof
    else {
        panic!("votes")
    };
    let mut consent = first.approved.remove(0);
    let mut occurrence_of = |workflow: u64, share: Share, slot: u64| {
        consent.session_nonce = (U256::from(workflow) << 64) | U256::from(share.code(slot));
        consent.occurrence()
    };
    let whole = occurrence_of(3, Share::Whole, 9);
    assert_eq!(whole, occurrence_of(3, Share::Part, 9));
    assert_eq!(whole, occurrence_of(3, Share::Idle, 9));
    assert_ne!(whole, occurrence_of(3, Share::Part, 10));
    assert_ne!(whole, occurrence_of(4, Share::Part, 9));
}
