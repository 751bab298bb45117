//! Finds a new schedule that would repeat the last run, and begins a moved payday after the one that was paid.

use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::due_slots::Pace;

use crate::model::units::date;
use crate::send::edit::previous::{Previous, Run};
use crate::send::edit::timing::YEAR;

/// A new version's first run, if it is nearer to the last run than to the one that would have followed. Times are in Unix
/// seconds.
pub(super) struct Repeat {
    workflow: WorkflowId,
    last: u64,
    next: u64,
    /// When the old schedule would have been due.
    usual: u64,
    /// The earliest start that leaves it out.
    pub valid_after: u64,
    /// Whether leaving it out is clearly right: the last run was paid, the new schedule no longer has its time, and the
    /// runs stay as frequent as they were.
    pub is_moved_payday: bool,
}

impl Repeat {
    pub(super) fn left_out(&self) -> Diagnostic {
        let [last, next] = [self.last, self.next].map(date);
        let message =
            format!("the run at {last} was paid, so the new schedule leaves out {next}, and begins after that");
        let note = Code::PaydayMoved.note(message).with("workflow", self.workflow).with("left_out", self.next);
        note.command(Join::Sentence, "`--accept edit_pays_again` pays at that time too")
    }

    pub(super) fn pays_again(&self) -> Diagnostic {
        let [last, next, usual] = [self.last, self.next, self.usual].map(date);
        let message =
            format!("the last run was due at {last}, and the new schedule pays again at {next}, instead of {usual}");
        let remedy = format!("To leave that run out, set `valid_after = {}`", self.valid_after);
        Code::EditPaysAgain.warning(message).with("workflow", self.workflow).remedy(Join::Sentence, remedy)
    }
}

impl Previous {
    pub(super) fn repeated_run(&self, new: &Workflow) -> Option<Repeat> {
        let old = &self.workflow;
        let success = self.past.as_ref().and_then(|past| past.success);
        // A missed run counts too, because the owner may have paid it by hand. If the version has ended and its logs
        // are known, only its last success counts.
        let last_due = if self.has_ended && self.past.is_some() { None } else { self.last_due_time(self.slot) };
        let last = last_due.max(success)?;
        let usual = self.next_due_time(old, last + 1)?;
        // The old version may begin late, so its next run can be more than a period away.
        let period = self.period_around(last).unwrap_or(usual - last);
        let rest = new.limit().map_or(0, |limit| limit.interval_seconds) / self.pace.schedule.slot_seconds;
        let next = self.next_due_time(new, self.slot.max(last + rest.max(1)))?;
        if next >= last.midpoint(usual.min(last + period)) {
            return None;
        }
        let is_valid = |slot: &Slot| new.valid_until == 0 || self.seconds(*slot) <= new.valid_until;
        let new_period = self.next_due_time(new, next + 1).filter(is_valid).map(|following| following - next);
        // Months differ in length.
        let is_as_frequent = new_period.is_some_and(|new_period| 4 * new_period.abs_diff(period) <= period);
        let has_chosen_start = new.valid_after > self.seconds(self.slot);
        Some(Repeat {
            workflow: old.id,
            last: self.seconds(last),
            next: self.seconds(next),
            usual: self.seconds(usual),
            valid_after: self.seconds(next + 1),
            is_moved_payday: is_as_frequent
                && !has_chosen_start
                && !self.keeps_time(new, last)
                && self.has_paid(last_due),
        })
    }

    /// Whether the new schedule still has this one's last time up to the slot. Its other times are then additional runs.
    fn keeps_time(&self, new: &Workflow, slot: Slot) -> bool {
        let schedule = &self.pace.schedule;
        let from = slot.saturating_sub(YEAR / schedule.slot_seconds);
        let time = self.workflow.last_due_time(from, slot, schedule);
        time.is_some_and(|time| new.last_due_time(from, time, schedule) == Some(time))
    }

    /// Whether it has paid all that was due up to this time, and would have gone on.
    fn has_paid(&self, due: Option<Slot>) -> bool {
        let Some(past) = &self.past else { return false };
        let is_served = past.whole.is_some() && past.whole >= due && !past.has_backlog();
        is_served && matches!(self.run, Run::None) && !past.is_used_up(&self.workflow)
    }

    /// The slots between the scheduled times before and after this slot, whether the version is valid then or not.
    fn period_around(&self, slot: Slot) -> Option<u64> {
        let schedule = &self.pace.schedule;
        let year = YEAR / schedule.slot_seconds;
        let before = self.workflow.last_due_time(slot.saturating_sub(year), slot, schedule)?;
        Some(self.workflow.next_due_time(slot + 1, slot + year, schedule)? - before)
    }
}

/// Whether `valid_after` is the start that a moved payday gave the last version, and that this one still needs. The chain
/// does not record that, but such a start directly follows the first due time.
pub(crate) fn leaves_out_first_run(new: &Workflow, valid_after: u64, pace: &Pace) -> bool {
    let start = pace.slot_from(valid_after);
    let from = pace.slot_from(new.published_at.max(new.valid_after));
    let first = if new.is_scheduled() { new.next_due_time(from, start, &pace.schedule) } else { None };
    first.is_some_and(|first| pace.schedule.start_seconds(first + 1) == valid_after)
}
