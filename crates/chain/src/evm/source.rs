//! Fetches all data about a block from one endpoint, so that false state can be attributed.

use std::sync::Arc;

use alloy::primitives::B256;
use metrics::Counter;
use serde_json::value::RawValue;

use crate::endpoint::{Endpoint, Fault, Sending, batches, next};
use crate::wire::behind::{is_behind, lag_pauses};
use crate::wire::jsonrpc::Reply;
use crate::wire::obstacle::Obstacle;
use crate::wire::request::{RATE_LIMITED, cut};
use crate::{Request, RpcError};

/// Why an endpoint did not deliver a block's state.
#[derive(Debug, thiserror::Error)]
pub(super) enum LoadError {
    #[error("no endpoint is usable for this block")]
    NoEndpoint,
    #[error(transparent)]
    Fault(#[from] Fault),
    #[error("the endpoint answered {code}: {message}")]
    Node { code: i64, message: String },
    #[error("a request has no result")]
    NoResult,
    #[error("an answer has an unexpected form")]
    Malformed,
    #[error("a contract's code does not match its hash")]
    WrongCode,
}

/// A chain's present endpoints. Cheap to clone.
#[derive(Clone)]
pub(super) struct Source {
    pub endpoints: Arc<[Endpoint]>,
    /// Most bytes of one batch.
    pub batch_bytes: usize,
    /// Counts the requests.
    pub asked: Counter,
}

impl Source {
    /// The error, if no endpoint has answered its last request, and a rate limit is among the reasons.
    pub(crate) fn rate_limit(&self, chain: u64) -> Option<RpcError> {
        let limited = self.endpoints.iter().find(|endpoint| endpoint.obstacle() == Some(Obstacle::RateLimit))?;
        let have_all_failed = self.endpoints.iter().all(|endpoint| endpoint.trouble().is_some());
        have_all_failed.then(|| RpcError::Transport { chain, urls: limited.name.clone(), cause: RATE_LIMITED.into() })
    }

    /// The index of the first endpoint that answers all requests, and its results in their order. If none does, the error
    /// is the last one's.
    pub(crate) async fn ask_one(
        &self,
        block: B256,
        requests: &[Request],
    ) -> Result<(usize, Vec<Box<RawValue>>), LoadError> {
        let mut tried: Vec<bool> = self.endpoints.iter().map(Endpoint::has_false_state).collect();
        let mut last_error = LoadError::NoEndpoint;
        while tried.contains(&false) {
            let Some((endpoint, index)) = next(&self.endpoints, Some(block), &tried) else { break };
            match self.ask(endpoint, requests).await {
                Ok(results) => return Ok((index, results)),
                Err(error) => last_error = error,
            }
            if let Some(tried) = tried.get_mut(index) {
                *tried = true;
            }
        }
        Err(last_error)
    }

    /// The endpoint's results of requests about one block. Fails if one of them has none.
    pub(crate) async fn ask(&self, endpoint: &Endpoint, requests: &[Request]) -> Result<Vec<Box<RawValue>>, LoadError> {
        self.asked.increment(requests.len() as u64);
        let requests: Vec<&Request> = requests.iter().collect();
        let batches =
            batches(&requests, endpoint.capacity(&requests), self.batch_bytes, |request| request.params.len());
        let mut others = self.endpoints.iter().filter(|other| !std::ptr::eq(*other, endpoint));
        let waits = others.all(|other| other.trouble().is_some() || other.has_false_state());
        let sent = batches.into_iter().map(|batch| send(endpoint, batch, Sending { yields: false, waits }));
        let replies = futures::future::try_join_all(sent).await?;
        let results = replies.into_iter().flatten().map(|reply| match reply {
            Reply::Result(result) if result.get() != "null" => Ok(result),
            Reply::Error(error) => Err(LoadError::Node { code: error.code, message: cut(&error.message) }),
            Reply::Result(_) | Reply::None => Err(LoadError::NoResult),
        });
        results.collect()
    }
}

/// Sends a batch, and repeats it while it reaches a backend that does not have the block.
async fn send(endpoint: &Endpoint, batch: &[&Request], sending: Sending) -> Result<Vec<Reply>, Fault> {
    let mut pauses = lag_pauses();
    loop {
        let replies = endpoint.send(batch, sending).await?;
        match pauses.next() {
            Some(pause) if replies.iter().any(is_behind) => tokio::time::sleep(pause).await,
            _ => return Ok(replies),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn batches_keep_to_number_and_size_and_lose_nothing() {
        let requests: Vec<Request> = (0..7).map(|length| Request::new("m", &json!("x".repeat(10 * length)))).collect();
        let requests: Vec<&Request> = requests.iter().collect();
        let length = |request: &&Request| request.params.len();
        let lengths =
            |most, bytes| batches(&requests, most, bytes, length).iter().map(|batch| batch.len()).collect::<Vec<_>>();
        assert_eq!(lengths(3, 1_000), [3, 3, 1]);
        // 2, 12, 22 and 32 bytes; then each that would exceed the size begins a batch.
        assert_eq!(lengths(100, 70), [4, 1, 1, 1]);
        assert_eq!(lengths(1, 0), [1; 7]);
    }
}
