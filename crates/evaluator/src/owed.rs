//! What a due workflow has to do in a slot. `due` finds it, and `build` acts on it.

use std::collections::BTreeSet;
use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_protocol::userop::Sequences;
use ditto_sandbox_api::Event;

use crate::cursor::Cursor;
use crate::list::Key;
use crate::trailer::{Narrowing, Spent};

/// The input of a due run's next operation.
#[derive(Clone, Debug, Default)]
pub struct Owed {
    /// The events that the script receives, ordered by chain, block and index.
    pub logs: Arc<[Event]>,
    /// Whether more events wait than it receives.
    pub more: bool,
    /// The first events that wait behind these, also those of later runs. A list that skips searches them for an item that
    /// works. Empty for other workflows.
    pub later: Arc<[Event]>,
    /// Whether the chain must record that these were only some of the events, because the next operation begins after
    /// them.
    pub part: bool,
    /// Whether the occurrence only re-arms a crossing, so that no code runs.
    pub rearms: bool,
    /// Whether the last success left events or items.
    pub follows_backlog: bool,
    /// The cursor after these logs. Empty with `overlap`, or without event triggers.
    pub cursor: Cursor,
    /// The cursor after all events of the run.
    pub end: Cursor,
    /// `None` with `overlap`, where a run cannot have parts.
    pub progress: Option<Arc<Progress>>,
}

/// The state of a run before an operation.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    /// The run's due time.
    pub due: Slot,
    /// The slot of its first operation, unless this is the first.
    pub first: Option<Slot>,
    /// Whether an operation has counted towards the workflow's limit.
    pub is_counted: bool,
    pub spent: Spent,
    /// The items that earlier operations executed or skipped.
    pub handled: BTreeSet<Key>,
    /// The last of those operations.
    pub previous: Option<Occurrence>,
    /// The number of items that were open before it.
    pub open_before: u64,
    /// The end of the events that those items stand for.
    pub listed_until: Cursor,
    /// Whether another run is due once this one ends. Then this one ends as soon as it cannot continue.
    pub has_successor: bool,
    /// The number of operations that reverted since the last success.
    pub reverts: usize,
    /// The search for a reverting item that the run's last success has recorded.
    pub narrowing: Option<Narrowing>,
    /// The items of the last operation, if that reverted and the next one may skip an item for it.
    pub reverted_items: Vec<Key>,
    /// Whether the run's last success handled no item, and only started the count of reverts again.
    pub follows_restart: bool,
    /// The sequence numbers that follow the executions on which the run was decided.
    pub sequences: Option<Sequences>,
}

impl Progress {
    /// The reverts that the failing item has caused, with those before the last successes.
    pub(crate) fn narrowed_reverts(&self) -> usize {
        self.reverts + self.narrowing.map_or(0, |narrowing| usize::from(narrowing.reverts))
    }

    /// Whether this run begins with the rest of an earlier run's list. Of the calls before the items, it repeats only the
    /// redemption, because a grant's amount is for one run.
    pub(crate) fn redeems_again(&self) -> bool {
        let is_opened = self.handled.iter().any(Key::is_opening);
        is_opened && !self.listed_until.is_empty() && !self.is_counted && !self.spent.has_redeemed
    }

    /// The same state, as if these items were handled too.
    #[must_use]
    pub fn after(&self, keys: impl IntoIterator<Item = Key>) -> Self {
        let mut after = self.clone();
        after.handled.extend(keys);
        after
    }

    /// The entry of a run's `additions` that tells the SDK which items to leave out.
    #[must_use]
    pub fn handled_keys(&self) -> Option<(String, Vec<String>)> {
        let left_out = self.handled.iter().filter(|key| !(key.is_opening() && self.redeems_again()));
        let keys: Vec<String> = left_out.map(Key::to_string).collect();
        (!keys.is_empty()).then(|| ("handled".to_owned(), keys))
    }
}

impl Owed {
    /// Whether an earlier operation has begun the run.
    #[must_use]
    pub fn has_begun(&self) -> bool {
        self.progress.as_ref().is_some_and(|progress| progress.first.is_some())
    }
}
