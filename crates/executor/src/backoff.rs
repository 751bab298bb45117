//! Back-off for workflows that passed the simulation, but whose vault then refused to pay on chain.
//!
//! A refusal costs the vault nothing, and the executor up to 150,000 gas. Usually an earlier transaction spent the
//! vault's funds. A vault can also refuse on purpose, since it can distinguish a simulation from a real block. The
//! workflow's delay therefore doubles with each refusal.

use std::collections::HashMap;
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use ditto_runtime::backoff::Exponential;
use parking_lot::Mutex;

use crate::contracts::Workflow;

/// Maximum number of tracked workflows. At the limit, expired entries are dropped, and then all entries if necessary:
/// a hostile vault must pay to register each workflow.
const MAX_ENTRIES: usize = 4_096;
/// The delay, in blocks.
const DELAY: Exponential = Exponential { first: 8, longest: 8_192 };

#[derive(Clone, Copy, Debug)]
struct Entry {
    refusals: u32,
    until: u64,
}

/// Back-off state per workflow, shared by the `send` and `choose` stages. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct RefusalBackoff(Arc<Mutex<HashMap<(Address, U256), Entry>>>);

impl RefusalBackoff {
    /// Records that the workflow's vault refused in this block.
    pub fn refused(&self, workflow: &Workflow, block: u64) {
        let mut backoff = self.0.lock();
        if backoff.len() >= MAX_ENTRIES {
            backoff.retain(|_, entry| entry.until > block);
        }
        if backoff.len() >= MAX_ENTRIES {
            let mut keep = ditto_runtime::eviction::keep_most();
            backoff.retain(|_, _| keep());
        }
        let entry = backoff.entry(key(workflow)).or_insert(Entry { refusals: 0, until: 0 });
        entry.until = block + DELAY.delay(entry.refusals);
        entry.refusals = entry.refusals.saturating_add(1);
    }

    /// Clears the back-off after a run, successful or not.
    pub fn ran(&self, workflow: &Workflow) {
        self.0.lock().remove(&key(workflow));
    }

    /// Whether the workflow is still backing off at this block.
    #[must_use]
    pub fn waits(&self, workflow: &Workflow, block: u64) -> bool {
        let backoff = self.0.lock();
        backoff.get(&key(workflow)).is_some_and(|entry| entry.until > block)
    }
}

fn key(workflow: &Workflow) -> (Address, U256) {
    (workflow.vaultAddress, workflow.workflowId)
}

// Released names.
#[doc(hidden)]
pub use RefusalBackoff as Doubts;

#[cfg(test)]
mod tests {
    use super::*;

    fn workflow(id: usize) -> Workflow {
        Workflow { vaultAddress: Address::ZERO, workflowId: U256::from(id) }
    }

    #[test]
    fn each_refusal_doubles_the_wait_and_a_run_ends_it() {
        let backoff = RefusalBackoff::default();
        backoff.refused(&workflow(1), 100);
        assert!(
            backoff.waits(&workflow(1), 107) && !backoff.waits(&workflow(1), 108) && !backoff.waits(&workflow(2), 100)
        );
        backoff.refused(&workflow(1), 108);
        assert!(backoff.waits(&workflow(1), 123) && !backoff.waits(&workflow(1), 124));
        backoff.ran(&workflow(1));
        backoff.refused(&workflow(1), 200);
        assert!(!backoff.waits(&workflow(1), 208));
    }

    #[test]
    fn memory_is_bounded() {
        let backoff = RefusalBackoff::default();
        for id in 0..3 * MAX_ENTRIES {
            backoff.refused(&workflow(id), 100);
        }
        assert!(backoff.0.lock().len() <= MAX_ENTRIES);
        assert!(backoff.waits(&workflow(3 * MAX_ENTRIES - 1), 100));
    }
}
