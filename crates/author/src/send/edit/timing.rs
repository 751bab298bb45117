//! What an edit does to due times and deadlines.

use ditto_evaluator::{Diagnostic, last_chance, lateness, waits_long};
use ditto_protocol::clock::Slot;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::Takeover;

use crate::model::due::{DAY, SHORTEST_DAY};
use crate::send::edit::previous::{Previous, Run};
use crate::send::succession::{LATER, drops, unknown_history};

/// Due times are searched for this long.
pub(super) const YEAR: u64 = 366 * DAY;

impl Previous {
    /// Leaves out what this version has given up, which its owner may have paid by hand. Only a version that waits longer
    /// would execute that.
    pub(super) fn without_given_up(&self, new: &Workflow, mut takeover: Takeover) -> anyhow::Result<Takeover> {
        let old = &self.workflow;
        let waits_longer = self.open_slots(new) > self.open_slots(old);
        let target = self.rules.target_chain;
        let sees_later = new.chains().any(|chain| new.wait(target, chain).seconds > old.wait(target, chain).seconds);
        if waits_longer || sees_later || (new.is_scheduled() && !old.is_scheduled()) {
            takeover.events_since = takeover.events_since.map(|since| since.max(self.expired.unwrap_or_default()));
        }
        if !waits_longer {
            return Ok(takeover);
        }
        let Some(since) = takeover.due_since else { return Ok(takeover) };
        let open_from = match self.run {
            Run::Begun(_) => return Ok(takeover),
            Run::Unknown => return Err(unknown_history(old.id, "whether its last run has finished").into()),
            Run::Due(due) => due,
            Run::None => self.slot.saturating_sub(self.open_slots(old)),
        };
        // A served due time stays, because `interval` counts from it.
        let is_served =
            |due: Slot| self.past.as_ref().is_some_and(|past| past.whole >= Some(due) && !past.has_backlog());
        let given_up = self.last_due_time(open_from.saturating_sub(1)).filter(|due| !is_served(*due));
        Ok(Takeover { due_since: Some(since.max(given_up.map_or(0, |due| self.seconds(due + 1)))), ..takeover })
    }

    /// Warns if the new version's deadline or validity ends the run that it takes over.
    pub(super) fn ended_early(&self, new: &Workflow) -> Option<Diagnostic> {
        let first_turn = self.slot + self.pace.attempt_every;
        let is_too_late = self.deadline(new)? < first_turn;
        let is_invalid =
            new.valid_after > self.seconds(self.run.due()?) || (1..self.seconds(first_turn)).contains(&new.valid_until);
        if !is_too_late && !is_invalid {
            return None;
        }
        let cause = if is_invalid { "validity" } else { "`late_hours`" };
        let id = self.workflow.id;
        let message = format!("the new version's {cause} gives up the run that workflow {id} still owes");
        Some(drops(id, message, LATER))
    }

    /// Warns if events that are still too young for this version would be too old for the new one.
    pub(super) fn expires_waiting_events(&self, new: &Workflow) -> Option<Diagnostic> {
        let wait = |version: &Workflow, chain| version.wait(self.rules.target_chain, chain).seconds;
        let mut chains = self.workflow.events().map(|(_, event)| event.chain_id);
        if waits_long(new) || !chains.any(|chain| wait(&self.workflow, chain) > lateness(new, wait(new, chain))) {
            return None;
        }
        let id = self.workflow.id;
        let message =
            format!("the new version's `late_hours` gives up the events for whose blocks workflow {id} still waits");
        Some(drops(id, message, "Raise `late_hours` above the old version's wait"))
    }

    /// Whether a version is due at most daily, which leaves a Safe's owners the time to sign between two runs.
    pub(super) fn is_rare(&self, version: &Workflow) -> bool {
        let Some(next) = self.next_due_time(version, self.slot) else { return false };
        let following = self.next_due_time(version, next + 1);
        following.is_none_or(|following| self.seconds(following) - self.seconds(next) >= SHORTEST_DAY)
    }

    /// The last Unix time at which an edit takes effect before a further run is due, or the open one is given up.
    pub(super) fn unchanged_until(&self, new: &Workflow) -> Option<u64> {
        let changes =
            [&*self.workflow, new].map(|version| [self.next_due_time(version, self.slot), self.deadline(version)]);
        let first = changes.into_iter().flatten().flatten().filter(|slot| *slot >= self.slot).min()?;
        Some(self.seconds(first).saturating_sub(self.pace.pin_lag))
    }

    /// The last slot in which a version attempts the open run.
    fn deadline(&self, version: &Workflow) -> Option<Slot> {
        match &self.run {
            Run::Due(due) => Some(due + self.open_slots(version)),
            Run::Begun(begun) => Some(last_chance(&self.rules, version, begun.last)),
            Run::None | Run::Unknown => None,
        }
    }

    pub(super) fn next_due_time(&self, version: &Workflow, from: Slot) -> Option<Slot> {
        if !version.is_scheduled() {
            return None;
        }
        let schedule = &self.pace.schedule;
        let first = from.max(self.pace.slot_from(version.valid_after));
        version.next_due_time(first, first + YEAR / schedule.slot_seconds, schedule)
    }

    pub(super) fn seconds(&self, slot: Slot) -> u64 {
        self.pace.schedule.start_seconds(slot)
    }
}
