//! Tells why due occurrences did not execute: the chain was full, the machine was too slow, or the network lost them.
//!
//! Only the chain says what executed. The honest operators' own records give the cause of the rest, and an occurrence
//! without a cause is lost.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::Occurrence;
use ditto_workflow::history::{Event, Line};

use super::ledger::OccurrenceRecord;
use super::scrape::SlotCounts;
use crate::triggers::Pins;

/// Outcomes in a history that mean a lack of time: deferred, finished late, out of time, and a full sandbox queue.
const NO_TIME: [&str; 4] = ["put_off", "late", "timed_out", "busy"];
/// The outcome that means a lack of room in the chain's blocks.
const NO_ROOM: &str = "chain_full";
/// The outcome of a run that waits for an earlier operation of its workflow.
const IN_FLIGHT: &str = "under_way";
/// A quorum needs more than two thirds, so slow operators prevent it only if they are one in this many.
const BLOCKING: usize = 3;

/// Why an occurrence that did not execute is not lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    ChainFull,
    TooSlow,
}

/// What one operator could not do.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    no_room: BTreeSet<Occurrence>,
    /// Their operation, or one that they waited for, was in no block in time.
    not_included: BTreeSet<Occurrence>,
    no_time: BTreeSet<Occurrence>,
    missed: BTreeSet<Slot>,
}

impl Backlog {
    /// Reads the history below an operator's state directory. What cannot be read explains nothing.
    pub(crate) fn read(state_dir: &Path, schedule: SlotSchedule) -> Self {
        let mut backlog = Self::default();
        let entries = std::fs::read_dir(state_dir.join("history")).into_iter().flatten().flatten();
        let files = entries.filter_map(|entry| File::open(entry.path()).ok());
        for text in files.flat_map(|file| BufReader::new(file).lines().map_while(Result::ok)) {
            if let Ok(line) = serde_json::from_str(&text) {
                backlog.note(&line, schedule);
            }
        }
        backlog
    }

    fn note(&mut self, line: &Line, schedule: SlotSchedule) {
        if line.event == Event::Expired {
            self.not_included.insert(line.occurrence());
        }
        let (Event::Simulated { outcome, .. } | Event::Found { detail: outcome, .. }) = &line.event else { return };
        // When the slot ends while an operator still checks a trigger or fetches code, the trouble is named after that step.
        let ran_out = matches!(&line.event, Event::Found { finding, .. } if finding == "trouble")
            && line.at_ms / 1_000 >= schedule.start_seconds(line.attempt + 1);
        if outcome == NO_ROOM {
            self.no_room.insert(line.occurrence());
        } else if outcome == IN_FLIGHT {
            self.not_included.insert(line.occurrence());
        } else if ran_out || NO_TIME.contains(&outcome.as_str()) {
            self.no_time.insert(line.occurrence());
        }
    }

    /// An operation that no block included counts only if this operator found the chain full during the run.
    fn had_no_room(&self, occurrence: Occurrence) -> bool {
        self.no_room.contains(&occurrence) || (!self.no_room.is_empty() && self.not_included.contains(&occurrence))
    }

    /// Adds the slots for which its status shows no plan, and those that it skipped. A dead operator skips none, because
    /// it shows no later ones.
    pub(crate) fn note_missed(&mut self, slots: &BTreeMap<Slot, SlotCounts>) {
        let (Some(first), Some(last)) = (slots.keys().next(), slots.keys().next_back()) else { return };
        self.missed.extend((*first..=*last).filter(|slot| slots.get(slot).is_none_or(|counts| counts.missed)));
    }
}

/// The evidence of a run.
#[derive(Debug)]
pub(crate) struct Evidence {
    /// One for each honest operator.
    pub(crate) backlogs: Vec<Backlog>,
    /// Whether the chain or its endpoint had injected faults, which make operators late on any machine.
    pub(crate) has_chain_faults: bool,
    pub(crate) pins: Pins,
    /// When the workflows were published and the nodes ready, in Unix seconds. Earlier pins came too soon for this machine.
    pub(crate) ready_at: u64,
}

