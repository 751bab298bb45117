//! Divides a proposal's tasks into batches that one transaction can execute and one message can contain.

use std::cmp::Reverse;
use std::collections::HashSet;

use alloy::primitives::U256;
use ditto_protocol::CertificateCost;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::MAX_BATCHES;
use ditto_protocol::task::{Task, TaskHashes};

use crate::pipeline::batch_limits::Load;
use crate::pipeline::messages::SlotContext;

/// On a full chain, a proposal with more batches than this leaves out an incomplete last one. It would take the place
/// of a complete one in a block.
const FEW_BATCHES: usize = 4;

/// A task of this operator, with its hashes.
pub(super) type OwnTask = (Task, TaskHashes);

/// Cuts the batches of one proposal.
pub(super) struct Cutter<'a> {
    pub rules: &'a NetworkConfig,
    pub context: &'a SlotContext,
    pub max_message_bytes: usize,
    /// The gas that surcharges can add to a batch.
    pub surcharge: u64,
}

impl Cutter<'_> {
    /// The batches by falling tip, and then in the tasks' order. Tasks beyond the last allowed batch are carried over.
    pub fn cut(&self, mut tasks: Vec<OwnTask>) -> Vec<Vec<OwnTask>> {
        tasks.sort_by_key(|(task, _)| Reverse(task.op.max_priority_fee));
        let by_tip = tasks.chunk_by(|(one, _), (next, _)| one.op.max_priority_fee == next.op.max_priority_fee);
        let mut batches: Vec<_> = by_tip.flat_map(|tasks| self.cut_equal_tips(tasks)).collect();
        if batches.len() > MAX_BATCHES {
            let left: usize = batches.drain(MAX_BATCHES..).map(|batch| batch.len()).sum();
            tracing::warn!(
                left,
                "the proposal is full; the next rank, or a later attempt, takes the tasks that are left"
            );
        }
        batches
    }

    /// Cuts tasks that all have the same tip.
    fn cut_equal_tips(&self, tasks: &[OwnTask]) -> Vec<Vec<OwnTask>> {
        let Some((first, _)) = tasks.first() else { return Vec::new() };
        let mut limits = Load::limits(self.rules, self.context, first, self.max_message_bytes);
        // Attesters enforce this limit on the priced batch. Twice the surcharge also covers its margins.
        limits.gas =
            limits.gas.min(self.rules.batch_gas.max(NetworkConfig::TRANSACTION_GAS).saturating_sub(2 * self.surcharge));
        let mut batches = self.fill(limits, tasks);
        let ends_short = matches!(&batches[..], [.., before, last] if last.len() < before.len());
        if ends_short && batches.len() > FEW_BATCHES && self.context.room.is_full() && !self.context.is_tipped(first) {
            batches.pop();
        } else if ends_short {
            self.balance(limits, &mut batches);
        }
        batches
    }

    /// Fills one batch after another.
    fn fill(&self, limits: Load, tasks: &[OwnTask]) -> Vec<Vec<OwnTask>> {
        let mut batches: Vec<Vec<OwnTask>> = Vec::new();
        let mut load = Load::empty();
        for own @ (task, _) in tasks {
            load = load.with(self.rules, task);
            match batches.last_mut() {
                Some(batch) if load.is_within(limits) => batch.push(own.clone()),
                _ => {
                    load = Load::empty().with(self.rules, task);
                    batches.push(vec![own.clone()]);
                }
            }
        }
        batches
    }

    /// Divides the last two batches evenly, if the last one may be too small to pay for its certificate at the usual price.
    fn balance(&self, limits: Load, batches: &mut [Vec<OwnTask>]) {
        let [.., before, last] = batches else { return };
        if last.len() >= CertificateCost::MOST_SURCHARGED {
            return;
        }
        let both = [&before[..], &last[..]].concat();
        let halves = self.fill(Load { tasks: both.len().div_ceil(2), ..limits }, &both);
        if let Ok([first, second]) = <[_; 2]>::try_from(halves) {
            *before = first;
            *last = second;
        }
    }
}

/// The tasks that their accounts or paymasters can pay for together; each dry run checked only one task. Each payer also
/// needs funds for one `surcharge`. The remaining tasks return in a later slot.
pub(super) fn funded_tasks(
    mut tasks: Vec<OwnTask>,
    context: &SlotContext,
    surcharge: impl Fn(&Task) -> u64,
) -> Vec<OwnTask> {
    let mut funds = context.funds.lock().clone();
    let mut surcharged = HashSet::new();
    tasks.retain(|(task, _)| {
        let payer = task.op.payer();
        let Some(balance) = funds.get_mut(&payer) else { return true };
        let surcharge = if surcharged.contains(&payer) { 0 } else { surcharge(task) };
        let prefund = U256::from(task.op.gas().saturating_add(surcharge)).saturating_mul(U256::from(task.op.max_fee));
        let Some(rest) = balance.checked_sub(prefund) else { return false };
        *balance = rest;
        if surcharge > 0 {
            surcharged.insert(payer);
        }
        true
    });
    tasks
}
