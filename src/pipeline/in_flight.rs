//! This operator's local records of serial workflows, which have one operation in flight at a time.
//!
//! The chain executes only one of several operations for the same state, because they share a nonce. These records
//! avoid useless work, and prevent late retries of due times at which there was nothing to do:
//!
//! - **in flight**: the slot of the last operation that this operator approved. Until its validity is over, or the
//!   chain shows its outcome, the chain would refuse another one. An overloaded operator plans a slot before it has
//!   approved anything in the previous one, so every workflow that it attempted there counts as in flight.
//! - **no operation**: the last due time of a schedule at which there was nothing to do. It is stored on disk, so
//!   that after a restart "at noon, if the price is below 100" does not execute at one o'clock. With `overlap`,
//!   each such occurrence is stored while it could be retried.
//!
//! An operator that was offline has no such record and follows the majority. If there was nothing to do, more than
//! a third of the power knows that and prevents a quorum for a late operation; if only the quorum was missing, no
//! operator objects to a retry.

use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};
use std::path::Path;

use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_runtime::store::{
    ReadableTable, Store, StoreError, StoreIdentity, TableDefinition, Writer, WriterConfig, redb,
};
use parking_lot::Mutex;

use super::unexecuted::Unexecuted;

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
pub(super) const REPLACEABLE_SLOTS: Slot = 64;

/// This operator's local records of workflows.
#[derive(Default)]
pub struct InFlight {
    known: Mutex<Records>,
    writer: Option<Writer>,
    pub(super) unexecuted: Unexecuted,
}

#[derive(Default)]
struct Records {
    /// The first and last slot with an approved operation since the chain last showed one. All have the same nonce.
    under_way: HashMap<WorkflowId, (Slot, Slot)>,
    /// The last slot in which a workflow had an operation here, unless one was approved since.
    unproposed: HashMap<WorkflowId, Slot>,
    /// The last overloaded slot, and the workflows that were attempted in it.
    attempted: (Slot, HashSet<WorkflowId>),
    nothing: HashMap<WorkflowId, Slot>,
    /// The recent changes of `nothing`, in order: the slot whose pin they rest on, the workflow, and its record before.
    undo: VecDeque<(Slot, WorkflowId, Slot)>,
    /// Changes that are not on the disk yet.
    unsaved: HashMap<WorkflowId, Slot>,
    /// Occurrences without result, by slot, of workflows with several operations in flight.
    occurrences: BTreeSet<(Slot, WorkflowId)>,
    unsaved_occurrences: BTreeSet<(Slot, WorkflowId)>,
}

