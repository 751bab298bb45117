//! Finds conditions that wait longer than full nodes keep state.
//!
//! If triggers wait, operators call a condition at a block of that age. Those whose node
//! has dropped the block's state abstain.
//!
//! A default geth keeps the state of 128 blocks, and Arbitrum's nodes keep 30 minutes. The limit allows for the pin
//! lag, and for 12 seconds until operators have made the call. A chain that has neither a preset nor an endpoint in the
//! manifest cannot be checked.

use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::Chain;
use ditto_workflow::registry::{Wait, Workflow};

use crate::chain::block::timestamp;
use crate::chain::network::Network;
use crate::chain::nodes;

/// A default geth serves state 128 blocks behind its head. The block of a given age may be one block older than that age.
const USABLE_BLOCKS: u64 = 127;
const ARBITRUM: u64 = 42_161;
/// Arbitrum's nodes keep state by time: the default of Nitro's `execution.caching.block-age`.
const NITRO_SECONDS: u64 = 1_800;
/// An operator may call a condition this long after its slot began, and the head moves on meanwhile.
const READING_SECONDS: u64 = 12;

/// A warning for each chain on which the workflow's conditions wait too long.
pub(crate) async fn check(network: &Network, workflow: &Workflow) -> Vec<Diagnostic> {
    let targets =
        BTreeMap::from_iter(workflow.conditions().map(|(_, condition)| (condition.chain_id, condition.target)));
    let mut found = Vec::new();
    for (chain, target) in targets {
        let wait = workflow.wait(network.rpc.chain(), chain);
        if wait.seconds == 0 {
            continue;
        }
        let measured_ms = Box::pin(block_ms(network, chain)).await;
        let longest = longest_wait(chain, measured_ms, pin_lag(network, chain));
        found.extend(longest.and_then(|longest| warning(wait, chain, target, longest)));
    }
    found
}

fn pin_lag(network: &Network, chain: u64) -> u64 {
    if chain == network.rpc.chain() {
        return network.block.rules.pin_lag;
    }
    let configured = network.chains.get(&chain).map(|config| config.pin_lag_seconds);
    configured.max(Chain::by_id(chain).map(|profile| profile.pin_lag_seconds)).unwrap_or_default()
}

/// The average time between a chain's recent blocks. Without an endpoint that answers, the chain's usual pace applies.
async fn block_ms(network: &Network, chain: u64) -> Option<u64> {
    let is_target = chain == network.rpc.chain();
    let rpc = if is_target { network.rpc.clone() } else { nodes::source_client(&network.chains, &[], chain)? };
    let head = if is_target { network.block } else { nodes::block(&rpc, nodes::At::Latest).await.ok()? };
    // The genesis block can have any time.
    let blocks = head.number.saturating_sub(1).min(USABLE_BLOCKS);
    let seconds = head.timestamp.saturating_sub(timestamp(&rpc, head.number - blocks).await.ok()?);
    seconds.saturating_mul(1_000).checked_div(blocks).filter(|ms| *ms > 0)
}

/// The longest wait that full nodes can serve, in seconds; `None` if the chain's pace is unknown.
fn longest_wait(chain: u64, measured_ms: Option<u64>, pin_lag: u64) -> Option<u64> {
    let profile = Chain::by_id(chain);
    // Missed blocks must not promise a longer wait, so only a clearly slower pace replaces the usual one.
    let still_holds = |usual: &u64| measured_ms.is_none_or(|ms| (*usual..usual * 3 / 2).contains(&ms));
    let block_ms = profile.map(|profile| profile.block_ms).filter(still_holds).or(measured_ms)?;
    let is_nitro = profile.is_some_and(|profile| profile.mainnet == ARBITRUM);
    let kept = if is_nitro { NITRO_SECONDS } else { block_ms.saturating_mul(USABLE_BLOCKS) / 1_000 };
    Some(kept.saturating_sub(pin_lag).saturating_sub(READING_SECONDS))
}

fn warning(wait: Wait, chain: u64, target: Address, longest: u64) -> Option<Diagnostic> {
    // A rollup's block is never final before its batch is, whatever the manifest says.
    let rollup = Chain::by_id(chain).filter(|profile| wait.needs_finality && profile.data_price.is_some());
    let until_final = rollup.map_or(0, |profile| profile.final_seconds);
    let seconds = wait.seconds.max(until_final);
    if seconds <= longest {
        return None;
    }
    let key = if wait.needs_finality { "finality_seconds" } else { "confirmation_seconds" };
    let message = format!(
        "`{key}`: the condition on {target} waits {seconds} seconds, so it needs old state that full nodes may have dropped. \
         It runs only if a quorum of operators has that state, as archive nodes do. The longest wait that works on chain \
         {chain} is {longest} seconds"
    );
    let remedy = if until_final > longest {
        "Use `confirmation_seconds` instead, or trigger on an event"
    } else {
        "Shorten the wait, or trigger on an event"
    };
    let found = Code::OldState.warning(message).with("chain", chain).with("longest_seconds", longest);
    Some(found.remedy(Join::Sentence, remedy))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_wait_follows_the_chains_pace() {
        for (chain, measured_ms, longest) in [
            (1, None, Some(1_511)),
            (1, Some(12_400), Some(1_511)),
            (1, Some(1_000), Some(114)),
            (10, None, Some(241)),
            (8_453, None, Some(12)),
            (8_453, Some(2_000), Some(241)),
            (ARBITRUM, Some(250), Some(1_787)),
            (7, Some(5_000), Some(622)),
            (7, None, None),
        ] {
            assert_eq!(longest_wait(chain, measured_ms, 1), longest, "chain {chain} at {measured_ms:?}");
        }
    }

    #[test]
    fn only_a_longer_wait_is_reported_and_a_rollups_finality_counts_in_full() {
        let confirmed = |seconds| Wait { seconds, needs_finality: false };
        let finalized = |seconds| Wait { seconds, needs_finality: true };
        let on_optimism = |wait| warning(wait, 10, Address::ZERO, 241);
        assert!(on_optimism(confirmed(241)).is_none());
        assert_eq!(on_optimism(confirmed(242)).unwrap().values["longest_seconds"], 241);
        assert!(on_optimism(finalized(100)).unwrap().message.contains("waits 1200 seconds"));
        assert!(warning(finalized(1_200), 1, Address::ZERO, 1_511).is_none());
    }
}
