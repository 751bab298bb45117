//! This operator's local records of serial workflows, which have one operation in flight at a time.
//!
//! The chain executes only one of several operations for the same state, because they share a nonce. These records
//! avoid useless work, and prevent late retries of due times at which there was nothing to do:
//!
//! - **in flight**: the slot of the last proposed operation that this operator found correct. It leaves the workflow
//!   out of its own list until a pin should show that operation. An overloaded operator plans a slot before the
//!   previous one's last proposals, so every run that it began there counts as in flight. This record never keeps the
//!   operator from running a proposed task.
//! - **no operation**: the last due time at which there was nothing to do. It is stored on disk, so
//!   that after a restart "at noon, if the price is below 100" does not execute at one o'clock. With `overlap`,
//!   each such occurrence is stored while it could be retried.
//!
//! An operator that was offline has no such record and follows the majority. If there was nothing to do, more than
//! a third of the power knows that and prevents a quorum for a late operation; if only the quorum was missing, no
//! operator objects to a retry.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::ops::Range;
use std::path::Path;

use ditto_daemon::store::{
    ReadableTable, Store, StoreError, StoreIdentity, TableDefinition, Writer, WriterConfig, redb,
};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Task, WorkflowId};
use parking_lot::Mutex;

use super::delay::OPEN_SLOTS;
use super::unexecuted::{SlotView, Unexecuted};

/// Workflow -> the slot of the last due time at which there was nothing to do.
const NOTHING: TableDefinition<'static, u64, u64> = TableDefinition::new("nothing");
/// The slots and workflows of recent occurrences with `overlap` at which there was nothing to do.
const OCCURRENCES: TableDefinition<'static, (u64, u64), ()> = TableDefinition::new("occurrences");
/// The file name in the state directory.
const FILE: &str = "moments.redb";
const SCHEMA: u32 = 1;
/// Slots for which an occurrence without result is remembered, for workflows with several operations in flight:
/// longer than any occurrence is carried over.
const RETENTION_SLOTS: Slot = 512;
/// An operation usually shows at a pin within this many slots after its own.
const RECENT_SLOTS: Slot = 3;
/// Slots for which a record can be undone, because a reorganisation may replace their pins.
pub(crate) const REPLACEABLE_SLOTS: Slot = 64;

/// This operator's local records of workflows.
#[derive(Default)]
pub struct InFlight {
    records: Mutex<Records>,
    writer: Option<Writer>,
    pub(crate) unexecuted: Unexecuted,
}

#[derive(Default)]
struct Records {
    in_flight: HashMap<WorkflowId, PendingOperations>,
    /// The last slot in which a workflow's run began, unless the chain shows its operation.
    begun: HashMap<WorkflowId, Slot>,
    /// The last slot that had more work than time.
    late: Option<Slot>,
    /// The last due time at which a workflow had nothing to do.
    last_empty: HashMap<WorkflowId, Slot>,
    /// The recent changes of `last_empty`, in order: the slot at whose pin each was made, the workflow, and its
    /// previous record.
    undo: VecDeque<(Slot, WorkflowId, Slot)>,
    /// Changes that are not on the disk yet.
    unsaved: HashMap<WorkflowId, Slot>,
    /// Occurrences without result, by slot, of workflows with several operations in flight.
    occurrences: BTreeSet<(Slot, WorkflowId)>,
    unsaved_occurrences: BTreeSet<(Slot, WorkflowId)>,
}

/// A workflow's correct operations in proposals, since the chain last showed one. All have the same nonce.
#[derive(Clone, Copy)]
struct PendingOperations {
    first: Slot,
    last: Slot,
    /// A block of this Unix time should show the last one.
    expected_by: u64,
}

