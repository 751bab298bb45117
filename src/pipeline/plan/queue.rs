//! The runs of a slot that have not begun, in two lanes: the operator's own list, and what performers have proposed.
//!
//! ```text
//!   scheduler ─► own lane:       unchecked ─► check ─┬─► ready ─► dispatch
//!   judge ─────► proposed lane:  unchecked ─► check ─┴─► ready ─► dispatch
//! ```
//!
//! A lane is checked a part at a time, when it runs low. So a backlog costs little, and nothing has to predict how much
//! a slot can do. An occurrence that is in both lanes is checked once, and begins in the one that reaches it first.
//!
//! Proposed runs begin in the order of their batches' indices, and not in that of their arrival. Attesters that cannot finish a
//! proposal would otherwise run different batches, and none of those would get a quorum.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::ops::{Index, IndexMut};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_workflow::registry::Workflow;
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore, watch};

use crate::due::{Origin, TriggerCheck};
use crate::pipeline::messages::{Due, SlotContext};
use crate::slot_state::delay::OPEN_SLOTS;

/// Most checks of one part.
pub(super) const LARGEST_PART: usize = 4_096;
/// Enough reads at a time to share requests. Only an operator with an incomplete index, or a faulty performer, needs any.
const HISTORY_READS: usize = 16;
/// The time from a run's start to its result, on a busy machine.
const BUSY_RUN: Duration = Duration::from_secs(1);
/// One own run begins after this many proposed ones, so that a performer cannot starve the others' lists.
const PROPOSED_IN_A_ROW: usize = 15;

/// The queues of the open slots.
#[derive(Default)]
pub(crate) struct Queues {
    slots: Mutex<BTreeMap<Slot, Arc<RunQueue>>>,
    /// Notified when a run has become ready.
    ready: Arc<Notify>,
    /// The proposed runs that were taken since the last own one.
    proposed_in_a_row: AtomicUsize,
}

/// The queue of one slot.
pub(super) struct RunQueue {
    pub context: Arc<SlotContext>,
    /// Held by a heavy check. One runs at a time, which leaves the other processors to cheap calls.
    pub heavy_check: tokio::sync::Mutex<()>,
    /// Limits the reads of executions for proposed occurrences that seem not to be due.
    pub history_reads: Semaphore,
    state: watch::Sender<State>,
    ready: Arc<Notify>,
}

#[derive(Default)]
struct State {
    own: Lane,
    proposed: Lane,
    /// The occurrences whose checks have begun.
    claimed: HashSet<Occurrence>,
    /// The checks of proposed occurrences that the own lane had claimed. They are needed if it skips them.
    spare: HashMap<Occurrence, TriggerCheck>,
    /// The runs that are due.
    ready: HashMap<Occurrence, Due>,
    /// The runs whose chain state has been prefetched.
    prefetched: HashSet<Occurrence>,
    /// Whether nothing more is added to the own lane.
    is_listed: bool,
}

#[derive(Default)]
struct Lane {
    /// Sorted by place in the proposed lane. In the own lane, a check gets its place when it begins.
    unchecked: VecDeque<TriggerCheck>,
    /// The number of checks in progress.
    checking: usize,
    /// The number of checks that ended in time for their part.
    checked: usize,
    /// The number of runs that all checks have found, including late ones.
    found: usize,
    /// The order in which its runs begin.
    places: HashMap<Occurrence, Place>,
    /// Its ready runs, by place.
    ready: BTreeMap<Place, Occurrence>,
}

/// A run's place in a lane, ordered by its fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    /// `None` in the own lane.
    batch_index: Option<u16>,
    arrival: usize,
}

/// The rest of the own lane, when the slot has no time or room for it.
pub(super) struct Rest {
    pub due: Vec<Occurrence>,
    pub unchecked: usize,
}

impl Index<Origin> for State {
    type Output = Lane;

    fn index(&self, origin: Origin) -> &Lane {
        match origin {
            Origin::Own => &self.own,
            Origin::Proposed => &self.proposed,
        }
    }
}

impl IndexMut<Origin> for State {
    fn index_mut(&mut self, origin: Origin) -> &mut Lane {
        match origin {
            Origin::Own => &mut self.own,
            Origin::Proposed => &mut self.proposed,
        }
    }
}

