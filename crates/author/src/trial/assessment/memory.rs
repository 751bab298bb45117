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
    pub(super) cached: Option<CachedRun>,
}

/// The last dry run, and the situation in which it was made.
#[derive(Clone, Debug)]
pub(super) struct CachedRun {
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
        let has_own_time = workflow.is_scheduled() || workflow.has_events();
        let Some(due) = due.filter(|due| !has_own_time && !due.has_begun && due.renewal.is_none()) else {
            self.holds_since = None;
            return;
        };
        due.since = *self.holds_since.get_or_insert(due.since);
        if due.since <= latest {
            due.is_late = Ok(true);
        }
    }

    /// The last dry run, if it is still current and has found nothing wrong.
    pub(super) fn recent(&self, now: u64, overdue_since: Option<u64>, latest_slot: Option<Slot>) -> Option<CachedRun> {
        let cached = self.cached.as_ref()?;
        let is_current = now < cached.at + REPEAT_SECONDS
            && cached.overdue_since == overdue_since
            && cached.latest_slot == latest_slot;
        let is_overdue = cached.work == Work::Owed && overdue_since.is_some();
        (is_current && cached.attempted.problems.is_empty() && !is_overdue).then(|| cached.clone())
    }
}
