//! Detects an endpoint that has pruned old logs.

use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use ditto_chain::{Rpc, RpcError};

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::{logs, publication_time};

/// The logs of this many newest blocks may only be late, so they are not tested.
const LATE_BLOCKS: u64 = 16;

pub(super) const REMEDY: &str =
    "Use an endpoint that keeps receipts back to the registry's creation, and check `registry_first_block`";

/// Warns if the endpoint lacks the network's first logs. Only logs show results and payments.
pub(crate) async fn warning(network: &Network) -> Option<String> {
    has_pruned(network).await.then(|| {
        format!(
            "the endpoint has pruned old logs, so earlier results, payments and accounts may be missing here. {REMEDY}"
        )
    })
}

/// Whether the endpoint is known to lack the log of the first publication. A test that fails shows nothing.
pub(super) async fn has_pruned(network: &Network) -> bool {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let test = async {
        if rpc.call(contracts.registry, &countCall {}, block.hash).await == Ok(0) {
            return false;
        }
        match logs::cached(network, &publication_time::filter(network, 1), *first_block..=block.number, 0).await {
            Ok(found) => found.logs.is_empty(),
            Err(error) => error.is_pruned() || omits_logs(rpc, *first_block, block.number).await == Ok(true),
        }
    };
    cache::once(network, Key::HasPruned, Box::pin(test)).await
}

/// Whether the endpoint omits logs that the headers from block `first` on show.
pub(super) async fn omits_logs(rpc: &Rpc, first: u64, head: u64) -> Result<bool, RpcError> {
    ditto_chain::omits_logs(rpc, first..head.saturating_sub(LATE_BLOCKS)).await
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use alloy::primitives::{B256, Bloom, U64};
    use serde::Deserialize;
    use serde_json::json;

    use super::*;
    use crate::fixtures::endpoint;

    /// Tests blocks 1,000 to 10,000 of a chain that has logs from block `busy_from` on. Also counts the requests.
    async fn tested(busy_from: u64, is_pruned: bool) -> (Result<bool, RpcError>, usize) {
        let requests = Arc::new(AtomicUsize::new(0));
        let counter = requests.clone();
        let rpc = endpoint(move |method, params| {
            counter.fetch_add(1, Ordering::Relaxed);
            if method == "eth_getLogs" {
                return Ok(if is_pruned { json!([]) } else { json!([{}]) });
            }
            let number = U64::deserialize(&params[0]).unwrap_or_default();
            let bloom = if number >= U64::from(busy_from) { Bloom::repeat_byte(1) } else { Bloom::ZERO };
            Ok(json!({ "number": number, "hash": B256::ZERO, "logsBloom": bloom }))
        });
        let result = omits_logs(&rpc, 1_000, 10_000).await;
        (result, requests.load(Ordering::Relaxed))
    }

    #[tokio::test]
    async fn pruning_is_found_after_many_blocks_without_logs() {
        assert_eq!(tested(1_500, true).await.0, Ok(true));
        assert_eq!(tested(1_500, false).await.0, Ok(false));
    }

    #[tokio::test]
    async fn a_chain_that_is_in_use_takes_two_requests() {
        assert_eq!(tested(0, false).await, (Ok(false), 2));
    }
}
