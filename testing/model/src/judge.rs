//! Compares a workflow's executions with the runs that it was owed.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::history::{Effect, Execution, History, Workflow};
use crate::owed::{Ledger, Reason, Run, Waiting};

/// When an owed run counts as lost.
#[derive(Clone, Debug)]
pub struct Patience {
    /// The slots in which the network was healthy.
    pub healthy: Range<u64>,
    /// A run may stay owed for this many of them.
    pub slots: u64,
    /// Older runs are retried too rarely to be judged.
    pub max_age: u64,
}

/// A difference between the chain and the model. Each has the slot in which it shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Violation {
    NotOwed {
        slot: u64,
        reason: Reason,
    },
    /// The operation belongs to a version that had been replaced.
    OtherVersion {
        slot: u64,
    },
    EventTwice {
        slot: u64,
        event: u64,
    },
    /// The event precedes the start or the cursor, has expired, or does not match.
    EventNotOwed {
        slot: u64,
        event: u64,
    },
    /// The run left this event, and handled a later one or none.
    EventSkipped {
        slot: u64,
        event: u64,
    },
    /// An operation without calls was not needed, or one with calls took the place of re-arming.
    WrongEffect {
        slot: u64,
        effect: Effect,
    },
    StaleState {
        slot: u64,
        read: u64,
        saved: u64,
    },
    /// The operation was computed on a block that a reorganisation replaced.
    ReplacedPin {
        slot: u64,
    },
    /// The run that is owed since `due` did not execute.
    Lost {
        slot: u64,
        due: u64,
        events: usize,
    },
}

impl History {
    /// A workflow's first violation. After it, the ledger would be meaningless.
    ///
    /// # Errors
    /// That violation.
    pub fn judge(&self, workflow: &Workflow, patience: &Patience) -> Result<(), Violation> {
        let (mut ledger, mut handled, mut from) = (Ledger::default(), BTreeSet::new(), 0);
        for execution in &workflow.executions {
            self.none_is_lost(workflow, &ledger, from..execution.slot, patience)?;
            let slot = execution.slot;
            if !execution.is_canonical {
                return Err(Violation::ReplacedPin { slot });
            }
            if let Some(&event) = execution.events.iter().find(|event| handled.contains(*event)) {
                return Err(Violation::EventTwice { slot, event });
            }
            let run = self.owed(workflow, &ledger, slot).map_err(|reason| Violation::NotOwed { slot, reason })?;
            let all = (run.version.has_steps && !run.rearms).then(|| run.events.iter().map(|event| event.id).collect());
            let execution = &Execution { events: all.unwrap_or_else(|| execution.events.clone()), ..execution.clone() };
            check(execution, &run, &ledger)?;
            if execution.effect == Effect::Reverted {
                ledger.reverts.push(execution.id);
            } else {
                self.settle(&mut ledger, execution, &run);
                handled.extend(execution.events.iter().copied());
            }
            from = slot + 1;
        }
        self.none_is_lost(workflow, &ledger, from..u64::MAX, patience)
    }

    /// Records a success. On each chain, the cursor moves to the first event that it left, or else past all that it saw.
    fn settle(&self, ledger: &mut Ledger, execution: &Execution, run: &Run) {
        let left: Vec<_> = run.events.iter().filter(|event| !execution.events.contains(&event.id)).collect();
        for &chain in self.chains.keys() {
            let seen: usize =
                self.blocks(chain, execution.slot, run.version.finality).map(|block| block.events.len()).sum();
            let seen = seen.max(ledger.cursor.get(&chain).copied().unwrap_or(0));
            ledger.cursor.insert(chain, left.iter().find(|event| event.chain == chain).map_or(seen, |it| it.position));
        }
        ledger.backlog = left.first().map(|_| (self.pin_time(execution.slot), execution.id));
        ledger.disarmed_in = ledger.disarmed_in.filter(|_| !left.is_empty());
        ledger.saves += u64::from(execution.state.is_some());
        ledger.reverts.clear();
        if left.is_empty() {
            ledger.served = Some(execution.slot);
        }
        if execution.effect == Effect::Paid {
            (ledger.payments, ledger.paid_for) = (ledger.payments + 1, Some(run.time));
            ledger.disarmed_in = Some(execution.slot);
        }
    }

    /// Checks slots between two executions: no run may stay owed for long without a reason.
    fn none_is_lost(
        &self,
        workflow: &Workflow,
        ledger: &Ledger,
        slots: Range<u64>,
        patience: &Patience,
    ) -> Result<(), Violation> {
        let (mut waited, mut did_not_fire) = (0, None);
        let first = slots.start.max(patience.healthy.start.saturating_sub(patience.max_age));
        for slot in first..slots.end.min(patience.healthy.end) {
            let owed = self.owed(workflow, ledger, slot);
            if matches!(owed, Err(Reason::ConditionFalse | Reason::NoEvents | Reason::Disarmed | Reason::ChainNotRead))
            {
                did_not_fire = Some(slot);
            }
            // A due time is closed once its script had nothing to do, or its schedule found the other triggers idle.
            let is_open = |run: &Run| {
                let was_empty = workflow.empty_runs.iter().any(|empty| (run.due..=slot).contains(empty));
                let was_idle = run.version.schedule.is_some() && did_not_fire >= Some(run.due);
                !was_empty && !was_idle && slot - run.due < patience.max_age
            };
            let can_execute = patience.healthy.contains(&slot) && !workflow.failed_runs.contains(&slot);
            match owed.ok().filter(|run| can_execute && is_open(run)) {
                Some(run) if waited == patience.slots => {
                    return Err(Violation::Lost { slot, due: run.due, events: run.events.len() });
                }
                Some(_) => waited += 1,
                None => waited = 0,
            }
        }
        Ok(())
    }
}

/// Checks that an execution is the owed run, with the oldest events of each chain.
fn check(execution: &Execution, run: &Run, ledger: &Ledger) -> Result<(), Violation> {
    let Execution { id, slot, effect, ref events, state, .. } = *execution;
    if id != run.id {
        return Err(Violation::OtherVersion { slot });
    }
    if let Some(&event) = events.iter().find(|id| run.events.iter().all(|event| event.id != **id)) {
        return Err(Violation::EventNotOwed { slot, event });
    }
    let (taken, left): (Vec<&Waiting>, Vec<&Waiting>) = run.events.iter().partition(|event| events.contains(&event.id));
    let is_passed = |event: &&&Waiting| {
        taken.is_empty() || taken.iter().any(|other| other.chain == event.chain && other.position > event.position)
    };
    if let Some(event) = left.iter().find(is_passed) {
        return Err(Violation::EventSkipped { slot, event: event.id });
    }
    if run.rearms != (effect == Effect::Rearmed) || (effect == Effect::Idle && left.is_empty()) {
        return Err(Violation::WrongEffect { slot, effect });
    }
    match state.filter(|read| *read != ledger.saves) {
        Some(read) => Err(Violation::StaleState { slot, read, saved: ledger.saves }),
        None => Ok(()),
    }
}