impl InFlight {
    /// Opens the file in this state directory.
    ///
    /// # Errors
    /// When the file cannot be read, or belongs to another operator.
    pub fn open(state_dir: &Path, network: &str, key: &str) -> Result<Self, StoreError> {
        let identity =
            StoreIdentity { network: network.to_owned(), key: key.to_owned(), kind: "moments".into(), schema: SCHEMA };
        let path = state_dir.join(FILE);
        // A disk failure does not stop the operator, so the store must recover by itself when the disk works again.
        let open = move || Store::open(&path, &identity);
        let writer = Writer::reopening("moments", &WriterConfig::default(), open)?;
        let last_empty = writer.store().read(|tx| match tx.open_table(NOTHING) {
            Ok(table) => {
                let entries = table.iter()?.map(|entry| entry.map(|(id, slot)| (id.value(), slot.value())));
                Ok(entries.collect::<Result<HashMap<_, _>, _>>()?)
            }
            Err(redb::TableError::TableDoesNotExist(_)) => Ok(HashMap::new()),
            Err(error) => Err(error.into()),
        });
        let occurrences = writer.store().read(|tx| match tx.open_table(OCCURRENCES) {
            Ok(table) => Ok(table.iter()?.map(|entry| entry.map(|(key, _)| key.value())).collect::<Result<_, _>>()?),
            Err(redb::TableError::TableDoesNotExist(_)) => Ok(BTreeSet::new()),
            Err(error) => Err(error.into()),
        });
        let records = Records { last_empty: last_empty?, occurrences: occurrences?, ..Records::default() };
        Ok(Self { records: Mutex::new(records), writer: Some(writer), unexecuted: Unexecuted::default() })
    }

