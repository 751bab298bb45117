#![allow(clippy::unwrap_used)]

use std::assert_matches;

use ditto_fixtures::stores::assert_reads_released;
use ditto_protocol::bls::SecretKey;
use ditto_protocol::verdict::Reason;
use proptest::prelude::*;

use super::*;
use crate::slashing_protection::first_slot::MAX_CLOCK_GAP;
use crate::slashing_protection::interchange::{self, Elsewhere, Exporting, Interchange, InterchangeError};

const OCCURRENCE: Occurrence = Occurrence { workflow: 3, slot: 9 };

fn identity() -> StoreIdentity {
    Journal::identity("test", 31_337, &SecretKey::derive(&[1; 32]).unwrap().public())
}

/// Opens the journal as after a restart.
fn open(directory: &Path) -> Journal {
    open_in(0, directory)
}

fn open_in(now: Slot, directory: &Path) -> Journal {
    Journal::open(directory, &identity(), &WriterConfig::default(), now).unwrap()
}

/// Creates a journal that may sign from slot 2 on.
fn made() -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    assert_eq!(Journal::init(directory.path(), &identity(), 0).unwrap(), 2);
    directory
}

fn refusal(directory: &Path) -> JournalError {
    Journal::open(directory, &identity(), &WriterConfig::default(), 0).map(|_| ()).unwrap_err()
}

fn distrust(directory: &Path) -> Distrust {
    match refusal(directory) {
        JournalError::Distrusted { why, .. } => why,
        other => panic!("{other}"),
    }
}

fn propose(journal: &Journal, slot: Slot, digest: B256) -> bool {
    futures::executor::block_on(journal.propose(slot, digest)).unwrap()
}

fn say(journal: &Journal, operation: u8, verdict: Verdict) -> Verdict {
    let entry = Entry { occurrence: OCCURRENCE, operation: B256::repeat_byte(operation), verdict };
    journal.record(9, vec![entry]).unwrap().0[0]
}

#[test_fork::test]
fn signed_verdicts_bind_after_a_restart() {
    let avoided = || ditto_telemetry::measured("ditto_operator_conflicts_avoided_total", &[]);
    let before = avoided();
    let directory = made();
    let journal = open(directory.path());
    assert_eq!(say(&journal, 1, Verdict::Approve), Verdict::Approve);
    assert_eq!(say(&journal, 2, Verdict::Reject(Reason::Policy)), Verdict::Reject(Reason::Policy));
    drop(journal);
    let journal = open(directory.path());
    assert_eq!(say(&journal, 1, Verdict::Approve), Verdict::Approve, "the same verdict again is no conflict");
    assert_eq!(say(&journal, 3, Verdict::Approve), Verdict::Abstain, "the other operation is already approved");
    assert_eq!(
        say(&journal, 1, Verdict::Reject(Reason::Policy)),
        Verdict::Abstain,
        "the operation is already approved"
    );
    assert_eq!(say(&journal, 2, Verdict::Approve), Verdict::Abstain, "the operation is already rejected");
    assert!(avoided() >= before + 3.0, "each avoided conflict is counted");
}

#[test]
fn one_proposal_per_slot_and_none_below_the_floor() {
    let directory = made();
    let journal = open(directory.path());
    assert!(propose(&journal, 5, B256::repeat_byte(1)));
    drop(journal);
    let journal = open(directory.path());
    assert!(propose(&journal, 5, B256::repeat_byte(1)), "the same proposal is allowed again");
    assert!(!propose(&journal, 5, B256::repeat_byte(2)));
    assert_eq!(say(&journal, 1, Verdict::Approve), Verdict::Approve);
    assert!(propose(&journal, RETAINED_SLOTS + STEP, B256::repeat_byte(3)));
    assert!(!propose(&journal, 5, B256::repeat_byte(1)), "the journal no longer remembers this slot");
    assert_eq!(say(&journal, 1, Verdict::Approve), Verdict::Abstain);
}

