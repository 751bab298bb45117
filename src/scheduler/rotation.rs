//! Limits the workflows that a slot visits although nothing has changed for them: new ones, and those that stay awake.
//!
//! Even deferring a workflow takes some microseconds, so some hundred thousand would leave no time to run any.
//! Turns follow from the slot's number, so that operators work on the same workflows.
//!
//! Beyond the limit, each workflow is visited in every second slot, in every fourth, and so on. Small accounts are
//! counted separately, so they do not wait behind large ones. The limit never delays a workflow that is woken by a
//! change on the chain, an event or a slow schedule. If an overloaded operator then defers that workflow, its retries
//! take turns too, unless it has a slow schedule or uses feeds.

use std::collections::BTreeSet;

use alloy::primitives::Address;
use alloy::primitives::map::AddressMap;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

/// Accounts with at most this many workflows do not wait for those with more.
const FEW: u32 = 16;
/// 2^64 divided by the golden ratio, which spreads ids evenly (Fibonacci hashing).
const SPREAD: u64 = 0x9e37_79b9_7f4a_7c15;

/// The workflows that wait for their turn. Below the limit, none is left after a slot.
#[derive(Default)]
pub(super) struct Rotation {
    /// The workflows of small and of large accounts, sorted by the hash of their id.
    waiting: [BTreeSet<(u64, WorkflowId)>; 2],
    /// The number of each account's workflows.
    published: AddressMap<u32>,
}

impl Rotation {
    pub(super) fn len(&self) -> usize {
        self.waiting.iter().map(BTreeSet::len).sum()
    }

    pub(super) fn contains(&self, id: WorkflowId) -> bool {
        self.waiting.iter().any(|waiting| waiting.contains(&key(id)))
    }

    /// Changes the number of an account's workflows.
    pub(super) fn count(&mut self, account: Address, change: i32) {
        let count = self.published.remove(&account).unwrap_or_default().saturating_add_signed(change);
        if count > 0 {
            self.published.insert(account, count);
        }
    }

    pub(super) fn push(&mut self, workflow: &Workflow) {
        let is_large = self.published.get(&workflow.account).is_some_and(|count| *count > FEW);
        self.waiting[usize::from(is_large)].insert(key(workflow.id));
    }

    /// Removes the workflows whose turn it is: up to about `most` of small accounts, and as many of large ones.
    pub(super) fn take(&mut self, slot: Slot, most: usize) -> impl Iterator<Item = WorkflowId> {
        self.waiting.iter_mut().flat_map(move |waiting| {
            let parts = waiting.len().div_ceil(most).next_power_of_two();
            // With reversed bits, the part of an operator that counts more workflows lies within that of the others.
            let position = slot.reverse_bits();
            let width = u64::MAX >> parts.ilog2();
            waiting.extract_if((position & !width, 0)..=(position | width, WorkflowId::MAX), |_| true).map(|(_, id)| id)
        })
    }
}

fn key(id: WorkflowId) -> (u64, WorkflowId) {
    (id.wrapping_mul(SPREAD), id)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Workflow 0 has an account of its own.
    fn turn(count: u64, slot: Slot) -> BTreeSet<WorkflowId> {
        let mut rotation = Rotation::default();
        rotation.count(Address::ZERO, count as i32);
        rotation.push(&Workflow { account: Address::repeat_byte(1), ..Workflow::bare(0) });
        for id in 1..=count {
            rotation.push(&Workflow::bare(id));
        }
        rotation.take(slot, 100).collect()
    }

    #[test]
    fn turns_are_bounded_complete_and_alike_on_all_operators() {
        assert_eq!(turn(100, 5).len(), 101);
        assert_eq!((5..13).flat_map(|slot| turn(790, slot)).collect::<BTreeSet<_>>().len(), 791);
        for slot in 5..13 {
            let (own, other) = (turn(790, slot), turn(810, slot));
            assert!(own.len() < 105 && own.contains(&0));
            assert!(other.range(..=790).all(|id| own.contains(id)));
        }
    }
}
