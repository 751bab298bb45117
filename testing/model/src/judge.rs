//! Compares a workflow's executions with the runs that it was owed.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::expiry::DAY;
use crate::history::{Effect, Execution, History, Payments, Workflow};
use crate::ledger::Ledger;
use crate::overlap::Overlapping;
use crate::run::{Run, Waiting};
use crate::violation::{Reason, Violation};

/// The slots in which a first attempt succeeds, even if a block is missed.
const PROMPT_SLOTS: u64 = 3;

/// When an owed run counts as lost.
#[derive(Clone, Debug)]
pub struct Patience {
    /// The slots in which the network was healthy.
    pub healthy: Range<u64>,
    /// A run may stay owed for this many of them.
    pub slots: u64,
    /// The most slots before them that are searched for the reason why a due time is closed.
    pub max_age: u64,
}

impl History {
    /// A workflow's first violation. After it, the ledger would be meaningless.
    ///
    /// # Errors
    /// That violation.
    pub fn judge(&self, workflow: &Workflow, patience: &Patience) -> Result<(), Violation> {
        if let Some(overlapping) = Overlapping::of(self, workflow) {
            return overlapping.judge(&patience.healthy);
        }
        let mut ledger = Ledger::default();
        let mut handled = BTreeSet::new();
        let mut from = 0;
        for execution in &workflow.executions {
            self.none_is_lost(workflow, &ledger, from..execution.slot, patience)?;
            let slot = execution.slot;
            if !execution.is_canonical {
                return Err(Violation::ReplacedPin { slot });
            }
            let mut unseen = BTreeSet::new();
            if let Some(&event) = execution.events.iter().find(|id| handled.contains(*id) || !unseen.insert(**id)) {
                return Err(Violation::EventTwice { slot, event });
            }
            let run = self.owed(workflow, &ledger, slot, Some(execution));
            let run = run.map_err(|reason| Violation::NotOwed { slot, reason })?;
            if self.is_retried_early(workflow, &run, &ledger, slot) {
                return Err(Violation::RetriedEarly { slot });
            }
            self.check(workflow, execution, &run, &ledger)?;
            if execution.effect != Effect::Reverted || self.charges_reverts {
                *ledger.charged.entry(self.pin_time(slot) / DAY).or_default() += run.paid_by(execution).len() as u64;
            }
            if execution.effect == Effect::Reverted {
                if workflow.has_foreseeable_reverts {
                    return Err(Violation::ForeseeableRevert { slot });
                }
                ledger.reverts.push(execution.id);
                ledger.reverted_in = slot;
                ledger.reverted_payees = run.paid_by(execution).to_vec();
            } else {
                self.settle(&mut ledger, execution, &run);
                handled.extend(run.consumed_by(execution));
            }
            from = slot + 1;
        }
        self.none_is_lost(workflow, &ledger, from..u64::MAX, patience)
    }

    /// Checks slots between two executions: no run may stay owed for long without a reason.
    fn none_is_lost(
        &self,
        workflow: &Workflow,
        ledger: &Ledger,
        slots: Range<u64>,
        patience: &Patience,
    ) -> Result<(), Violation> {
        let mut waited = 0;
        // For each place in the period, whether a slot of that wait had a witness in its sample. One is that of the attempts.
        let mut witnessed = vec![false; self.period as usize];
        let mut waiting_for = None;
        let mut did_not_fire = None;
        let first = slots.start.max(patience.healthy.start.saturating_sub(patience.max_age));
        for slot in first..slots.end.min(patience.healthy.end) {
            let owed = self.owed(workflow, ledger, slot, None);
            match (&owed, waiting_for) {
                (Err(Reason::ConditionFalse | Reason::NoEvents | Reason::Disarmed | Reason::ChainNotRead), _) => {
                    did_not_fire = Some(slot);
                }
                (Err(Reason::NoDueTime), Some(due))
                    if due + waited == slot && self.is_undisturbed(workflow, due, patience) =>
                {
                    return Err(Violation::Missed { slot, due });
                }
                _ => {}
            }
            // A due time is closed once its script had nothing to do, or its schedule found the other triggers idle.
            let is_open = |run: &Run| {
                let was_empty = workflow.empty_runs.iter().any(|empty| (run.due..=slot).contains(empty));
                let was_idle = run.version.schedule.is_some() && run.open.is_none() && did_not_fire >= Some(run.due);
                !was_empty && !was_idle
            };
            let can_execute = patience.healthy.contains(&slot) && !workflow.failed_runs.contains(&slot);
            let run = owed.ok().filter(|run| can_execute && is_open(run));
            waiting_for = run.as_ref().map(|run| run.due);
            let finds_witness = run.as_ref().and_then(|run| run.finds_witness(slot));
            let was_possible = finds_witness.is_none() || patience.slots == 0 || !witnessed.contains(&false);
            witnessed[(slot % self.period) as usize] |= finds_witness != Some(false);
            match run {
                Some(run) if waited >= patience.slots && was_possible => {
                    return Err(Violation::Lost { slot, due: run.due, events: run.events.len() + run.items.len() });
                }
                Some(run) if slot <= run.due + waited && self.is_passed_over(workflow, &run, slot + 1, patience) => {
                    return Err(Violation::Missed { slot: slot + 1, due: run.due });
                }
                Some(_) => waited += 1,
                None => {
                    waited = 0;
                    witnessed.fill(false);
                }
            }
        }
        Ok(())
    }

