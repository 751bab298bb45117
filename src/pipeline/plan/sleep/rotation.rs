//! Limits the workflows that a slot visits although nothing has changed for them: new ones, and those that stay awake.
//!
//! Even deferring a workflow takes some microseconds, so some hundred thousand would leave no time to run any.

use std::collections::{BTreeSet, VecDeque};

use ditto_protocol::task::WorkflowId;

/// A queue that holds each workflow at most once. Below its limit, it is empty after every slot.
#[derive(Default)]
pub(super) struct Rotation {
    order: VecDeque<WorkflowId>,
    members: BTreeSet<WorkflowId>,
}

impl Rotation {
    pub(super) fn len(&self) -> usize {
        self.order.len()
    }

    pub(super) fn contains(&self, id: WorkflowId) -> bool {
        self.members.contains(&id)
    }

    pub(super) fn push(&mut self, id: WorkflowId) {
        if self.members.insert(id) {
            self.order.push_back(id);
        }
    }

    /// Removes the `most` workflows that have waited longest.
    pub(super) fn take(&mut self, most: usize) -> impl Iterator<Item = WorkflowId> {
        std::iter::from_fn(|| self.order.pop_front().inspect(|id| _ = self.members.remove(id))).take(most)
    }
}
