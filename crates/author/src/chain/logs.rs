//! Searches a contract's logs over many blocks, with the chain's log reader ([`Rpc::newest_logs`]).

use std::ops::RangeInclusive;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::rpc::types::{Filter, Log};
use ditto_chain::{LogFilter, Page, Pager, Rpc, RpcError};
use serde::Deserialize;
use serde_json::Value;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;

/// Logs, and how far back the search reached.
pub(crate) struct Found {
    /// The logs, the oldest first.
    pub logs: Vec<Log>,
    /// The first block that was searched.
    pub from: u64,
}

/// Reads the logs of a filter in the form of `eth_getLogs`: at once if the endpoint allows it, otherwise the newest
/// `pages` pages.
///
/// # Errors
/// When the endpoint does not return them.
pub(crate) async fn logs(rpc: &Rpc, filter: &Value, (from, to): (u64, u64), pages: usize) -> Result<Found, RpcError> {
    let filter = parse(rpc, filter, from..=to)?;
    let (from, logs) = rpc.newest_logs(rpc.log_anchor(to).await?, &filter, pages).await?;
    Ok(Found { logs, from })
}

/// As [`logs`], on the network's chain and once per command.
pub(super) async fn cached(
    network: &Network,
    filter: &Value,
    blocks: RangeInclusive<u64>,
    pages: usize,
) -> Result<Arc<Found>, RpcError> {
    let parsed = parse(&network.rpc, filter, blocks)?;
    let key = Key::Logs { filter: filter.to_string(), from: parsed.from, to: parsed.to, pages };
    let read = async {
        let (from, logs) = network.rpc.newest_logs(anchor(network).await?, &parsed, pages).await?;
        Ok(Arc::new(Found { logs, from }))
    };
    cache::once(network, key, Box::pin(read)).await
}

/// As [`cached`], for as many of the first blocks as one request returns.
pub(super) async fn first_page(
    network: &Network,
    filter: &Value,
    blocks: RangeInclusive<u64>,
) -> Result<Arc<Page>, RpcError> {
    let parsed = parse(&network.rpc, filter, blocks)?;
    let key = Key::FirstPage { filter: filter.to_string(), from: parsed.from, to: parsed.to };
    let read = async { Pager::default().first(&network.rpc, anchor(network).await?, &parsed).await.map(Arc::new) };
    cache::once(network, key, Box::pin(read)).await
}

/// The newest log up to a block, if it is in the newest `pages`.
pub(super) async fn last(network: &Network, filter: &Value, to: u64, pages: usize) -> Result<Option<Log>, RpcError> {
    let parsed = parse(&network.rpc, filter, network.first_block.min(to)..=to)?;
    network.rpc.find_last_log(anchor(network).await?, &parsed, pages, |log| Some(log.clone())).await
}

async fn anchor(network: &Network) -> Result<BlockNumHash, RpcError> {
    cache::once(network, Key::Anchor, Box::pin(network.rpc.log_anchor(network.block.number))).await
}

pub(super) fn parse(rpc: &Rpc, filter: &Value, blocks: RangeInclusive<u64>) -> Result<LogFilter, RpcError> {
    from_json(filter, *blocks.start(), *blocks.end()).map_err(|error| RpcError::shape(rpc.chain(), error.to_string()))
}

fn from_json(filter: &Value, from: u64, to: u64) -> Result<LogFilter, serde_json::Error> {
    let Filter { address, topics, .. } = Filter::deserialize(filter)?;
    let mut topics: Vec<Vec<_>> = topics.iter().map(|topic| topic.iter().copied().collect()).collect();
    // The sets have a random order, and the package recognises a repeated search by its text.
    for alternatives in &mut topics {
        alternatives.sort_unstable();
    }
    // Nodes return only logs that have as many topics as the filter.
    topics.truncate(filter["topics"].as_array().map_or(0, Vec::len));
    Ok(LogFilter { address: address.iter().copied().collect(), topics, from, to })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{Address, B256};
    use serde_json::json;

    use super::*;

    #[test]
    fn single_values_lists_and_wildcards_are_parsed() {
        let address = Address::repeat_byte(1);
        let one = B256::repeat_byte(2);
        let two = B256::repeat_byte(3);
        let parsed = from_json(&json!({ "address": address, "topics": [[one], null, two] }), 4, 5).unwrap();
        let topics = vec![vec![one], vec![], vec![two]];
        assert_eq!(parsed, LogFilter { address: vec![address], topics, from: 4, to: 5 });
        let parsed = from_json(&json!({ "topics": [one] }), 0, 0).unwrap();
        assert_eq!(parsed, LogFilter { topics: vec![vec![one]], ..LogFilter::default() });
    }
}
