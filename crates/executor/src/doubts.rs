//! Workflows that passed the simulation, and whose vault then refused on the chain.
//!
//! That costs the vault nothing, and the executor up to 150,000 gas. Mostly it is an accident: a transaction before ours
//! took the vault's money. A vault can also do it on purpose, since it can tell a simulation from a block. So such a
//! workflow waits, each time twice as long.

use std::collections::HashMap;
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use parking_lot::Mutex;

use crate::contracts::Workflow;

/// Most workflows that are remembered. When there are more, those that wait no longer are forgotten, and then all: a
/// hostile vault would have paid for registering each of them.
const REMEMBERED: usize = 4_096;
/// Blocks of the first wait.
const FIRST: u64 = 8;
/// After so many refusals, the wait stays the same: 8,192 blocks.
const DOUBLINGS: u32 = 10;

#[derive(Clone, Copy, Debug)]
struct Doubt {
    refusals: u32,
    until: u64,
}

/// Shared by the stage that reads receipts and the one that chooses. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Doubts(Arc<Mutex<HashMap<(Address, U256), Doubt>>>);

impl Doubts {
    /// Its vault refused in this block.
    pub fn refused(&self, workflow: &Workflow, block: u64) {
        let mut doubts = self.0.lock();
        if doubts.len() >= REMEMBERED {
            doubts.retain(|_, doubt| doubt.until > block);
        }
        if doubts.len() >= REMEMBERED {
            doubts.clear();
        }
        let doubt = doubts.entry(key(workflow)).or_insert(Doubt { refusals: 0, until: 0 });
        doubt.until = block + (FIRST << doubt.refusals.min(DOUBLINGS));
        doubt.refusals = doubt.refusals.saturating_add(1);
    }

    /// It ran, whatever the result.
    pub fn ran(&self, workflow: &Workflow) {
        self.0.lock().remove(&key(workflow));
    }

    /// Whether it has to wait at this block.
    #[must_use]
    pub fn waits(&self, workflow: &Workflow, block: u64) -> bool {
        let doubts = self.0.lock();
        doubts.get(&key(workflow)).is_some_and(|doubt| doubt.until > block)
    }
}

fn key(workflow: &Workflow) -> (Address, U256) {
    (workflow.vaultAddress, workflow.workflowId)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn workflow(id: usize) -> Workflow {
        Workflow { vaultAddress: Address::ZERO, workflowId: U256::from(id) }
    }

    #[test]
    fn each_refusal_doubles_the_wait_and_a_run_ends_it() {
        let doubts = Doubts::default();
        doubts.refused(&workflow(1), 100);
        assert!(
            doubts.waits(&workflow(1), 107) && !doubts.waits(&workflow(1), 108) && !doubts.waits(&workflow(2), 100)
        );
        doubts.refused(&workflow(1), 108);
        assert!(doubts.waits(&workflow(1), 123) && !doubts.waits(&workflow(1), 124));
        doubts.ran(&workflow(1));
        doubts.refused(&workflow(1), 200);
        assert!(!doubts.waits(&workflow(1), 208));
    }

    #[test]
    fn memory_is_bounded() {
        let doubts = Doubts::default();
        for id in 0..3 * REMEMBERED {
            doubts.refused(&workflow(id), 100);
        }
        assert!(doubts.0.lock().len() <= REMEMBERED);
        assert!(doubts.waits(&workflow(3 * REMEMBERED - 1), 100));
    }
}
