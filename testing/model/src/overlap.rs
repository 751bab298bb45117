//! Judges a workflow with `overlap`: every slot in which its triggers fire is owed a run of its own.
//!
//! With `count` or `interval`, a run serves all such slots before it. The workflow may be cancelled, but not edited.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::history::{Action, Execution, Filter, History, Version, Workflow};
use crate::owed::require;
use crate::violation::{Reason, Violation};

/// The periods that a run's attempts take.
const ATTEMPTS: u64 = 3;

pub(crate) struct Overlapping<'a> {
    history: &'a History,
    version: &'a Version,
    executions: &'a [Execution],
    /// The slots from its first due time, until one sees its cancellation.
    life: Range<u64>,
}

impl<'a> Overlapping<'a> {
    /// `None` for a serial workflow.
    pub(crate) fn of(history: &'a History, workflow: &'a Workflow) -> Option<Self> {
        let (published, version) = workflow.actions.iter().find_map(|(time, action)| match action {
            Action::Publish { version, .. } if version.overlap => Some((*time, version)),
            _ => None,
        })?;
        let cancelled = workflow.actions.iter().find(|(_, action)| matches!(action, Action::Cancel));
        let end = cancelled.map_or(u64::MAX, |(time, _)| history.first_showing(*time));
        // The first slot that sees the publication also sees earlier events.
        let start = history.first_showing(published) + u64::from(!version.filters.is_empty());
        Some(Self { history, version, executions: &workflow.executions, life: start..end })
    }

    /// Its first violation. Losses are judged in the `healthy` slots.
    pub(crate) fn judge(&self, healthy: &Range<u64>) -> Result<(), Violation> {
        let mut served = BTreeSet::new();
        for execution in self.executions {
            let slot = execution.slot;
            if !execution.is_canonical {
                return Err(Violation::ReplacedPin { slot });
            }
            let due = execution.part.retries.unwrap_or(slot);
            self.is_owed(due, slot, &served).map_err(|reason| Violation::NotOwed { slot, reason })?;
            served.insert(due);
        }
        let wait = ATTEMPTS * self.history.period;
        let end = healthy.end.min(self.life.end).saturating_sub(wait);
        for due in healthy.start.max(self.life.start)..end {
            let attempts = due..due + wait;
            let is_served =
                if self.has_limit() { served.range(attempts.clone()).next().is_some() } else { served.contains(&due) };
            let stayed_owed = || attempts.clone().all(|slot| self.is_owed(due, slot, &served).is_ok());
            if !is_served && self.fires(due).is_ok() && stayed_owed() {
                return Err(Violation::Missed { slot: attempts.end, due });
            }
        }
        Ok(())
    }

    /// Whether the run of slot `due` may execute in `slot`.
    fn is_owed(&self, due: u64, slot: u64, served: &BTreeSet<u64>) -> Result<(), Reason> {
        let Self { history, version, .. } = *self;
        require(self.life.contains(&due) && self.life.contains(&slot), Reason::Cancelled)?;
        require(due <= slot, Reason::NoDueTime)?;
        require(!served.contains(&due), Reason::Served)?;
        require(self.condition_holds(slot), Reason::ConditionFalse)?;
        if !self.has_limit() {
            return self.fires(due);
        }
        let earlier = served.range(..due).count() as u64;
        require(version.count == 0 || earlier < version.count, Reason::CountUsed)?;
        let last = served.range(..due).next_back();
        require(
            last.is_none_or(|last| history.start(*last) + version.interval <= history.start(due)),
            Reason::Interval,
        )?;
        let first = last.map_or(self.life.start, |last| last + 1);
        require((first..=due).any(|slot| self.fires(slot).is_ok()), Reason::Served)
    }

    fn fires(&self, slot: u64) -> Result<(), Reason> {
        let Self { history, version, .. } = *self;
        require(version.schedule.is_none_or(|of| history.last_due(of, slot) == Some(slot)), Reason::NoDueTime)?;
        let has_new_event = |filter: &Filter| {
            let seen = history.pin_time_on(filter.chain, slot - 1);
            let blocks = history.blocks(filter.chain, slot, 0).filter(|block| block.time > seen);
            blocks.flat_map(|block| &block.events).any(|event| filter.matches(filter.chain, event.topic))
        };
        require(version.filters.iter().all(has_new_event), Reason::NoEvents)?;
        require(self.condition_holds(slot), Reason::ConditionFalse)
    }

    fn condition_holds(&self, slot: u64) -> bool {
        let Some(condition) = self.version.condition else { return true };
        let pin = self.history.blocks(condition.chain, slot, 0).last();
        pin.is_some_and(|block| block.value >= condition.at_least)
    }

    fn has_limit(&self) -> bool {
        self.version.count != 0 || self.version.interval != 0
    }
}
