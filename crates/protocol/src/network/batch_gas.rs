//! The two limits of a batch's gas: the network's `batch_gas`, and that of a transaction.

use super::NetworkConfig;
use crate::task::Task;

/// A task's part of `batch_gas`. It excludes `preVerificationGas`, which is a payment and contains a rollup's data fee.
#[must_use]
pub fn batched_gas(task: &Task) -> u64 {
    let payment = task.op.pre_verification_gas;
    NetworkConfig::task_gas(task).saturating_sub(payment.saturating_add(payment / 15))
}

/// The gas that these tasks need and the limit that it exceeds, if there is one.
#[must_use]
pub fn gas_excess(network: &NetworkConfig, tasks: &[Task]) -> Option<(u64, u64)> {
    let overhead = NetworkConfig::transaction_gas(&[]);
    let batched = tasks.iter().map(batched_gas).fold(overhead, u64::saturating_add);
    // The AttestationCenter requires gas for `preVerificationGas` too, although it uses none.
    let required = NetworkConfig::transaction_gas(tasks);
    let limits = [(batched, network.batch_gas), (required, network.batch_gas.max(NetworkConfig::TRANSACTION_GAS))];
    limits.into_iter().find(|(gas, limit)| gas > limit)
}