impl State {
    /// A lane's first ready run, or its first with a tip.
    fn next(&self, origin: Origin, needs_tip: bool) -> Option<Occurrence> {
        let has_tip = |occurrence| self.ready.get(occurrence).is_some_and(|due| due.workflow.tip_wei().is_some());
        self[origin].ready.values().find(|occurrence| !needs_tip || has_tip(*occurrence)).copied()
    }
}

impl Lane {
    /// Gives an occurrence the next place with this batch index. Returns `false` if it has a place.
    fn place(&mut self, occurrence: Occurrence, batch_index: Option<u16>) -> bool {
        let next = Place { batch_index, arrival: self.places.len() };
        *self.places.entry(occurrence).or_insert(next) == next
    }

    /// Inserts a check that has a place.
    fn add_unchecked(&mut self, check: TriggerCheck) {
        let place = self.places.get(&check.occurrence);
        let index = self.unchecked.partition_point(|other| self.places.get(&other.occurrence) < place);
        self.unchecked.insert(index, check);
    }

    fn add_ready(&mut self, occurrence: Occurrence) {
        if let Some(place) = self.places.get(&occurrence) {
            self.ready.insert(*place, occurrence);
        }
    }

    fn remove_ready(&mut self, occurrence: Occurrence) {
        if let Some(place) = self.places.get(&occurrence) {
            self.ready.remove(place);
        }
    }

    /// The size of its next part, or 0 while more than half of `lookahead` runs are ready or being checked.
    /// It is larger if few checks have found a run.
    fn next_part(&self, lookahead: usize) -> usize {
        let waiting = self.checking + self.ready.len();
        if waiting > lookahead / 2 {
            return 0;
        }
        let size = (lookahead - waiting).saturating_mul(self.checked.max(self.found) + 1) / (self.found + 1);
        size.min(LARGEST_PART).min(self.unchecked.len())
    }
}

impl Queues {
    /// Opens a slot's queue, in place of that of a discarded plan.
    pub(super) fn open(&self, context: Arc<SlotContext>) -> Arc<RunQueue> {
        let slot = context.slot;
        let queue = Arc::new(RunQueue {
            context,
            heavy_check: tokio::sync::Mutex::default(),
            history_reads: Semaphore::new(HISTORY_READS),
            state: watch::Sender::default(),
            ready: self.ready.clone(),
        });
        let mut slots = self.slots.lock();
        slots.retain(|other, queue| other.abs_diff(slot) < OPEN_SLOTS as Slot && queue.is_open());
        slots.insert(slot, queue.clone());
        queue
    }

    pub(super) fn get(&self, slot: Slot) -> Option<Arc<RunQueue>> {
        self.slots.lock().get(&slot).cloned()
    }

    /// The slots whose results are still useful, oldest first.
    pub(super) fn all_open(&self) -> Vec<Arc<RunQueue>> {
        self.slots.lock().values().filter(|queue| queue.is_open()).cloned().collect()
    }

    /// Waits for a lane's next run, and takes it out of both lanes.
    pub(super) async fn next(&self, origin: Origin) -> (Arc<RunQueue>, Due) {
        if origin == Origin::Proposed {
            // The own lane may be waiting for the run that was taken last.
            self.ready.notify_waiters();
        }
        loop {
            let added = self.ready.notified();
            if let Some(next) = self.pop(origin) {
                return next;
            }
            added.await;
        }
    }

    /// Earlier slots come first, because they end first. But a slot that is about to end comes last: an operator that
    /// is behind would otherwise only begin runs that it cannot finish in time.
    ///
    /// Own runs without a tip wait for the proposed ones. Those only lack votes, while an own run is wasted unless somebody
    /// proposes it in time.
    fn pop(&self, origin: Origin) -> Option<(Arc<RunQueue>, Due)> {
        let slots = self.slots.lock();
        let has_time = |queue: &&Arc<RunQueue>| {
            origin == Origin::Own || queue.context.results_until.remaining().is_none_or(|left| left > BUSY_RUN)
        };
        let in_a_row = self.proposed_in_a_row.load(Ordering::Relaxed);
        let may_wait = origin == Origin::Own && in_a_row < PROPOSED_IN_A_ROW;
        let needs_tip = may_wait && slots.values().any(|queue| queue.has_proposed_run());
        let mut in_order = slots.values().filter(has_time).chain(slots.values());
        let next = in_order.find_map(|queue| Some((queue.clone(), queue.pop(origin, needs_tip)?)))?;
        self.proposed_in_a_row.store(if origin == Origin::Own { 0 } else { in_a_row + 1 }, Ordering::Relaxed);
        Some(next)
    }
}