#[test]
fn a_journal_that_is_missing_replaced_or_older_is_noticed_and_nothing_is_signed() {
    let empty = tempfile::tempdir().unwrap();
    assert_matches!(refusal(empty.path()), JournalError::Absent { .. });
    assert!(refusal(empty.path()).to_string().contains("journal init"));

    let directory = made();
    let file = Journal::path(directory.path());
    let marks = directory.path().join("journal.redb.marks");
    assert_matches!(
        Journal::init(directory.path(), &identity(), 0),
        Err(JournalError::Store(StoreError::Exists { .. }))
    );
    drop(open(directory.path()));
    let older = std::fs::read(&file).unwrap();
    let older_marks = std::fs::read(&marks).unwrap();
    let journal = open(directory.path());
    assert_eq!(say(&journal, 1, Verdict::Approve), Verdict::Approve);
    assert_eq!(say(&journal, 2, Verdict::Reject(Reason::Policy)), Verdict::Reject(Reason::Policy));
    drop(journal);
    let (good, good_marks) = (std::fs::read(&file).unwrap(), std::fs::read(&marks).unwrap());

    // A backup from before those two signatures.
    std::fs::write(&file, &older).unwrap();
    assert_matches!(distrust(directory.path()), Distrust::RolledBack { .. });
    assert!(refusal(directory.path()).to_string().contains("--replace"));
    // Old marks with the current journal.
    std::fs::write(&file, &good).unwrap();
    std::fs::write(&marks, &older_marks).unwrap();
    assert_matches!(distrust(directory.path()), Distrust::MarksRolledBack { .. });
    std::fs::remove_file(&marks).unwrap();
    assert_eq!(distrust(directory.path()), Distrust::MarksLost);
    std::fs::write(&marks, &good_marks).unwrap();
    drop(open(directory.path()));
    // Another journal of the same key.
    let other = made();
    drop(open(other.path()));
    std::fs::copy(Journal::path(other.path()), &file).unwrap();
    assert_eq!(distrust(directory.path()), Distrust::Foreign);
    std::fs::remove_file(&file).unwrap();
    assert_matches!(distrust(directory.path()), Distrust::Lost { .. });
    assert!(
        Journal::init(directory.path(), &identity(), 0).is_err(),
        "a lost journal is not replaced without `--replace`"
    );

    // An operator replaces it: slots that may have signatures stay closed.
    let (floor, moved) = Journal::replace(directory.path(), &identity(), 9, 77).unwrap();
    assert_eq!((floor, moved.len()), (11, 1));
    let journal = open(directory.path());
    assert_eq!(
        say(&journal, 3, Verdict::Approve),
        Verdict::Abstain,
        "slot 9 is before the first slot of the new journal"
    );
    assert!(!propose(&journal, 10, B256::repeat_byte(1)));
    assert!(propose(&journal, 11, B256::repeat_byte(1)));
}

/// Marks and journal have the same age, so the marks detect nothing.
#[test]
fn a_restored_directory_contradicts_no_later_signature() {
    let directory = made();
    let files = [Journal::path(directory.path()), directory.path().join("journal.redb.marks")];
    let digest = B256::repeat_byte;
    let journal = open(directory.path());
    assert!(propose(&journal, 9, digest(1)));
    drop(journal);
    let snapshot = files.each_ref().map(|file| std::fs::read(file).unwrap());
    let journal = open_in(10, directory.path());
    assert!(!propose(&journal, 11, digest(1)), "a restart looks like a restore, however recent the last signature is");
    assert!(propose(&journal, 12, digest(1)));
    assert!(propose(&journal, 21, digest(1)), "the current slot is 20; this proposal is for the next one");
    drop(journal);

    for (file, bytes) in files.iter().zip(&snapshot) {
        std::fs::write(file, bytes).unwrap();
    }
    let journal = open_in(20, directory.path());
    for slot in [9, 12, 20, 21] {
        assert!(!propose(&journal, slot, digest(2)), "slot {slot} may have been signed for");
        let entry = Entry { occurrence: OCCURRENCE, operation: digest(2), verdict: Verdict::Approve };
        assert_eq!(journal.record(slot, vec![entry]).unwrap().0, [Verdict::Abstain]);
    }
    assert!(propose(&journal, 22, digest(2)));
    drop(journal);
    let journal = open(directory.path());
    assert!(!propose(&journal, 21, digest(2)), "slot 21 stays closed after another restart");
    drop(journal);
    let exported = export(directory.path(), false);
    assert_eq!((exported.floor, exported.high), (22, 22), "slot 21 stays closed on another server");
    assert_eq!(exported.proposals.len(), 2, "the journal keeps the proposals that it knows");
}

