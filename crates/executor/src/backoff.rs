//! Remembers the vaults that passed a simulation, and then behaved differently.
//!
//! A vault can tell a simulation from a real block. A refusal costs it nothing, and a failure only a part of the gas; the
//! executor bears the rest. So the whole vault waits afterwards, for longer with more gas and with each repetition. Usually
//! the cause is harmless, such as an earlier transaction that spent the vault's funds, and the wait is short.
//!
//! The wait is one block for every 10,000 wasted gas, and at least 8 blocks. Each repetition doubles it. After a whole
//! transaction reverts, the executor halves the number of workflows per transaction until it has isolated the
//! responsible vault, which then waits.

use std::sync::Arc;

use alloy::primitives::Address;
use ditto_daemon::backoff::Exponential;
use ditto_daemon::cache::Cache;
use parking_lot::Mutex;

use crate::contracts::Workflow;

/// Maximum number of vaults in each record. At the limit, some are forgotten: each vault had to pay a deposit.
const MAX_ENTRIES: usize = 4_096;
/// The shortest and the longest wait, in blocks.
const MIN_WAIT_BLOCKS: u64 = 8;
const MAX_WAIT_BLOCKS: u64 = 65_536;
/// Wasted gas per block of back-off. A swap that missed its price waits about 20 blocks, and a run that burned the
/// highest gas limit waits 1,000.
const GAS_PER_BLOCK: u64 = 10_000;
/// Incidents are forgotten after this many times the last wait, so that a rare one never adds up to a long wait.
const FORGOTTEN_AFTER_WAITS: u64 = 16;
/// Blocks for which transactions list fewer workflows after a revert: long enough to retry the vault that caused it.
const SHORTENED_BLOCKS: u64 = 64;

#[derive(Clone, Copy, Debug, Default)]
struct Entry {
    incidents: u32,
    until: u64,
    forgotten_at: u64,
}

type ByVault<V> = Cache<Address, V, MAX_ENTRIES>;

#[derive(Debug, Default)]
struct Records {
    waiting: ByVault<Entry>,
    /// The block since which a vault's workflows have been crowded out by those before them in a transaction.
    left_out: ByVault<u64>,
    /// The vaults that ran in a transaction that had no gas left for its later workflows. One of them used more than in
    /// the simulation.
    overrunning: ByVault<Entry>,
    /// Set after a whole transaction reverted.
    list_limit: Mutex<Option<ListLimit>>,
}

/// A temporary limit on the number of workflows per transaction.
#[derive(Clone, Copy, Debug)]
struct ListLimit {
    max_workflows: usize,
    /// The first block at which it no longer applies.
    until: u64,
}

/// The records by vault, shared by the `send` and `choose` stages. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct RefusalBackoff(Arc<Records>);

impl RefusalBackoff {
    /// Whether the workflow's vault is still backing off at this block.
    #[must_use]
    pub fn waits(&self, workflow: &Workflow, block: u64) -> bool {
        self.0.waiting.get(&workflow.vaultAddress).is_some_and(|entry| entry.until > block)
    }

    /// Records that a vault has wasted this much of the executor's gas.
    pub(crate) fn incident(&self, vault: Address, gas: u64, block: u64) {
        self.0.left_out.remove(&vault);
        add_incident(&self.0.waiting, vault, gas, block);
    }

    /// Records that this vault may have used up the gas of later workflows, whose attempts wasted this much.
    pub(crate) fn overran(&self, vault: Address, gas: u64, block: u64) {
        add_incident(&self.0.overrunning, vault, gas, block);
    }

    /// Records that one of these vaults made a whole transaction revert. Lists are halved until that vault is alone.
    pub(crate) fn reverted(&self, vaults: &[Address], gas: u64, block: u64) {
        let Some(first) = vaults.first() else { return };
        let is_alone = vaults.iter().all(|vault| vault == first);
        if is_alone {
            self.incident(*first, gas, block);
        }
        let halved = ListLimit { max_workflows: vaults.len() / 2, until: block + SHORTENED_BLOCKS };
        *self.0.list_limit.lock() = if is_alone { None } else { Some(halved) };
    }

