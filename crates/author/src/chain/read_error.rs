//! Why a fact could not be read from an endpoint.

use alloy::primitives::B256;
use ditto_chain::RpcError;
use ditto_host::terminal::with_causes;

/// The message names no endpoint, so an operator's public page can show it. Only its `source` may name one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ReadError {
    #[error("a request to the endpoint failed")]
    Request(#[from] RpcError),
    #[error("the endpoint does not have block {0}")]
    MissingBlock(u64),
    #[error("the endpoint did not return a log that should exist")]
    MissingLog,
    #[error("the endpoint does not have transaction {0}")]
    MissingTransaction(B256),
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

impl ReadError {
    /// The request that failed, if one did.
    pub(crate) fn request(&self) -> Option<RpcError> {
        match self {
            Self::Request(error) => Some(error.clone()),
            _ => None,
        }
    }

    /// Says what went wrong, also on a public page.
    pub(crate) fn public_cause(&self) -> String {
        match self {
            Self::Request(error) => public_cause(error),
            _ => self.to_string(),
        }
    }
}

/// The failed request among an error's causes.
pub(crate) fn rpc_cause(error: &anyhow::Error) -> Option<RpcError> {
    error.chain().find_map(|cause| cause.downcast_ref::<RpcError>()).cloned()
}

/// Describes an error without any of its text. `RpcError` omits a URL's credentials, but it has the host and the endpoint's
/// own message, and an operator's public page must not reveal its private endpoint.
pub(crate) fn public_cause(error: &RpcError) -> String {
    match error {
        RpcError::Reverted(_) => "a call reverted".to_owned(),
        RpcError::Node { .. } if error.is_pruned() => "the endpoint has pruned that history".to_owned(),
        RpcError::Node { code, .. } => format!("the endpoint answered with error {code}"),
        RpcError::Transport { .. } => "no endpoint answered".to_owned(),
        RpcError::TooLarge { .. } => "an answer was too long".to_owned(),
        RpcError::NoBlock { .. } => "no endpoint has the block".to_owned(),
        RpcError::Late { .. } => "the request waited too long".to_owned(),
        RpcError::Shape { .. } => "the endpoint gave an unexpected answer".to_owned(),
    }
}

/// The cause of an error in a few words, for a command's warning. An error that is no failed request keeps its own text, so a
/// public page must not show this.
pub(crate) fn brief_cause(error: &anyhow::Error) -> String {
    rpc_cause(error).map_or_else(|| with_causes(error), |request| public_cause(&request))
}