#[test]
fn a_clock_that_was_ahead_at_a_start_is_forgotten_with_that_start() {
    let directory = made();
    let journal = open_in(1_000_000, directory.path());
    assert!(!propose(&journal, 9, B256::repeat_byte(1)));
    drop(journal);
    let journal = open_in(7, directory.path());
    assert!(propose(&journal, 9, B256::repeat_byte(1)));
}

#[test]
fn signing_resumes_when_the_clock_is_corrected() {
    let directory = made();
    let journal = open_in(1_000_000, directory.path());
    journal.update_time(7, 6).unwrap();
    assert!(!propose(&journal, 9, B256::repeat_byte(1)), "slot 9 may have been signed for before the start");
    assert!(propose(&journal, 7 + MAX_CLOCK_GAP, B256::repeat_byte(1)));
    drop(journal);
    assert!(!propose(&open(directory.path()), 9, B256::repeat_byte(1)), "slot 9 stays closed after a restart");
}

#[test]
fn a_journal_restored_while_the_clock_is_behind_contradicts_nothing() {
    let directory = made();
    assert!(propose(&open(directory.path()), 9, B256::repeat_byte(1)));
    // It is slot 40, and the clock was set back together with the journal.
    let journal = open_in(10, directory.path());
    let error = journal.update_time(10, 40).unwrap_err();
    assert!(error.to_string().contains("clock is behind"), "{error}");
    for slot in [10, 40, 41] {
        assert!(!propose(&journal, slot, B256::repeat_byte(2)), "slot {slot} may have been signed for");
    }
    journal.update_time(42, 40).unwrap();
    assert!(propose(&journal, 42, B256::repeat_byte(2)));
}

#[test]
fn a_paused_journal_signs_nothing_that_another_may_have_signed_meanwhile() {
    let directory = made();
    let journal = open(directory.path());
    assert!(propose(&journal, 9, B256::repeat_byte(1)));
    journal.pause(9);
    journal.update_time(9, 8).unwrap();
    assert!(!propose(&journal, 10, B256::repeat_byte(1)));
    assert!(propose(&journal, 11, B256::repeat_byte(1)));
    drop(journal);
    assert!(!propose(&open(directory.path()), 10, B256::repeat_byte(1)), "slot 10 stays closed after a restart");
}

#[test]
fn a_journal_in_use_is_not_replaced() {
    let directory = made();
    let journal = open(directory.path());
    let refused = Journal::replace(directory.path(), &identity(), 9, 77).unwrap_err();
    assert_matches!(refused, JournalError::Store(StoreError::InUse { .. }), "{refused}");
    assert!(propose(&journal, 9, B256::repeat_byte(1)));
    drop(journal);
    assert!(!propose(&open(directory.path()), 9, B256::repeat_byte(2)), "the journal is still in place");
}

