//! What follows consecutive reverts.

use crate::expiry::DAY;
use crate::history::{Effect, Execution, History, Urgency, Workflow};
use crate::ledger::{Ledger, REVERTS};
use crate::run::Run;

/// Consecutive reverts that suspend even a version that pauses.
const MOST_REVERTS: usize = 128;

/// The most events that a script receives, so that a run with more has several operations.
pub(crate) const SCRIPT_EVENTS: usize = 500;

impl History {
    /// The slots from the last of these reverts until the next attempt; `None` if they suspend the version.
    ///
    /// The first pause is one period between retries. Each further revert doubles it, up to a day.
    pub(crate) fn pause(&self, urgency: Urgency, reverts: usize) -> Option<u64> {
        if reverts < REVERTS {
            return Some(0);
        }
        let doubled = |pause: u64, _| (2 * pause).min(DAY / self.slot_seconds);
        (urgency.pauses && reverts < MOST_REVERTS).then(|| (REVERTS..reverts).fold(self.period, doubled))
    }

    /// Whether an execution in this slot costs the owner more than one revert for each period since the run became due.
    ///
    /// A run is attempted in every slot, but only until it has a result. Any slot may be the first in which
    /// a condition holds or a block is final, and a run in several operations has its own pace.
    pub(crate) fn is_retried_early(&self, workflow: &Workflow, run: &Run, ledger: &Ledger, slot: u64) -> bool {
        let version = &run.version;
        let is_polled = version.schedule.is_none() && (version.condition.is_some() || self.waits_for_finality(version));
        let has_parts = ledger.busy_until.is_some() || run.events.len() > SCRIPT_EVENTS;
        let has_own_pace = is_polled || version.follows_feed || run.rearms || has_parts;
        if has_own_pace {
            return false;
        }
        let is_earlier_revert = |execution: &&Execution| {
            execution.id == run.id && execution.effect == Effect::Reverted && (run.due..slot).contains(&execution.slot)
        };
        let reverts = workflow.executions.iter().filter(is_earlier_revert).count() as u64;
        slot < run.due + reverts * self.period
    }
}
