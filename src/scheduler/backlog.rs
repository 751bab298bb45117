//! Limits how many workflows search their past events at a time, because all at once would stall every slot.
//!
//! New logs are normally fetched for all triggers together. A trigger needs its own search when it is new to the
//! operator, or when that shared request has failed. The newest workflows go first, and the number of searches in a
//! slot adapts to the endpoint's speed.

use std::collections::{HashMap, HashSet, VecDeque};

use ditto_protocol::task::WorkflowId;

use crate::load::visits::FIRST_SEARCHES;

/// Slots for which an unfinished search holds back others. Some never finish, for example with too many events.
const COUNTED_SLOTS: u8 = 8;

#[derive(Default)]
pub(super) struct Backlog {
    queue: VecDeque<WorkflowId>,
    queued: HashSet<WorkflowId>,
    /// The searches in progress, with the number of slots since their start.
    started: HashMap<WorkflowId, u8>,
    /// The searches of this slot that did not wait in the queue.
    unqueued: usize,
}

impl Backlog {
    pub(super) fn len(&self) -> usize {
        self.queue.len()
    }

    pub(super) fn contains(&self, id: WorkflowId) -> bool {
        self.queued.contains(&id)
    }

    /// Queues a workflow before the older ones, so that a new publication does not wait for an operator's start.
    pub(super) fn push_new(&mut self, id: WorkflowId) {
        if self.queued.insert(id) {
            self.queue.push_front(id);
        }
    }

    /// Whether a workflow may search now; otherwise it is queued. Some may do so without waiting, so that one failed
    /// request delays nothing on a small network.
    pub(super) fn admit(&mut self, id: WorkflowId) -> bool {
        if self.started.contains_key(&id) {
            return true;
        }
        self.unqueued += 1;
        if self.unqueued > FIRST_SEARCHES && self.queued.insert(id) {
            self.queue.push_back(id);
        }
        self.unqueued <= FIRST_SEARCHES
    }

    /// The workflows that start in this slot: as many as `allowed` returns for the started and the unfinished searches.
    pub(super) fn next_part(
        &mut self,
        is_unfinished: impl Fn(WorkflowId) -> bool,
        allowed: impl FnOnce(usize, usize) -> usize,
    ) -> Vec<WorkflowId> {
        self.unqueued = 0;
        let started = self.started.len();
        self.started.retain(|id, slots| {
            *slots += 1;
            *slots <= COUNTED_SLOTS && is_unfinished(*id)
        });
        let count = allowed(started, self.started.len()).min(self.queue.len());
        let part: Vec<_> = self.queue.drain(..count).filter(|id| self.queued.remove(id)).collect();
        self.started.extend(part.iter().map(|id| (*id, 0)));
        part
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::visits::Visits;

    fn next_part(
        backlog: &mut Backlog,
        visits: &Visits,
        is_unfinished: impl Fn(WorkflowId) -> bool,
    ) -> Vec<WorkflowId> {
        backlog.next_part(is_unfinished, |started, unfinished| visits.searches(started, unfinished))
    }

    fn backlog(count: WorkflowId) -> Backlog {
        let mut backlog = Backlog::default();
        for id in 0..count {
            backlog.push_new(id);
        }
        backlog
    }

    #[test]
    fn parts_grow_while_they_finish_and_never_stop() {
        let (mut backlog, visits) = (backlog(10_000), Visits::new(1));
        let sizes = [false, false, false, true, true, false]
            .map(|is_stuck| next_part(&mut backlog, &visits, |_| is_stuck).len());
        assert_eq!(sizes, [256, 320, 400, 16, 16, 125]);
    }

    #[test]
    fn searches_that_never_finish_slow_the_others_only_for_a_while() {
        let (mut backlog, visits) = (backlog(100_000), Visits::new(1));
        assert_eq!((0..50).map(|_| next_part(&mut backlog, &visits, |id| id >= 99_900).len()).sum::<usize>(), 100_000);
    }

    #[test]
    fn a_new_workflow_comes_first_and_a_repeated_search_last() {
        let mut backlog = backlog(2);
        assert_eq!((100..358).chain([357]).filter(|id| backlog.admit(*id)).count(), FIRST_SEARCHES);
        backlog.push_new(2);
        assert_eq!(next_part(&mut backlog, &Visits::new(1), |_| false), [2, 1, 0, 356, 357]);
    }
}
