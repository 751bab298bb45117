//! Chooses a transaction's workflows, so that no vault can keep the others from running. It has no I/O of its own.
//!
//! - Low gas limits run first, so a vault that uses more than in the simulation takes gas only from those with higher limits.
//! - Where the entry point caps each limit, the transaction has gas for all limits, as far as that is possible.
//! - After a transaction whose gas did not last, the vaults that ran in it count with their whole limits for a while.
//! - A vault that was crowded out goes first in the next transaction. If the first one does not run, that is its own fault,
//!   and it has to [wait](crate::backoff).

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::Address;
use ditto_chain::RpcError;

use crate::backoff::RefusalBackoff;
use crate::batch::{Batch, Method};
use crate::contracts::Workflow;
use crate::packing::{AROUND_RUN, Success, at_most, needed, take};

/// Maximum number of simulations of the exact transaction at one block.
const ROUNDS: usize = 4;
/// The limits of the workflows that go first add up to at most the highest limit, which leaves a third for the others.
const FIRST_GAS: u64 = 10_000_000;

/// The choice at one block.
pub(crate) struct Selection<'a> {
    pub records: &'a RefusalBackoff,
    pub block: u64,
    pub method: Method,
    /// The most gas of the transaction.
    pub gas: u64,
}

impl Selection<'_> {
    /// A transaction in which all workflows succeed. `check` simulates one, and returns which of them did.
    pub(crate) async fn select<F: Future<Output = Result<Vec<bool>, RpcError>>>(
        &self,
        mut found: Vec<Success>,
        check: impl Fn(Batch) -> F,
    ) -> Result<Option<Batch>, RpcError> {
        for run in found.iter_mut().filter(|run| self.records.may_overrun(run.workflow.vaultAddress, self.block)) {
            run.gas_used = run.gas_used.max(run.gas_limit);
        }
        let mut batch = self.pack(&found);
        for rounds_left in (0..ROUNDS).rev() {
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
                        self.records.incident(batch.runs[0].workflow.vaultAddress, 0, self.block);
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
                self.note_unpacked(&found, &batch);
                return Ok(Some(batch));
            }
            let vaults: Vec<Address> = batch.runs.iter().map(|run| run.workflow.vaultAddress).collect();
            note_left_out(self.records, &vaults, &done, self.block);
            if done[0] {
                batch.runs = batch.runs.into_iter().zip(done).filter_map(|(run, done)| done.then_some(run)).collect();
            } else {
                // It may have used up the gas of the others.
                found.retain(|run| run.workflow.vaultAddress != vaults[0]);
                batch = self.pack(&found);
            }
            if rounds_left == 1 {
                // The first one is now either sent or has to wait, so it cannot keep its place.
                batch.runs.truncate(1);
            }
        }
        Ok(None)
    }

    /// Records the vaults that the transaction has no room for.
    fn note_unpacked(&self, found: &[Success], batch: &Batch) {
        let vault = |run: &Success| run.workflow.vaultAddress;
        let packed: BTreeSet<Address> = batch.runs.iter().map(vault).collect();
        for unpacked in found.iter().map(vault).filter(|vault| !packed.contains(vault)) {
            self.records.leave_out(unpacked, self.block);
        }
    }

    fn pack(&self, found: &[Success]) -> Batch {
        let since = |run: &Success| self.records.left_out_since(run.workflow.vaultAddress);
        let mut waited: Vec<&Success> = found.iter().filter(|run| since(run).is_some()).collect();
        waited.sort_by_cached_key(|run| since(run));
        let mut first = Vec::new();
        let mut limits = 0;
        for run in waited {
            limits += run.gas_limit;
            first.push(run);
            if limits > FIRST_GAS || needed(&first) > self.gas {
                limits -= run.gas_limit;
                first.pop();
            }
        }
        let others = found.iter().filter(|run| !first.contains(run));
        let mut runs = take(&first, others, self.gas);
        runs.truncate(self.records.longest_list(self.block));
        let gas = match self.method {
            // More gas would let a vault burn more.
            Method::Uncapped => needed(&runs),
            Method::Capped | Method::Takeover(_) => at_most(&runs).clamp(needed(&runs), self.gas.max(needed(&runs))),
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
    /// Updates the records. `sent` is the transaction's list.
    pub(crate) fn note(&self, records: &RefusalBackoff, sent: &[Workflow], block: u64) {
        let vaults: Vec<Address> = sent.iter().map(|workflow| workflow.vaultAddress).collect();
        let is_explained = |workflow: &Workflow| {
            self.succeeded.contains(workflow) || self.incidents.contains_key(&workflow.vaultAddress)
        };
        let explained = Vec::from_iter(sent.iter().map(is_explained));
        note_left_out(records, &vaults, &explained, block);
        let starved = explained.iter().filter(|is_explained| !**is_explained).count() as u64;
        if starved > 0 {
            let ran: BTreeSet<Address> = self.succeeded.iter().map(|workflow| workflow.vaultAddress).collect();
            ran.into_iter().for_each(|vault| records.overran(vault, starved * AROUND_RUN, block));
        }
        self.succeeded.iter().for_each(|workflow| records.served(workflow.vaultAddress));
        self.incidents.iter().for_each(|(vault, gas)| records.incident(*vault, *gas, block));
    }
}

/// Records the vaults of the workflows that did not run.
fn note_left_out(records: &RefusalBackoff, vaults: &[Address], done: &[bool], block: u64) {
    for (vault, _) in vaults.iter().zip(done).skip(1).filter(|(_, done)| !**done) {
        records.leave_out(*vault, block);
    }
    if let (Some(first), Some(false)) = (vaults.first(), done.first()) {
        records.incident(*first, 0, block);
    }
}

#[cfg(test)]
mod tests;
