//! An operation's part of its run. The chain records it in the operation's share, which selects the occurrence number that
//! it spends, and in its trailer.

use alloy::primitives::B256;
use ditto_protocol::task::Share;
use ditto_sandbox_api::Call;

use super::simulator::{Script, Simulator};
use super::{Evaluator, Run};
use crate::cursor::Cursor;
use crate::list::Key;
use crate::trailer::{Part, Skipped, Spent, Trailer};

/// The work of one operation.
#[derive(Clone, Debug, Default)]
pub(super) struct Work {
    pub calls: Vec<Call>,
    /// The number of the run's first events that it consumes.
    pub events: usize,
    /// The list whose items it handles.
    pub list: Option<Listed>,
    pub skipped: Vec<Skipped>,
    /// What the run has spent, with these calls.
    pub spent: Spent,
    /// Whether it ends the run although something is left.
    pub gives_up: bool,
    /// Whether its calls are those of several items or events, so that a smaller operation is possible.
    pub is_divisible: bool,
    pub reads: B256,
}

/// An operation's progress in a list.
#[derive(Clone, Debug)]
pub(super) struct Listed {
    pub executed: Vec<Key>,
    /// The number of items that stay open.
    pub left: usize,
    /// The number of the run's first events for which the script returned the list.
    pub events: usize,
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// An operation without calls that consumes nothing.
    pub(super) fn empty_work(&self) -> Work {
        Work { spent: self.progress().map_or_default(|progress| progress.spent.clone()), ..Work::default() }
    }

    /// The share and the trailer of an operation.
    pub(super) fn record(&self, work: &Work) -> (Share, Trailer) {
        let Run { owed, is_declared, .. } = self.run;
        let left = work.list.as_ref().map_or(0, |list| list.left);
        let leaves_events = !is_declared && (owed.part || work.events < owed.logs.len());
        let leaves_work = !work.gives_up && (leaves_events || left > 0);
        let was_counted = self.progress().is_some_and(|progress| progress.is_counted);
        // Saving state counts towards no limit.
        let counts = !was_counted && !self.own_calls(&work.calls).is_empty();
        let share = match (counts, leaves_work) {
            (true, false) => Share::Whole,
            (true, true) => Share::Part,
            (false, true) => Share::Idle,
            (false, false) => Share::Discarded,
        };
        let cursor = if is_declared && !work.gives_up { owed.end.clone() } else { self.cursor_after(work.events) };
        // Operators read the part of an operation that leaves something, and of the next one. Authors read the others.
        let has_part = leaves_work || owed.follows_backlog || work.list.is_some() || !work.skipped.is_empty();
        let progress = match self.progress() {
            Some(progress) if has_part => progress,
            _ => return (share, Trailer { cursor, part: None }),
        };
        let listed_until = match &work.list {
            _ if !cursor.has_reached(&progress.listed_until) => progress.listed_until.clone(),
            Some(list) if list.left > 0 => self.cursor_after(list.events),
            _ => Cursor::default(),
        };
        let part = Part {
            due: progress.due,
            first: progress.first.unwrap_or(self.run.occurrence.slot),
            is_counted: was_counted || counts,
            end: owed.end.clone(),
            listed_until,
            previous: progress.previous,
            spent: work.spent.clone(),
            left: left as u64,
            executed: work.list.as_ref().map_or_default(|list| list.executed.clone()),
            skipped: work.skipped.clone(),
            narrowing: if leaves_work { self.narrowing_after(work) } else { None },
        };
        (share, Trailer { cursor, part: Some(part) })
    }

    /// The cursor after this many of the run's first events.
    fn cursor_after(&self, events: usize) -> Cursor {
        let owed = self.run.owed;
        owed.cursor.clone().before(owed.logs.iter().skip(events))
    }
}
