//! The proposed operations that may still execute. The judge adds them, and the performer plans around them.
//!
//! An operation counts from the moment its batch is accepted, because this operator's own result may come after its next
//! proposal. Anybody elected can propose anything, so until that result an operation counts only if its workflow is in
//! this operator's own list and has that account, and only while the result can still come.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, U256};
use ditto_chain::CallSequence::Step;
use ditto_daemon::stage::Deadline;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Task, WorkflowId};
use parking_lot::Mutex;

use crate::slot_state::hints::Hints;

/// More than a chain executes within a validity. The limit applies to verified and to unverified operations separately,
/// so that a performer cannot displace the former. Their call data is shared with the judge's batches.
const MAX_OPERATIONS: usize = 16_384;

#[derive(Default)]
pub(crate) struct Unexecuted(Mutex<State>);

/// What these records need of a slot's context.
pub(crate) struct SlotView {
    pub slot: Slot,
    /// The Unix time of its pin.
    pub pin_time: u64,
    pub expected_by: u64,
    pub results_until: Deadline,
    pub hints: Arc<Hints>,
}

#[derive(Default)]
struct State {
    /// The newest correct operation for each account's nonce.
    verified: HashMap<(Address, U256), Verified>,
    /// The operations for which this operator has no result yet, by occurrence and the slot of their proposal.
    unverified: BTreeMap<(Occurrence, Slot), Unverified>,
    /// The number of operations that were ever added, which gives their order.
    count: u64,
    /// The time of the pin at which expired operations were last removed.
    pruned_at: u64,
}

/// An operation that may execute before a proposal.
#[derive(Clone)]
pub(crate) struct Earlier {
    pub workflow: WorkflowId,
    pub tip: u128,
    pub step: Step,
}

struct Proposed {
    operation: Earlier,
    slot: Slot,
    /// Its number among the added operations.
    order: u64,
    /// A block of this Unix time should show it.
    expected_by: u64,
}

struct Verified {
    proposed: Proposed,
    valid_until: u64,
    /// The time of the first pin that shows its nonce as used. A fallback may still be working at an older one.
    executed_by: Option<u64>,
}

struct Unverified {
    proposed: Proposed,
    occurrence: Occurrence,
    /// Contains this operator's own list of that slot, which may be completed after a proposal has arrived.
    hints: Arc<Hints>,
    results_until: Deadline,
}

impl Unverified {
    fn is_listed(&self) -> bool {
        self.hints.listed_account(self.occurrence) == Some(self.proposed.operation.step.account)
    }

    fn counts(&self) -> bool {
        self.is_listed() && !self.results_until.expired()
    }
}

impl State {
    /// Gives a task's operation the next number. At each new pin, also removes the expired operations.
    fn admit(&mut self, task: &Task, view: &SlotView) -> Proposed {
        let pin_time = view.pin_time;
        if self.pruned_at != pin_time {
            self.pruned_at = pin_time;
            self.verified.retain(|_, verified| pin_time < verified.valid_until);
            self.unverified.retain(|_, unverified| pin_time < unverified.proposed.expected_by);
        }
        self.count += 1;
        let step = Step::from(&task.op);
        let operation = Earlier { workflow: task.occurrence.workflow, tip: task.op.max_priority_fee, step };
        Proposed { operation, slot: view.slot, order: self.count, expected_by: view.expected_by }
    }

    fn insert(&mut self, proposed: Proposed, valid_until: u64) {
        let Step { account, nonce, .. } = proposed.operation.step;
        let should_insert = match self.verified.get(&(account, nonce)) {
            Some(existing) => existing.proposed.slot < proposed.slot,
            None => self.verified.len() < MAX_OPERATIONS,
        };
        if should_insert {
            self.verified.insert((account, nonce), Verified { proposed, valid_until, executed_by: None });
        }
    }

    fn unverified(&self, workflow: WorkflowId) -> impl Iterator<Item = &Unverified> {
        let first = (Occurrence { workflow, slot: 0 }, 0);
        let last = (Occurrence { workflow, slot: Slot::MAX }, Slot::MAX);
        self.unverified.range(first..=last).map(|(_, unverified)| unverified)
    }
}