#[test]
fn a_wrong_key_neither_opens_nor_replaces_the_right_one_s_journal() {
    let directory = made();
    assert!(propose(&open(directory.path()), 9, B256::repeat_byte(1)));
    let key = SecretKey::derive(&[2; 32]).unwrap().public();
    let wrong = Journal::identity("test", 31_337, &key);
    let refusals = [
        Journal::open(directory.path(), &wrong, &WriterConfig::default(), 9).map(|_| ()),
        Journal::init(directory.path(), &wrong, 9).map(|_| ()),
        Journal::replace(directory.path(), &wrong, 9, 77).map(|_| ()),
    ];
    for refused in refusals {
        let refused = refused.unwrap_err();
        assert_matches!(refused, JournalError::OtherKey { .. }, "{refused}");
        let advice = format!("`keys.consensus` is probably the wrong key: restore 0x{:.16}…", identity().key);
        assert!(refused.to_string().starts_with(&advice), "{refused}");
    }
    let elsewhere = Journal::identity("another", 31_337, &key);
    let refused = Journal::replace(directory.path(), &elsewhere, 9, 77).unwrap_err();
    assert_matches!(refused, JournalError::Store(StoreError::Foreign { .. }), "{refused}");
    assert!(!propose(&open(directory.path()), 9, B256::repeat_byte(2)), "the journal is still in place");
}

#[test]
fn a_journal_created_while_the_clock_was_ahead_reports_the_fix() {
    let directory = tempfile::tempdir().unwrap();
    Journal::init(directory.path(), &identity(), 1_000_000).unwrap();
    let journal = open_in(7, directory.path());
    let error = journal.update_time(7, 6).unwrap_err();
    assert_matches!(error, JournalError::Ahead { first: 1_000_002, now: 7, .. }, "{error}");
    assert!(error.to_string().contains("journal init --replace"), "{error}");
    assert!(!propose(&journal, 100, B256::repeat_byte(1)), "the first open slot never moves back by itself");
    drop(journal);
    assert_eq!(Journal::replace(directory.path(), &identity(), 7, 77).unwrap().0, 9);
    let journal = open_in(7, directory.path());
    journal.update_time(7, 6).unwrap();
    assert!(propose(&journal, 9, B256::repeat_byte(1)));
}

/// redb does not checksum the header byte that selects one of two commits; the marks detect its damage.
#[test]
fn no_damaged_header_byte_passes_for_an_older_state() {
    let directory = made();
    let file = Journal::path(directory.path());
    let journal = open(directory.path());
    for operation in 1..=8 {
        say(&journal, operation, Verdict::Reject(Reason::Policy));
    }
    drop(journal);
    let good = std::fs::read(&file).unwrap();
    let mut noticed = 0;
    for flip in [1u8, 2, 4, 8, 16, 32, 64, 128, 255] {
        let mut bytes = good.clone();
        bytes[9] ^= flip;
        std::fs::write(&file, &bytes).unwrap();
        match Journal::open(directory.path(), &identity(), &WriterConfig::default(), 0) {
            Ok(journal) => assert_eq!(say(&journal, 8, Verdict::Approve), Verdict::Abstain, "flip {flip}"),
            Err(_) => noticed += 1,
        }
        std::fs::write(&file, &good).unwrap();
        let marks = directory.path().join("journal.redb.marks");
        // Undo the commit of the opened store, including its marks.
        if flip == 1 {
            std::fs::copy(&marks, directory.path().join("kept")).unwrap();
        }
        std::fs::copy(directory.path().join("kept"), &marks).unwrap();
    }
    assert!(noticed > 0, "no flip of that byte was noticed: the test looks at the wrong byte");
}

