//! Finds out when a workflow was published, resumed or cancelled, if that was in the last minutes. Earlier times make no
//! difference: no operation from before can be in flight any more.

use alloy::primitives::B256;
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::SessionEnabled;
use ditto_chain::{LogFilter, Rpc};
use ditto_protocol::task::WorkflowId;

use crate::chain::block::timestamp;
use crate::chain::logs;
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::session_id::SessionId;

/// Blocks that are searched: 500 seconds on the fastest chains, several times as long as an operation is valid.
const BLOCKS: u64 = 2_000;
/// Maximum number of requests for the blocks.
const MAX_REQUESTS: usize = 16;

/// The time of a workflow's last event of this kind in the registry, in Unix seconds. `None` if it is not
/// recent.
pub(crate) async fn event(network: &Network, signature: B256, id: WorkflowId) -> anyhow::Result<Option<u64>> {
    last(network, &logs::workflow_events(network, signature, id)).await
}

/// When a session was last opened, paused or resumed, in Unix seconds. `None` if that is not recent.
pub(crate) async fn session_change(network: &Network, session: SessionId) -> anyhow::Result<Option<u64>> {
    let SessionId { account, session_key } = session;
    let module = [network.contracts.validator_module];
    last(network, &logs::session_events(&module, &[SessionEnabled::SIGNATURE_HASH], account, session_key)).await
}

async fn last(network: &Network, filter: &LogFilter) -> anyhow::Result<Option<u64>> {
    let Network { rpc, block, first_block, .. } = network;
    let from = block.number.saturating_sub(BLOCKS).max(*first_block).min(block.number);
    let found = logs::cached(network, filter, from..=block.number, MAX_REQUESTS).await?;
    let Some(log) = found.logs.last() else { return Ok(None) };
    Ok(Some(time_of_log(rpc, log).await?))
}

pub(super) async fn time_of_log(rpc: &Rpc, log: &Log) -> Result<u64, ReadError> {
    match log.block_timestamp {
        Some(time) if time != 0 => Ok(time),
        _ => timestamp(rpc, log.block_number.ok_or(ReadError::MissingLog)?).await,
    }
}

/// The time of a block, in Unix seconds. `None` if it is not recent, or cannot be read.
pub(crate) async fn block(network: &Network, number: u64) -> Option<u64> {
    if number.saturating_add(BLOCKS) < network.block.number {
        return None;
    }
    timestamp(&network.rpc, number).await.ok()
}
