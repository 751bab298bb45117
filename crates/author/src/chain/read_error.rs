//! Why a fact could not be read from an endpoint.

use alloy::primitives::B256;
use ditto_chain::RpcError;

/// The message names no endpoint, so an operator's public page can show it. Only its `source` may name one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ReadError {
    #[error("a request to the endpoint failed")]
    Request(#[from] RpcError),
    #[error("the endpoint does not have block {0}")]
    MissingBlock(u64),
    #[error("the endpoint did not return a log that should exist")]
    MissingLog,
    #[error("the endpoint has pruned the logs")]
    PrunedLogs,
    #[error("the search needs too many requests at this endpoint")]
    TooManyRequests,
    #[error("the search finds too many logs")]
    TooManyLogs,
    #[error("the network's slots are unknown")]
    UnknownSlots,
    #[error("the validator module has an unknown storage layout")]
    UnknownLayout,
    #[error("the workflow is not published yet")]
    NotPublished,
    #[error("the operation is not known to have succeeded")]
    NoSuccess,
    #[error("the operation cannot be found in transaction {0}")]
    MissingOperation(B256),
}