    /// Whether the next due time replaces a run in this slot, although operators had the time to execute it.
    fn is_passed_over(&self, workflow: &Workflow, run: &Run, slot: u64, patience: &Patience) -> bool {
        let Run { due, ref version, .. } = *run;
        let is_replaced = version.schedule.is_some_and(|schedule| self.last_due(schedule, slot) == Some(slot));
        // An unfinished run and a feed's value outlast a due time. Finality may take longer than one.
        if !is_replaced || run.open.is_some() || version.follows_feed || self.waits_for_finality(version) {
            return false;
        }
        if !workflow.needs_no_retry {
            return slot >= due + 2 * self.period && self.is_undisturbed(workflow, due, patience);
        }
        let is_in_flight = |execution: &Execution| execution.slot < due && execution.time > self.pin_time(due);
        slot >= due + PROMPT_SLOTS
            && self.is_quiet(workflow, due, patience)
            && !workflow.executions.iter().any(is_in_flight)
    }

    /// Whether nothing can have kept operators from a due time: no fault, edit or operation in the two periods before
    /// it, in which they may wait for what they have approved.
    fn is_undisturbed(&self, workflow: &Workflow, due: u64, patience: &Patience) -> bool {
        let since = due.saturating_sub(2 * self.period);
        self.is_quiet(workflow, due, patience)
            && workflow.executions.iter().all(|execution| !(since..due).contains(&execution.slot))
    }

    /// As [`Self::is_undisturbed`], for faults and edits alone.
    fn is_quiet(&self, workflow: &Workflow, due: u64, patience: &Patience) -> bool {
        let since = due.saturating_sub(2 * self.period);
        patience.healthy.contains(&since)
            && workflow.actions.iter().all(|(time, _)| !(since..due + 2 * self.period).contains(&self.slot_at(*time)))
    }

    /// Checks that an execution is the owed run, or its next part.
    fn check(&self, workflow: &Workflow, execution: &Execution, run: &Run, ledger: &Ledger) -> Result<(), Violation> {
        let Execution { id, slot, effect, state, .. } = *execution;
        if id != run.id {
            return Err(Violation::OtherVersion { slot });
        }
        if effect == Effect::Ended {
            let has_nothing_to_run = workflow.empty_runs.contains(&slot) || workflow.failed_runs.contains(&slot);
            let is_finished = run.version.payments == Payments::PerItem && run.items.is_empty();
            let is_refused = run.must_end() || run.may_lack_proof();
            let may_end = is_finished || is_refused || (run.has_successor && has_nothing_to_run);
            return if run.open.is_some() && may_end { Ok(()) } else { Err(Violation::WrongEffect { slot, effect }) };
        }
        let leaves_events = self.check_events(execution, run, ledger)?;
        if run.rearms != (effect == Effect::Rearmed) || (effect == Effect::Idle && !leaves_events) {
            return Err(Violation::WrongEffect { slot, effect });
        }
        run.check_payments(execution, ledger)?;
        match state.filter(|read| *read != ledger.saves) {
            Some(read) => Err(Violation::StaleState { slot, read, saved: ledger.saves }),
            None => Ok(()),
        }
    }

    /// Checks that an execution takes the oldest events of each chain, and returns whether it leaves any.
    fn check_events(&self, execution: &Execution, run: &Run, ledger: &Ledger) -> Result<bool, Violation> {
        let slot = execution.slot;
        let consumed = run.consumed_by(execution);
        if let Some(&event) = consumed.iter().find(|id| run.events.iter().all(|event| event.id != **id)) {
            return Err(Violation::EventNotOwed { slot, event });
        }
        let (taken, left): (Vec<&Waiting>, Vec<&Waiting>) =
            run.events.iter().partition(|event| consumed.contains(&event.id));
        // The call that precedes a list's items can have an operation of its own.
        let does_other_work = run.has_items_after(execution) || execution.part.redemptions > 0;
        // So can the new count of reverts, if the item that reverted last has left the list.
        let has_left = |payee: &u64| run.events.iter().all(|event| event.id != *payee);
        let counts_again = run.gives_up && run.version.has_items && ledger.reverted_payees.iter().all(has_left);
        let is_passed = |event: &&&Waiting| {
            (taken.is_empty() && !does_other_work && !counts_again)
                || taken.iter().any(|other| other.chain == event.chain && other.position > event.position)
        };
        if let Some(event) = left.iter().find(is_passed) {
            return Err(Violation::EventSkipped { slot, event: event.id });
        }
        // A reorganisation can move an operation to a block whose time precedes the votes.
        let decided = execution.time.max(self.start(slot + 2));
        let is_early =
            |event: &&&Waiting| self.needs_final(&run.version, event.chain) && event.time + self.finality > decided;
        match taken.iter().find(is_early) {
            Some(event) => Err(Violation::NotFinal { slot, event: event.id }),
            None => Ok(!left.is_empty()),
        }
    }
}
