//! What a watcher keeps between two assessments of a workflow.

use ditto_protocol::clock::Slot;

use super::due_run::DueRun;
use super::script::{Attempted, Work};
use crate::chain::inspect::WorkflowStatus;

/// A dry run without a problem is repeated after this many seconds, unless an operation, an event or an overdue run
/// comes first.
const REPEAT_SECONDS: u64 = 600;

#[derive(Debug, Default)]
pub(crate) struct Memory {
    last_operation: Option<Slot>,
    /// Since when every assessment has found its conditions true.
    holds_since: Option<u64>,
    pub(super) tried: Option<Tried>,
}

#[derive(Clone, Debug)]
pub(super) struct Tried {
    /// The time of its block.
    pub at: u64,
    pub overdue_since: Option<u64>,
    /// The open due time of its events, if it has any. A new event changes it.
    pub latest_slot: Option<Slot>,
    pub attempted: Attempted,
    pub work: Work,
}

impl Memory {
    /// Dates a run that only conditions have made due, which otherwise needs old state. It is late if it was due by `latest`.
    pub(super) fn observe(&mut self, status: &WorkflowStatus, due: Option<&mut DueRun<'_>>, latest: u64) {
        let last_operation = status.last_operation();
        if self.last_operation != last_operation {
            *self = Self { last_operation, ..Self::default() };
        }
        let workflow = status.found.for_operators();
        let has_own_time = workflow.is_scheduled() || workflow.events().next().is_some();
        let Some(due) = due.filter(|due| !has_own_time && !due.has_begun && due.renewal.is_none()) else {
            self.holds_since = None;
            return;
        };
        due.since = *self.holds_since.get_or_insert(due.since);
        if due.since <= latest {
            due.is_late = Ok(true);
        }
    }

    pub(super) fn recent(&self, now: u64, overdue_since: Option<u64>, latest_slot: Option<Slot>) -> Option<Tried> {
        let is_current = |tried: &&Tried| {
            now < tried.at + REPEAT_SECONDS && tried.overdue_since == overdue_since && tried.latest_slot == latest_slot
        };
        let is_overdue = |tried: &Tried| tried.work == Work::Owed && overdue_since.is_some();
        let is_well = |tried: &&Tried| tried.attempted.problems.is_empty() && !is_overdue(tried);
        self.tried.as_ref().filter(is_current).filter(is_well).cloned()
    }
}
