//! Limits the node's time that vaults can use up in simulations, which cost them nothing. Gas is the measure of time.
//!
//! If a failed simulation used more than 200,000 gas, the workflow waits one block for every 50,000 gas.

use std::collections::HashMap;

use alloy::primitives::{Address, U256};
use parking_lot::Mutex;

use crate::contracts::Workflow;

/// A failure up to this gas is retried at every block. It covers `payPrefund`, where a vault refuses a run that is not
/// due.
const CHEAP_GAS: u64 = 200_000;
/// Gas per block of back-off after a more expensive failure. A swap that misses its price is retried within a few
/// blocks, and an endless loop after 200.
const GAS_PER_BLOCK: u64 = 50_000;

/// The gas of simulations that found nothing to send.
#[derive(Debug)]
pub struct SimulationBudget {
    per_vault: u64,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    block: u64,
    /// Gas wasted at this block, by vault.
    wasted: HashMap<Address, u64>,
    /// The part of it that expensive failures used.
    expensive: u64,
    /// The block of each backed-off workflow's next simulation. Entries expire within some hundred blocks.
    retry_at: HashMap<(Address, U256), u64>,
}

impl SimulationBudget {
    /// Each vault may waste this much gas per block.
    #[must_use]
    pub fn new(per_vault: u64) -> Self {
        Self { per_vault, state: Mutex::default() }
    }

    pub(crate) fn begin(&self, block: u64) {
        let mut state = self.state.lock();
        state.block = block;
        state.expensive = 0;
        state.wasted.clear();
        state.retry_at.retain(|_, at| *at > block);
    }

    pub(crate) fn allows(&self, workflow: &Workflow) -> bool {
        let state = self.state.lock();
        !state.retry_at.contains_key(&(workflow.vaultAddress, workflow.workflowId))
            && state.wasted.get(&workflow.vaultAddress).is_none_or(|wasted| *wasted < self.per_vault)
    }

    pub(crate) fn failed(&self, workflow: &Workflow, gas: u64) {
        let mut state = self.state.lock();
        let wasted = state.wasted.entry(workflow.vaultAddress).or_default();
        *wasted = wasted.saturating_add(gas);
        if gas > CHEAP_GAS {
            state.expensive = state.expensive.saturating_add(gas);
            let at = state.block.saturating_add(gas / GAS_PER_BLOCK);
            state.retry_at.insert((workflow.vaultAddress, workflow.workflowId), at);
        }
    }

    /// The gas of this block's expensive failures, over all vaults.
    pub(crate) fn expensive(&self) -> u64 {
        self.state.lock().expensive
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn workflow(vault: u8, id: u8) -> Workflow {
        Workflow { vaultAddress: Address::repeat_byte(vault), workflowId: U256::from(id) }
    }

    #[test]
    fn a_failure_waits_in_proportion_to_its_gas() {
        for (gas, blocks) in [(CHEAP_GAS, 1), (400_000, 8), (10_000_000, 200)] {
            let budget = SimulationBudget::new(u64::MAX);
            budget.failed(&workflow(1, 1), gas);
            let retried = (1..1_000).find(|block| {
                budget.begin(*block);
                budget.allows(&workflow(1, 1))
            });
            assert_eq!(retried, Some(blocks));
        }
    }

    #[test]
    fn a_vault_exhausts_only_its_own_budget_for_one_block() {
        let budget = SimulationBudget::new(1_000_000);
        for id in 0..10 {
            budget.failed(&workflow(1, id), 100_000);
        }
        assert!(!budget.allows(&workflow(1, 10)) && budget.allows(&workflow(2, 10)));
        budget.begin(1);
        assert!(budget.allows(&workflow(1, 10)));
    }
}
