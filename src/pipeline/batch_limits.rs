//! What one batch can hold. Performers fill batches up to these limits, and attesters check that they did.

use ditto_protocol::Chain;
use ditto_protocol::FeeCap;
use ditto_protocol::network::{
    COMPRESSED_BATCH_BYTES, NetworkConfig, batched_gas, compressed_bytes, largest_transaction,
};
use ditto_protocol::proposal::MAX_TASKS;
use ditto_protocol::task::Task;

use super::messages::SlotContext;

/// The encoded sizes of a message's parts, rounded up. A task's excludes its call data and inputs.
const TASK_BYTES: usize = 320;
const OBSERVATION_BYTES: usize = 96;
const HEADER_BYTES: usize = 8 * 1024;

/// What a batch uses, or the most that it may.
#[derive(Clone, Copy, Debug)]
pub(super) struct Load {
    pub tasks: usize,
    /// The gas that counts towards `batch_gas`.
    pub batched_gas: u64,
    pub gas: u64,
    pub transaction_bytes: usize,
    /// Only operations on a chain with a sequencer add to it.
    pub compressed_bytes: usize,
    pub message_bytes: usize,
}

impl Load {
    pub fn empty() -> Self {
        let gas = NetworkConfig::transaction_gas(&[]);
        let transaction_bytes = NetworkConfig::transaction_bytes(&[]);
        Self {
            tasks: 0,
            batched_gas: gas,
            gas,
            transaction_bytes,
            compressed_bytes: COMPRESSED_BATCH_BYTES,
            message_bytes: HEADER_BYTES,
        }
    }

    /// The limits of a batch with this task's tip: those of the network, a block's room, the cap on fees and a sequencer.
    pub fn limits(rules: &NetworkConfig, context: &SlotContext, task: &Task, message_bytes: usize) -> Self {
        let tip = task.op.max_priority_fee;
        let room = if context.is_tipped(task) { context.room.tipped_batch_gas(tip) } else { context.room.batch_gas() };
        let within_fee_cap = FeeCap::DEFAULT.planned_gas(context.head.base_fee, tip);
        Self {
            tasks: rules.batch_tasks.clamp(1, MAX_TASKS),
            batched_gas: rules.batch_gas,
            gas: rules.batch_gas.max(NetworkConfig::TRANSACTION_GAS).min(room).min(within_fee_cap),
            transaction_bytes: largest_transaction(rules),
            compressed_bytes: context.bytes.get().map_or(usize::MAX, |bytes| bytes.limit),
            message_bytes,
        }
    }

    /// The load after adding a task.
    pub fn with(self, rules: &NetworkConfig, task: &Task) -> Self {
        let inputs: usize = task.inputs.iter().map(|input| input.len()).sum();
        let message_bytes = TASK_BYTES + task.op.call_data.len() + inputs + OBSERVATION_BYTES * task.evidence.len();
        let compressed_bytes =
            if Chain::has_sequencer(rules.target_chain) { compressed_bytes(&task.op.call_data) } else { 0 };
        Self {
            tasks: self.tasks + 1,
            batched_gas: self.batched_gas.saturating_add(batched_gas(task)),
            gas: self.gas.saturating_add(NetworkConfig::task_gas(task)),
            transaction_bytes: self.transaction_bytes + NetworkConfig::task_bytes(task),
            compressed_bytes: self.compressed_bytes + compressed_bytes,
            message_bytes: self.message_bytes + message_bytes,
        }
    }

    /// The load of one batch with the tasks of both.
    pub fn merged(self, other: Self) -> Self {
        let shared = Self::empty();
        Self {
            tasks: self.tasks + other.tasks,
            batched_gas: self.batched_gas.saturating_add(other.batched_gas - shared.batched_gas),
            gas: self.gas.saturating_add(other.gas - shared.gas),
            transaction_bytes: self.transaction_bytes + other.transaction_bytes - shared.transaction_bytes,
            compressed_bytes: self.compressed_bytes + other.compressed_bytes - shared.compressed_bytes,
            message_bytes: self.message_bytes + other.message_bytes - shared.message_bytes,
        }
    }

    pub fn is_within(self, limits: Self) -> bool {
        self.tasks <= limits.tasks
            && self.batched_gas <= limits.batched_gas
            && self.gas <= limits.gas
            && self.transaction_bytes <= limits.transaction_bytes
            && self.compressed_bytes <= limits.compressed_bytes
            && self.message_bytes <= limits.message_bytes
    }
}