impl InFlight {
    /// Opens the file in this state directory.
    ///
    /// # Errors
    /// When the file cannot be read, or belongs to another operator.
    pub fn open(state_dir: &Path, network: &str, key: &str) -> Result<Self, StoreError> {
        let (network, key) = (network.to_owned(), key.to_owned());
        let identity = StoreIdentity { network, key, kind: "moments".into(), schema: SCHEMA };
        let path = state_dir.join(FILE);
        // A disk failure does not stop the operator, so the store must recover by itself when the disk works again.
        let open = move || Store::open(&path, &identity);
        let writer = Writer::reopening("moments", &WriterConfig::default(), open)?;
        let nothing = writer.store().read(|tx| match tx.open_table(NOTHING) {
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
        let known = Records { nothing: nothing?, occurrences: occurrences?, ..Records::default() };
        Ok(Self { known: Mutex::new(known), writer: Some(writer), unexecuted: Unexecuted::default() })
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
    pub fn approved(&self, workflow: WorkflowId, slot: Slot) {
        let mut known = self.known();
        known.unproposed.remove(&workflow);
        let (first, last) = known.under_way.entry(workflow).or_insert((slot, slot));
        (*first, *last) = (slot.min(*first), slot.max(*last));
    }

    /// Records that a workflow had an operation in a slot. Returns whether none has been approved since.
    pub(super) fn built(&self, workflow: WorkflowId, slot: Slot) -> bool {
        let mut known = self.known();
        let is_unproposed = known.under_way.get(&workflow).is_none_or(|(_, approved)| *approved < slot);
        known.unproposed.extend(is_unproposed.then_some((workflow, slot)));
        is_unproposed
    }

    /// Whether a workflow had an operation in slot `since` or later, which no performer proposed.
    pub(super) fn is_unproposed(&self, workflow: WorkflowId, since: Slot) -> bool {
        self.known().unproposed.get(&workflow).is_some_and(|built| *built >= since)
    }

    /// Records the workflows that this operator attempts in an overloaded slot.
    pub fn attempts(&self, slot: Slot, workflows: impl IntoIterator<Item = WorkflowId>) {
        let attempted = &mut self.known().attempted;
        // A late result of an earlier slot.
        if (slot + 1..slot + super::delay::OPEN_SLOTS as Slot).contains(&attempted.0) {
            return;
        }
        if attempted.0 != slot {
            *attempted = (slot, HashSet::new());
        }
        attempted.1.extend(workflows);
    }

    /// Whether this slot or a later one was overloaded.
    pub(super) fn was_overloaded(&self, since: Slot) -> bool {
        let (slot, attempted) = &self.known().attempted;
        *slot >= since && !attempted.is_empty()
    }

    /// Whether the previous slot was overloaded and attempted a workflow. `executed` is the slot of the workflow's last
    /// operation that the chain shows.
    pub(super) fn was_just_attempted(&self, workflow: WorkflowId, slot: Slot, executed: Option<Slot>) -> bool {
        let (before, attempted) = &self.known().attempted;
        before + 1 == slot && executed < Some(*before) && attempted.contains(&workflow)
    }

    /// Whether a workflow's check in a slot will probably find an operation that is in flight, or has just executed.
    pub(super) fn is_recent(&self, workflow: WorkflowId, slot: Slot) -> bool {
        let is_approved = self.known().under_way.get(&workflow).is_some_and(|(_, last)| slot <= last + RECENT_SLOTS);
        is_approved || self.was_just_attempted(workflow, slot, None)
    }

    /// The slot of a workflow's last approved operation, unless the chain shows one with its nonce.
    pub(super) fn last_approved(&self, workflow: WorkflowId, executed: Option<Slot>) -> Option<Slot> {
        self.executed(workflow, executed);
        self.known().under_way.get(&workflow).map(|(_, last)| *last)
    }

    /// Records the slot of a workflow's operation that the chain shows.
    pub(super) fn executed(&self, workflow: WorkflowId, slot: Option<Slot>) {
        let under_way = &mut self.known().under_way;
        if under_way.get(&workflow).is_some_and(|(first, _)| slot >= Some(*first)) {
            under_way.remove(&workflow);
        }
    }

    /// The slot of the first approved operation with the same nonce as the [last one](Self::last_approved).
    pub(super) fn first_approved(&self, workflow: WorkflowId) -> Option<Slot> {
        self.known().under_way.get(&workflow).map(|(first, _)| *first)
    }

    /// Whether an operation was approved more than `patience` slots before `slot`, and none is known to have executed since.
    pub(super) fn has_unexecuted(&self, workflow: WorkflowId, slot: Slot, patience: u64) -> bool {
        self.first_approved(workflow).is_some_and(|approved| approved.saturating_add(patience) < slot)
    }

    /// Records that there was nothing to do for a workflow at a due time.
    pub fn record_empty_run(&self, workflow: WorkflowId, due_slot: Slot) {
        let known = &mut *self.known();
        let last = known.nothing.entry(workflow).or_default();
        if due_slot > *last {
            *last = due_slot;
            if self.writer.is_some() {
                known.unsaved.insert(workflow, due_slot);
            }
        }
    }

    /// As [`Self::record_empty_run`], for a finding at the pin of `slot`.
    pub(super) fn close(&self, workflow: WorkflowId, due_slot: Slot, slot: Slot) {
        {
            let known = &mut *self.known();
            let before = known.nothing.get(&workflow).copied().unwrap_or_default();
            let old = known.undo.partition_point(|(of, ..)| of + REPLACEABLE_SLOTS < slot);
            known.undo.drain(..old);
            known.undo.extend((due_slot > before).then_some((slot, workflow, before)));
        }
        self.record_empty_run(workflow, due_slot);
    }

    /// Undoes the records of the slots from `first` on, whose pins were replaced. Returns the workflows that had some.
    pub(super) fn forget_from(&self, first: Slot) -> Vec<WorkflowId> {
        self.unexecuted.forget_from(first);
        let known = &mut *self.known();
        let mut undone = Vec::new();
        for &(_, workflow, before) in known.undo.iter().rev().filter(|(slot, ..)| *slot >= first) {
            known.nothing.insert(workflow, before);
            known.unsaved.extend(self.writer.is_some().then_some((workflow, before)));
            undone.push(workflow);
        }
        known.undo.retain(|(slot, ..)| *slot < first);
        undone.extend(known.under_way.extract_if(|_, (approved, _)| *approved >= first).map(|(workflow, _)| workflow));
        undone.extend(known.occurrences.split_off(&(first, 0)).into_iter().map(|(_, workflow)| workflow));
        known.unsaved_occurrences.retain(|(slot, _)| *slot < first);
        undone
    }

    /// Whether there was nothing to do at this due time, or at a later one.
    pub(super) fn is_over(&self, workflow: WorkflowId, due_slot: Slot) -> bool {
        self.known().nothing.get(&workflow).is_some_and(|last| *last >= due_slot)
    }

    /// Records an occurrence without result, of a workflow with several operations in flight.
    pub fn record_empty_occurrence(&self, occurrence: Occurrence) {
        let known = &mut *self.known();
        let oldest = occurrence.slot.saturating_sub(RETENTION_SLOTS);
        for occurrences in [&mut known.occurrences, &mut known.unsaved_occurrences] {
            occurrences.insert((occurrence.slot, occurrence.workflow));
            *occurrences = occurrences.split_off(&(oldest, 0));
        }
    }

    /// Whether an occurrence had no result.
    pub(super) fn occurrence_is_over(&self, occurrence: Occurrence) -> bool {
        self.known().occurrences.contains(&(occurrence.slot, occurrence.workflow))
    }

    /// Saves the changes. A failed save is retried with the next change; until then, a restart would lose them.
    pub async fn save(&self) {
        let Some(writer) = &self.writer else { return };
        let changes = std::mem::take(&mut self.known().unsaved);
        let occurrences = std::mem::take(&mut self.known().unsaved_occurrences);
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
            let mut known = self.known();
            known.unsaved_occurrences.extend(occurrences);
            for (workflow, slot) in changes {
                known.unsaved.entry(workflow).or_insert(slot);
            }
        }
    }

    fn known(&self) -> parking_lot::MutexGuard<'_, Records> {
        self.known.lock()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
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
        assert!(in_flight.is_over(7, 100) && in_flight.is_over(7, 90) && !in_flight.is_over(7, 101));
        assert!(!in_flight.is_over(8, 100), "a crash may lose the last slot");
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
        assert!(in_flight.is_over(7, 90) && in_flight.is_over(9, 99));
        assert!(!in_flight.is_over(7, 100) && !in_flight.is_over(8, 95) && in_flight.last_approved(6, None).is_none());
    }

    #[test]
    fn operations_with_one_nonce_end_when_the_chain_shows_any_of_them() {
        let in_flight = InFlight::default();
        in_flight.approved(7, 20);
        in_flight.approved(7, 22);
        assert_eq!([None, Some(19)].map(|executed| in_flight.last_approved(7, executed)), [Some(22); 2]);
        assert_eq!(in_flight.last_approved(7, Some(20)), None);
        in_flight.approved(7, 23);
        assert_eq!(in_flight.last_approved(7, Some(20)), Some(23));
    }

    #[test]
    fn an_attempt_under_overload_counts_in_the_next_slot_only() {
        let in_flight = InFlight::default();
        in_flight.attempts(20, [7]);
        in_flight.attempts(20, [8]);
        assert_eq!([7, 8, 9].map(|workflow| in_flight.was_just_attempted(workflow, 21, Some(17))), [true, true, false]);
        assert!(!in_flight.was_just_attempted(7, 21, Some(20)) && !in_flight.was_just_attempted(7, 22, Some(17)));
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
            slots.into_iter().for_each(|slot| in_flight.record_empty_occurrence(at(slot)));
            in_flight.save().await;
            assert_eq!(over(&in_flight), expected);
            drop(in_flight);
            assert_eq!(over(&open()), expected);
        }
    }
}
