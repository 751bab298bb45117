//! Divides a proposal's tasks into batches that one transaction can execute and one message can contain.

use alloy::primitives::U256;
use ditto_protocol::internal::{CertificateCost, batched_gas, largest_transaction};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::{MAX_BATCHES, MAX_TASKS};
use ditto_protocol::task::{Task, TaskHashes};

use crate::pipeline::messages::SlotContext;

/// On a full chain, a proposal with more batches than this leaves out an incomplete last one. It would take the place
/// of a complete one in a block.
const FEW_BATCHES: usize = 4;
/// Size of a message without call data, per task and in total: the encodings, rounded up.
const TASK_BYTES: usize = 320;
const OBSERVATION_BYTES: usize = 96;
const HEADER_BYTES: usize = 8 * 1024;

/// A task of this operator, with its hashes.
pub(super) type OwnTask = (Task, TaskHashes);

/// The batches of a proposal, in the order of its tasks. Tasks beyond the last allowed batch are carried over.
pub(super) fn cut(
    rules: &NetworkConfig,
    context: &SlotContext,
    max_message_bytes: usize,
    tasks: Vec<OwnTask>,
) -> Vec<Vec<OwnTask>> {
    let limits = Limits {
        rules,
        tasks: rules.batch_tasks.clamp(1, MAX_TASKS),
        room_gas: context.room.batch_gas(),
        message_bytes: max_message_bytes.saturating_sub(HEADER_BYTES),
    };
    let mut batches = limits.fill(tasks);
    if batches.len() > MAX_BATCHES {
        let left: usize = batches.drain(MAX_BATCHES..).map(|batch| batch.len()).sum();
        tracing::warn!(left, "the proposal is full; the next rank, or a later attempt, takes the tasks that are left");
    }
    let ends_short = matches!(&batches[..], [.., before, last] if last.len() < before.len());
    if ends_short && batches.len() > FEW_BATCHES && context.room.is_full() {
        batches.pop();
    } else if ends_short && context.edition.rules().discounts {
        limits.balance(&mut batches);
    }
    batches.iter_mut().for_each(|batch| batch.sort_unstable_by_key(|(task, _)| task.occurrence));
    batches
}

/// The tasks that their accounts or paymasters can pay for together; each dry run checked only one task. The
/// remaining tasks return in a later slot.
pub(super) fn covered(mut tasks: Vec<OwnTask>, context: &SlotContext) -> Vec<OwnTask> {
    let Some(funds) = context.funds.get() else { return tasks };
    let mut left = funds.clone();
    tasks.retain(|(task, _)| {
        let Some(left) = left.get_mut(&task.op.payer()) else { return true };
        let prefund = U256::from(task.op.gas()).saturating_mul(U256::from(task.op.max_fee));
        left.checked_sub(prefund).map(|rest| *left = rest).is_some()
    });
    tasks
}

/// The limits of one batch.
#[derive(Clone, Copy)]
struct Limits<'a> {
    rules: &'a NetworkConfig,
    tasks: usize,
    /// The gas that a block has room for.
    room_gas: u64,
    /// The bytes of a message, without its header.
    message_bytes: usize,
}

impl Limits<'_> {
    /// Fills one batch after another.
    fn fill(self, tasks: Vec<OwnTask>) -> Vec<Vec<OwnTask>> {
        let mut batches: Vec<Vec<OwnTask>> = Vec::new();
        let mut load = Load::empty();
        for (task, hashes) in tasks {
            load = load.with(self.rules, &task);
            match batches.last_mut() {
                Some(batch) if batch.len() < self.tasks && self.allow(load, &task) => batch.push((task, hashes)),
                _ => {
                    load = Load::empty().with(self.rules, &task);
                    batches.push(vec![(task, hashes)]);
                }
            }
        }
        batches
    }

    fn allow(self, load: Load, last: &Task) -> bool {
        load.batched_gas <= self.rules.batch_gas.min(self.room_gas)
            && load.gas <= self.rules.batch_gas.max(NetworkConfig::TRANSACTION_GAS).min(self.room_gas)
            && load.transaction_bytes <= largest_transaction(self.rules)
            && load.message_bytes <= self.message_bytes
            && !exceeds_fee_cap(load.gas, last)
    }

    /// Divides the last two batches evenly, if the last one may be too small to pay for its certificate. It has no
    /// surcharge, and the margin of a discounted batch would not cover the loss.
    fn balance(self, batches: &mut [Vec<OwnTask>]) {
        let [.., before, last] = batches else { return };
        if last.len() >= CertificateCost::MOST_SURCHARGED {
            return;
        }
        let both = [&before[..], &last[..]].concat();
        let halves = Self { tasks: both.len().div_ceil(2), ..self }.fill(both);
        if let Ok([first, second]) = <[_; 2]>::try_from(halves) {
            *before = first;
            *last = second;
        }
    }
}

/// What a batch uses of its limits.
#[derive(Clone, Copy)]
struct Load {
    /// The gas that counts towards `batch_gas`.
    batched_gas: u64,
    gas: u64,
    transaction_bytes: usize,
    message_bytes: usize,
}

impl Load {
    fn empty() -> Self {
        let gas = NetworkConfig::transaction_gas(&[]);
        Self { batched_gas: gas, gas, transaction_bytes: NetworkConfig::transaction_bytes(&[]), message_bytes: 0 }
    }

    fn with(self, rules: &NetworkConfig, task: &Task) -> Self {
        Self {
            batched_gas: self.batched_gas + batched_gas(rules, task),
            gas: self.gas + NetworkConfig::task_gas(task),
            transaction_bytes: self.transaction_bytes + NetworkConfig::task_bytes(task),
            message_bytes: self.message_bytes + message_bytes(task),
        }
    }
}

/// Whether a transaction with this much gas would cost more than one coin, which endpoints refuse by default
/// (`--rpc.txfeecap`). An operation offers twice the pin's base fee, and a rise by a quarter must remain possible.
fn exceeds_fee_cap(gas: u64, task: &Task) -> bool {
    const COIN: u128 = 1_000_000_000_000_000_000;
    u128::from(gas).saturating_mul(task.op.max_fee / 8 * 5) > COIN
}

fn message_bytes(task: &Task) -> usize {
    let inputs: usize = task.inputs.iter().map(|input| input.len()).sum();
    TASK_BYTES + task.op.call_data.len() + inputs + OBSERVATION_BYTES * task.evidence.len()
}
