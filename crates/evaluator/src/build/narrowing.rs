//! Isolates an item or event that passes every dry run, and reverts on the chain.
//!
//! Each revert makes the next operation smaller. With skipping, the trailer carries the count of reverts across the
//! successes before the failing item, so that item costs four reverts wherever it is in the list.

use ditto_workflow::registry::REVERTS;

use super::Evaluator;
use super::part::Work;
use super::simulator::{Script, Simulator};
use crate::list::{Item, List};
use crate::trailer::Narrowing;

/// The most items or events of an operation, by the number of operations that have reverted in a row. After one, the dry
/// run usually shows the bad item. After more, smaller operations isolate it.
const AFTER_REVERTS: [usize; 4] = [usize::MAX, usize::MAX, 8, 1];
/// No operation has more items or events.
const LARGEST_OPERATION: usize = 512;

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// The reverts that the failing item has caused.
    fn reverts(&self) -> usize {
        let Some(progress) = self.progress() else { return 0 };
        if self.skips_failures() { progress.narrowed_reverts() } else { progress.reverts }
    }

    /// The search that the run's last success has recorded, if it applies.
    fn carried(&self) -> Option<Narrowing> {
        if self.skips_failures() { self.progress()?.narrowing } else { None }
    }

    /// The most items or events of this operation.
    pub(super) fn max_size_after_reverts(&self) -> usize {
        AFTER_REVERTS[self.reverts().min(AFTER_REVERTS.len() - 1)]
    }

    /// Whether the first item or event is skipped, because it has reverted alone.
    pub(super) fn skips_first(&self) -> bool {
        self.reverts() + 1 == REVERTS && self.skips_failures()
    }

    /// The item that is skipped after the reverts. The list may have changed since, so that is the one which reverted
    /// alone, if it is still open.
    pub(super) fn reverted_item<'l>(&self, list: &'l List) -> Option<&'l Item> {
        let [key] = &self.progress()?.reverted_items[..] else { return None };
        list.items.iter().find(|item| item.key == *key && !key.is_opening())
    }

    /// The search that continues after this work has succeeded.
    pub(super) fn narrowing_after(&self, work: &Work) -> Option<Narrowing> {
        let reverts = self.reverts();
        if *AFTER_REVERTS.get(reverts)? == usize::MAX || !self.skips_failures() {
            return None;
        }
        let suspects = match self.carried() {
            Some(carried) if usize::from(carried.reverts) == reverts => carried.within,
            // The failing item was in the operation that reverted last.
            _ => AFTER_REVERTS[reverts - 1].min(LARGEST_OPERATION) as u64,
        };
        let executed = match &work.list {
            Some(list) => list.executed.iter().filter(|key| !key.is_opening()).count(),
            None => work.events.saturating_sub(work.skipped.len()),
        };
        let within = suspects.saturating_sub(executed as u64);
        (within > 0).then_some(Narrowing { reverts: reverts as u8, within })
    }
}
