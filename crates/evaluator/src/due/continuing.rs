//! Continues a run that its last operation did not finish.
//!
//! The limit was checked when the run began, so `count` and `interval` do not apply again. Its conditions must still hold.

use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_workflow::registry::{Workflow, events_start};

use super::attempts::{last_chance, last_prompt_slot};
use super::events::{EventQuery, SEARCHED_RUNS};
use super::finality::AgeDraw;
use super::history::History;
use super::past::Past;
use super::{AtSlot, Decided, NotDue, Stop, require};
use crate::cursor::Cursor;
use crate::owed::{Owed, Progress};
use crate::trailer::Part;

impl<H: History> AtSlot<'_, H> {
    /// The last operation of a run that this version has to continue.
    #[must_use]
    pub fn unfinished<'p>(&self, workflow: &Workflow, past: &'p Past) -> Option<&'p Part> {
        if !past.has_backlog() {
            return None;
        }
        let part = past.part()?;
        let (last, _) = past.handled?;
        let has_events = workflow.events().next().is_some();
        // Events have their own expiry.
        let is_open =
            (has_events && !workflow.is_scheduled()) || self.slot <= last_chance(self.network, workflow, last.slot);
        (is_open && (last.workflow == workflow.id || self.takes_over(workflow, part))).then_some(part)
    }

    /// Whether an edit has inherited an earlier version's run. A version that follows a cancellation has not.
    fn takes_over(&self, workflow: &Workflow, part: &Part) -> bool {
        let has_due_time = workflow.first_due_time(&self.pace(workflow)) <= part.due;
        if workflow.events().next().is_none() {
            return part.end.is_empty() && has_due_time;
        }
        let began = self.history.pin_times(self.network.target_chain).at(part.first);
        !part.end.is_empty() && events_start(workflow) < began && (has_due_time || !workflow.is_scheduled())
    }

    /// The schedule's latest due time that came while the last run was in progress. It stays open only shortly after that
    /// run's end.
    pub(super) fn delayed_due_time(&self, workflow: &Workflow, past: &Past) -> Option<Slot> {
        let part = past.part()?;
        let (last, _) = past.handled?;
        if !workflow.is_scheduled() || self.slot > last_prompt_slot(self.network, last.slot) {
            return None;
        }
        self.next_due_time(workflow, part).filter(|due| *due <= last.slot + self.network.attempt_every_in(last.slot))
    }

    /// The latest due time after a run's beginning.
    fn next_due_time(&self, workflow: &Workflow, part: &Part) -> Option<Slot> {
        let first = workflow.first_due_time(&self.pace(workflow)).max(part.first + 1);
        workflow.last_due_time(first, self.slot, &self.network.schedule())
    }

    /// Decides whether the next operation of an unfinished run is due. `part` is the run's last one.
    pub(super) async fn continuation(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        part: &Part,
        due_time: Option<Slot>,
    ) -> Result<Decided, Stop> {
        if self.history.is_in_flight(workflow.id, past.last) {
            return Err(Stop::InFlight);
        }
        let mut owed = Owed::default();
        let mut listed_until = Cursor::default();
        // A schedule's next due time succeeds the run. Without one, a workflow with events needs a later event, unless
        // it drains them.
        let mut is_triggered_again = true;
        if !part.end.is_empty() {
            let query = EventQuery { draw: AgeDraw::USUAL, runs: SEARCHED_RUNS, is_continuing: true };
            let mut waiting = self.waiting(workflow, past, query).await?;
            is_triggered_again = waiting.cut_at(&part.end) || workflow.is_scheduled() || workflow.drains_events();
            if waiting.logs.is_empty() {
                // They have expired, or an edit no longer matches them.
                return self.new_run(workflow, past, due_time).await;
            }
            if waiting.is_listed(&part.listed_until) {
                listed_until.clone_from(&part.listed_until);
            }
            owed = waiting.next(&listed_until, workflow.skips_failures());
        }
        let has_successor = is_triggered_again && self.may_run_again(workflow, past, part);
        require(self.attempts_rest(workflow, past, due_time), NotDue::BetweenAttempts)?;
        let Some(evidence) = self.confirm_triggers(workflow, &owed, self.age_draw(workflow, part.due)).await? else {
            return self.while_interrupted(workflow, past, due_time).await;
        };
        let progress = Progress {
            first: Some(part.first),
            is_counted: part.is_counted,
            spent: part.spent.clone(),
            listed_until,
            has_successor,
            narrowing: part.narrowing,
            follows_restart: part.left > 0 && part.keys().next().is_none(),
            ..self.initial_progress(past, part.due)
        };
        Ok(Decided { due_slot: part.due, evidence, owed: self.with_progress(workflow, past, owed, progress).await? })
    }

    /// Whether this slot attempts the rest of a run.
    fn attempts_rest(&self, workflow: &Workflow, past: &Past, due_time: Option<Slot>) -> bool {
        let last = past.handled.map_or(self.slot, |(last, _)| last.slot);
        let is_continued = || self.history.is_continued(workflow.id, last, past.last);
        if !workflow.is_scheduled() {
            return workflow.conditions().next().is_some() || is_continued();
        }
        let is_attempted = |due_slot| self.history.is_attempted(workflow, due_slot, due_slot, past.last);
        is_continued() || due_time.is_some_and(is_attempted)
    }

    /// Whether the schedule, the limit and the feeds allow another run after this one.
    fn may_run_again(&self, workflow: &Workflow, past: &Past, part: &Part) -> bool {
        let counted = past.counted_run(workflow);
        let allows = |due| workflow.allows(due, past.whole, counted, &self.pace(workflow));
        !past.is_used_up(workflow)
            && !workflow.has_crossing()
            && self.history.has_new_values(workflow, past.whole)
            && self.next_due_time(workflow, part).is_some_and(allows)
    }

    /// While a run's conditions do not hold, a later due time can pass, and a crossing can be re-armed. The workflow must
    /// not sleep because of its limit, which does not apply to the rest of the run.
    async fn while_interrupted(
        &self,
        workflow: &Arc<Workflow>,
        past: &Past,
        due_time: Option<Slot>,
    ) -> Result<Decided, Stop> {
        match self.new_run(workflow, past, due_time).await {
            Err(Stop::NotDue(why)) if why != NotDue::Idle => Err(NotDue::BetweenAttempts.into()),
            decided => decided,
        }
    }
}