    /// Maximum number of workflows per transaction at this block.
    pub(crate) fn longest_list(&self, block: u64) -> usize {
        match *self.0.list_limit.lock() {
            Some(limit) if block < limit.until => limit.max_workflows,
            _ => usize::MAX,
        }
    }

    /// Whether a transaction must expect this vault to use its whole limit.
    pub(crate) fn may_overrun(&self, vault: Address, block: u64) -> bool {
        self.0.overrunning.get(&vault).is_some_and(|entry| entry.until > block)
    }

    /// Records that a workflow of this vault did not run, which may be the fault of those before it.
    pub(crate) fn leave_out(&self, vault: Address, block: u64) {
        self.0.left_out.get_or_insert(vault, || block);
    }

    /// Records that a workflow of this vault has succeeded on the chain.
    pub(crate) fn served(&self, vault: Address) {
        self.0.left_out.remove(&vault);
    }

    pub(crate) fn left_out_since(&self, vault: Address) -> Option<u64> {
        self.0.left_out.get(&vault)
    }
}

/// Adds an incident that wasted this much gas to a vault's entry.
fn add_incident(entries: &ByVault<Entry>, vault: Address, gas: u64, block: u64) {
    let earlier = entries.get(&vault).filter(|entry| entry.forgotten_at > block).unwrap_or_default();
    let delay = Exponential { first: (gas / GAS_PER_BLOCK).max(MIN_WAIT_BLOCKS), longest: MAX_WAIT_BLOCKS };
    let wait = delay.delay(earlier.incidents);
    let entry = Entry {
        incidents: earlier.incidents.saturating_add(1),
        until: earlier.until.max(block + wait),
        forgotten_at: earlier.forgotten_at.max(block + FORGOTTEN_AFTER_WAITS * wait),
    };
    entries.insert(vault, entry);
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;

    use super::*;

    fn workflow(vault: usize, id: u64) -> Workflow {
        Workflow { vaultAddress: Address::from_word(U256::from(vault).into()), workflowId: U256::from(id) }
    }

    #[test]
    fn each_refusal_doubles_the_whole_vaults_wait_until_it_is_forgotten() {
        let backoff = RefusalBackoff::default();
        let ends = |from| (from..).find(|block| !backoff.waits(&workflow(1, 2), *block));
        backoff.incident(workflow(1, 1).vaultAddress, 0, 100);
        assert_eq!(ends(100), Some(108));
        assert!(!backoff.waits(&workflow(2, 1), 100));
        backoff.incident(workflow(1, 1).vaultAddress, 0, 108);
        assert_eq!(ends(108), Some(124));
        backoff.incident(workflow(1, 1).vaultAddress, 0, 1_000);
        assert_eq!(ends(1_000), Some(1_008));
        backoff.incident(workflow(1, 1).vaultAddress, 10_000_000, 1_008);
        assert_eq!(ends(1_008), Some(3_008));
    }

    #[test]
    fn reverts_halve_the_list_until_one_vault_is_left() {
        let backoff = RefusalBackoff::default();
        let vaults: Vec<Address> = (0..4).map(|vault| workflow(vault, 1).vaultAddress).collect();
        backoff.reverted(&vaults, 10_000_000, 100);
        assert_eq!((backoff.longest_list(101), backoff.longest_list(100 + SHORTENED_BLOCKS)), (2, usize::MAX));
        assert!(!backoff.waits(&workflow(3, 1), 101));
        backoff.reverted(&[vaults[3]; 2], 10_000_000, 102);
        assert!(backoff.waits(&workflow(3, 1), 1_000) && backoff.longest_list(103) == usize::MAX);
    }

    #[test]
    fn memory_is_bounded() {
        let backoff = RefusalBackoff::default();
        for vault in 0..3 * MAX_ENTRIES {
            backoff.incident(workflow(vault, 1).vaultAddress, 0, 100);
            backoff.leave_out(workflow(vault, 1).vaultAddress, 100);
        }
        assert!(!backoff.waits(&workflow(0, 1), 100));
        assert_eq!(backoff.left_out_since(workflow(0, 1).vaultAddress), None);
        assert!(backoff.waits(&workflow(3 * MAX_ENTRIES - 1, 1), 100));
    }
}
