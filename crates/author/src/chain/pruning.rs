//! Detects an endpoint that has pruned old logs.

use alloy::rpc::types::Header;
use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use ditto_chain::{Request, Rpc};
use serde::de::IgnoredAny;
use serde_json::json;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::{logs, publication_time};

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

pub(super) async fn has_pruned(network: &Network) -> bool {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let test = async {
        if rpc.call(contracts.registry, &countCall {}, block.hash).await == Ok(0) {
            return false;
        }
        match logs::cached(network, &publication_time::filter(network, 1), *first_block..=block.number, 0).await {
            Ok(found) => found.logs.is_empty(),
            Err(error) => error.is_pruned() || omits_logs(rpc, *first_block, block.number).await == Some(true),
        }
    };
    cache::once(network, Key::HasPruned, Box::pin(test)).await
}

/// Whether the endpoint omits logs that the headers at the start of a range show; `None` if that cannot be tested.
pub(super) async fn omits_logs(rpc: &Rpc, first: u64, last: u64) -> Option<bool> {
    /// On a chain that is in use, one of this many blocks has logs. As many newest ones may only be late.
    const BLOCKS: usize = 16;
    for number in (first..last.saturating_sub(BLOCKS as u64)).take(BLOCKS) {
        let header: Header = rpc.ask_for(Request::block(number)).await.ok()?;
        if !header.logs_bloom.is_zero() {
            let request = Request::new("eth_getLogs", &json!([{ "blockHash": header.hash }]));
            return match rpc.ask_for::<Vec<IgnoredAny>>(request).await {
                Ok(logs) => Some(logs.is_empty()),
                Err(error) => error.is_pruned().then_some(true),
            };
        }
    }
    None
}
