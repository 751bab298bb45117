//! Gives a proposal's operations the `preVerificationGas` of their batch's size.
//!
//! That amount is the only part of an operation that does not follow from the pins. The performer decides where a
//! discount is safe for the submitter.

use std::collections::HashMap;
use std::sync::Arc;

use ditto_protocol::CertificateCost;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::task::{Occurrence, Task, TaskHashes};

use super::batches::OwnTask;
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
            self.cost(task).allows(task.op.pre_verification_gas, seen.pre_verification_gas, seen.batch_tasks)
                && self.priced(own, seen.pre_verification_gas).1.id() == seen.id
        };
        seen.get(&task.occurrence).is_some_and(|seen| seen.iter().any(is_same))
    }

    /// Prices the batches of a proposal.
    pub(super) fn apply(&self, context: &SlotContext, batches: &mut [Vec<OwnTask>]) {
        for batch in batches {
            let size = batch.len();
            let price = |task: &Task| self.cost(task).price(task.op.pre_verification_gas, size);
            let has_surcharge = batch.iter().any(|(task, _)| price(task) > task.op.pre_verification_gas);
            if has_surcharge || self.may_discount(batch, context) {
                *batch = batch.iter().map(|own| self.priced(own, price(&own.0))).collect();
            }
        }
    }

    /// The highest surcharge of a task: that of a batch with no other.
    pub(super) fn surcharge(&self, task: &Task) -> u64 {
        self.cost(task).surcharge(1)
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
