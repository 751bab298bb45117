//! The limit on the size of a batch's transaction.

use super::NetworkConfig;
use crate::chains::Chain;
use crate::task::Task;

/// The largest transaction that the target chain accepts. Performers keep to it in every edition.
#[must_use]
pub fn largest_transaction(network: &NetworkConfig) -> usize {
    let of_chain = Chain::of(network.target_chain).and_then(|chain| chain.transaction_bytes);
    of_chain.unwrap_or(NetworkConfig::TRANSACTION_BYTES)
}

/// Whether attesters accept a batch of this size.
pub(super) fn fits(network: &NetworkConfig, tasks: &[Task]) -> bool {
    let has_chain_limit = tasks.iter().any(|task| network.edition(task.occurrence.slot).rules().chain_size_limits);
    let most = if has_chain_limit { largest_transaction(network) } else { NetworkConfig::TRANSACTION_BYTES };
    NetworkConfig::transaction_bytes(tasks) <= most
}
