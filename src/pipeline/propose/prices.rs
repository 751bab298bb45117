//! Gives a proposal's operations the `preVerificationGas` of their batch's size.
//!
//! That amount is the only part of an operation that does not follow from the pins. The performer decides where a
//! discount is safe for the submitter, and where a surcharge that is not binding is affordable.

use std::collections::HashMap;
use std::sync::Arc;

use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::{Occurrence, Task, TaskHashes};
use ditto_protocol::{BatchSize, CertificateCost};

use super::batches::{OwnTask, funded_tasks};
use crate::pipeline::messages::{LocalResult, SlotContext};
use crate::pipeline::seen_task::SeenTask;

/// The prices of a slot's operations.
pub(super) struct Prices<'a> {
    pub domain: &'a SigningDomain,
    /// This operator's results.
    pub results: &'a HashMap<Occurrence, Arc<LocalResult>>,
}

impl Prices<'_> {
    /// Whether another proposal has this task, at a price that attesters approve.
    pub(super) fn is_proposed(&self, own: &OwnTask, seen: &HashMap<Occurrence, Vec<SeenTask>>) -> bool {
        let (task, _) = own;
        let is_same = |seen: &SeenTask| {
            self.cost(task).allows(task.op.pre_verification_gas, seen.pre_verification_gas, seen.batch)
                && self.priced(own, seen.pre_verification_gas).1.id() == seen.id
        };
        seen.get(&task.occurrence).is_some_and(|seen| seen.iter().any(is_same))
    }

    /// Prices the batches of a proposal.
    pub(super) fn apply(&self, rules: &NetworkConfig, context: &SlotContext, batches: &mut [Vec<OwnTask>]) {
        let is_only_batch = batches.len() == 1;
        for batch in batches {
            let size = BatchSize { tasks: batch.len(), is_only_batch };
            let price = |task: &Task| self.cost(task).price(task.op.pre_verification_gas, size);
            let has_surcharge = batch.iter().any(|(task, _)| price(task) > task.op.pre_verification_gas);
            if !has_surcharge && !self.may_discount(batch, context) {
                continue;
            }
            let priced: Vec<OwnTask> = batch.iter().map(|own| self.priced(own, price(&own.0))).collect();
            if !has_surcharge || is_affordable(&priced, rules, context) {
                *batch = priced;
                continue;
            }
            // The batch cannot afford all surcharges, so it gets only the binding ones.
            for (own, priced) in batch.iter_mut().zip(priced) {
                if self.cost(&own.0).is_binding() {
                    *own = priced;
                }
            }
        }
    }

    /// The highest surcharge that a task cannot avoid.
    pub(super) fn binding_surcharge(&self, task: &Task) -> u64 {
        let cost = self.cost(task);
        if cost.is_binding() { cost.surcharge(1) } else { 0 }
    }

    /// A discount leaves too little margin for an operation that does not execute, or for a higher tip on a full chain.
    fn may_discount(&self, batch: &[OwnTask], context: &SlotContext) -> bool {
        let is_doubtful =
            |(task, _): &OwnTask| matches!(self.result(task), Some(LocalResult::Operation { is_doubtful: true, .. }));
        !context.room.needs_surplus() && !batch.iter().any(is_doubtful)
    }

    fn priced(&self, own: &OwnTask, pre_verification_gas: u64) -> OwnTask {
        let (task, hashes) = own;
        let mut priced = task.clone();
        if pre_verification_gas == task.op.pre_verification_gas {
            return (priced, *hashes);
        }
        priced.op.pre_verification_gas = pre_verification_gas;
        // The proof covers the operation with the usual amount.
        let hashes = TaskHashes { operation: self.domain.user_op_hash(&priced), ..*hashes };
        (priced, hashes)
    }

    fn cost(&self, task: &Task) -> CertificateCost {
        match self.result(task) {
            Some(LocalResult::Operation { certificate, .. }) => *certificate,
            _ => CertificateCost::default(),
        }
    }

    fn result(&self, task: &Task) -> Option<&LocalResult> {
        self.results.get(&task.occurrence).map(AsRef::as_ref)
    }
}

/// Whether a batch with surcharges stays within its limits and its payers' funds.
fn is_affordable(batch: &[OwnTask], rules: &NetworkConfig, context: &SlotContext) -> bool {
    let tasks: Vec<Task> = batch.iter().map(|(task, _)| task.clone()).collect();
    rules.fits(&tasks) && funded_tasks(batch.to_vec(), context, |_| 0).len() == batch.len()
}