impl Unexecuted {
    /// Adds a task of an accepted batch.
    pub fn proposed(&self, task: &Task, view: &SlotView) {
        let state = &mut *self.0.lock();
        let proposed = state.admit(task, view);
        if state.unverified.len() >= MAX_OPERATIONS {
            return;
        }
        let hints = view.hints.clone();
        let unverified = Unverified { proposed, occurrence: task.occurrence, hints, results_until: view.results_until };
        state.unverified.entry((task.occurrence, view.slot)).or_insert(unverified);
    }

    /// Keeps a proposed operation only if it makes the calls of this operator's `own` one, and returns whether it does.
    pub fn verify(&self, occurrence: Occurrence, slot: Slot, own: Option<&Task>) -> bool {
        let state = &mut *self.0.lock();
        let Some(Unverified { proposed, .. }) = state.unverified.remove(&(occurrence, slot)) else { return false };
        let Some(own) = own.filter(|own| Step::from(&own.op) == proposed.operation.step) else { return false };
        state.insert(proposed, own.terms.valid_until);
        true
    }

    /// Adds a task that this operator approves, unless it is known.
    pub fn approved(&self, task: &Task, view: &SlotView) {
        let state = &mut *self.0.lock();
        let proposed = state.admit(task, view);
        state.insert(proposed, task.terms.valid_until);
    }

    /// Whether an operation of another slot has the same nonce as a task, and is not yet overdue at this slot's pin.
    pub fn is_awaited(&self, task: &Task, view: &SlotView) -> bool {
        let state = self.0.lock();
        let is_recent = |proposed: &Proposed| {
            let Step { account, nonce, .. } = proposed.operation.step;
            let is_same = account == task.op.sender && nonce == task.op.nonce;
            is_same && proposed.slot != view.slot && view.pin_time < proposed.expected_by
        };
        let verified = state.verified.get(&(task.op.sender, task.op.nonce));
        let mut unverified = state.unverified(task.occurrence.workflow);
        verified.is_some_and(|verified| is_recent(&verified.proposed))
            || unverified.any(|unverified| unverified.counts() && is_recent(&unverified.proposed))
    }

    /// If this operator has not run a workflow that an earlier slot has proposed: the time that it still has for that run.
    pub fn time_to_verify(&self, workflow: WorkflowId, view: &SlotView) -> Option<Duration> {
        let state = self.0.lock();
        let is_recent = |unverified: &&Unverified| {
            let Proposed { slot, expected_by, .. } = unverified.proposed;
            unverified.is_listed() && slot < view.slot && view.pin_time < expected_by
        };
        let recent = state.unverified(workflow).filter(is_recent);
        recent.map(|unverified| unverified.results_until.remaining().unwrap_or_default()).max()
    }

    /// The correct operations that are valid after a pin.
    pub fn verified_steps(&self, pin_time: u64) -> Vec<Step> {
        let state = self.0.lock();
        in_order(valid(&state, pin_time)).into_iter().map(|earlier| earlier.step).collect()
    }

    /// The operations that may execute after a pin, in the order of their proposals.
    pub fn steps(&self, pin_time: u64) -> Vec<Earlier> {
        let state = self.0.lock();
        let unverified = state.unverified.values().filter(|unverified| unverified.counts());
        in_order(valid(&state, pin_time).chain(unverified.map(|unverified| &unverified.proposed)))
    }

    /// Records that the pin of this Unix time shows an operation's nonce as used.
    pub fn executed(&self, step: &Step, pin_time: u64) {
        if let Some(verified) = self.0.lock().verified.get_mut(&(step.account, step.nonce)) {
            verified.executed_by = Some(verified.executed_by.unwrap_or(verified.valid_until).min(pin_time));
        }
    }

    /// Removes the operations of the slots from `first` on, whose pins were replaced.
    pub fn forget_from(&self, first: Slot) {
        let mut state = self.0.lock();
        state.verified.retain(|_, verified| verified.proposed.slot < first);
        state.unverified.retain(|(_, slot), _| *slot < first);
    }
}

