//! The operations that this operator has approved, and that may still execute. The judge adds them, and the performer
//! plans around them.

use std::collections::HashMap;

use alloy::primitives::{Address, U256};
use ditto_chain::internal::CallSequence::Step;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Task, WorkflowId};
use ditto_protocol::userop::UserOperation;
use parking_lot::Mutex;

/// More than a chain executes within a validity. Their call data is shared with the judge's batches.
const MOST_OPERATIONS: usize = 16_384;

#[derive(Default)]
pub(super) struct Unexecuted(Mutex<State>);

#[derive(Default)]
struct State {
    /// The newest operation for each account's nonce.
    operations: HashMap<(Address, U256), Approved>,
    approvals: u64,
    /// The time of the pin at which expired operations were last removed.
    pruned_at: u64,
}

/// An operation that may execute before a proposal.
#[derive(Clone)]
pub(super) struct Earlier {
    pub workflow: WorkflowId,
    pub tip: u128,
    pub step: Step,
}

impl From<&Task> for Earlier {
    fn from(task: &Task) -> Self {
        Self { workflow: task.occurrence.workflow, tip: task.op.max_priority_fee, step: Step::from(&task.op) }
    }
}

struct Approved {
    operation: Earlier,
    slot: Slot,
    /// Its number among the approvals.
    order: u64,
    /// A block of this Unix time should show it. Submitters queue a transaction for half of its validity.
    expected_by: u64,
    valid_until: u64,
    /// The time of the first pin that shows its nonce as used. A fallback may still be working at an older one.
    executed_by: Option<u64>,
}

impl Unexecuted {
    /// Adds a task of the slot that starts at this Unix time.
    pub fn add(&self, task: &Task, slot: Slot, start: u64) {
        let state = &mut *self.0.lock();
        let pin_time = task.terms.valid_after;
        if std::mem::replace(&mut state.pruned_at, pin_time) != pin_time {
            state.operations.retain(|_, approved| pin_time < approved.valid_until);
        }
        if state.operations.len() >= MOST_OPERATIONS {
            return;
        }
        state.approvals += 1;
        let valid_until = task.terms.valid_until;
        let expected_by = start.midpoint(valid_until);
        let approved = Approved {
            operation: task.into(),
            slot,
            order: state.approvals,
            expected_by,
            valid_until,
            executed_by: None,
        };
        state.operations.insert((task.op.sender, task.op.nonce), approved);
    }

    /// Whether an operation of an earlier slot has the same nonce, and has not had its time by this slot's pin.
    pub fn is_awaited(&self, op: &UserOperation, slot: Slot, pin_time: u64) -> bool {
        let is_recent = |earlier: &Approved| earlier.slot < slot && pin_time < earlier.expected_by;
        self.0.lock().operations.get(&(op.sender, op.nonce)).is_some_and(is_recent)
    }

    /// The operations that are valid after a pin, in the order of their approval.
    pub fn steps(&self, pin_time: u64) -> Vec<Earlier> {
        let state = self.0.lock();
        let mut valid: Vec<_> = state
            .operations
            .values()
            .filter(|approved| pin_time < approved.executed_by.unwrap_or(approved.valid_until))
            .collect();
        valid.sort_unstable_by_key(|approved| approved.order);
        valid.into_iter().map(|approved| approved.operation.clone()).collect()
    }

    /// Records that the pin of this Unix time shows an operation's nonce as used.
    pub fn executed(&self, step: &Step, pin_time: u64) {
        if let Some(approved) = self.0.lock().operations.get_mut(&(step.account, step.nonce)) {
            approved.executed_by = Some(approved.executed_by.unwrap_or(approved.valid_until).min(pin_time));
        }
    }

    /// Removes the operations of the slots from `first` on, whose pins were replaced.
    pub fn forget_from(&self, first: Slot) {
        self.0.lock().operations.retain(|_, approved| approved.slot < first);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operation_is_awaited_for_half_of_its_validity_and_simulated_for_all_of_it() {
        let unexecuted = Unexecuted::default();
        let mut task = ditto_testing::task(1, 10);
        task.terms.valid_after = 119;
        task.terms.valid_until = 156;
        unexecuted.add(&task, 10, 120);
        let is_awaited = |slot: Slot| unexecuted.is_awaited(&task.op, slot, slot * 12 - 1);
        assert_eq!([10, 11, 12].map(is_awaited), [false, true, false]);
        assert_eq!([155, 156].map(|time| unexecuted.steps(time).len()), [1, 0]);
        let next = UserOperation { nonce: task.op.nonce + U256::ONE, ..task.op.clone() };
        assert!(!unexecuted.is_awaited(&next, 11, 131), "the next run does not wait");
        unexecuted.executed(&Step::from(&task.op), 143);
        assert_eq!([131, 143].map(|time| unexecuted.steps(time).len()), [1, 0], "an older pin does not show it");
        unexecuted.forget_from(10);
        assert!(!is_awaited(11), "its pin was replaced");
    }
}