    /// Starts with an empty file, and renames the old one.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub fn recreate(state_dir: &Path, network: &str, key: &str) -> Result<Self, StoreError> {
        let path = state_dir.join(FILE);
        // If it cannot be renamed, opening reports the error again.
        drop(std::fs::rename(&path, state_dir.join(format!("{FILE}.damaged"))));
        Self::open(state_dir, network, key)
    }

    /// Records that this operator approved an operation of a workflow in a slot.
    #[cfg(test)]
    pub(crate) fn approved(&self, workflow: WorkflowId, slot: Slot) {
        self.expect(workflow, slot, u64::MAX);
    }

    /// Compares this operator's `own` result with its occurrence's proposed operation, if there is one. The wait for a
    /// correct operation begins here, because the vote on its batch may come after the next plan.
    pub(crate) fn verify(&self, occurrence: Occurrence, own: Option<&Task>, view: &SlotView) {
        if self.unexecuted.verify(occurrence, view.slot, own) {
            self.expect(occurrence.workflow, view.slot, view.expected_by);
        }
    }

    /// Records a task that this operator approves. [`Self::verify`] misses it if another performer proposed other calls first.
    pub(crate) fn approve(&self, task: &Task, view: &SlotView) {
        self.unexecuted.approved(task, view);
        self.expect(task.occurrence.workflow, view.slot, view.expected_by);
    }

    /// Records a correct operation in a slot's proposal, which a block of the Unix time `expected_by` should show.
    pub(crate) fn expect(&self, workflow: WorkflowId, slot: Slot, expected_by: u64) {
        let mut records = self.records();
        let record =
            records.in_flight.entry(workflow).or_insert(PendingOperations { first: slot, last: slot, expected_by });
        record.first = record.first.min(slot);
        if slot > record.last {
            record.last = slot;
            record.expected_by = expected_by;
        }
    }

    /// Whether an operation of one of these slots may still be on its way at a pin of this Unix time.
    pub(crate) fn is_awaited(&self, workflow: WorkflowId, slots: Range<Slot>, pin_time: u64) -> bool {
        let record = self.records().in_flight.get(&workflow).copied();
        record.is_some_and(|record| slots.contains(&record.last) && pin_time < record.expected_by)
    }

    /// Records that a workflow's run of a slot began.
    pub(crate) fn began(&self, workflow: WorkflowId, slot: Slot) {
        let mut records = self.records();
        let last = records.begun.entry(workflow).or_default();
        *last = newer(*last, slot);
    }

    /// Records that a slot had more work than time. Its last operations are then proposed after the next plan.
    pub(crate) fn lacked_time(&self, slot: Slot) {
        let mut records = self.records();
        records.late = Some(records.late.map_or(slot, |last| newer(last, slot)));
    }

    /// Whether the previous slot lacked time, and began a run of a workflow that the chain does not show yet.
    pub(crate) fn was_just_attempted(&self, workflow: WorkflowId, slot: Slot) -> bool {
        let records = self.records();
        records.begun.get(&workflow).is_some_and(|begun| begun + 1 == slot && records.late >= Some(*begun))
    }

    /// Whether a workflow's check in a slot will probably find an operation that is in flight, or has just executed.
    pub(crate) fn is_recent(&self, workflow: WorkflowId, slot: Slot) -> bool {
        self.last_approved(workflow).is_some_and(|last| slot <= last + RECENT_SLOTS)
            || self.was_just_attempted(workflow, slot)
    }

    /// The slot of a workflow's last correct operation in a proposal, unless the chain shows one with its nonce.
    pub(crate) fn last_approved(&self, workflow: WorkflowId) -> Option<Slot> {
        self.records().in_flight.get(&workflow).map(|record| record.last)
    }

    /// Records the slot of a workflow's operation that the chain shows.
    pub(crate) fn executed(&self, workflow: WorkflowId, slot: Option<Slot>) {
        let mut records = self.records();
        if records.in_flight.get(&workflow).is_some_and(|record| slot >= Some(record.first)) {
            records.in_flight.remove(&workflow);
        }
        if records.begun.get(&workflow).is_some_and(|begun| slot >= Some(*begun)) {
            records.begun.remove(&workflow);
        }
    }

    /// The slot of the first operation with the same nonce as the [last one](Self::last_approved).
    pub(crate) fn first_approved(&self, workflow: WorkflowId) -> Option<Slot> {
        self.records().in_flight.get(&workflow).map(|record| record.first)
    }

    /// Whether an operation was approved more than `patience` slots before `slot`, and none is known to have executed since.
    pub(crate) fn has_unexecuted(&self, workflow: WorkflowId, slot: Slot, patience: u64) -> bool {
        self.first_approved(workflow).is_some_and(|approved| approved.saturating_add(patience) < slot)
    }

    /// Records that there was nothing to do for a workflow at a due time.
    pub fn record_empty_run(&self, workflow: WorkflowId, due_slot: Slot) {
        let records = &mut *self.records();
        let last = records.last_empty.entry(workflow).or_default();
        if due_slot > *last {
            *last = due_slot;
            if self.writer.is_some() {
                records.unsaved.insert(workflow, due_slot);
            }
        }
    }

    /// As [`Self::record_empty_run`], for a finding at the pin of `slot`, which a reorganisation can undo.
    pub(crate) fn close(&self, workflow: WorkflowId, due_slot: Slot, slot: Slot) {
        {
            let records = &mut *self.records();
            let before = records.last_empty.get(&workflow).copied().unwrap_or_default();
            let expired = records.undo.partition_point(|(changed_in, ..)| changed_in + REPLACEABLE_SLOTS < slot);
            records.undo.drain(..expired);
            if due_slot > before {
                records.undo.push_back((slot, workflow, before));
            }
        }
        self.record_empty_run(workflow, due_slot);
    }

    /// Undoes the records of the slots from `first` on, whose pins were replaced. Returns the workflows that had some.
    pub(crate) fn forget_from(&self, first: Slot) -> Vec<WorkflowId> {
        self.unexecuted.forget_from(first);
        let records = &mut *self.records();
        let mut undone = Vec::new();
        for &(_, workflow, before) in records.undo.iter().rev().filter(|(slot, ..)| *slot >= first) {
            records.last_empty.insert(workflow, before);
            if self.writer.is_some() {
                records.unsaved.insert(workflow, before);
            }
            undone.push(workflow);
        }
        records.undo.retain(|(slot, ..)| *slot < first);
        undone.extend(records.in_flight.extract_if(|_, record| record.first >= first).map(|(workflow, _)| workflow));
        undone.extend(records.occurrences.split_off(&(first, 0)).into_iter().map(|(_, workflow)| workflow));
        records.unsaved_occurrences.retain(|(slot, _)| *slot < first);
        undone
    }

    /// Whether there was nothing to do at this due time, or at a later one.
    pub(crate) fn had_nothing_to_do(&self, workflow: WorkflowId, due_slot: Slot) -> bool {
        self.last_empty(workflow) >= Some(due_slot)
    }

    /// The last due time at which a workflow had nothing to do.
    pub(crate) fn last_empty(&self, workflow: WorkflowId) -> Option<Slot> {
        self.records().last_empty.get(&workflow).copied()
    }

    /// Records an occurrence without result, of a workflow with several operations in flight.
    pub fn record_empty_occurrence(&self, occurrence: Occurrence) {
        let records = &mut *self.records();
        let oldest = occurrence.slot.saturating_sub(RETENTION_SLOTS);
        for occurrences in [&mut records.occurrences, &mut records.unsaved_occurrences] {
            occurrences.insert((occurrence.slot, occurrence.workflow));
            *occurrences = occurrences.split_off(&(oldest, 0));
        }
    }

    /// Whether an occurrence had no result.
    pub(crate) fn occurrence_is_over(&self, occurrence: Occurrence) -> bool {
        self.records().occurrences.contains(&(occurrence.slot, occurrence.workflow))
    }

    /// Saves the changes. A failed save is retried with the next change; until then, a restart would lose them.
    pub async fn save(&self) {
        let Some(writer) = &self.writer else { return };
        let changes = std::mem::take(&mut self.records().unsaved);
        let occurrences = std::mem::take(&mut self.records().unsaved_occurrences);
        if changes.is_empty() && occurrences.is_empty() {
            return;
        }
        let entries: Vec<(WorkflowId, Slot)> = changes.iter().map(|(workflow, slot)| (*workflow, *slot)).collect();
        let keys = occurrences.clone();
        let written = writer.write(move |tx| {
            let mut table = tx.open_table(NOTHING)?;
            for (workflow, slot) in &entries {
                table.insert(*workflow, *slot)?;
            }
            if let Some((newest, _)) = keys.last() {
                let mut table = tx.open_table(OCCURRENCES)?;
                table.retain_in(..(newest.saturating_sub(RETENTION_SLOTS), 0), |_, ()| false)?;
                for occurrence in &keys {
                    table.insert(occurrence, ())?;
                }
            }
            Ok(())
        });
        if let Err(error) = written.await {
            tracing::warn!(%error, "cannot save the due times that produced no operation");
            let mut records = self.records();
            records.unsaved_occurrences.extend(occurrences);
            for (workflow, slot) in changes {
                records.unsaved.entry(workflow).or_insert(slot);
            }
        }
    }

    fn records(&self) -> parking_lot::MutexGuard<'_, Records> {
        self.records.lock()
    }
}