fn valid(state: &State, pin_time: u64) -> impl Iterator<Item = &Proposed> {
    let is_valid = move |verified: &&Verified| pin_time < verified.executed_by.unwrap_or(verified.valid_until);
    state.verified.values().filter(is_valid).map(|verified| &verified.proposed)
}

fn in_order<'a>(operations: impl Iterator<Item = &'a Proposed>) -> Vec<Earlier> {
    let mut operations: Vec<&Proposed> = operations.collect();
    operations.sort_unstable_by_key(|proposed| proposed.order);
    operations.into_iter().map(|proposed| proposed.operation.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A slot of Ethereum, in whose own list workflow 1 is.
    fn view(slot: Slot) -> SlotView {
        let hints = Arc::new(Hints::default());
        hints.list([(Occurrence { workflow: 1, slot }, task(1).op.sender)]);
        SlotView { slot, pin_time: slot * 12 - 1, expected_by: slot * 12 + 20, results_until: Deadline::none(), hints }
    }

    fn task(workflow: u64) -> Task {
        let mut task = ditto_fixtures::task(workflow, 10);
        task.terms.valid_until = 156;
        task
    }

    #[test]
    fn an_operation_is_awaited_until_it_should_show_and_simulated_while_it_is_valid() {
        let unexecuted = Unexecuted::default();
        let task = task(1);
        unexecuted.approved(&task, &view(10));
        let is_awaited = |slot| unexecuted.is_awaited(&task, &view(slot));
        assert_eq!([9, 10, 11, 12].map(is_awaited), [true, false, true, false]);
        assert_eq!([155, 156].map(|time| unexecuted.steps(time).len()), [1, 0]);
        let mut next = task.clone();
        next.op.nonce += U256::ONE;
        assert!(!unexecuted.is_awaited(&next, &view(11)), "the next run does not wait");
        unexecuted.executed(&Step::from(&task.op), 143);
        assert_eq!([131, 143].map(|time| unexecuted.steps(time).len()), [1, 0], "an older pin does not show it");
        unexecuted.forget_from(10);
        assert!(!is_awaited(11), "its pin was replaced");
    }

    #[test]
    fn a_proposed_operation_counts_until_a_result_contradicts_it() {
        let mut other = task(1);
        other.op.call_gas += 1;
        for (own, stays) in [(Some(task(1)), true), (Some(other), false), (None, false)] {
            let unexecuted = Unexecuted::default();
            let counts = || (unexecuted.is_awaited(&task(1), &view(11)), unexecuted.steps(131).len() == 1);
            unexecuted.proposed(&task(1), &view(10));
            assert_eq!(counts(), (true, true));
            assert!(unexecuted.time_to_verify(1, &view(11)).is_some());
            assert_eq!(unexecuted.verify(task(1).occurrence, 10, own.as_ref()), stays);
            assert_eq!(counts(), (stays, stays));
            assert_eq!(unexecuted.time_to_verify(1, &view(11)), None);
        }
    }

    #[test]
    fn a_performer_cannot_have_another_accounts_calls_simulated() {
        let unexecuted = Unexecuted::default();
        let mut forged = task(1);
        forged.op.sender = Address::repeat_byte(0xee);
        unexecuted.proposed(&forged, &view(10));
        assert!(unexecuted.steps(131).is_empty());
    }

    #[test]
    fn a_performer_cannot_delay_a_workflow_that_is_not_in_the_own_list_or_after_the_time_for_results() {
        let unexecuted = Unexecuted::default();
        unexecuted.proposed(&task(2), &view(10));
        unexecuted.proposed(&task(1), &SlotView { results_until: Deadline::after(Duration::ZERO), ..view(10) });
        assert!(unexecuted.steps(131).is_empty());
        assert!(!unexecuted.is_awaited(&task(1), &view(11)) && !unexecuted.is_awaited(&task(2), &view(11)));
        assert_eq!([1, 2].map(|id| unexecuted.time_to_verify(id, &view(11))), [Some(Duration::ZERO), None]);
        assert!(unexecuted.verify(task(2).occurrence, 10, Some(&task(2))));
        assert_eq!(unexecuted.steps(131).len(), 1);
    }
}
