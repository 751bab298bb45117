//! Fetches all data about a block from one endpoint, so that false state can be attributed.

use std::sync::Arc;

use alloy::primitives::B256;
use metrics::Counter;
use serde_json::value::RawValue;

use crate::behind::{is_behind, lag_pauses};
use crate::endpoint::{Endpoint, Fault, Sending, batches, next};
use crate::jsonrpc::Reply;
use crate::obstacle::Obstacle;
use crate::request::RATE_LIMITED;
use crate::{Request, RpcError};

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

    /// Results in the order of the requests, all of the endpoint with this index. `None` when no endpoint gives them all.
    pub(crate) async fn ask_one(&self, block: B256, requests: &[Request]) -> Option<(usize, Vec<Box<RawValue>>)> {
        let mut tried: Vec<bool> = self.endpoints.iter().map(Endpoint::has_false_state).collect();
        while tried.contains(&false) {
            let (endpoint, at) = next(&self.endpoints, Some(block), &tried)?;
            if let Some(results) = self.ask(endpoint, requests).await {
                return Some((at, results));
            }
            if let Some(tried) = tried.get_mut(at) {
                *tried = true;
            }
        }
        None
    }

    /// The endpoint's results of requests about one block; `None` when one of them has none.
    pub(crate) async fn ask(&self, endpoint: &Endpoint, requests: &[Request]) -> Option<Vec<Box<RawValue>>> {
        self.asked.increment(requests.len() as u64);
        let requests: Vec<&Request> = requests.iter().collect();
        let batches =
            batches(&requests, endpoint.capacity(&requests), self.batch_bytes, |request| request.params.len());
        let mut others = self.endpoints.iter().filter(|other| !std::ptr::eq(*other, endpoint));
        let waits = others.all(|other| other.trouble().is_some() || other.has_false_state());
        let sent = batches.into_iter().map(|batch| send(endpoint, batch, Sending { yields: false, waits }));
        let replies = futures::future::try_join_all(sent).await.ok()?;
        let results = replies.into_iter().flatten().map(|reply| match reply {
            Reply::Result(result) if result.get() != "null" => Some(result),
            _ => None,
        });
        results.collect()
    }
}

/// Sends a batch, and repeats it while it reaches a backend that does not have the block.
async fn send(endpoint: &Endpoint, batch: &[&Request], sending: Sending) -> Result<Vec<Reply>, Fault> {
    let mut pauses = lag_pauses();
    loop {
        let replies = endpoint.send(batch, sending).await?;
        match pauses.next().filter(|_| replies.iter().any(is_behind)) {
            Some(pause) => tokio::time::sleep(pause).await,
            None => return Ok(replies),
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