impl Evidence {
    /// `None` if the occurrence is lost, or if the chain has an outcome for it.
    pub(crate) fn cause(&self, occurrence: Occurrence, record: &OccurrenceRecord) -> Option<Cause> {
        if !record.executed.is_empty() || record.counted + record.failed + record.rejected > 0 {
            return None;
        }
        // Comes first, because operators also record a run without room as deferred.
        if self.backlogs.iter().any(|backlog| backlog.had_no_room(occurrence)) {
            return Some(Cause::ChainFull);
        }
        let was_slow = |one: &&Backlog| one.no_time.contains(&occurrence) || one.missed.contains(&occurrence.slot);
        let slow = self.backlogs.iter().filter(was_slow).count();
        let had_no_quorum = !self.has_chain_faults && slow > 0 && slow * BLOCKING >= self.backlogs.len();
        (had_no_quorum || self.pins.at(occurrence.slot) < self.ready_at).then_some(Cause::TooSlow)
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;
    use crate::observe::ledger::Execution;

    const PINS: Pins = Pins { schedule: SlotSchedule { genesis_seconds: 100, slot_seconds: 2 }, lag_seconds: 3 };
    const RUN: Occurrence = Occurrence { workflow: 1, slot: 10 };

    fn line(event: Event) -> Line {
        Line { at_ms: 0, workflow: RUN.workflow, slot: RUN.slot, attempt: RUN.slot, event }
    }

    fn simulated(outcome: &str) -> Event {
        Event::Simulated { outcome: outcome.into(), detail: String::new(), wall_ms: 0, reads: 0, memory_bytes: 0 }
    }

    fn trouble(detail: &str) -> Event {
        Event::Found { finding: "trouble".into(), detail: detail.into() }
    }

    /// Four operators, of which `count` recorded these events of [`RUN`].
    fn evidence(count: usize, events: &[Event]) -> Evidence {
        let mut backlogs: Vec<Backlog> = (0..4).map(|_| Backlog::default()).collect();
        for backlog in &mut backlogs[..count] {
            for event in events {
                backlog.note(&line(event.clone()), PINS.schedule);
            }
        }
        Evidence { backlogs, has_chain_faults: false, pins: PINS, ready_at: 0 }
    }

    fn cause(evidence: &Evidence) -> Option<Cause> {
        evidence.cause(RUN, &OccurrenceRecord::default())
    }

    #[test]
    fn the_machine_was_too_slow_if_a_quorum_had_no_time() {
        for event in [simulated("put_off"), simulated("timed_out"), trouble("late"), trouble("busy")] {
            let events = [event];
            assert_eq!(cause(&evidence(2, &events)), Some(Cause::TooSlow), "{events:?}");
            assert_eq!(cause(&evidence(1, &events)), None, "the other three are a quorum");
        }
    }

    #[test]
    fn other_trouble_is_a_lack_of_time_only_after_the_slots_end() {
        let at = |at_ms, event: Event| {
            let (line, mut evidence) = (Line { at_ms, ..line(event) }, evidence(0, &[]));
            evidence.backlogs.iter_mut().for_each(|backlog| backlog.note(&line, PINS.schedule));
            cause(&evidence)
        };
        assert_eq!((at(121_999, trouble("code")), at(122_000, trouble("code"))), (None, Some(Cause::TooSlow)));
        assert_eq!(at(122_000, Event::Found { finding: "nothing".into(), detail: String::new() }), None);
    }

    #[test]
    fn the_machine_is_not_blamed_for_a_faulty_chain() {
        assert_eq!(cause(&Evidence { has_chain_faults: true, ..evidence(4, &[trouble("late")]) }), None);
    }

    #[test]
    fn a_full_chain_is_not_a_slow_machine() {
        assert_eq!(cause(&evidence(4, &[simulated("chain_full"), trouble("put_off")])), Some(Cause::ChainFull));
    }

    #[test]
    fn an_operation_in_no_block_is_lost_unless_the_chain_was_full() {
        for event in [Event::Expired, trouble("under_way")] {
            let mut evidence = evidence(4, &[event]);
            assert_eq!(cause(&evidence), None);
            evidence.backlogs[0].no_room.insert(Occurrence { workflow: 2, ..RUN });
            assert_eq!(cause(&evidence), Some(Cause::ChainFull));
        }
    }

    #[test]
    fn a_run_without_a_cause_of_its_own_is_lost() {
        assert_eq!(cause(&evidence(0, &[])), None);
        assert_eq!(cause(&Evidence { backlogs: Vec::new(), ..evidence(0, &[]) }), None);
        assert_eq!(cause(&evidence(4, &[simulated("calls"), trouble("rpc"), Event::Expired])), None);
        let others = evidence(4, &[simulated("put_off"), simulated("chain_full")]);
        for occurrence in [Occurrence { workflow: 2, ..RUN }, Occurrence { slot: 11, ..RUN }] {
            assert_eq!(others.cause(occurrence, &OccurrenceRecord::default()), None);
        }
    }

    #[test]
    fn nothing_explains_an_outcome_on_the_chain() {
        let (slow, none) = (evidence(4, &[simulated("put_off")]), OccurrenceRecord::default);
        let executed = vec![Execution { transaction: B256::ZERO, seen_ms: 0, gas: 1 }];
        for record in [
            OccurrenceRecord { executed, ..none() },
            OccurrenceRecord { counted: 1, ..none() },
            OccurrenceRecord { failed: 1, ..none() },
            OccurrenceRecord { rejected: 1, ..none() },
        ] {
            assert_eq!(slow.cause(RUN, &record), None, "{record:?}");
        }
    }

    #[test]
    fn slots_are_missed_by_slow_operators_but_not_by_dead_ones() {
        let with = |slots: &[(Slot, bool)]| {
            let slots = slots.iter().map(|&(slot, missed)| (slot, SlotCounts { missed, ..SlotCounts::default() }));
            let (slots, mut evidence) = (slots.collect(), evidence(0, &[]));
            evidence.backlogs.iter_mut().for_each(|backlog| backlog.note_missed(&slots));
            cause(&evidence)
        };
        assert_eq!(with(&[(9, false), (10, true)]), Some(Cause::TooSlow));
        assert_eq!(with(&[(9, false), (11, false)]), Some(Cause::TooSlow));
        assert_eq!(with(&[(9, true), (10, false), (11, true)]), None);
        assert_eq!(with(&[(8, false), (9, false)]), None);
    }

    #[test]
    fn a_slot_that_was_pinned_before_the_publication_came_too_soon() {
        let ready_at = |ready_at| cause(&Evidence { ready_at, ..evidence(0, &[]) });
        assert_eq!((ready_at(117), ready_at(118)), (None, Some(Cause::TooSlow)));
    }

    #[test]
    fn a_history_is_read_up_to_its_unfinished_line() {
        let dir = tempfile::tempdir().unwrap();
        assert!(Backlog::read(dir.path(), PINS.schedule).no_time.is_empty());
        std::fs::create_dir(dir.path().join("history")).unwrap();
        let text = serde_json::to_string(&line(trouble("late"))).unwrap() + "\n{\"at_ms\":";
        std::fs::write(dir.path().join("history/1.jsonl"), text).unwrap();
        assert_eq!(Backlog::read(dir.path(), PINS.schedule).no_time, BTreeSet::from([RUN]));
    }
}
