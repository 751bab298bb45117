//! Detects a node's client software, which determines some details of `eth_call`.

use alloy::primitives::B256;
use ditto_evm::Fork;
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;

use super::source::{LoadError, Source};
use crate::Request;
use crate::endpoint::{Sending, next};
use crate::wire::jsonrpc::Reply;

#[derive(Clone, Copy, Debug)]
pub(super) enum Client {
    Anvil(Fork),
    Other,
}

/// The answer to `anvil_nodeInfo`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct NodeInfo {
    hard_fork: String,
}

/// The client of the preferred endpoint for this block.
pub(super) async fn detect_client(source: &Source, block: B256) -> Result<Client, LoadError> {
    let answer = ask(source, block, "web3_clientVersion").await?;
    let version = answer.and_then(|answer| serde_json::from_str::<String>(answer.get()).ok());
    if !version.is_some_and(|version| version.to_lowercase().starts_with("anvil")) {
        return Ok(Client::Other);
    }
    let answer = ask(source, block, "anvil_nodeInfo").await?;
    let info = answer.and_then(|answer| serde_json::from_str::<NodeInfo>(answer.get()).ok());
    Ok(info.and_then(|info| Fork::named(&info.hard_fork)).map_or(Client::Other, Client::Anvil))
}

/// The result of a method without parameters; `None` if the endpoint refuses it, as some providers do.
async fn ask(source: &Source, block: B256, method: &'static str) -> Result<Option<Box<RawValue>>, LoadError> {
    let (endpoint, _) = next(&source.endpoints, Some(block), &[]).ok_or(LoadError::NoEndpoint)?;
    source.asked.increment(1);
    match endpoint.send(&[&Request::new(method, &json!([]))], Sending::PATIENT).await?.pop() {
        Some(Reply::Result(answer)) => Ok(Some(answer)),
        Some(Reply::Error(_)) => Ok(None),
        Some(Reply::None) | None => Err(LoadError::NoResult),
    }
}