impl RunQueue {
    /// Whether its results are still useful.
    fn is_open(&self) -> bool {
        !self.context.results_until.expired() && !self.context.gate.is_void()
    }

    fn change<R: Default>(&self, change: impl FnOnce(&mut State) -> R) -> R {
        let mut result = R::default();
        self.state.send_modify(|state| result = change(state));
        result
    }

    /// Adds checks to the end of the own lane.
    pub(super) fn list(&self, checks: Vec<TriggerCheck>) {
        self.change(|state| state.own.unchecked.extend(checks));
    }

    /// Records that the own lane gets no more.
    pub(super) fn end_list(&self) {
        self.change(|state| state.is_listed = true);
    }

    /// Adds a proposed batch's occurrences, each with its check unless it has none in this slot. Returns those that need an answer
    /// without one.
    pub(super) fn propose(
        &self,
        batch_index: u16,
        proposed: Vec<(Occurrence, Option<TriggerCheck>)>,
    ) -> Vec<Occurrence> {
        let unanswered = self.change(|state| {
            let mut unanswered = Vec::new();
            for (occurrence, check) in proposed {
                if !state.proposed.place(occurrence, Some(batch_index)) {
                    continue;
                }
                if state.ready.contains_key(&occurrence) {
                    state.proposed.add_ready(occurrence);
                } else if let Some(check) = check {
                    state.proposed.add_unchecked(check);
                } else if state.claimed.insert(occurrence) {
                    unanswered.push(occurrence);
                }
            }
            unanswered
        });
        self.ready.notify_waiters();
        unanswered
    }

    /// Waits until a lane runs low, and returns its next checks. `None` when the own lane has no more.
    ///
    /// Those that `go_last` move to the end of the part.
    pub(super) async fn next_part(
        &self,
        origin: Origin,
        lookahead: impl Fn() -> usize,
        go_last: impl Fn(&Workflow) -> bool,
    ) -> Option<Vec<TriggerCheck>> {
        let has_ended = |state: &State| origin == Origin::Own && state.is_listed && state.own.unchecked.is_empty();
        let needs_checks =
            |state: &State| !state[origin].unchecked.is_empty() && state[origin].next_part(lookahead()) > 0;
        let mut changes = self.state.subscribe();
        // This cannot fail, because the sender lives as long as `self`.
        drop(changes.wait_for(|state| has_ended(state) || needs_checks(state)).await);
        if has_ended(&self.state.borrow()) {
            return None;
        }
        let lookahead = lookahead();
        Some(self.change(|state| {
            let size = state[origin].next_part(lookahead);
            let mut part = Vec::with_capacity(size);
            while part.len() < size
                && let Some(check) = state[origin].unchecked.pop_front()
            {
                if state.claimed.insert(check.occurrence) {
                    part.push(check);
                } else if origin == Origin::Proposed {
                    state.spare.insert(check.occurrence, check);
                }
            }
            part.sort_by_cached_key(|check| go_last(&check.workflow));
            // Proposed runs have got their places on arrival.
            if origin == Origin::Own {
                for check in &part {
                    state.own.place(check.occurrence, None);
                }
            }
            state[origin].checking += part.len();
            part
        }))
    }

    /// Records that a part of this many checks has had its time. Those that are `pending` say nothing about how many of
    /// the next ones will find a run.
    pub(super) fn end_part(&self, origin: Origin, checks: usize, pending: usize) {
        self.change(|state| {
            state[origin].checking -= checks;
            state[origin].checked += checks - pending;
        });
    }

