//! Chooses a transaction's workflows, so that no vault can keep the others from running. It has no I/O of its own.
//!
//! - Low gas limits run first, so a vault that uses more than in the simulation takes gas only from those with higher limits.
//! - Where the entry point caps each limit, the transaction has gas for all limits, as far as that is possible.
//! - If a transaction had no gas left for its later workflows, the vaults that ran in it are assumed to use their whole
//!   limits for a while.
//! - A vault that was crowded out goes first in the next transaction. If the first one does not run, that is its own fault,
//!   and it has to [wait](crate::backoff).

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::Address;
use ditto_chain::RpcError;

use crate::backoff::RefusalBackoff;
use crate::batch::{Batch, Method};
use crate::contracts::Workflow;
use crate::packing::{RUN_OVERHEAD_GAS, Success, required_gas, take, worst_case_gas};

/// Maximum number of simulations of the exact transaction at one block.
const MAX_SIMULATIONS: usize = 4;
/// Maximum sum of the gas limits of the workflows that are moved to the front. It equals the highest limit of one
/// workflow, and leaves a third of the transaction for the others.
const PRIORITY_GAS: u64 = 10_000_000;

/// Inputs of the selection at one block.
pub(crate) struct Selection<'a> {
    pub backoff: &'a RefusalBackoff,
    pub block: u64,
    pub method: Method,
    /// Maximum gas of the transaction.
    pub gas: u64,
}

impl Selection<'_> {
    /// A transaction in which all workflows succeed. `check` simulates one, and returns which of them did.
    pub(crate) async fn select<F: Future<Output = Result<Vec<bool>, RpcError>>>(
        &self,
        mut found: Vec<Success>,
        check: impl Fn(Batch) -> F,
    ) -> Result<Option<Batch>, RpcError> {
        for run in found.iter_mut().filter(|run| self.backoff.may_overrun(run.workflow.vaultAddress, self.block)) {
            run.gas_used = run.gas_used.max(run.gas_limit);
        }
        let mut batch = self.pack(&found);
        for rounds_left in (0..MAX_SIMULATIONS).rev() {
            let count = batch.runs.len();
            if count == 0 {
                break;
            }
            let done = match check(batch.clone()).await {
                Ok(done) if done.len() == count => done,
                Err(error @ (RpcError::Transport { .. } | RpcError::NoBlock { .. })) => return Err(error),
                failed if count == 1 => {
                    // With no other workflow, the endpoint is the likelier cause.
                    if found.len() > 1 {
                        self.backoff.incident(batch.runs[0].workflow.vaultAddress, 0, self.block);
                    }
                    return failed.map(|_| None);
                }
                failed => {
                    tracing::warn!(workflows = count, error = ?failed.err(), "a list fails as a whole; trying a part");
                    batch.runs.truncate(if rounds_left == 1 { 1 } else { count / 2 });
                    continue;
                }
            };
            // Exactly the simulated list is sent, in the same order.
            if !done.contains(&false) {
                self.record_unpacked(&found, &batch);
                return Ok(Some(batch));
            }
            let vaults: Vec<Address> = batch.runs.iter().map(|run| run.workflow.vaultAddress).collect();
            record_left_out(self.backoff, &vaults, &done, self.block);
            if done[0] {
                batch.runs = batch.runs.into_iter().zip(done).filter_map(|(run, done)| done.then_some(run)).collect();
            } else {
                // It may have used up the gas of the others.
                found.retain(|run| run.workflow.vaultAddress != vaults[0]);
                batch = self.pack(&found);
            }
            if rounds_left == 1 {
                // Try the first one alone: it is then either sent or backed off, so it cannot keep blocking the others.
                batch.runs.truncate(1);
            }
        }
        Ok(None)
    }

    /// Records the vaults that the transaction has no room for.
    fn record_unpacked(&self, found: &[Success], batch: &Batch) {
        let vault = |run: &Success| run.workflow.vaultAddress;
        let packed: BTreeSet<Address> = batch.runs.iter().map(vault).collect();
        for unpacked in found.iter().map(vault).filter(|vault| !packed.contains(vault)) {
            self.backoff.leave_out(unpacked, self.block);
        }
    }

    fn pack(&self, found: &[Success]) -> Batch {
        let since = |run: &Success| self.backoff.left_out_since(run.workflow.vaultAddress);
        let mut waited: Vec<&Success> = found.iter().filter(|run| since(run).is_some()).collect();
        waited.sort_by_cached_key(|run| since(run));
        let mut first = Vec::new();
        let mut limits = 0;
        for run in waited {
            limits += run.gas_limit;
            first.push(run);
            if limits > PRIORITY_GAS || required_gas(&first) > self.gas {
                limits -= run.gas_limit;
                first.pop();
            }
        }
        let others = found.iter().filter(|run| !first.contains(run));
        let mut runs = take(&first, others, self.gas);
        runs.truncate(self.backoff.longest_list(self.block));
        let gas = match self.method {
            // More gas would let a vault burn more.
            Method::Uncapped => required_gas(&runs),
            Method::Capped | Method::Takeover(_) => {
                worst_case_gas(&runs).clamp(required_gas(&runs), self.gas.max(required_gas(&runs)))
            }
        };
        Batch { runs: runs.into_iter().cloned().collect(), gas, method: self.method }
    }
}

/// What a mined transaction did with its workflows.
#[derive(Debug, Default)]
pub(crate) struct Mined {
    pub succeeded: Vec<Workflow>,
    /// The vaults that failed, refused or caused a loss, each with the gas that the executor spent on that.
    pub incidents: BTreeMap<Address, u64>,
}

impl Mined {
    /// Updates the back-off records. `sent` is the transaction's list.
    pub(crate) fn record(&self, backoff: &RefusalBackoff, sent: &[Workflow], block: u64) {
        let vaults: Vec<Address> = sent.iter().map(|workflow| workflow.vaultAddress).collect();
        let is_explained = |workflow: &Workflow| {
            self.succeeded.contains(workflow) || self.incidents.contains_key(&workflow.vaultAddress)
        };
        let explained = Vec::from_iter(sent.iter().map(is_explained));
        record_left_out(backoff, &vaults, &explained, block);
        let starved = explained.iter().filter(|is_explained| !**is_explained).count() as u64;
        if starved > 0 {
            let ran: BTreeSet<Address> = self.succeeded.iter().map(|workflow| workflow.vaultAddress).collect();
            for vault in ran {
                backoff.overran(vault, starved * RUN_OVERHEAD_GAS, block);
            }
        }
        for workflow in &self.succeeded {
            backoff.served(workflow.vaultAddress);
        }
        for (vault, gas) in &self.incidents {
            backoff.incident(*vault, *gas, block);
        }
    }
}

/// Records the vaults of the workflows that did not run.
fn record_left_out(backoff: &RefusalBackoff, vaults: &[Address], done: &[bool], block: u64) {
    for (vault, _) in vaults.iter().zip(done).skip(1).filter(|(_, done)| !**done) {
        backoff.leave_out(*vault, block);
    }
    // No other vault can have used up the gas of the first one.
    if let Some(first) = vaults.first()
        && done.first() == Some(&false)
    {
        backoff.incident(*first, 0, block);
    }
}

#[cfg(test)]
mod tests;
