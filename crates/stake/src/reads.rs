//! Small reads that several modules share.

use ditto_chain::{Batcher, Request, RpcError};
use serde::de::DeserializeOwned;

/// A contract's response; `None` when it reverts, or the address has no contract or no such function.
pub(crate) fn none_if_reverted<T>(answer: Result<T, RpcError>) -> Result<Option<T>, RpcError> {
    match answer {
        Ok(value) => Ok(Some(value)),
        Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Sends a request in a batch with others, and parses the response.
pub(crate) async fn batched<T: DeserializeOwned>(chain: &Batcher, request: Request) -> Result<T, RpcError> {
    let answer = chain.ask(request).await?;
    serde_json::from_str(answer.get()).map_err(|error| RpcError::shape(chain.rpc().chain(), error.to_string()))
}
