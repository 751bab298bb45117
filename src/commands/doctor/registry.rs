//! Checks that each endpoint of the target chain has the registry's events from `registry_first_block` on.

use std::sync::Arc;

use ditto_chain::{Batcher, Rpc, first_block};
use ditto_service::doctor::Findings;
use ditto_workflow::registry::{FirstEvents, Registry};
use futures::future::join_all;

use crate::config::OperatorConfig;

const SECTION: &str = "chains";
/// Blocks that a healthy endpoint may be behind the most advanced one.
const MAX_LAG_BLOCKS: u64 = 3;
const FIX: &str = "Set `registry_first_block` to the block in which the registry was created; your network's announcement has \
                   it. Use a node that keeps logs and receipts back to that block.";

/// `head` is the number of the target chain's newest block.
pub async fn examine(findings: &mut Findings, config: &OperatorConfig, head: u64) {
    let head = head.saturating_sub(MAX_LAG_BLOCKS);
    let id = config.network.target_chain;
    let first = config.registry_first_block;
    let Some((chain, contracts)) = config.chains.get(&id).and_then(|chain| Some((chain, chain.contracts?))) else {
        return;
    };
    let probes = chain.rpc.iter().map(|url| async move {
        let mut single = chain.clone();
        single.rpc = vec![url.clone()];
        let rpc = Arc::new(Rpc::new(id, &single)?);
        let anchor = rpc.log_anchor(head).await?;
        // If the search fails, the probe begins at the configured block, and reports its own failure.
        let first = first_block(&rpc, &contracts, first, anchor).await.unwrap_or(first);
        anyhow::Ok((first, Registry::new(contracts.registry, first).probe(&Batcher::start(rpc, 1), anchor).await))
    });
    for (index, probe) in join_all(probes).await.into_iter().enumerate() {
        let what = format!("registry events, node {index}");
        let (first, probe) = match probe {
            Ok(probed) => probed,
            // The endpoint's own check fails if it is down or behind.
            Err(error) => {
                findings.skip(SECTION, what, format!("it does not return block {head}: {error}"));
                continue;
            }
        };
        match probe {
            Ok(FirstEvents::Present) => findings.ok(SECTION, what, format!("returns them from block {first} on")),
            Ok(FirstEvents::NotReached { searched_to }) => {
                let detail =
                    format!("the blocks {first} to {searched_to} have no publication; later ones were not searched");
                findings.skip(SECTION, what, detail);
            }
            Ok(FirstEvents::Missing) => {
                let detail = format!("its logs from block {first} on are missing the registry's first publication");
                findings.fail(SECTION, what, detail, FIX);
            }
            Err(error) => findings.fail(SECTION, what, format!("from block {first} on: {error}"), FIX),
        }
    }
}
