//! Reads an endpoint's head, and the blocks that link it to the known ones.

use std::collections::{BTreeMap, HashMap};

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;

use crate::blocks::head::{Head, RawHead};
use crate::blocks::stall::ENOUGH;
use crate::wire::behind::lag_pauses;
use crate::{Anchor, LATEST, Request, Rpc, RpcError};

/// Blocks that are kept: more than a slot and its lag on any chain, few enough to walk back over in a reorg.
pub(super) const KEPT: u64 = 256;
/// Blocks that are read at the start.
const INITIAL_BLOCKS: u64 = ENOUGH;

/// Brings `blocks` up to the node's head; returns whether anything changed.
pub(super) async fn advance(rpc: &Rpc, blocks: &mut BTreeMap<u64, Head>) -> Result<bool, RpcError> {
    let latest = latest(rpc, blocks).await?;
    if blocks.last_key_value().is_some_and(|(_, head)| head.hash == latest.hash) {
        return Ok(false);
    }
    // Keep new blocks only once they link to known ones: a node that fails half-way leaves no hole.
    let mut fresh = vec![latest];
    let mut child = latest;
    let oldest = blocks.first_key_value().map(|(number, _)| *number);
    let mut new_heads = between(rpc, blocks, &latest).await;
    let mut linked = false;
    while (fresh.len() as u64) < KEPT {
        let Some(number) = child.number.checked_sub(1) else { break };
        linked = blocks.get(&number).is_some_and(|parent| parent.hash == child.parent);
        if linked {
            break;
        }
        // At the start, or after a long silence, a few blocks are enough to pin the next slot.
        let is_before_oldest = oldest.is_none_or(|oldest| number < oldest);
        if is_before_oldest && fresh.len() as u64 >= INITIAL_BLOCKS {
            break;
        }
        child = match new_heads.remove(&child.parent) {
            Some(parent) => parent,
            None => {
                let params = serde_json::json!([child.parent, false]);
                rpc.ask_for::<RawHead>(Request::new("eth_getBlockByHash", &params).anchored(Anchor::Hash(child.parent)))
                    .await?
                    .into()
            }
        };
        fresh.push(child);
    }
    if linked {
        // Blocks above the fork were reorganised away.
        blocks.split_off(&child.number);
    } else {
        blocks.clear();
    }
    blocks.extend(fresh.into_iter().map(|head| (head.number, head)));
    while blocks.len() as u64 > KEPT {
        blocks.pop_first();
    }
    Ok(true)
}

/// The endpoint's head. One below the known head may come from a lagging backend, so it counts only if it persists.
async fn latest(rpc: &Rpc, blocks: &BTreeMap<u64, Head>) -> Result<Head, RpcError> {
    let mut pauses = lag_pauses();
    loop {
        let request = Request::header(LATEST);
        let head = Head::from(rpc.ask_for::<RawHead>(request).await?);
        let is_behind = blocks.last_key_value().is_some_and(|(newest, _)| head.number < *newest);
        match pauses.next() {
            Some(pause) if is_behind => tokio::time::sleep(pause).await,
            _ => return Ok(head),
        }
    }
}

/// Reads the blocks between the known ones and the latest in one batch: one by one, a distant node would be slower
/// than a fast chain. Keyed by hash, because only blocks that link to the latest count, whatever a node has at a
/// number.
async fn between(rpc: &Rpc, blocks: &BTreeMap<u64, Head>, latest: &Head) -> HashMap<B256, Head> {
    let missing = match blocks.last_key_value() {
        Some((newest, _)) => latest.number.saturating_sub(newest.saturating_add(1)).min(KEPT - 1),
        None => INITIAL_BLOCKS - 1,
    };
    let id = |head: &Head| BlockNumHash::new(head.number, head.hash);
    let are_cached = blocks.last_key_value().is_some_and(|(_, newest)| rpc.descends(id(latest), id(newest)).is_some());
    // A single block is as fast to read by its hash.
    if missing < 2 || are_cached {
        return HashMap::new();
    }
    let asked = (latest.number.saturating_sub(missing)..latest.number).map(Request::block).collect();
    let answers = rpc.ask_all(asked).await.into_iter();
    // A block that is missing here is requested again by its hash, which reports the error.
    let answers = answers.filter_map(|block| serde_json::from_str::<RawHead>(block.ok()?.get()).ok());
    answers.map(|block| (block.hash, Head::from(block))).collect()
}