#[test]
fn a_journal_moves_to_another_server_and_marks_never_decrease() {
    let (old, new) = (made(), tempfile::tempdir().unwrap());
    let journal = open(old.path());
    assert_eq!(say(&journal, 1, Verdict::Approve), Verdict::Approve);
    assert_eq!(say(&journal, 2, Verdict::Reject(Reason::Policy)), Verdict::Reject(Reason::Policy));
    assert!(propose(&journal, 9, B256::repeat_byte(5)));
    drop(journal);
    let exported = export(old.path(), true);
    assert_matches!(refusal(old.path()), JournalError::Retired { .. }, "a retired journal signs nothing");
    let text = serde_json::to_string_pretty(&exported).unwrap();
    let read = interchange::parse(&text).unwrap();
    assert_eq!(read, exported);
    let imported = interchange::import(new.path(), &identity(), &read, Elsewhere::Possible).unwrap();
    assert_eq!((imported.verdicts, imported.proposals, imported.sealed), (1, 1, 0));
    let journal = open(new.path());
    assert_eq!(say(&journal, 1, Verdict::Approve), Verdict::Approve, "the same verdict again is allowed");
    assert_eq!(say(&journal, 3, Verdict::Approve), Verdict::Abstain);
    assert_eq!(say(&journal, 2, Verdict::Approve), Verdict::Abstain);
    assert!(!propose(&journal, 9, B256::repeat_byte(6)));
    // Moves the floor up, then imports the old file again.
    assert!(propose(&journal, RETAINED_SLOTS + 2 * STEP, B256::repeat_byte(7)));
    drop(journal);
    let imported = interchange::import(new.path(), &identity(), &read, Elsewhere::Possible).unwrap();
    assert_eq!((imported.verdicts, imported.proposals), (0, 0), "entries below the floor are not imported");
    assert_eq!(imported.floor, 2 * STEP);
    let journal = open(new.path());
    assert!(!propose(&journal, 9, B256::repeat_byte(5)), "the floor did not move back");
    drop(journal);

    let stranger = Journal::identity("other", 1, &SecretKey::derive(&[1; 32]).unwrap().public());
    let refused =
        interchange::import(tempfile::tempdir().unwrap().path(), &stranger, &read, Elsewhere::Possible).unwrap_err();
    assert_matches!(refused, InterchangeError::Foreign { .. }, "{refused}");
    for hostile in ["", "{}", "[]", &text.replace("\"3\"", "\"x\""), &text.replace("\"version\": 1", "\"version\": 9")]
    {
        assert!(interchange::parse(hostile).is_err(), "{hostile}");
    }
}

#[test]
fn contradictory_journals_seal_the_occurrence() {
    let (one, two) = (made(), made());
    let (a, b) = (open(one.path()), open(two.path()));
    assert_eq!(say(&a, 1, Verdict::Approve), Verdict::Approve);
    assert_eq!(say(&b, 2, Verdict::Approve), Verdict::Approve);
    drop((a, b));
    let exported = export(two.path(), false);
    assert_eq!(interchange::import(one.path(), &identity(), &exported, Elsewhere::Possible).unwrap().sealed, 1);
    let merged = open(one.path());
    for operation in [1, 2, 3] {
        assert_eq!(say(&merged, operation, Verdict::Approve), Verdict::Abstain);
        assert_eq!(say(&merged, operation, Verdict::Reject(Reason::Policy)), Verdict::Abstain);
    }
}

proptest! {
    #[test]
    fn no_order_of_verdicts_makes_a_conflict(attempts in proptest::collection::vec((1u8..5, 0u8..3), 1..40)) {
        let mut record = Record::default();
        let (mut approved, mut rejected) = (Vec::new(), Vec::new());
        for (operation, verdict) in attempts {
            let operation = B256::repeat_byte(operation);
            let verdict = [Verdict::Approve, Verdict::Reject(Reason::Threw), Verdict::Abstain][usize::from(verdict)];
            let mut reread = Record::read(&record.bytes());
            prop_assert_eq!(&reread, &record);
            match reread.admit(operation, verdict) {
                Verdict::Approve => approved.push(operation),
                Verdict::Reject(_) => rejected.push(operation),
                Verdict::Abstain => {}
            }
            record = reread;
        }
        approved.dedup();
        prop_assert!(approved.len() <= 1, "two operations approved");
        prop_assert!(!rejected.iter().any(|hash| approved.contains(hash)), "approved and rejected");
    }
}

fn export(from: &Path, retire: bool) -> Interchange {
    let exporting = Exporting::open(from, &identity()).unwrap();
    if retire {
        exporting.retire().unwrap();
    }
    let mut written = Vec::new();
    exporting.write(&mut written).unwrap();
    let text = String::from_utf8(written).unwrap();
    let content = interchange::parse(&text).unwrap();
    assert_eq!(text, serde_json::to_string_pretty(&content).unwrap() + "\n", "streaming does not change the layout");
    assert_eq!(exporting.proposals, content.proposals.len() as u64);
    assert_eq!(exporting.verdicts, content.verdicts.len() as u64);
    content
}

