//! Searches a contract's logs over many blocks, with the chain's log reader ([`Rpc::newest_logs`]).

use std::ops::RangeInclusive;
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use alloy::rpc::types::Log;
use ditto_chain::{LogFilter, Page, Pager, Rpc, RpcError};
use ditto_protocol::task::WorkflowId;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;

/// Logs, and how far back the search reached.
pub(crate) struct FoundLogs {
    /// The logs, the oldest first.
    pub logs: Vec<Log>,
    /// The first block that was searched.
    pub from: u64,
}

/// Reads the logs of a filter in these blocks: at once if the endpoint allows it, otherwise the newest
/// `pages` pages.
///
/// # Errors
/// When the endpoint does not return them.
pub(crate) async fn logs(
    rpc: &Rpc,
    filter: &LogFilter,
    (from, to): (u64, u64),
    pages: usize,
) -> Result<FoundLogs, RpcError> {
    let filter = filter.in_blocks(from..=to);
    let (from, logs) = rpc.newest_logs(rpc.log_anchor(to).await?, &filter, pages).await?;
    Ok(FoundLogs { logs, from })
}

/// As [`logs`], on the network's chain and once per command.
pub(super) async fn cached(
    network: &Network,
    filter: &LogFilter,
    blocks: RangeInclusive<u64>,
    pages: usize,
) -> Result<Arc<FoundLogs>, RpcError> {
    let filter = filter.in_blocks(blocks);
    let key = Key::Logs { filter: filter.clone(), pages };
    let read = async {
        let (from, logs) = network.rpc.newest_logs(anchor(network).await?, &filter, pages).await?;
        Ok(Arc::new(FoundLogs { logs, from }))
    };
    cache::once(network, key, Box::pin(read)).await
}

/// As [`cached`], for as many of the first blocks as one request returns.
pub(super) async fn first_page(
    network: &Network,
    filter: &LogFilter,
    blocks: RangeInclusive<u64>,
) -> Result<Arc<Page>, RpcError> {
    let filter = filter.in_blocks(blocks);
    let key = Key::FirstPage(filter.clone());
    let read = async { Pager::default().first(&network.rpc, anchor(network).await?, &filter).await.map(Arc::new) };
    cache::once(network, key, Box::pin(read)).await
}

/// The newest log up to a block, if it is in the newest `pages`.
pub(super) async fn last(
    network: &Network,
    filter: &LogFilter,
    to: u64,
    pages: usize,
) -> Result<Option<Log>, RpcError> {
    let filter = filter.in_blocks(network.first_block.min(to)..=to);
    network.rpc.find_last_log(anchor(network).await?, &filter, pages, |log| Some(log.clone())).await
}

async fn anchor(network: &Network) -> Result<BlockNumHash, RpcError> {
    cache::once(network, Key::Anchor, Box::pin(network.rpc.log_anchor(network.block.number))).await
}

/// The registry's events of one kind about a workflow.
pub(super) fn workflow_events(network: &Network, event: B256, id: WorkflowId) -> LogFilter {
    LogFilter::new([network.contracts.registry]).topic([event]).topic([U256::from(id).into()])
}

/// The events of these kinds about a session.
pub(super) fn session_events(modules: &[Address], events: &[B256], account: Address, key: Address) -> LogFilter {
    LogFilter::new(modules.to_vec()).topic(events.to_vec()).topic([account.into_word()]).topic([key.into_word()])
}