/// The later of two slots whose work overlaps. A much earlier `new` one means that the clock was set back.
fn newer(recorded: Slot, new: Slot) -> Slot {
    if (new..new + OPEN_SLOTS as Slot).contains(&recorded) { recorded } else { new }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;

    #[test]
    fn an_approval_stays_unexecuted_until_the_chain_shows_a_later_operation() {
        let in_flight = InFlight::default();
        in_flight.approved(7, 20);
        assert_eq!([20, 21].map(|slot| in_flight.has_unexecuted(7, slot, 0)), [false, true]);
        assert_eq!([25, 26].map(|slot| in_flight.has_unexecuted(7, slot, 5)), [false, true]);
        in_flight.executed(7, Some(19));
        assert!(in_flight.has_unexecuted(7, 999, 5));
        in_flight.executed(7, Some(20));
        assert!(!in_flight.has_unexecuted(7, 999, 0) && !in_flight.has_unexecuted(8, 999, 0));
    }

    #[tokio::test]
    async fn due_times_without_an_operation_survive_a_restart() {
        let state = tempfile::tempdir().unwrap();
        let open = || InFlight::open(state.path(), "test/eip155:1", "key").unwrap();
        let in_flight = open();
        in_flight.record_empty_run(7, 100);
        in_flight.record_empty_run(7, 90);
        in_flight.save().await;
        in_flight.record_empty_run(8, 100);
        drop(in_flight);
        let in_flight = open();
        assert!(
            in_flight.had_nothing_to_do(7, 100)
                && in_flight.had_nothing_to_do(7, 90)
                && !in_flight.had_nothing_to_do(7, 101)
        );
        assert!(!in_flight.had_nothing_to_do(8, 100), "a crash may lose the last slot");
    }

    #[test]
    fn records_end_with_the_pins_that_they_rest_on() {
        let in_flight = InFlight::default();
        in_flight.close(7, 90, 90);
        in_flight.close(7, 100, 100);
        in_flight.close(8, 95, 100);
        in_flight.close(9, 99, 99);
        in_flight.approved(6, 100);
        assert_eq!(in_flight.forget_from(100), [8, 7, 6]);
        assert!(in_flight.had_nothing_to_do(7, 90) && in_flight.had_nothing_to_do(9, 99));
        assert!(
            !in_flight.had_nothing_to_do(7, 100)
                && !in_flight.had_nothing_to_do(8, 95)
                && in_flight.last_approved(6).is_none()
        );
    }

    #[test]
    fn operations_with_one_nonce_end_when_the_chain_shows_any_of_them() {
        let in_flight = InFlight::default();
        in_flight.approved(7, 20);
        in_flight.approved(7, 22);
        let after = |executed| {
            in_flight.executed(7, executed);
            in_flight.last_approved(7)
        };
        assert_eq!([None, Some(19), Some(20)].map(after), [Some(22), Some(22), None]);
        in_flight.approved(7, 23);
        assert_eq!(after(Some(20)), Some(23));
    }

    #[test]
    fn an_operation_is_awaited_until_a_pin_should_show_it() {
        let in_flight = InFlight::default();
        in_flight.expect(7, 20, 260);
        assert_eq!([259, 260].map(|pin_time| in_flight.is_awaited(7, 17..21, pin_time)), [true, false]);
        assert!(!in_flight.is_awaited(7, 21..25, 259), "it belongs to an earlier run");
        in_flight.expect(7, 22, 284);
        in_flight.expect(7, 21, 272);
        assert!(in_flight.is_awaited(7, 19..23, 283));
    }

    #[test]
    fn an_attempt_under_overload_counts_in_the_next_slot_only() {
        let in_flight = InFlight::default();
        in_flight.began(7, 20);
        assert!(!in_flight.was_just_attempted(7, 21));
        in_flight.lacked_time(20);
        in_flight.began(8, 20);
        in_flight.executed(7, Some(17));
        assert_eq!([7, 8, 9].map(|workflow| in_flight.was_just_attempted(workflow, 21)), [true, true, false]);
        in_flight.executed(8, Some(20));
        assert!(!in_flight.was_just_attempted(8, 21) && !in_flight.was_just_attempted(7, 22));
    }

    #[test]
    fn a_damaged_file_is_renamed() {
        let state = tempfile::tempdir().unwrap();
        std::fs::write(state.path().join(FILE), "not a database").unwrap();
        assert!(InFlight::open(state.path(), "test/eip155:1", "key").is_err());
        InFlight::recreate(state.path(), "test/eip155:1", "key").unwrap().record_empty_run(1, 1);
        assert!(state.path().join("moments.redb.damaged").exists());
    }

    #[tokio::test]
    async fn empty_occurrences_survive_a_restart_until_they_are_too_old_to_be_carried_over() {
        let state = tempfile::tempdir().unwrap();
        let open = || InFlight::open(state.path(), "test/eip155:1", "key").unwrap();
        let at = |slot| Occurrence { workflow: 3, slot };
        let over = |in_flight: &InFlight| [10, 11, 12].map(|slot| in_flight.occurrence_is_over(at(slot)));
        for (slots, expected) in [([12, 10], [true, false, true]), ([11 + RETENTION_SLOTS; 2], [false, false, true])] {
            let in_flight = open();
            for slot in slots {
                in_flight.record_empty_occurrence(at(slot));
            }
            in_flight.save().await;
            assert_eq!(over(&in_flight), expected);
            drop(in_flight);
            assert_eq!(over(&open()), expected);
        }
    }

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("moments", NOTHING);
        assert_reads_released("moments", OCCURRENCES);
    }
}
