//! Finds the workflows that follow a name, in the registry's state. It needs no logs, so a chain's age does not matter.
//!
//! The scan returns the workflows whose code begins like the terms of such a follower.

use std::ops::Range;

use alloy::primitives::{Address, B256, U256, keccak256};
use ditto_chain::RpcError;
use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::curated::Follow;
use ditto_workflow::policy::Policy;

use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::registry_scan::{Scan, Wanted, pages};

/// Ids in one call. Ordinary workflows take about 7 million gas together.
const PAGE: u64 = 200;
/// Ids in one call after the endpoint has refused a page. Even the largest workflows then take about 5 million gas.
const SMALL_PAGE: u64 = 20;
/// Ids that are read at one block. A long search must not outlast the state that a full node keeps.
const ROUND: u64 = 10 * PAGE;
/// The bytes of a published [`Follow`] up to the end of its name. `RegistryScan.sol` has the same number.
const PREFIX: usize = 0x70;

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
    let scan = Scan { rpc, registry: contracts.registry, wanted: Wanted::CodePrefix(prefix(curator, name)) };
    let mut ids = Vec::new();
    for round in pages(1..count.saturating_add(1), ROUND) {
        match search_round(&scan, round.clone()).await {
            Ok(found) => ids.extend(found),
            Err(error) => {
                let gap = format!("workflows {} to {count} were not searched: {error:#}", round.start);
                return Scanned { ids, gap: Some(gap) };
            }
        }
    }
    Scanned { ids, gap: None }
}

async fn search_round(scan: &Scan<'_>, ids: Range<WorkflowId>) -> anyhow::Result<Vec<WorkflowId>> {
    let block = nodes::block(scan.rpc, At::Latest).await?.hash;
    match scan.search(ids.clone(), PAGE, block).await {
        // The endpoint's limit on gas, time or size may be lower.
        Err(RpcError::Reverted(_) | RpcError::Node { .. }) => Ok(scan.search(ids, SMALL_PAGE, block).await?),
        found => Ok(found?),
    }
}

/// The hash of the prefix that the terms of all followers of a name share.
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
}