#[test]
fn a_retired_journal_signs_again_only_after_importing_later_signatures() {
    let (old, new) = (made(), tempfile::tempdir().unwrap());
    drop(open(old.path()));
    let first = export(old.path(), true);
    assert_matches!(Journal::replace(old.path(), &identity(), 9, 77), Err(JournalError::Retired { .. }));
    let import = |into: &Path, from, elsewhere| interchange::import(into, &identity(), from, elsewhere);
    let refused = import(old.path(), &first, Elsewhere::Possible).unwrap_err();
    assert_matches!(refused, InterchangeError::NothingNew { .. }, "{refused}");
    assert_matches!(refusal(old.path()), JournalError::Retired { .. }, "a retired journal signs nothing");
    // The key signs elsewhere, and returns from there.
    import(new.path(), &first, Elsewhere::Possible).unwrap();
    let journal = open(new.path());
    assert!(propose(&journal, 40, B256::repeat_byte(1)));
    drop(journal);
    let back = export(new.path(), true);
    import(old.path(), &back, Elsewhere::Possible).unwrap();
    assert!(!propose(&open(old.path()), 40, B256::repeat_byte(2)), "the journal knows what was signed elsewhere");
    // The other server is lost.
    let again = export(old.path(), true);
    import(old.path(), &again, Elsewhere::Nobody).unwrap();
    drop(open(old.path()));
}

#[test]
fn a_damaged_journal_has_one_remedy_and_it_works() {
    let directory = made();
    drop(open(directory.path()));
    let file = Journal::path(directory.path());
    let length = std::fs::metadata(&file).unwrap().len();
    std::fs::write(&file, vec![0xa5; usize::try_from(length).unwrap()]).unwrap();
    let message = refusal(directory.path()).to_string();
    assert!(
        message.contains("damaged") && message.contains("journal init --replace") && !message.contains("backup"),
        "{message}"
    );
    Journal::replace(directory.path(), &identity(), 9, 77).unwrap();
    assert!(propose(&open(directory.path()), 40, B256::repeat_byte(1)));
}

/// Two servers with one key would sign against each other.
#[test]
fn a_retired_journal_stays_retired_when_it_is_damaged_lost_or_older() {
    for harm in ["damaged", "lost", "older", "all lost"] {
        let directory = made();
        drop(open(directory.path()));
        let file = Journal::path(directory.path());
        let marks = file.with_extension("redb.marks");
        let before = (std::fs::read(&file).unwrap(), std::fs::read(&marks).unwrap());
        let moved = export(directory.path(), true);
        match harm {
            "damaged" => std::fs::write(&file, vec![0xa5; before.0.len()]).unwrap(),
            "lost" => std::fs::remove_file(&file).unwrap(),
            "older" => {
                std::fs::write(&file, before.0).unwrap();
                std::fs::write(&marks, before.1).unwrap();
            }
            _ => {
                std::fs::remove_file(&file).unwrap();
                std::fs::remove_file(&marks).unwrap();
            }
        }
        assert_matches!(refusal(directory.path()), JournalError::Retired { .. }, "{harm}");
        assert_matches!(Journal::init(directory.path(), &identity(), 9), Err(JournalError::Retired { .. }), "{harm}");
        let replaced = Journal::replace(directory.path(), &identity(), 9, 77);
        assert_matches!(replaced, Err(JournalError::Retired { .. }), "{harm}");
        let import = |elsewhere| interchange::import(directory.path(), &identity(), &moved, elsewhere);
        assert_matches!(import(Elsewhere::Possible), Err(InterchangeError::NothingNew { .. }), "{harm}");
        // The other server is lost.
        import(Elsewhere::Nobody).unwrap();
        drop(open(directory.path()));
    }
}

