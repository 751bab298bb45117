//! Thousands of simulated crashes of the journal, on a disk that loses and tears unsynced writes, with a power cut
//! at every write in turn. Sometimes the whole disk is rolled back to an earlier state, and sometimes the clock is
//! wrong at a start.

#![allow(clippy::unwrap_used)]

use std::collections::{HashMap, HashSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Reason;

use super::*;
use crate::test_disk::{Contents, Disk, Power, Rng};

/// Everything signed that ever left the process, across all crashes.
#[derive(Default)]
struct Signed {
    approved: HashMap<(Slot, Occurrence), B256>,
    rejected: HashSet<(Slot, Occurrence, B256)>,
    proposed: HashMap<Slot, B256>,
    statements: u64,
}

impl Signed {
    fn verdict(&mut self, slot: Slot, entry: &Entry, signed: Verdict) {
        let at = (slot, entry.occurrence);
        match signed {
            Verdict::Abstain => return,
            Verdict::Approve => {
                let first = *self.approved.entry(at).or_insert(entry.operation);
                assert_eq!(first, entry.operation, "two operations approved for {at:?}");
            }
            Verdict::Reject(_) => drop(self.rejected.insert((slot, entry.occurrence, entry.operation))),
        }
        let both = self.approved.get(&at) == Some(&entry.operation)
            && self.rejected.contains(&(slot, entry.occurrence, entry.operation));
        assert!(!both, "{:?} approved and rejected for {at:?}", entry.operation);
        self.statements += 1;
    }

    fn proposal(&mut self, slot: Slot, digest: B256) {
        assert_eq!(*self.proposed.entry(slot).or_insert(digest), digest, "two proposals for slot {slot}");
        self.statements += 1;
    }
}

fn identity() -> StoreIdentity {
    StoreIdentity { network: "test".into(), key: "00".into(), kind: "journal".into(), schema: 1 }
}

/// Most disk operations per run: opening takes a few, every commit about ten.
const LONGEST_LIFE: u64 = 60;
/// Default of `DITTO_SEED`: failures are reproducible, and other seeds find more.
const SEED: u64 = 0x9e37_79b9_7f4a_7c15;
/// One in so many crashes is followed by a snapshot, and another one by restoring the last snapshot.
const SNAPSHOT_EVERY: u64 = 40;
/// Default of `DITTO_CRASHES`: 66 at each write, and some hundred restored snapshots.
const CRASHES: u64 = 4_000;

/// A snapshot of the whole disk.
struct Snapshot {
    store: Vec<u8>,
    marks: Vec<u8>,
}

#[test]
fn thousands_of_crashes_and_no_conflicting_pair_is_ever_signed() {
    let crashes: u64 = std::env::var("DITTO_CRASHES").ok().and_then(|n| n.parse().ok()).unwrap_or(CRASHES);
    let seed = std::env::var("DITTO_SEED").ok().and_then(|n| n.parse().ok()).unwrap_or(SEED);
    println!("DITTO_SEED={seed}");
    let mut rng = Rng(seed);
    let power = Power(Arc::new(AtomicU64::new(u64::MAX)));
    let disk = |contents: &Arc<Mutex<Contents>>| Disk { contents: contents.clone(), power: power.clone() };
    let (store, marks) = (Arc::<Mutex<Contents>>::default(), Arc::<Mutex<Contents>>::default());
    let mut signed_so_far = Signed::default();
    let (mut crashed, mut lives, mut slot) = (0, 0, 100);
    let (mut snapshot, mut restored) = (None, 0);
    let mut crashed_at = HashSet::new();
    while crashed < crashes {
        lives += 1;
        // Cuts the power at one write after the other, and at the same one again if a run ended before reaching it.
        let write = 1 + crashed % LONGEST_LIFE;
        assert!(lives < 20 * crashes, "almost no run crashes, and none at write {write}");
        power.0.store(write, Ordering::SeqCst);
        let opened = Store::open_with_marks_on(disk(&store), Box::new(disk(&marks)), &identity(), 1 << 20);
        match opened {
            Ok(opened) => live(opened, &mut rng, &mut signed_so_far, &mut slot),
            // The power cut came during opening; or the journal was never created, and an operator creates it.
            Err(_) if power.is_gone() => {}
            Err(error) if signed_so_far.statements == 0 => {
                let _ = error;
                *store.lock().unwrap() = Contents::default();
                *marks.lock().unwrap() = Contents::default();
            }
            Err(error) => panic!("a crash alone must not cost the journal: {error} (life {lives})"),
        }
        if power.is_gone() {
            crashed += 1;
            crashed_at.insert(write);
            store.lock().unwrap().crash(&mut rng);
            marks.lock().unwrap().crash(&mut rng);
            match (rng.below(SNAPSHOT_EVERY), &snapshot) {
                (0, _) if signed_so_far.statements > 0 => {
                    let [store, marks] = [&store, &marks].map(|contents| contents.lock().unwrap().platter.clone());
                    snapshot = Some(Snapshot { store, marks });
                }
                (1, Some(Snapshot { store: old, marks: old_marks })) => {
                    store.lock().unwrap().put_back(old);
                    marks.lock().unwrap().put_back(old_marks);
                    restored += 1;
                }
                _ => {}
            }
        }
        // Most slots see several runs.
        slot += u64::from(rng.below(4) == 0) + if rng.below(500) == 0 { STEP } else { 0 };
    }
    println!(
        "{crashed} crashes in {lives} lives; {restored} snapshots put back; {} statements",
        signed_so_far.statements
    );
    let left_out: Vec<u64> = (1..=LONGEST_LIFE.min(crashes)).filter(|write| !crashed_at.contains(write)).collect();
    assert!(left_out.is_empty(), "no run crashed at the writes {left_out:?}");
    assert!(signed_so_far.statements > crashes / 10, "almost nothing was signed");
    assert!(restored > 0, "no snapshot was put back");
}

/// One run of the operator: it signs until it is done or the power fails.
fn live(store: Store, rng: &mut Rng, signed_so_far: &mut Signed, slot: &mut Slot) {
    let writer = Writer::start("journal", Arc::new(store), &WriterConfig::default()).unwrap();
    let by_clock = match rng.below(16) {
        0 => *slot + 1_000_000,
        1 => slot.saturating_sub(1_000),
        _ => *slot,
    };
    // Unreadable: the power failed at the last write of opening.
    let Ok(journal) = Journal::over(writer, by_clock) else { return };
    // The chain's time is known before anything is signed, and then the clock is corrected.
    for clock in [by_clock, *slot] {
        journal.update_time(clock, *slot).ok();
    }
    // It signs only from a later slot on, which some runs do not reach.
    if rng.below(2) == 0 {
        *slot = (*slot).max(journal.first_slot.first());
    }
    // Half of the runs end only with a power cut, so that every write is reached.
    let statements = if rng.below(2) == 0 { u64::MAX } else { 1 + rng.below(5) };
    for _ in 0..statements {
        // Proposals for the next slot arrive early, and votes on earlier slots still count.
        let about = (*slot + 1).saturating_sub(rng.below(4));
        if rng.below(5) == 0 {
            let digest = B256::repeat_byte(1 + u8::try_from(rng.below(3)).unwrap());
            match futures::executor::block_on(journal.propose(about, digest)) {
                Ok(true) => signed_so_far.proposal(about, digest),
                Ok(false) => {}
                Err(_) => return,
            }
            continue;
        }
        let entries: Vec<Entry> = (0..1 + rng.below(3))
            .map(|workflow| Entry {
                occurrence: Occurrence { workflow, slot: about },
                operation: B256::repeat_byte(1 + u8::try_from(rng.below(3)).unwrap()),
                verdict: match rng.below(5) {
                    0 => Verdict::Abstain,
                    1 | 2 => Verdict::Reject(Reason::Policy),
                    _ => Verdict::Approve,
                },
            })
            .collect();
        match journal.record(about, entries.clone()) {
            Ok(allowed) => {
                for (entry, verdict) in entries.iter().zip(allowed.0) {
                    signed_so_far.verdict(about, entry, verdict);
                }
            }
            // It may or may not be on the disk, so nothing is signed.
            Err(_) => return,
        }
    }
}
