//! A simulated chain, which answers requests instead of the network.

use std::fmt::Debug;

use alloy::transports::http::reqwest::Url;
use futures::future::BoxFuture;

/// Answers instead of a chain's endpoints, so that a whole network can run in one process, and every run can be
/// repeated.
pub trait Played: Debug + Send + Sync {
    /// The answer of the endpoint at this URL to a JSON-RPC body, or the reason why there is none.
    fn answer<'a>(&'a self, node: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>>;
}