#[test]
fn a_journal_that_cannot_be_replaced_stays() {
    let directory = made();
    drop(open(directory.path()));
    let file = Journal::path(directory.path());
    // Creating the new one fails, as it does on a full disk.
    let draft = file.with_extension(format!("redb.new-{}", std::process::id()));
    std::fs::create_dir(&draft).unwrap();
    Journal::replace(directory.path(), &identity(), 9, 77).unwrap_err();
    std::fs::remove_dir(&draft).unwrap();
    drop(open(directory.path()));
}

#[test]
fn another_network_neither_replaces_nor_imports_over_a_journal() {
    let other = Journal::identity("test", 8_453, &SecretKey::derive(&[1; 32]).unwrap().public());
    let mut exported = export(made().path(), false);
    exported.metadata.network.clone_from(&other.network);
    for state in ["of an earlier release", "damaged", "lost", "retired and damaged"] {
        let directory = made();
        let file = Journal::path(directory.path());
        if state == "retired and damaged" {
            export(directory.path(), true);
        }
        match state {
            "of an earlier release" => std::fs::remove_file(file.with_extension("redb.owner")).unwrap(),
            "lost" => std::fs::remove_file(&file).unwrap(),
            _ => std::fs::write(&file, [0xa5; 8_192]).unwrap(),
        }
        let marks = || std::fs::read(file.with_extension("redb.marks")).unwrap();
        let before = marks();
        let error = Journal::replace(directory.path(), &other, 9, 77).unwrap_err();
        assert_matches!(error, JournalError::Store(StoreError::Foreign { .. }), "{state}: {error}");
        assert!(Journal::init(directory.path(), &other, 9).is_err(), "{state}");
        assert!(interchange::import(directory.path(), &other, &exported, Elsewhere::Nobody).is_err(), "{state}");
        assert_eq!(marks(), before, "{state}");
    }
}

/// Whether a journal still signs after `change` has been applied to its directory.
fn signs_after(change: impl FnOnce(&Path)) -> bool {
    let root = tempfile::tempdir().unwrap();
    let state_dir = root.path().join("state");
    Journal::init(&state_dir, &identity(), 0).unwrap();
    let journal = open(&state_dir);
    let entry = Entry { occurrence: OCCURRENCE, operation: B256::repeat_byte(1), verdict: Verdict::Approve };
    assert_eq!(journal.record(9, vec![entry]).unwrap().0, [Verdict::Approve]);

    change(&state_dir);
    // An operator without work notices it too.
    let signs = journal.update_time(10, 10).is_ok();
    assert_eq!(journal.failed().is_cancelled(), !signs);
    assert_eq!(journal.record(10, vec![entry]).is_ok(), signs);
    assert_eq!(futures::executor::block_on(journal.propose(10, B256::ZERO)).is_ok(), signs);
    signs
}

#[test]
fn a_journal_that_has_left_its_path_signs_nothing() {
    assert!(!signs_after(|state_dir| std::fs::remove_dir_all(state_dir).unwrap()));
    assert!(!signs_after(|state_dir| std::fs::rename(state_dir, state_dir.with_file_name("moved")).unwrap()));
    for name in [FILE, MARKS_FILE] {
        let replace_by_copy = |state_dir: &Path| {
            std::fs::copy(state_dir.join(name), state_dir.join("copy")).unwrap();
            std::fs::rename(state_dir.join("copy"), state_dir.join(name)).unwrap();
        };
        assert!(!signs_after(replace_by_copy), "{name}");
    }
}

#[test]
fn a_journal_that_the_next_start_would_find_goes_on_signing() {
    use std::os::unix::fs::{PermissionsExt, symlink};

    assert!(signs_after(|state_dir| std::fs::set_permissions(state_dir, PermissionsExt::from_mode(0o500)).unwrap()));
    assert!(signs_after(|state_dir| {
        std::fs::rename(state_dir, state_dir.with_file_name("moved")).unwrap();
        symlink("moved", state_dir).unwrap();
    }));
}

#[test]
fn reads_the_rows_of_earlier_releases() {
    assert_reads_released("journal", VERDICTS);
    assert_reads_released("journal", PROPOSALS);
    assert_reads_released("journal", MARKS);
}
