#![allow(clippy::unwrap_used)]

use alloy::primitives::B256;
use ditto_protocol::task::Occurrence;

use super::trace::is_ended;
use super::*;

fn due(pin: u64) -> Event {
    Event::Due { pin, code: B256::repeat_byte(7) }
}

fn line(at_ms: u64, workflow: u64, slot: u64) -> Line {
    Line { at_ms, workflow, slot, attempt: slot, event: due(at_ms) }
}

fn in_dir(dir: &Path, max_bytes: u64) -> Files {
    fs::create_dir_all(directory(dir)).unwrap();
    Files { dir: directory(dir), file: None, written: 0, max_bytes }
}

/// Waits for the writer's thread.
#[track_caller]
fn wait_until(holds: impl Fn() -> bool) {
    let limit = std::time::Instant::now() + ditto_fixtures::PATIENCE;
    while !holds() {
        assert!(std::time::Instant::now() < limit, "the condition never holds");
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn recorded_events_are_found_after_the_last_handle_is_dropped() {
    let dir = tempfile::tempdir().unwrap();
    let history = History::start(dir.path(), HistoryConfig::default()).unwrap();
    for slot in [10, 11] {
        history.record(Occurrence { workflow: 3, slot }, slot, || due(slot));
    }
    history.record(Occurrence { workflow: 3, slot: 10 }, 12, || due(12));
    history.record(Occurrence { workflow: 4, slot: 12 }, 12, || due(12));
    drop(history);
    let found = |slot| trace(dir.path(), 3, slot).unwrap().iter().map(|line| line.attempt).collect::<Vec<_>>();
    // The writer ends by itself, some time later.
    wait_until(|| found(Some(10)).len() == 2);
    assert_eq!(found(Some(10)), [10, 12]);
    assert_eq!(found(None), [11], "without a slot, the latest occurrence is shown");
    assert!(found(Some(13)).is_empty());
}

#[test]
fn recorded_hashes_are_queued_for_the_chain_search() {
    let (dir, open) = (tempfile::tempdir().unwrap(), OpenSlots::default());
    let (lines, queue) = bounded(1);
    lines.send(line(5, 1, 9)).unwrap();
    drop(lines);
    write(&queue, &mut in_dir(dir.path(), 1 << 20), &open);
    assert_eq!(open.take(|_| true).into_keys().collect::<Vec<_>>(), [9]);
}

#[test]
fn a_recorded_outcome_needs_no_chain_search() {
    let (operation, transaction, block) = (B256::repeat_byte(1), B256::repeat_byte(2), 7);
    let reason = "policy".to_owned();
    for end in [
        Event::Executed { operation, block, transaction },
        Event::Reverted { operation, reason: reason.clone(), block, transaction },
        Event::Rejected { operation, reason, block, transaction },
        Event::Expired,
    ] {
        let certified = Event::Certified { proposal: operation, index: 0, signers: 3, block, transaction };
        let mut lines = vec![line(5, 1, 9), Line { event: certified, ..line(6, 1, 9) }];
        assert!(!is_ended(&lines));
        lines.push(Line { event: end, ..line(6, 1, 9) });
        assert!(is_ended(&lines));
        let written = serde_json::to_vec(&lines).unwrap();
        assert_eq!(serde_json::from_slice::<Vec<Line>>(&written).unwrap(), lines);
        lines.push(Line { attempt: 14, ..line(7, 1, 9) });
        assert!(!is_ended(&lines), "the task will be tried again");
    }
}

#[test]
fn the_size_is_bounded_and_the_newest_lines_stay() {
    let dir = tempfile::tempdir().unwrap();
    let max_bytes = 16_384;
    let mut writing = in_dir(dir.path(), max_bytes);
    for slot in 0..1_000 {
        writing.append(&line(1_000 + slot, 1, slot)).unwrap();
    }
    writing.flush().unwrap();
    let kept: u64 = files(&directory(dir.path())).unwrap().iter().map(|path| fs::metadata(path).unwrap().len()).sum();
    assert!(kept <= max_bytes && kept > max_bytes / 2, "{kept}");
    assert_eq!(trace(dir.path(), 1, None).unwrap()[0].slot, 999);
    assert!(trace(dir.path(), 1, Some(0)).unwrap().is_empty());
}

#[test]
fn torn_and_foreign_lines_are_skipped() {
    let dir = tempfile::tempdir().unwrap();
    let mut writing = in_dir(dir.path(), 1 << 20);
    writing.append(&line(5, 1, 9)).unwrap();
    writing.flush().unwrap();
    let path = files(&directory(dir.path())).unwrap().remove(0);
    let mut bytes = fs::read(&path).unwrap();
    let whole = bytes.clone();
    bytes.extend_from_slice(b"\xff\xfe not json\n{}\n[[[[\n");
    bytes.extend(std::iter::repeat_n(b'x', 200_000));
    bytes.push(b'\n');
    bytes.extend_from_slice(&whole);
    bytes.extend_from_slice(&whole[..whole.len() / 2]);
    fs::write(&path, bytes).unwrap();
    assert_eq!(trace(dir.path(), 1, Some(9)).unwrap().len(), 2);
}

#[test_fork::test]
fn write_failures_are_counted_and_not_fatal() {
    let dropped = || ditto_telemetry::measured("ditto_operator_history_dropped_total", &[]);
    let before = dropped();
    let dir = tempfile::tempdir().unwrap();
    let history = History::start(dir.path(), HistoryConfig::default()).unwrap();
    fs::remove_dir(directory(dir.path())).unwrap();
    fs::write(directory(dir.path()), b"in the way").unwrap();
    history.record(Occurrence { workflow: 3, slot: 10 }, 10, || due(10));
    wait_until(|| dropped() > before);
}
