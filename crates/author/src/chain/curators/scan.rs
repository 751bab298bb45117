//! Finds the workflows that follow a name, in the registry's state. It needs no logs, so a chain's age does not matter.
//!
//! The registry has no index by curator. A loop over its workflows runs as a creation in `eth_call`, like the scan for an
//! account's workflows, and returns those whose code begins like the terms of such a follower.

use std::ops::Range;

use alloy::primitives::{Address, B256, Bytes, U256, hex, keccak256};
use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use ditto_chain::{Request, Rpc, RpcError, at};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::curated::Follow;
use ditto_workflow::policy::Policy;
use serde_json::json;

use crate::chain::network::Network;
use crate::chain::nodes::{self, At};

/// Ids in one call. Ordinary workflows take about 7 million gas together.
const PAGE: u64 = 200;
/// Ids in one call after the endpoint has refused a page. Even the largest workflows then take about 5 million gas.
const SMALL_PAGE: u64 = 20;
/// Ids that are read at one block. A long search must not outlast the state that a full node keeps.
const ROUND: u64 = 10 * PAGE;
/// The bytes of a published [`Follow`] up to the end of its name.
const PREFIX: usize = 0x70;

/// Four words follow it: the registry, the hash of the prefix, the first id, and the id after the last.
const SCAN: &[u8] = &hex!(
    "608060803803604039" // Copy the four arguments to 0x40.
    "5f608051" // The stack has the length of the result, and the id.
    "5b8060a05114609757" // Loop: leave at the end of the range.
    "80602052630ac98be95f52" // Store the id, and the selector of `isCancelled`, which ends at 0x20.
    "602060c06024601c6040515afa15609357" // Call the registry. Answers land at 0xc0.
    "60c051608c57" // Skip a cancelled workflow.
    "635066534c5f52" // Store the selector of `workflowOf`.
    "606060c06024601c6040515afa15609357" // Call it. The code's hash lands at 0x100.
    "6101005160205263b01f31175f52" // Store that hash, and the selector of `codeOf`.
    "60b060c06024601c6040515afa15609357" // Call it. The code's beginning lands at 0x100.
    "6070610100206060511415608c57" // Skip code that begins differently.
    "8060c01b8261018001529060080190" // Append the id's 8 bytes to the result at 0x180.
    "5b600101600d56" // Take the next id.
    "5b5f5ffd" // Revert.
    "5b50610180f3" // Return the result.
);

/// The result of a search.
#[derive(Default)]
pub(crate) struct Scanned {
    /// The candidates that are not cancelled, ascending. Their terms still have to be read.
    pub ids: Vec<WorkflowId>,
    /// Says which workflows were not searched, and why.
    pub gap: Option<String>,
}

/// Searches the registry for the followers of a curator's name.
pub(crate) async fn followers(network: &Network, curator: Address, name: B256) -> Scanned {
    let Network { rpc, contracts, block, .. } = network;
    let count = match rpc.call(contracts.registry, &countCall {}, block.hash).await {
        Ok(count) => count,
        Err(error) => return Scanned { ids: Vec::new(), gap: Some(format!("the registry was not searched: {error}")) },
    };
    let scan = Scan { rpc, registry: contracts.registry, prefix: prefix(curator, name) };
    let mut ids = Vec::new();
    for round in pages(1..count.saturating_add(1), ROUND) {
        match scan.round(round.clone()).await {
            Ok(found) => ids.extend(found),
            Err(error) => {
                let gap = format!("workflows {} to {count} were not searched: {error:#}", round.start);
                return Scanned { ids, gap: Some(gap) };
            }
        }
    }
    Scanned { ids, gap: None }
}

struct Scan<'a> {
    rpc: &'a Rpc,
    registry: Address,
    prefix: B256,
}

impl Scan<'_> {
    async fn round(&self, ids: Range<WorkflowId>) -> anyhow::Result<Vec<WorkflowId>> {
        let block = nodes::block(self.rpc, At::Latest).await?.hash;
        match self.search(ids.clone(), PAGE, block).await {
            // The endpoint's limit on gas, time or size may be lower.
            Err(RpcError::Reverted(_) | RpcError::Node { .. }) => Ok(self.search(ids, SMALL_PAGE, block).await?),
            found => Ok(found?),
        }
    }

    async fn search(&self, ids: Range<WorkflowId>, size: u64, block: B256) -> Result<Vec<WorkflowId>, RpcError> {
        let request = |page: Range<WorkflowId>| {
            let arguments =
                [self.registry.into_word(), self.prefix, U256::from(page.start).into(), U256::from(page.end).into()];
            let data = Bytes::from([SCAN, &arguments.concat()].concat());
            Request::new("eth_call", &json!([{ "data": data }, at(block)]))
        };
        let mut found = Vec::new();
        for answer in self.rpc.ask_all(pages(ids, size).map(request).collect()).await {
            let returned = serde_json::from_str::<Bytes>(answer?.get());
            let returned = returned.map_err(|error| RpcError::shape(self.rpc.chain(), error.to_string()))?;
            found.extend(returned.as_chunks().0.iter().copied().map(u64::from_be_bytes));
        }
        Ok(found)
    }
}

fn pages(ids: Range<WorkflowId>, size: u64) -> impl Iterator<Item = Range<WorkflowId>> {
    let end = ids.end;
    ids.step_by(size as usize).map(move |first| first..first.saturating_add(size).min(end))
}

/// The hash of what the terms of all followers of a name begin with.
fn prefix(curator: Address, name: B256) -> B256 {
    let within = Policy { rules: Vec::new(), maxValuePerOp: U256::ZERO, maxCallGas: 0, maxFeePerGas: 0 };
    keccak256(&Follow { curator, name, notice: 0, version: 0, since: 0, within }.encode()[..PREFIX])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_prefix_depends_on_curator_and_name_only() {
        let curator = Address::repeat_byte(1);
        let name = B256::repeat_byte(2);
        let within = Policy { rules: Vec::new(), maxValuePerOp: U256::MAX, maxCallGas: 5, maxFeePerGas: 6 };
        let terms = Follow { curator, name, notice: u64::MAX, version: 3, since: 4, within }.encode();
        assert_eq!(keccak256(&terms[..PREFIX]), prefix(curator, name));
        assert_eq!(terms[PREFIX - 32..PREFIX], name[..]);
    }

    #[test]
    fn pages_cover_each_id_once() {
        assert_eq!(Vec::from_iter(pages(1..6, 2)), [1..3, 3..5, 5..6]);
        assert_eq!(pages(1..1, 2).count(), 0);
    }
}