    /// Adds the runs that a lane's checks have found.
    pub(super) fn add(&self, origin: Origin, runs: Vec<Due>) {
        self.change(|state| {
            state[origin].found += runs.len();
            for due in runs {
                state.own.add_ready(due.occurrence);
                state.proposed.add_ready(due.occurrence);
                state.ready.insert(due.occurrence, due);
            }
        });
        self.ready.notify_waiters();
    }

    /// Gives up the own lane's claims on occurrences for which it has neither a run nor a result.
    pub(super) fn release(&self, occurrences: &[Occurrence]) {
        self.change(|state| {
            for occurrence in occurrences {
                state.claimed.remove(occurrence);
                if let Some(check) = state.spare.remove(occurrence) {
                    state.proposed.add_unchecked(check);
                }
            }
        });
    }

    fn pop(&self, origin: Origin, needs_tip: bool) -> Option<Due> {
        // The own lane's rest is counted when the budget defers its next run.
        if self.context.gate.is_void() || (origin == Origin::Proposed && !self.is_open()) {
            return None;
        }
        let occurrence = self.state.borrow().next(origin, needs_tip)?;
        self.change(|state| {
            state.own.remove_ready(occurrence);
            state.proposed.remove_ready(occurrence);
            state.ready.remove(&occurrence)
        })
    }

    /// Keeps a run that the own lane has taken and not begun, in case it is proposed.
    pub(super) fn put_back(&self, due: Due) {
        self.change(|state| {
            state.proposed.add_ready(due.occurrence);
            state.ready.insert(due.occurrence, due);
        });
        self.ready.notify_waiters();
    }

    /// Selects the runs whose state to prefetch: `next`, and up to `most` later ones of the lane that were not prefetched
    /// yet. Returns none if `next` was.
    pub(super) fn to_prefetch(&self, origin: Origin, next: &Due, most: impl Fn() -> usize) -> Vec<Due> {
        if self.state.borrow().prefetched.contains(&next.occurrence) {
            return Vec::new();
        }
        self.change(|state| {
            let later = state[origin].ready.values().filter(|occurrence| !state.prefetched.contains(occurrence));
            let later = later.filter_map(|occurrence| state.ready.get(occurrence)).take(most());
            let runs: Vec<Due> = std::iter::once(next).chain(later).cloned().collect();
            state.prefetched.extend(runs.iter().map(|due| due.occurrence));
            runs
        })
    }

    /// The proposed runs that have not begun.
    pub(super) fn proposed_backlog(&self) -> usize {
        let proposed = &self.state.borrow().proposed;
        proposed.ready.len() + proposed.checking + proposed.unchecked.len()
    }

    fn has_proposed_run(&self) -> bool {
        self.is_open() && !self.state.borrow().proposed.ready.is_empty()
    }

    /// Whether the own lane has runs or checks that wait for their turn.
    pub(super) fn has_backlog(&self) -> bool {
        let own = &self.state.borrow().own;
        !own.ready.is_empty() || !own.unchecked.is_empty()
    }

    /// Removes the workflows for which `is_deferred` holds from the own lane. Their runs stay ready for proposals.
    pub(super) fn defer(&self, is_deferred: impl Fn(&Workflow) -> bool) -> Rest {
        let (due, unchecked) = self.change(|State { own, ready, claimed, .. }| {
            let is_deferred_run =
                |occurrence: &Occurrence| ready.get(occurrence).is_some_and(|due| is_deferred(&due.workflow));
            let due = own.ready.extract_if(.., |_, occurrence| is_deferred_run(occurrence));
            let due = due.map(|(_, occurrence)| occurrence).collect();
            let (deferred, kept): (VecDeque<_>, _) =
                own.unchecked.drain(..).partition(|check| is_deferred(&check.workflow));
            own.unchecked = kept;
            // Those of earlier slots have most likely executed.
            let is_new = |check: &&TriggerCheck| {
                check.occurrence.slot == self.context.slot && !claimed.contains(&check.occurrence)
            };
            (due, deferred.iter().filter(is_new).count())
        });
        Rest { due, unchecked }
    }

    /// Removes the checks of the own lane that have not begun, and returns their number.
    pub(super) fn drop_unchecked(&self) -> usize {
        self.change(|state| std::mem::take(&mut state.own.unchecked).len())
    }
}

#[cfg(test)]
mod tests;
