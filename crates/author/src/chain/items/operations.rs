//! Reads the results and trailers of a workflow's operations.
//!
//! The module's state lists the operations, so an endpoint that omits a log cannot make a paid item look unpaid.

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use anyhow::Context;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_evaluator::{Part, Trailer};
use ditto_protocol::task::{Occurrence, Share};
use ditto_protocol::userop::lane_of;

use super::Operation;
use crate::chain::network::Network;
use crate::chain::{block_search, logs, operation_logs, residence};

pub(super) struct Logged {
    pub occurrence: Occurrence,
    pub share: Share,
    /// `None` if the endpoint lacks its log.
    pub result: Option<Operation>,
    pub part: Option<Part>,
}

/// Reads the logs of `operations`, which are the latest ones of serial versions, oldest first. All executed after
/// the Unix time `since`.
pub(super) async fn read(
    network: &Network,
    account: Address,
    operations: &[(Occurrence, Share)],
    since: u64,
) -> anyhow::Result<Vec<Logged>> {
    let Network { contracts, block, first_block, .. } = network;
    let from = block_search::after(network, since).await.context("the endpoint does not return old blocks")?;
    let modules = residence::modules(network).await.context("cannot read the module's predecessors")?;
    let trailers = operation_logs::trailers(&modules, account);
    let results = operation_logs::results(contracts.entry_point, account);
    let at_once = |filter| logs::cached(network, filter, from.max(*first_block)..=block.number, 0);
    if let Ok((trailers, results)) = futures::try_join!(at_once(&trailers), at_once(&results)) {
        return Ok(matched(&modules, operations, &trailers.logs, &results.logs));
    }
    // The endpoint does not search all blocks at once, so search near each operation.
    let occurrences = Vec::from_iter(operations.iter().map(|(occurrence, _)| *occurrence));
    let results = operation_logs::find(network, account, &occurrences).await;
    let trailers = results.in_same_blocks(network, &trailers).await.context("cannot fetch the operations' logs")?;
    Ok(matched(&modules, operations, &trailers, &results.logs))
}

/// A version's operations execute in order in its own nonce lane, so their results are paired from the newest on.
fn matched(modules: &[Address], operations: &[(Occurrence, Share)], trailers: &[Log], results: &[Log]) -> Vec<Logged> {
    let mut lanes: BTreeMap<u32, Vec<_>> = BTreeMap::new();
    for log in results {
        let Ok(event) = UserOperationEvent::decode_log_data(log.data()) else { continue };
        let key: U256 = event.nonce >> 64;
        if let Some(lane) = modules.iter().find_map(|module| lane_of(*module, key)) {
            lanes.entry(lane).or_default().push((log, event));
        }
    }
    let mut parts = BTreeMap::from_iter(trailers.iter().filter_map(|log| {
        let (_, occurrence, trailer) = Trailer::logged(log.topics(), &log.data().data)?;
        Some((occurrence, (log.transaction_hash, trailer.part?)))
    }));
    let mut all = Vec::new();
    for &(occurrence, share) in operations.iter().rev() {
        let (transaction, part) = parts.remove(&occurrence).unzip();
        let result = lanes.get_mut(&occurrence.workflow_lane()).and_then(Vec::pop);
        let result = result.filter(|(log, _)| transaction.is_none_or(|hash| hash == log.transaction_hash));
        let result = result.and_then(|(log, event)| {
            Some(Operation {
                occurrence,
                succeeded: event.success,
                transaction: log.transaction_hash?,
                block: log.block_number?,
                fee: event.actualGasCost,
            })
        });
        all.push(Logged { occurrence, share, result, part });
    }
    all.reverse();
    all
}
